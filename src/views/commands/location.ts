import type { Plan } from '../../contracts/remediation/plan.ts';

/** Where the commands of a plan run. */
export interface CommandLocation {
  /** The name of the cluster in a user's kubeconfig. */
  context?: string | undefined;
  /** The ID of the proposal. A command marks its changes with it, as Mendgate marks its own. */
  proposal?: string | undefined;
  /** The AWS account and Region, for a step whose resource names none. */
  account?: string | undefined;
  region?: string | undefined;
}

/** The fields of a proposal or an approval request that say where its plan runs. */
export interface LocatedPlan {
  plan: Pick<Plan, 'target' | 'steps' | 'location'>;
  cluster?: string | undefined;
}

/** Returns where the commands of a plan run. Without a server, a cluster is named after its context. */
export function getCommandLocation({ plan: { target, location }, cluster }: LocatedPlan): CommandLocation {
  const { account, region } = target;
  return { context: location?.context ?? cluster, proposal: location?.proposal, account, region };
}
