import { leadsToCluster } from '../../contracts/aws/resources.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import { formatAwsLocation } from '../common/resource.ts';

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
