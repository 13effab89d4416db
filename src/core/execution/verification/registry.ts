import { isAwsResource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Precondition, VerificationSpec } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { collectAwsState } from '../../diagnosis/aws/collect.ts';
import type { RevalidationResult } from '../../diagnosis/revalidate.ts';
import { awsChecker, awsVerifier } from './aws.ts';
import {
  analyzerChecker,
  changeChecker,
  collectPlanState,
  kubernetesVerifier,
  ruleChecker,
} from './kubernetes/verifier.ts';
import { probeChecker, probeVerifier, withConfiguredProbes } from './probes.ts';
import { runbookVerifier } from './runbook.ts';
import type { CheckContext, PreconditionChecker, Verifier } from './verifier.ts';

const verifiers: { [S in VerificationSpec as S['type']]: Verifier<S> } = {
  kubernetes: kubernetesVerifier,
  probe: probeVerifier,
  aws: awsVerifier,
  runbook: runbookVerifier,
};

const checkers: readonly PreconditionChecker[] = [
  probeChecker,
  ruleChecker,
  changeChecker,
  analyzerChecker,
  awsChecker,
];

/** Returns the verifier for a plan's type of verification. */
export const getVerifier = (spec: VerificationSpec): Verifier<VerificationSpec> =>
  withConfiguredProbes(verifiers[spec.type]);

/** Checks a precondition with the first checker that handles it. */
export async function checkPrecondition(
  precondition: Precondition,
  context: CheckContext,
): Promise<RevalidationResult> {
  const checker = checkers.find((candidate) => candidate.handles(precondition));
  if (checker === undefined) return { is: 'changed', message: `this build has no analyzer ${precondition.analyzer}` };
  return checker.check(precondition, context);
}

/** Creates the context for one round of checks. */
export function createCheckContext(ports: CheckContext['ports'], proposal: Proposal, now: Instant): CheckContext {
  let record: Promise<ClusterStateRecord> | undefined;
  return {
    ports,
    proposal,
    now,
    readClusterState() {
      const { target } = proposal.plan;
      record ??= isAwsResource(target)
        ? collectAwsState(ports.aws, { resource: target, at: now, session: proposal.id })
        : collectPlanState({ ports, proposal, now });
      return record;
    },
    getEvidence: () => record,
  };
}
