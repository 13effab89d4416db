import { toMendgateError } from '../../contracts/common/errors.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { DryRunResult, Operation } from '../../contracts/remediation/plan.ts';
import { loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { dryRunPod, validateRollback } from '../planning/dry-run.ts';
import type { Cluster } from '../ports.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** What a dry run cannot verify. Displayed with the plan. */
const limitations = [
  'whether the application works with the change: a dry run does not start containers',
  'whether the nodes have capacity: a dry run does not schedule pods',
];

/** Runs a server-side dry run of the plan and its rollback. A dry run that cannot be performed counts as failed. */
export const dryRunPlan = defineStep({
  id: 'dry-run-plan',
  name: 'Dry run plan',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    const { plan, cluster: clusterName, id: session } = initial.proposal.value;
    const results = await dryRunOperations(
      ports.clusters.open(clusterName, 'dryRun', { session }),
      plan.operations,
      `mendgate-dry-run-${session}`,
    );
    const forward = results.find((result) => !result.forward.ok)?.forward ?? {
      ok: true,
      message: results.map((result) => result.forward.message).join('; '),
    };
    const rollback = results.find((result) => !result.rollback.ok)?.rollback ?? {
      ok: true,
      message: results.map((result) => result.rollback.message).join('; '),
    };
    const dryRun: DryRunResult = {
      at: now,
      ok: forward.ok && rollback.ok,
      forward,
      rollback,
      warnings: [...new Set(results.flatMap((result) => result.warnings))],
      limitations,
    };
    return commit<{ ok: boolean }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('dry-run-plan', input) },
      async () => {
        const { proposal } = await loadRemediationContext(store, input);
        return {
          output: { ok: dryRun.ok },
          writes: [updateItem(schemas.proposal, proposal, { ...proposal.value, dryRun })],
          log: [
            buildSystemEntry('dry-run-plan', now, 'dry_run_completed', proposal.value.id, {
              ok: dryRun.ok,
              forward: forward.message,
              rollback: rollback.message,
              warnings: dryRun.warnings,
            }),
          ],
        };
      },
    );
  },
});

interface OperationDryRun {
  forward: { ok: boolean; message: string };
  rollback: { ok: boolean; message: string };
  warnings: string[];
}

async function dryRunOperations(
  clusterPromise: Promise<Cluster>,
  operations: readonly Operation[],
  manager: string,
): Promise<OperationDryRun[]> {
  try {
    const cluster = await clusterPromise;
    return await Promise.all(operations.map((operation) => dryRunOperation(cluster, operation, manager)));
  } catch (thrown) {
    const error = toMendgateError(thrown);
    // Let the workflow retry transient errors. Any other error fails the dry run.
    if (error.code === 'Unavailable' || error.code === 'Internal') throw error;
    return [toFailure(`could not perform the dry run: ${error.message}`)];
  }
}

const toFailure = (message: string): OperationDryRun => ({
  forward: { ok: false, message },
  rollback: { ok: false, message: 'skipped because the dry run of the change failed' },
  warnings: [],
});

async function dryRunOperation(cluster: Cluster, operation: Operation, manager: string): Promise<OperationDryRun> {
  const options = { dryRun: true, manager };
  const before = await cluster.get(operation.ref);
  if (before === undefined) return toFailure(`${operation.ref.kind} ${operation.ref.name} no longer exists`);
  let after: KubeObject;
  let warnings: string[];
  try {
    const patched = await cluster.patch(operation.ref, operation.patch, options);
    after = patched.object;
    // Admission webhooks, quotas and Pod Security check pods separately from their workload.
    const pod = await dryRunPod(
      cluster,
      { workload: after, replaces: before, name: `${operation.ref.name}-dry-run` },
      options,
    );
    warnings = [...patched.warnings, ...pod.warnings];
  } catch (thrown) {
    const error = toMendgateError(thrown);
    if (error.code === 'Unavailable' || error.code === 'Internal') throw error;
    return toFailure(`the API server rejected the dry run: ${error.message}`);
  }
  const forward = {
    ok: true,
    message: `dry run succeeded for ${operation.ref.kind} ${operation.ref.name} and a Pod from its new template`,
  };
  return { forward, rollback: await dryRunRollback(cluster, operation, before, after, options), warnings };
}

async function dryRunRollback(
  cluster: Cluster,
  operation: Operation,
  before: KubeObject,
  after: KubeObject,
  options: { dryRun: true | boolean; manager: string },
) {
  const check = validateRollback(operation, before, after);
  if (!check.ok) return check;
  try {
    // A rollback works only if pods from the previous template are still admitted.
    await dryRunPod(cluster, { workload: before, replaces: after, name: `${operation.ref.name}-rollback` }, options);
    return { ok: true, message: `${check.message} The previous template is still admitted.` };
  } catch (thrown) {
    const error = toMendgateError(thrown);
    if (error.code === 'Unavailable' || error.code === 'Internal') throw error;
    return { ok: false, message: `The previous template is no longer admitted: ${error.message}` };
  }
}
