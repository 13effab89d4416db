import type { AwsChange } from '../../../contracts/aws/changes.ts';
import { type AwsState, awsKinds, maxEarlierVersions } from '../../../contracts/aws/resources.ts';

/** Whether the version that a change points to exists. `message` is a clause with the remedy. */
type Lookup = { is: 'found' | 'unknown' } | { is: 'absent'; message: string };

/** Looks up the Lambda version or task definition that a change would run. CloudFormation deletes those that it replaces. */
export function lookUpVersion(change: AwsChange, state: AwsState): Lookup {
  if (change.action === 'ecs.roll-back' && state.kind === awsKinds.service) {
    const isGone = state.deregistered !== undefined && change.fields.some(({ after }) => after === state.deregistered);
    const message = `${state.deregistered} is deregistered: register a copy of it, and deploy that`;
    return isGone ? { is: 'absent', message } : { is: 'found' };
  }
  if (change.action !== 'lambda.roll-back-alias' || state.kind !== awsKinds.function) return { is: 'unknown' };
  const alias = state.aliases?.find(({ name }) => name === change.alias);
  if (alias?.earlierVersions.includes(change.after)) return { is: 'found' };
  const distance = Number(alias?.version) - Number(change.after);
  return distance > 0 && distance <= maxEarlierVersions
    ? { is: 'absent', message: `version ${change.after} no longer exists or is not active: deploy its code again` }
    : { is: 'unknown' };
}
