import { getKubeContext } from '../../contracts/deployment/clusters.ts';
import { dryRunSteps } from '../execution/dry-run.ts';
import { loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { preferHelmCommands } from '../planning/deployers/helm-steps.ts';
import { computePlanHash } from '../planning/plan-hash.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { findRequestAddress } from '../probes/own-requests/address.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Dry-runs the plan and its rollback, stores the result, and leaves the steps that are denied to a user. A plan that still
 * needs values has nothing to run.
 */
export const dryRunPlan = defineStep({
  id: 'dry-run-plan',
  name: 'Dry run plan',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = (await loadRemediationContext(store, input)).proposal.value;
    if (initial.plan.inputs !== undefined) return { ok: false };
    const { dryRun, steps } = await dryRunSteps({ ports, proposal: initial, now });
    const cluster = ports.inventory.clusters.find(({ id }) => id === initial.cluster);
    const location = { context: cluster && getKubeContext(cluster), proposal: initial.id };
    const address = await findRequestAddress(ports, initial);
    const receipt = `${getStepIdempotencyKey('dry-run-plan', input)}#${initial.id}`;
    return commit<{ ok: boolean }>(store, { tenant, incident, receipt }, async () => {
      const { proposal } = await loadRemediationContext(store, input);
      const plan = preferHelmCommands({ ...proposal.value.plan, steps, location, address });
      const planHash = computePlanHash(plan, proposal.value.cluster);
      return {
        output: { ok: dryRun.ok },
        writes: [updateItem(schemas.proposal, proposal, { ...proposal.value, plan, planHash, dryRun })],
        log: [
          buildSystemEntry('dry-run-plan', now, 'dry_run_completed', proposal.value.id, {
            ok: dryRun.ok,
            forward: dryRun.forward.message,
            rollback: dryRun.rollback.message,
            warnings: dryRun.warnings,
          }),
        ],
      };
    });
  },
});
