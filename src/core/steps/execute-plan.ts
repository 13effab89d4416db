import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Verification } from '../../contracts/remediation/remediation.ts';
import { getExecutionAttribution } from '../approvals/approvers.ts';
import { loadClusterState } from '../diagnosis/engine/collect/load.ts';
import { executeOperation } from '../execution/operations.ts';
import { captureBaseline } from '../execution/verification/baseline.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { isKillSwitchOn } from '../policy/kill-switch.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { loadItem, requireItem } from '../store/read.ts';
import { checkUnchanged, createItem, schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

type Verdict = 'done' | 'partial' | 'refused' | 'stopped';

/** Executes the plan's operations in order, checking the kill switch before each one. */
export const executePlan = defineStep({
  id: 'execute-plan',
  name: 'Execute plan',
  input: z.strictObject({ ...RemediationInput.shape, clusterState: z.string() }),
  async run(ports, { clusterState: evidenceDigest, ...input }) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const context = await loadRemediationContext(store, input);
    const { plan } = context.proposal.value;
    const attribution = await getExecutionAttribution(store, context.proposal.value);
    const cluster = await ports.clusters.open(context.proposal.value.cluster, 'executor', attribution);
    // The state before execution is the baseline for verification.
    const before = await loadClusterState(ports.objects, evidenceDigest);
    const finding = await requireItem(
      store,
      schemas.finding,
      keys.finding(tenant, incident, context.remediation.value.finding),
      'finding',
    );
    const precondition = plan.preconditions[0];
    if (precondition === undefined) throw new Error('the stored plan has no precondition');
    const verification: Verification = {
      baseline: captureBaseline(before, precondition, finding.value.analysis.failureStats.longestGapSeconds),
      executedAt: now,
      restarts: {},
      checks: 0,
      verdict: 'verifying',
      message: 'not checked yet',
    };
    await commit(
      store,
      { tenant, incident, receipt: `begin#${getStepIdempotencyKey('execute-plan', input)}` },
      async () => {
        const key = keys.verification(tenant, incident, context.proposal.value.id);
        if ((await loadItem(store, schemas.verification, key)) !== undefined) return { output: null };
        const latest = await loadRemediationContext(store, input);
        if (latest.remediation.value.status !== 'running')
          throw new MendgateError('Conflict', 'this remediation is no longer running', 'Nothing was changed.');
        return {
          output: null,
          writes: [createItem(schemas.verification, key, verification), checkUnchanged(latest.remediation)],
          log: [
            buildSystemEntry('execute-plan', now, 'execution_started', context.proposal.value.id, {
              operations: plan.operations.length,
              planHash: context.proposal.value.planHash,
            }),
          ],
        };
      },
    );

    let done = 0;
    let verdict: Verdict = 'done';
    let message = 'all operations were executed';
    for (const operation of plan.operations) {
      if (await isKillSwitchOn(store, tenant)) {
        verdict = done > 0 ? 'partial' : 'stopped';
        message = 'the kill switch is on';
        break;
      }
      const result = await executeOperation(ports, cluster, {
        proposal: context.proposal.value,
        operation,
        direction: 'forward',
        by: 'execute-plan',
        now,
      });
      if (result.outcome === 'refused' || result.outcome === 'conflict') {
        verdict = done > 0 ? 'partial' : 'refused';
        message = result.message;
        break;
      }
      done += 1;
    }
    return commit<{ verdict: Verdict }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('execute-plan', input) },
      async () => {
        const latest = await loadRemediationContext(store, input);
        const next = {
          done: { status: 'verifying' as const, reason: 'executed; verifying recovery' },
          partial: { status: 'running' as const, reason: `partially executed: ${message}` },
          refused: { outcome: 'refused' as const, reason: message },
          // Nothing was executed. The workflow replans and requests approval again if required.
          stopped: { status: 'planning' as const, reason: message },
        }[verdict];
        const status = {
          done: 'executed',
          partial: 'executed',
          refused: latest.proposal.value.status,
          stopped: 'invalidated',
        } as const;
        return {
          output: { verdict },
          writes: [
            ...(await buildRemediationUpdate(store, latest, now, next)),
            updateItem(schemas.proposal, latest.proposal, {
              ...latest.proposal.value,
              status: status[verdict],
            }),
          ],
          log: [
            buildSystemEntry(
              'execute-plan',
              now,
              verdict === 'stopped' ? 'execution_stopped' : 'execution_finished',
              latest.proposal.value.id,
              {
                verdict,
                message,
                done,
              },
            ),
          ],
        };
      },
    );
  },
});
