import type { TemporaryChangeCommand } from '../../contracts/api/temporary-changes.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, toInstant } from '../../contracts/common/time.ts';
import type { TemporaryChange } from '../../contracts/remediation/temporary-change.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import { describeEnd } from '../../views/remediation/temporary-change.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { requireItem } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { assertBase } from '../platform/store/versions.ts';
import { buildEnd, buildEntry, type Origin, type TemporaryRef, type Update } from './records.ts';
import { canOwn, queueReminder } from './reminders.ts';

const maxPostponementSeconds = 366 * 86_400;

/**
 * Applies a user's command to a temporary change, and returns the change.
 *
 * @throws MendgateError `Conflict` if the change has ended or does not allow the command, and `InvalidInput` for an
 * owner or a time that is not possible.
 */
export async function runCommand(
  store: Store,
  { tenant, incident, id }: TemporaryRef,
  command: TemporaryChangeCommand,
  origin: Origin,
): Promise<TemporaryChange> {
  const key = keys.temporaryChange(tenant, incident, id);
  const load = () => requireItem(store, schemas.temporaryChange, key, `temporary change ${id}`);
  await commit(store, { tenant, incident }, async () => {
    const stored = await load();
    const { end } = stored.value;
    if (end) throw new MendgateError('Conflict', `temporary change ${id} has ended`, `${describeEnd(end)}.`);
    return { output: null, ...(await buildCommand(store, stored, command, origin)) };
  });
  return (await load()).value;
}

async function buildCommand(
  store: Store,
  stored: Stored<TemporaryChange>,
  command: TemporaryChangeCommand,
  origin: Origin,
): Promise<Update> {
  if (command.command === 'assign') return assign(store, stored, command, origin);
  if (command.command === 'postpone') return postpone(stored, toInstant(Date.parse(command.until)), origin);
  const { isUndoable, incident, proposal } = stored.value;
  if (command.command === 'report_undo' && isUndoable)
    throw new MendgateError(
      'Conflict',
      'Mendgate reads the resource of this change, and sees by itself when it is undone',
      `To undo it, run \`mendgate incidents undo ${incident} ${proposal}\`.`,
    );
  const type = command.command === 'accept' ? 'accepted' : 'undone';
  const note = command.note && redactText(sanitizeLine(command.note));
  return buildEnd(stored, { type, by: origin.actor.id, note }, origin);
}

async function assign(
  store: Store,
  stored: Stored<TemporaryChange>,
  { user: owner, base }: Extract<TemporaryChangeCommand, { command: 'assign' }>,
  origin: Origin,
): Promise<Update> {
  const change = stored.value;
  const { tenant, incident, id: name, owner: value = null } = change;
  if (owner === value) return { writes: [], log: [] };
  await assertBase(store, base, { tenant, incident, type: 'the owner of temporary change', name, value });
  if (!(await canOwn(store, change, owner)))
    throw new MendgateError(
      'InvalidInput',
      `${owner} is not an approver or owner with access to this change`,
      'Find the user ID with `mendgate access users list`.',
    );
  return {
    writes: [updateItem(schemas.temporaryChange, stored, { ...change, owner }), queueReminder(change, owner, origin)],
    log: [buildEntry(origin, 'temporary_change_assigned', change, `Assigned to ${owner}`)],
  };
}

function postpone(stored: Stored<TemporaryChange>, remindAt: string, origin: Origin): Update {
  const time = formatUtcMinute(remindAt);
  if (remindAt <= origin.at || remindAt > addSeconds(origin.at, maxPostponementSeconds))
    throw new MendgateError(
      'InvalidInput',
      `until: ${time} is not within the next year`,
      'Choose a time in the next year, or accept the change if it is to stay.',
    );
  return {
    writes: [updateItem(schemas.temporaryChange, stored, { ...stored.value, remindAt })],
    log: [buildEntry(origin, 'temporary_change_postponed', stored.value, `The next reminder is at ${time}`)],
  };
}
