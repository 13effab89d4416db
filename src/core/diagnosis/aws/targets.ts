// Follows target groups to what serves their requests in AWS.

import { type AwsRef, type AwsStateOf, awsKinds } from '../../../contracts/aws/resources.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { findAwsArns } from '../../evidence/aws/addresses.ts';
import type { AwsView } from '../../evidence/aws/view.ts';
import { type Collection, collectResources } from './collect-resources.ts';
import { attempt, reportOmitted } from './reads.ts';
import { listSuspectGroups } from './target-groups.ts';

type TargetGroup = AwsView<AwsStateOf<'targetGroup'>>;

/** The instances of one group run the same program, so a few show how it fails. */
const maxTargets = 4;

/** Reads the ECS services, instances, functions and load balancers behind the suspect target groups. */
export async function collectBackends(collection: Collection, followed = new Set<string>()): Promise<void> {
  const { evidence, at } = collection;
  if (evidence.subject.kind === awsKinds.service) return;
  const groups = listSuspectGroups(evidence, at).filter(
    ({ state }) => state.createdFor === undefined && !followed.has(state.arn),
  );
  if (groups.length === 0) return;
  const services = await findServices(collection, groups);
  const targets = groups
    .filter(({ state }) => !services.some(({ targetGroups }) => targetGroups.includes(state.arn)))
    .flatMap((group) => linkTargets(collection, group));
  await collectResources(collection, [...services.map(({ ref }) => ref), ...targets]);
  // A Network Load Balancer can pass its requests to an Application Load Balancer, which has groups of its own.
  if (targets.some(({ kind }) => kind === awsKinds.loadBalancer))
    await collectBackends(collection, followed.union(new Set(groups.map(({ state }) => state.arn))));
}

/** Finds the ECS services that register their tasks in some groups. The search is costly. */
async function findServices({ account, evidence }: Collection, groups: readonly TargetGroup[]) {
  const source = 'services behind the load balancer';
  const { workloads = [], isPartial } =
    (await attempt(evidence, source, account.listWorkloads(awsKinds.service))) ?? {};
  const services = workloads.filter(({ targetGroups }) => groups.some(({ state }) => targetGroups.includes(state.arn)));
  if (services.length === 0 && isPartial)
    evidence.gaps.push({ source, reason: 'there are too many ECS services to search. Add an alarm on the service' });
  return services;
}

/** Makes the targets of a group its related resources, and returns them. An IP address names no resource. */
function linkTargets({ evidence }: Collection, { ref, state: { members = [] } }: TargetGroup): AwsRef[] {
  const label = formatAwsRef(ref);
  const all = [...new Set(members.map(({ id }) => id))].flatMap((id) =>
    id.startsWith('i-') ? { kind: awsKinds.instance, name: id } : (findAwsArns(id)[0]?.ref ?? []),
  );
  reportOmitted(evidence, `targets of ${label}`, all.length - maxTargets);
  const targets = all.slice(0, maxTargets);
  const group = evidence.resources.find((item) => formatAwsRef(item.ref) === label);
  if (group) group.related = targets;
  return targets;
}
