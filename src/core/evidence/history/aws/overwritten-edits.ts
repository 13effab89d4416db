// Most AWS APIs have no conditional write, so Mendgate's write can overwrite an edit that came after its last read. Only
// CloudTrail shows that, minutes later.

import type { Alert } from '../../../../contracts/alerts/alert.ts';
import { AwsActionId, getAwsAction } from '../../../../contracts/aws/changes.ts';
import { type Change, formatOwnManager } from '../../../../contracts/changes/change.ts';
import { addSeconds } from '../../../../contracts/common/time.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { formatUtcMinute } from '../../../../views/common/time.ts';
import type { Store } from '../../../platform/ports/storage.ts';
import { type HistoryRef, listObjectChanges } from '../list-changes.ts';
import { isAbout, ownWrites } from './calls.ts';

/** Mendgate sends a write within this time of its last read. CloudTrail has whole seconds. */
const blindSeconds = 5;
/** A write is recorded before it is sent, and can then wait this long for an update of its resource. */
const maxWaitSeconds = 900;

/**
 * Builds an alert for each edit that Mendgate may have overwritten, if a call is that edit or the write after it. The
 * call must have just been stored, so that only the later of the two events raises the alert.
 */
export async function findOverwrittenEdits(history: HistoryRef & { store: Store }, call: Change): Promise<Alert[]> {
  const { store, tenant, cluster } = history;
  const to = addSeconds(call.at, blindSeconds);
  const list = (object: Change['object'], seconds: number) =>
    listObjectChanges(store, { tenant, cluster, from: addSeconds(call.at, -seconds), to }, object);
  const writes = (await list(ownWrites, maxWaitSeconds)).filter(
    (write) => isUnconditional(write) && isAbout(write.target, call.object),
  );
  if (writes.length === 0) return [];
  // The name of the executor's session is the ID of its proposal.
  const isOwn = ({ by = '' }: Change) => writes.some((write) => write.by === formatOwnManager(by));
  const calls = (await list(call.object, blindSeconds)).filter(
    (other) => other.type === undefined && !other.isAutomatic && getOperation(other) === getOperation(call),
  );
  const precedes = (edit: Change, own: Change) => edit.at <= own.at && own.at <= addSeconds(edit.at, blindSeconds);
  if (isOwn(call)) return calls.filter((edit) => !isOwn(edit) && precedes(edit, call)).map(buildAlert);
  return calls.some((own) => isOwn(own) && precedes(call, own)) ? [buildAlert(call)] : [];
}

function isUnconditional({ message }: Change): boolean {
  const action = AwsActionId.safeParse(message).data;
  return action !== undefined && !getAwsAction(action).isConditional;
}

const getOperation = ({ message }: Change): string | undefined => message.split(' ')[0];

/** The alert names no resource, because that is not known to fail, and its own incident may have ended. */
function buildAlert(edit: Change): Alert {
  const { at, by = 'an unknown user', object } = edit;
  const name = formatAwsRef(object);
  return {
    source: 'detection',
    senderId: `overwritten-edit/${object.region}/${name}/${at}`,
    status: 'firing',
    oneShot: true,
    severity: 'medium',
    title: `Mendgate may have overwritten an edit of ${name} by ${by}`.slice(0, 500),
    description: `${by} called ${getOperation(edit)} at ${formatUtcMinute(at)} in ${object.region}, seconds before Mendgate did. Compare that call in CloudTrail with the present settings, and repeat it if it is still needed.`,
    startedAt: at,
    labels: { alertname: 'EditOverwritten' },
  };
}
