import { leadsToCluster } from '../../contracts/aws/resources.ts';
import { awsKinds } from '../../contracts/aws/state.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import { formatAwsLocation, formatKind } from '../common/resource.ts';

/** Returns where an incident is: its cluster, its AWS account and Region, or both if an alarm has led to a cluster. */
export function formatLocation({
  resource,
  located,
  cluster,
}: {
  located?: { resource: Resource } | undefined;
  resource?: Resource | undefined;
  cluster?: string | undefined;
}) {
  const account = formatAwsLocation(located?.resource ?? resource);
  return account && cluster && leadsToCluster(resource) ? `${account} / ${cluster}` : (account ?? cluster);
}

/** Formats a resource as the source of evidence, such as `ECS Service prod/web`. */
export function formatAwsRef({ kind, namespace, name }: Pick<Resource, 'kind' | 'namespace' | 'name'>): string {
  const type = formatKind(kind);
  // A target group's name is unique without its load balancer.
  return namespace === undefined || kind === awsKinds.targetGroup ? `${type} ${name}` : `${type} ${namespace}/${name}`;
}
