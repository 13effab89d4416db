import type { LookupAttribute, LookupEventsRequest, LookupEventsResponse } from '@aws-sdk/client-cloudtrail';
import type { Change } from '../../../contracts/changes/change.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { listTrailWrites, type TrailWrite } from '../../aws/cloudtrail.ts';

const lookbackHours = 24;
/** CloudTrail allows an account two lookups per second. */
const lookupIntervalMs = 500;
/** The EKS calls that can disrupt running workloads, the most likely first. Each costs one lookup. */
const writeEvents = [
  'UpdateClusterVersion',
  'UpdateNodegroupVersion',
  'UpdateNodegroupConfig',
  'UpdateAddon',
  'UpdateClusterConfig',
  'CreateAddon',
  'DeleteAddon',
  'CreateNodegroup',
  'DeleteNodegroup',
  'DeleteFargateProfile',
  'UpdatePodIdentityAssociation',
  'DeletePodIdentityAssociation',
  'UpdateAccessEntry',
  'DeleteAccessEntry',
  'DisassociateAccessPolicy',
];

/**
 * Yields the changes made to a cluster through the EKS API (versions, node groups, add-ons, access) in the day before `end`.
 * CloudTrail does not record writes to the Kubernetes API.
 *
 * A lookup has only one filter, and the reads of an autoscaler can fill a page of EKS events within minutes. If the day
 * does not fit in one page, each of {@link writeEvents} is also looked up by name.
 *
 * @param lookupEvents - Fetches one page.
 * @throws MendgateError `TooLarge`, after the last change, if some of those events were not read.
 */
export async function* listCloudTrailChanges(
  lookupEvents: (input: LookupEventsRequest) => Promise<LookupEventsResponse>,
  { cluster, end, wait }: { cluster: string; end: Date; wait(milliseconds: number): Promise<void> },
): AsyncGenerator<Change> {
  const range = { StartTime: new Date(end.getTime() - lookbackHours * 3_600_000), EndTime: end };
  async function lookUp(attribute: LookupAttribute) {
    const page = await lookupEvents({ LookupAttributes: [attribute], ...range });
    return { writes: listTrailWrites(page, 'eks'), hasMore: Boolean(page.NextToken) };
  }
  const latest = await lookUp({ AttributeKey: 'EventSource', AttributeValue: 'eks.amazonaws.com' });
  yield* latest.writes.flatMap((write) => toChange(write, cluster) ?? []);
  if (!latest.hasMore) return;

  const seen = new Set(latest.writes.map(({ id }) => id));
  const truncated: string[] = [];
  for (const name of writeEvents) {
    await wait(lookupIntervalMs);
    const page = await lookUp({ AttributeKey: 'EventName', AttributeValue: name });
    yield* page.writes.flatMap((write) => (seen.has(write.id) ? [] : (toChange(write, cluster) ?? [])));
    if (page.hasMore) truncated.push(name);
  }
  if (truncated.length > 0)
    throw new MendgateError(
      'TooLarge',
      `only the latest CloudTrail events were read for ${truncated.join(', ')}`,
      'Search the event history in the CloudTrail console.',
    );
}

/** Returns undefined unless the call is a write to the cluster. */
function toChange({ name, at, by, isMarkedAsWrite, parameters }: TrailWrite, cluster: string): Change | undefined {
  const isWrite = isMarkedAsWrite || writeEvents.includes(name);
  if (!isWrite || (parameters.clusterName ?? parameters.name) !== cluster) return undefined;
  return { at, ...(by !== undefined && { by }), object: { kind: 'Cluster', name: cluster }, message: name };
}
