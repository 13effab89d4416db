import type { Event, LookupAttribute, LookupEventsRequest, LookupEventsResponse } from '@aws-sdk/client-cloudtrail';
import * as z from 'zod';
import type { Change } from '../../../contracts/changes/change.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { tryParseJson } from '../../../contracts/common/json.ts';
import { toInstant } from '../../../contracts/common/time.ts';

const lookbackHours = 24;
/** CloudTrail allows an account two lookups per second. */
const lookupIntervalMs = 500;
const eventSource = 'eks.amazonaws.com';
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

/** The SDK returns the event record as a JSON string. */
const EventRecord = z.object({
  eventSource: z.literal(eventSource),
  readOnly: z.boolean().nullish(),
  errorCode: z.string().nullish(),
  requestParameters: z.object({ name: z.string().nullish(), clusterName: z.string().nullish() }).nullish(),
});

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
  const lookUp = (attribute: LookupAttribute) => lookupEvents({ LookupAttributes: [attribute], ...range });
  const { Events: latest = [], NextToken } = await lookUp({
    AttributeKey: 'EventSource',
    AttributeValue: eventSource,
  });
  yield* latest.flatMap((event) => toChange(event, cluster) ?? []);
  if (!NextToken) return;

  const seen = new Set(latest.map(({ EventId }) => EventId));
  const truncated: string[] = [];
  for (const name of writeEvents) {
    await wait(lookupIntervalMs);
    const page = await lookUp({ AttributeKey: 'EventName', AttributeValue: name });
    yield* (page.Events ?? []).flatMap((event) => (seen.has(event.EventId) ? [] : (toChange(event, cluster) ?? [])));
    if (page.NextToken) truncated.push(name);
  }
  if (truncated.length > 0)
    throw new MendgateError(
      'TooLarge',
      `only the latest CloudTrail events were read for ${truncated.join(', ')}`,
      'Search the event history in the CloudTrail console.',
    );
}

/** Returns undefined unless the event is a successful write to the cluster. */
function toChange({ EventName, EventTime, Username, CloudTrailEvent }: Event, cluster: string): Change | undefined {
  const record = EventRecord.safeParse(tryParseJson(CloudTrailEvent ?? '')).data;
  if (EventName === undefined || EventTime === undefined || record === undefined || record.errorCode) return undefined;
  // `readOnly` is an optional field of the record.
  const isWrite = record.readOnly === false || writeEvents.includes(EventName);
  if (!isWrite || (record.requestParameters?.clusterName ?? record.requestParameters?.name) !== cluster)
    return undefined;
  return {
    at: toInstant(EventTime.getTime()),
    ...(Username !== undefined && { by: Username }),
    object: { kind: 'Cluster', name: cluster },
    message: EventName,
  };
}
