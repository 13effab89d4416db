import type { LookupEventsResponse } from '@aws-sdk/client-cloudtrail';
import * as z from 'zod';
import { tryParseJson } from '../../contracts/common/json.ts';
import { type Instant, toInstant } from '../../contracts/common/time.ts';

/** The SDK returns the event record as a JSON string. */
const EventRecord = z.object({
  eventSource: z.string(),
  readOnly: z.boolean().nullish(),
  errorCode: z.string().nullish(),
  requestParameters: z.record(z.string(), z.unknown()).nullish(),
});

/** A successful API call that CloudTrail did not mark as read-only. */
export interface TrailWrite {
  id: string | undefined;
  /** The operation, such as `UpdateService`. */
  name: string;
  at: Instant;
  by: string | undefined;
  /** False if the record lacks the optional field `readOnly`, so that the call may be a read. */
  isMarkedAsWrite: boolean;
  parameters: Record<string, unknown>;
}

/** Lists the writes to one service, such as `eks`, in a page of `LookupEvents`. Malformed records are left out. */
export const listTrailWrites = ({ Events = [] }: LookupEventsResponse, service: string): TrailWrite[] =>
  Events.flatMap(({ EventId: id, EventName: name, EventTime, Username: by, CloudTrailEvent = '' }) => {
    const record = EventRecord.safeParse(tryParseJson(CloudTrailEvent)).data;
    if (name === undefined || EventTime === undefined || !record?.eventSource.startsWith(`${service}.`)) return [];
    if (record.readOnly || record.errorCode) return [];
    const at = toInstant(EventTime.getTime());
    return { id, name, at, by, isMarkedAsWrite: record.readOnly === false, parameters: record.requestParameters ?? {} };
  });
