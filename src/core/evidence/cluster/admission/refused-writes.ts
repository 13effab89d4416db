import { secondsBetween } from '../../../../contracts/common/time.ts';
import type { RefusedWrite } from '../../../../contracts/diagnosis/refused-write.ts';
import type { ClusterState } from '../../types.ts';
import { parseAdmissionError } from './rejection-messages.ts';
import { recentSeconds } from './rejections.ts';

/** Returns the webhook that the API server could not call, if that is why it has refused a write. */
export function findFailedWebhook(message: string): string | undefined {
  const error = parseAdmissionError(message);
  return error?.is === 'webhook-unavailable' ? error.name : undefined;
}

/** Lists the recent writes of the incident's plans that were refused because a webhook could not be called. */
export const listBlockedWrites = ({ at, refusedWrites = [] }: ClusterState, webhook: string): RefusedWrite[] =>
  refusedWrites.filter(
    (write) => secondsBetween(write.at, at) <= recentSeconds && findFailedWebhook(write.message) === webhook,
  );
