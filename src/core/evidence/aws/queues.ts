import type { AwsStateOf } from '../../../contracts/aws/resources.ts';
import { sum } from './metrics.ts';
import { type AwsView, getLatest, getRecent } from './view.ts';

/** An SQS queue with its metrics. */
export type Queue = AwsView<AwsStateOf<'queue'>>;

/** Younger messages may only be waiting for a batch window or a retry. */
const minBacklogSeconds = 300;

/** Returns the message counts of the last five datapoints, or undefined if they are not known. */
export function getTraffic(view: Queue) {
  const received = getRecent(view, 'NumberOfMessagesReceived');
  if (received.length === 0) return undefined;
  const count = (metric: string) => sum(getRecent(view, metric));
  return {
    received: sum(received),
    sent: count('NumberOfMessagesSent'),
    deleted: count('NumberOfMessagesDeleted'),
    emptyPolls: count('NumberOfEmptyReceives'),
  };
}

/** Returns the age of the oldest message in seconds. */
export const getAge = (view: Queue): number => getLatest(view, 'ApproximateAgeOfOldestMessage') ?? 0;
/** Whether messages have been waiting for five minutes or more. */
export const hasBacklog = (view: Queue): boolean =>
  view.state.visible + view.state.inFlight > 0 && getAge(view) >= minBacklogSeconds;

/** Whether consumers are receiving messages, deleting nearly all of them and keeping up. */
export function isConsuming(view: Queue): boolean {
  const traffic = getTraffic(view);
  return (
    traffic !== undefined && traffic.deleted > 0 && traffic.deleted >= 0.95 * traffic.received && !hasBacklog(view)
  );
}
