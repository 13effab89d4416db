import { listAllSteps } from '../../contracts/remediation/plan.ts';
import type { OperationRecord } from '../../contracts/remediation/remediation.ts';
import { findApprovalLapse, findRunbookLapse } from '../execution/authorization.ts';
import { loadIncidentOperations, loadOperation, type Operation } from '../execution/operation-records.ts';
import { cancelOperation, executeOperation, hasSucceeded } from '../execution/operations.ts';
import { type Continuation, continueAfter } from '../execution/run-steps.ts';
import { type DueStep, findDueStep, listFinalSteps } from '../incidents/final-steps.ts';
import { loadRemediations, requireIncident } from '../incidents/transitions.ts';
import { assertOwnProposal, refuseUnauthorized } from '../incidents/unauthorized.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { checkGuardrails } from '../planning/guardrails.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

const id = 'run-final-steps';

/**
 * Runs one of the steps that a plan has for after a recovery or an escalation. The workflow repeats this until none is
 * left. Their results do not change the incident's status, and nobody is asked about them. Approvers are notified of one
 * that did not succeed.
 */
export const runFinalSteps = defineStep({
  id,
  name: 'Run final steps',
  input: StepInput,
  async run(ports, input): Promise<Continuation | { branch: 'done' }> {
    const { store } = ports;
    const { now } = input;
    const incident = (await requireIncident(store, input)).value;
    const pk = incidentPartition(incident.tenant, incident.id);
    const operations = (await loadIncidentOperations(store, incident.tenant, incident.id)).map(({ value }) => value);
    const records = {
      incident,
      remediations: (await loadRemediations(store, incident)).map(({ value }) => value),
      proposals: (await loadItems(store, schemas.proposal, pk, prefixes.proposal)).map(({ value }) => value),
      operations,
    };
    const due = findDueStep(records);
    if (due === undefined) {
      // The steps after one that did not succeed are canceled, and need no notification of their own.
      for (const { record, earlier } of listFinalSteps(records))
        if (record && !hasSucceeded(record) && earlier.every(hasSucceeded)) await reportFailure(ports, input, record);
      return { branch: 'done' };
    }
    const operation: Operation = { proposal: due.proposal, index: due.index, direction: due.direction };
    const starts = operations.filter(({ proposal }) => proposal === due.proposal.id).map(({ startedAt }) => startedAt);
    assertOwnProposal(due.proposal, input);
    const obstacle = await findObstacle(ports, due, starts, now).catch(async (error) => {
      await refuseUnauthorized(store, id, { ...input, remediation: due.proposal.remediation }, error);
      return error.message;
    });
    const record = obstacle === undefined ? await executeOperation(ports, operation, now) : undefined;
    // A call that got no response is not repeated.
    const isOver = record === undefined || record.outcome === 'started';
    return continueAfter(isOver ? await cancelOperation(store, operation, now, obstacle) : record, now);
  },
});

/** The receipt keeps a later ending of the incident from reporting the same step again. */
function reportFailure({ store }: StepPorts<typeof id>, { tenant, incident, now }: StepInput, record: OperationRecord) {
  const news = { type: 'final_step_failed', title: record.title } as const;
  const content = { at: now, event: 'action_required', audience: 'approvers', news } as const;
  return commit(store, { tenant, incident, receipt: `${id}#${record.id}` }, async () => ({
    output: null,
    writes: [queueAnnouncement({ tenant, id: incident }, record.id, content)],
  }));
}

/** As for a rollback, the policy is not evaluated again. */
async function findObstacle(
  ports: StepPorts<typeof id>,
  { proposal, index, earlier, direction }: DueStep,
  starts: readonly string[],
  now: string,
): Promise<string | undefined> {
  // Closing a pull request changes no target, and is right even if the approval has lapsed.
  if (direction === 'rollback') return undefined;
  if (!(await loadOperation(ports.store, { proposal, index: 0, direction: 'forward' }))) return 'the plan has not run';
  const failed = earlier.find((record) => !hasSucceeded(record));
  if (failed) return `step ${failed.step + 1} did not succeed`;
  if (listAllSteps(proposal.plan)[index]?.type === 'git.keep') {
    const check = checkGuardrails(proposal.plan, (await ports.settings.read(proposal.tenant, 'guardrails')).value);
    if (!check.ok) return check.message;
  }
  const restore = (await loadItem(ports.store, schemas.restore, keys.restore(proposal.tenant)))?.value;
  if (restore && starts.some((at) => at <= restore.backupAt))
    return `this server was restored from a backup of ${restore.backupAt}, and the step may have run since then`;
  return ((await findApprovalLapse(ports, proposal, now)) ?? (await findRunbookLapse(ports.store, proposal)))?.message;
}
