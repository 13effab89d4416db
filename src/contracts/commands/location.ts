import type { Plan } from '../remediation/plan.ts';

/** Where the commands of a plan run. */
export interface CommandLocation {
  /** The name of the cluster in a user's kubeconfig. */
  context?: string | undefined;
  /** The AWS account and Region, for a step whose resource names none. */
  account?: string | undefined;
  region?: string | undefined;
}

/** The fields of a proposal or an approval request that say where its plan runs. */
export interface LocatedPlan {
  plan: Pick<Plan, 'target' | 'steps'>;
  cluster?: string | undefined;
}

/** Returns where the commands of a plan run. */
export function getCommandLocation({ plan, cluster }: LocatedPlan): CommandLocation {
  const { account, region } = plan.target;
  return { context: cluster, account, region };
}
