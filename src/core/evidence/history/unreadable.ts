import type { UnreadableTarget } from '../../../contracts/api/backlog.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { sanitizeLine } from '../../../text/text.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { indexes } from '../../platform/store/keys.ts';
import { iterateList } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { nameTarget } from './list-changes.ts';

/** A target whose read failed is tried again after this time, even if the recording interval is longer. */
export const retrySeconds = 60;
/** Longer than a read can take, so neither one in progress nor a single failure is reported. */
const toleratedSeconds = 180;
/** A target that has not been tried for this long was removed, or recording is off. */
const forgottenSeconds = 600;

/** Says why a read failed and what to do, without secrets. */
export function describeReadError(error: unknown): string {
  const { message, hint } = toMendgateError(error);
  return [message, hint].map((text) => redactText(sanitizeLine(text)).slice(0, 500)).join('. ');
}

/** Lists the tenant's clusters and AWS Regions that the recorder has been unable to read for three minutes. */
export async function listUnreadableTargets(store: Store, tenant: string, now: Instant): Promise<UnreadableTarget[]> {
  const targets: UnreadableTarget[] = [];
  for await (const { value } of iterateList(store, schemas.recording, { list: indexes.recordings(tenant) })) {
    const { cluster, unread, scheduledAt = now } = value;
    if (unread === undefined || secondsBetween(scheduledAt, now) > forgottenSeconds) continue;
    if (secondsBetween(unread.since, now) >= toleratedSeconds) targets.push({ target: nameTarget(cluster), ...unread });
  }
  return targets;
}
