import { allow } from '../../contracts/aws/resource-types/action.ts';
import { ArnPattern, type IamPolicy } from '../../shared/aws/permissions.ts';
import { evidenceSources } from './registry.ts';

/** These support no resource-level permissions (AWS Service Authorization Reference). */
const unscopedActions = /^(cloudwatch:|logs:StopQuery$)/;

const getService = (action: string) => action.split(':')[0];
const isOfService = (arn: string, action: string) => arn.split(':')[2] === getService(action);
const allActions = evidenceSources.flatMap(({ awsActions = [] }) => awsActions);
const scopedActions = allActions.filter((action) => !unscopedActions.test(action));

/** A resource that evidence sources may read, such as a log group or a Prometheus workspace. */
export const EvidenceArn = ArnPattern.refine(
  (arn) => scopedActions.some((action) => isOfService(arn, action)),
  `must be the ARN of a resource in one of these services: ${[...new Set(scopedActions.map(getService))].join(', ')}`,
);

/** Allows each action on those of `arns` that belong to its service, or on all resources if none does. */
export function buildEvidenceStatements(actions: readonly string[], arns: readonly string[]): IamPolicy['Statement'] {
  const listResources = (action: string) => {
    const own = unscopedActions.test(action) ? [] : arns.filter((arn) => isOfService(arn, action));
    return own.length === 0 ? ['*'] : own;
  };
  const groups = Map.groupBy(actions, (action) => listResources(action).join(' '));
  return [...groups].map(([resources, group]) => allow(group, resources.split(' ')));
}

/** Extends the reader's policy to what stored sources need to read these resources, and to no other service. */
export function addEvidencePermissions(policy: IamPolicy, arns: readonly string[]): IamPolicy {
  const actions = allActions.filter((action) => arns.some((arn) => isOfService(arn, action)));
  return { ...policy, Statement: [...policy.Statement, ...buildEvidenceStatements(actions, arns)] };
}
