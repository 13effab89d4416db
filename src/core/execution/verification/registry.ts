import { AwsRef } from '../../../contracts/aws/resources.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Precondition, VerificationSpec } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { collectAwsState } from '../../diagnosis/aws/collect.ts';
import { createStateReader } from '../../diagnosis/collect/state-reader.ts';
import type { RevalidationResult } from '../../diagnosis/revalidate.ts';
import { openWithSources } from '../../platform/access/evidence-sources/attach.ts';
import { meterAws } from '../../platform/access/evidence-sources/scan-budget.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import type { LogPeriod } from '../../platform/ports/cluster.ts';
import { awsChecker, awsVerifier, listPlanResources } from './aws.ts';
import { getPlanNamespace } from './kubernetes/plan-scope.ts';
import { analyzerChecker, changeChecker, kubernetesVerifier } from './kubernetes/verifier.ts';
import { probeChecker, probeVerifier, withConfiguredProbes } from './probes.ts';
import { runbookVerifier } from './runbook.ts';
import type { CheckContext, PreconditionChecker, Verifier } from './verifier.ts';

const verifiers: { [S in VerificationSpec as S['type']]: Verifier<S> } = {
  kubernetes: kubernetesVerifier,
  probe: probeVerifier,
  aws: awsVerifier,
  runbook: runbookVerifier,
  none: {
    check: async () => ({ is: 'unknown', isFinal: true, message: 'The fix was undone' }),
  },
};

const checkers: readonly PreconditionChecker[] = [probeChecker, changeChecker, analyzerChecker, awsChecker];

/** Returns the verifier for a plan's type of verification. */
export const getVerifier = (spec: VerificationSpec): Verifier<VerificationSpec> =>
  spec.type === 'none' ? verifiers.none : withConfiguredProbes(verifiers[spec.type]);

/** Checks a precondition with the first checker that handles it. */
export async function checkPrecondition(
  precondition: Precondition,
  context: CheckContext,
): Promise<RevalidationResult> {
  const checker = checkers.find((candidate) => candidate.handles(precondition));
  if (checker === undefined) return { is: 'changed', message: `this build has no analyzer ${precondition.analyzer}` };
  return checker.check(precondition, context);
}

/**
 * Creates the context for one round of checks.
 *
 * @param reuseSince - Metrics that an earlier round has read from this time on are used until their period ends.
 * @param logPeriod - Limits the logs that findings are derived from.
 */
export function createCheckContext(
  ports: CheckContext['ports'],
  proposal: Proposal,
  now: Instant,
  reuseSince?: Instant,
  logPeriod?: LogPeriod,
): CheckContext {
  const { id: session, tenant, plan } = proposal;
  const cluster = createStateReader({
    source: proposal.cluster ?? '',
    at: now,
    open: async () => ({
      cluster: await openWithSources(ports, { ...proposal, cluster: requireCluster(proposal), session }),
      settings: (await ports.settings.read(tenant, 'diagnosis')).value,
      signalOptions: { reuseSince, omitNodes: getPlanNamespace(plan) !== undefined },
      ...(logPeriod && { logPeriod }),
    }),
  });
  let aws: Promise<ClusterStateRecord> | undefined;
  return {
    ports,
    proposal,
    now,
    cluster,
    readAwsState: () =>
      (aws ??= collectAwsState(meterAws(ports, { tenant, id: proposal.incident }), {
        resource: plan.target,
        others: listPlanResources(plan).map((item) => AwsRef.parse(item)),
        at: now,
        session,
      })),
    getEvidence: () => aws ?? cluster.exportRecord(),
  };
}
