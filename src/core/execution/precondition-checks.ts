// Checks with fresh evidence that the problem of a plan is still there.

import { isRevertAction } from '../../contracts/changes/revert.ts';
import { isAwsResource } from '../../contracts/common/resource.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import { getOrigin, type Precondition } from '../../contracts/remediation/plan.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { findAction } from '../actions/registry.ts';
import { hasOutage } from '../alerts/incoming.ts';
import { findQueryObjection } from '../diagnosis/alert-query/lapse.ts';
import { awsCausesVersion, getAwsCause } from '../diagnosis/causes/aws/registry.ts';
import { getCause, needsSymptom } from '../diagnosis/causes/registry.ts';
import { isLlmFixOfHealthyPods } from '../diagnosis/llm-precondition.ts';
import { hasHealthyPods, type RevalidationResult, revalidatePrecondition } from '../diagnosis/revalidate.ts';
import { findAwsView } from '../evidence/aws/view.ts';
import { createClusterState } from '../evidence/state/cluster-state.ts';
import type { ClusterState } from '../evidence/types.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { probeAnalyzerId } from '../probes/plan.ts';
import type { CheckContext } from './verification/context.ts';
import { describeAwsGap } from './verification/readers/aws/targets.ts';
import { getPlanScope } from './verification/readers/kubernetes/plan-scope.ts';
import { runPlanProbes, toProbeState } from './verification/readers/probes.ts';

/** Checks one family of preconditions against fresh evidence. */
interface PreconditionChecker {
  handles(precondition: Precondition): boolean;
  check(precondition: Precondition, context: CheckContext): Promise<RevalidationResult>;
}

/** A plan from probes is needed while one of the probes that will verify it fails. */
const probeChecker: PreconditionChecker = {
  handles: ({ analyzer }) => analyzer === probeAnalyzerId,
  async check(_precondition, context) {
    const { verification } = context.proposal.plan;
    if (verification.probes === undefined) return { is: 'unknown', message: 'the plan has no probes' };
    const check = toProbeState(await runPlanProbes(verification.probes, context), false);
    if (check.is === 'passed') return { is: 'gone', state: 'healthy', message: 'all probes pass' };
    return check.is === 'unknown' ? check : { is: 'valid' };
  },
};

/** Revalidates a finding by running its analyzer again. */
export const analyzerChecker: PreconditionChecker = {
  handles: (precondition) => getOrigin(precondition) === 'llm' || getCause(precondition.analyzer) !== undefined,
  async check(precondition, context) {
    const scope = getPlanScope(context);
    const revalidate = (cluster: ClusterState) => revalidatePrecondition(precondition, cluster);
    const result = await context.cluster.evaluate(scope, revalidate);
    // The diagnosis may have used the logs of unrelated workloads, so they count before a plan is withdrawn.
    return result.is === 'valid' ? result : context.cluster.evaluate({ ...scope, withAllLogs: true }, revalidate);
  },
};

/** Revalidates a plan whose failure no pods show, so that only the alerts and their queries say whether it has ended. */
const changeChecker: PreconditionChecker = {
  handles: (precondition) =>
    (isAwsResource(precondition.object) && needsSymptom(precondition)) ||
    getAwsCause(precondition.analyzer)?.restsOnLogs === true ||
    hasHealthyPods(precondition) ||
    isLlmFixOfHealthyPods(precondition),
  async check(precondition, context) {
    const { tenant, incident } = context.proposal;
    const stored = await loadItem(context.ports.store, schemas.incident, keys.incident(tenant, incident));
    const isResolved = stored !== undefined && stored.value.alerts > 0 && !hasOutage(stored.value);
    if (isResolved && (await findQueryObjection(context.ports, stored.value)) === undefined)
      return { is: 'gone', state: 'healthy', message: 'all alerts have resolved' };
    return isAwsResource(precondition.object) ? checkAwsAction(context) : analyzerChecker.check(precondition, context);
  },
};

/** Requires that the rule still detects the same problem, and that the action would still be safe. */
const awsChecker: PreconditionChecker = {
  handles: ({ analyzer, version }) => getAwsCause(analyzer) !== undefined && version === awsCausesVersion,
  async check({ analyzer, object, facts }, context) {
    // The rule may rest on logs, which are not read again. The change that a revert undoes has its own precondition.
    if (isRevertAction(context.proposal.plan.action.id)) return { is: 'valid' };
    const record = await context.readAwsState();
    const label = formatAwsRef(object);
    if (record.aws?.absent) return { is: 'gone', state: 'absent', message: `${label} no longer exists` };
    const rule = getAwsCause(analyzer);
    const view = findAwsView(record, object);
    const detection = view && rule?.detect(view);
    if (view && !detection && rule?.isRecovered(view, facts))
      return { is: 'gone', state: 'healthy', message: `${label} is healthy again` };
    const result: RevalidationResult =
      detection && isJsonEqual(detection.facts, facts)
        ? await checkAction(record, context)
        : { is: 'changed', message: `${label} has changed since the diagnosis` };
    const gap = describeAwsGap(record);
    return result.is === 'valid' || gap === undefined ? result : { is: 'unknown', message: gap };
  },
};

/** Requires that the resource of a plan exists, and that its action would still be safe. */
async function checkAwsAction(context: CheckContext): Promise<RevalidationResult> {
  const record = await context.readAwsState();
  const { target } = context.proposal.plan;
  if (record.aws?.absent) return { is: 'gone', state: 'absent', message: `${formatAwsRef(target)} no longer exists` };
  const [result, gap] = [await checkAction(record, context), describeAwsGap(record)];
  return result.is === 'valid' || gap === undefined ? result : { is: 'unknown', message: gap };
}

async function checkAction(record: ClusterStateRecord, { ports, proposal }: CheckContext): Promise<RevalidationResult> {
  const { action, target } = proposal.plan;
  const guardrails = (await ports.settings.read(proposal.tenant, 'guardrails')).value;
  const draft = findAction(action.id)?.build(action.params, {
    target,
    cluster: createClusterState(record),
    guardrails,
  });
  return draft !== undefined && 'refused' in draft ? { is: 'changed', message: draft.refused } : { is: 'valid' };
}

const checkers: readonly PreconditionChecker[] = [probeChecker, changeChecker, analyzerChecker, awsChecker];

/** Checks a precondition with the first checker that handles it. */
export async function checkPrecondition(
  precondition: Precondition,
  context: CheckContext,
): Promise<RevalidationResult> {
  const checker = checkers.find((candidate) => candidate.handles(precondition));
  if (checker === undefined) return { is: 'changed', message: `this build has no analyzer ${precondition.analyzer}` };
  return checker.check(precondition, context);
}
