import type { Verification } from '../../contracts/remediation/remediation.ts';
import { collectClusterState } from '../diagnosis/engine/collect/collect.ts';
import { revalidatePrecondition } from '../diagnosis/engine/revalidate.ts';
import { getCheckInterval, updateVerification as update } from '../execution/verification/verify.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { requireItem } from '../store/read.ts';
import { schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Runs one recovery check. The workflow repeats it until the workload has been stable for long enough or the deadline
 * passes.
 */
export const verifyRecovery = defineStep({
  id: 'verify-recovery',
  name: 'Verify recovery',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    const { plan, cluster: clusterName, id } = initial.proposal.value;
    const precondition = plan.preconditions[0];
    if (precondition === undefined) throw new Error('the stored plan has no precondition');
    const diagnosis = (await ports.settings.read(tenant, 'diagnosis')).value;
    const settings = (await ports.settings.read(tenant, 'recovery')).value;
    const cluster = await ports.clusters.open(clusterName, 'reader', { session: id });
    const { namespace } = plan.target;
    const clusterState = await collectClusterState({
      cluster,
      source: clusterName,
      at: now,
      scope: namespace === undefined ? {} : { namespace },
      settings: diagnosis,
    });
    return commit<{ verdict: Verification['verdict']; checkIntervalSeconds: number }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('verify-recovery', input) },
      async () => {
        const before = await requireItem(
          store,
          schemas.verification,
          keys.verification(tenant, incident, id),
          `verification of ${id}`,
        );
        const verification = update({
          previous: before.value,
          record: clusterState,
          precondition,
          revalidation: revalidatePrecondition(precondition, clusterState),
          settings,
          now,
        });
        const output = {
          verdict: verification.verdict,
          checkIntervalSeconds: getCheckInterval(settings, verification),
        };
        const writes = [updateItem(schemas.verification, before, verification)];
        // Only the final verdict goes to the audit log.
        if (verification.verdict === 'verifying') return { output, writes };
        const latest = await loadRemediationContext(store, input);
        const next =
          verification.verdict === 'recovered'
            ? { outcome: 'recovered' as const, reason: verification.message }
            : { reason: `verification failed: ${verification.message}` };
        return {
          output,
          writes: [...writes, ...(await buildRemediationUpdate(store, latest, now, next))],
          log: [
            buildSystemEntry('verify-recovery', now, 'verification_completed', id, {
              verdict: verification.verdict,
              message: verification.message,
              checks: verification.checks,
            }),
          ],
        };
      },
    );
  },
});
