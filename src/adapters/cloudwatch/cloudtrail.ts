import type { LookupEventsRequest, LookupEventsResponse } from '@aws-sdk/client-cloudtrail';
import * as z from 'zod';
import { toInstant } from '../../contracts/common/time.ts';
import type { ObservedChange } from '../../contracts/diagnosis/signals.ts';

const LOOKBACK_HOURS = 24;
/** CloudTrail allows two lookups per second. More pages would delay the diagnosis and add only older events. */
const MAX_PAGES = 3;

/** The SDK returns the event record as a JSON string. */
const Event = z.looseObject({
  readOnly: z.boolean().optional(),
  errorCode: z.string().optional(),
  requestParameters: z.looseObject({ name: z.string().optional(), clusterName: z.string().optional() }).nullish(),
});

/**
 * Yields the changes made to a cluster through the EKS API (versions, node groups, add-ons, access) in the day before `end`.
 * CloudTrail does not record writes to the Kubernetes API.
 *
 * @param lookupEvents - Fetches one page.
 */
export async function* listCloudTrailChanges(
  lookupEvents: (input: LookupEventsRequest) => Promise<LookupEventsResponse>,
  { cluster, end }: { cluster: string; end: Date },
): AsyncGenerator<ObservedChange> {
  const input: LookupEventsRequest = {
    LookupAttributes: [{ AttributeKey: 'EventSource', AttributeValue: 'eks.amazonaws.com' }],
    StartTime: new Date(end.getTime() - LOOKBACK_HOURS * 3_600_000),
    EndTime: end,
  };
  let nextToken: string | undefined;
  for (let page = 0; page < MAX_PAGES; page += 1) {
    const response = await lookupEvents({ ...input, NextToken: nextToken });
    for (const { EventName, EventTime, Username, CloudTrailEvent } of response.Events ?? []) {
      if (EventName === undefined || EventTime === undefined) continue;
      const event = Event.safeParse(tryParseJson(CloudTrailEvent)).data;
      const clusterName = event?.requestParameters?.clusterName ?? event?.requestParameters?.name;
      if (event === undefined || event.readOnly !== false || event.errorCode !== undefined || clusterName !== cluster)
        continue;
      const author = Username === undefined ? {} : { by: Username };
      yield {
        at: toInstant(EventTime.getTime()),
        ...author,
        object: { kind: 'Cluster', name: cluster },
        message: EventName,
      };
    }
    nextToken = response.NextToken;
    if (!nextToken) return;
  }
}

function tryParseJson(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    return undefined;
  }
}
