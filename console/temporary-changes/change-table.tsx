import type { ReactNode } from 'react';
import { useLocation } from 'wouter';
import type { TemporaryChangeCommand } from '../../src/contracts/api/temporary-changes.ts';
import type { TemporaryChange } from '../../src/contracts/remediation/temporary-change.ts';
import { parseTypedTime } from '../../src/shared/common/typed-time.ts';
import { formatResource } from '../../src/views/common/resource.ts';
import { describeEnd, describeFields, describeReason } from '../../src/views/remediation/temporary-change.ts';
import { api } from '../api/client.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import type { TableHeading } from '../components/data-table.tsx';
import { confirm, type DialogForm, EditDialog, type Field } from '../components/form-dialog.tsx';
import { type Dialogs, ResourceTable } from '../components/resource-table.tsx';
import { RouterLink } from '../components/router-link.tsx';
import type { QueryState } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { timeField, timeZoneField } from '../components/time-fields.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

const note: Field = { name: 'note', label: 'Note' };

function listDialogs(change: TemporaryChange, navigate: (path: string) => void): Dialogs {
  const { id, incident, proposal, title, isUndoable, deployer } = change;
  const send = (body: TemporaryChangeCommand) =>
    api.call('run-temporary-change-command', { params: { incident, change: id }, body });
  const undo = async (reason: string | undefined) => {
    await api.call('request-plan', { params: { incident }, body: { type: 'undo', id: proposal, reason } });
    navigate(`/incidents/${incident}`);
  };
  async function loadOwner(): Promise<DialogForm> {
    const { temporaryChanges } = await api.call('get-incident', { params: { incident } });
    const owner = temporaryChanges?.find((other) => other.id === id)?.owner;
    return {
      version: owner,
      fields: [{ name: 'user', label: 'User ID', initial: owner, required: true }],
      submit: ({ user = '' }) => send({ command: 'assign', user, base: owner ?? null }),
      children: <InlineText text={`The owner of "${title}" gets its reminders.`} maxLength={1000} />,
    };
  }
  const assign = (onClose: () => void) => <EditDialog title="Assign the change" load={loadOwner} onClose={onClose} />;
  return {
    Undo:
      isUndoable &&
      confirm(
        'Plan the undo',
        `Mendgate prepares a plan that undoes "${title}". It waits for a user, and its result is verified.`,
        (values) => undo(values.note),
        [note],
      ),
    'Mark as undone':
      !isUndoable &&
      confirm(
        'Mark as undone',
        `Mendgate cannot undo "${title}". Mark it once you have taken it back yourself.`,
        (values) => send({ command: 'report_undo', note: values.note }),
        [note],
      ),
    Accept: confirm(
      'Accept the change',
      `"${title}" stays in place, and nobody is reminded of it.${deployer ? ' A deployment can still undo it.' : ''}`,
      (values) => send({ command: 'accept', note: values.note }),
      [note],
    ),
    Postpone: confirm(
      'Postpone the reminder',
      `"${title}" stays on the list.`,
      ({ until = '', timeZone = 'UTC' }) => send({ command: 'postpone', until: parseTypedTime(until, timeZone) }),
      ({ timeZone }) => [{ ...timeField('until', 'Next reminder', timeZone), required: true }, timeZoneField()],
    ),
    Assign: assign,
  };
}

const Change = (change: TemporaryChange): ReactNode => (
  <>
    <RouterLink href={`/incidents/${change.incident}`}>
      <InlineText text={formatResource(change.resource)} />
    </RouterLink>{' '}
    <small className="mg-secondary">
      <InlineText text={change.resource.region ?? change.cluster ?? ''} />
    </small>
    {describeFields(change).map((line) => (
      <div key={line}>
        <InlineText text={line} />
      </div>
    ))}
  </>
);

const Made = ({ since }: TemporaryChange): ReactNode => <Time at={since} />;

const Status = ({ end, since, remindAt = since }: TemporaryChange): ReactNode =>
  end ? (
    <>
      <InlineText text={describeEnd(end)} maxLength={600} />, <Time at={end.at} />
    </>
  ) : (
    <>
      Next reminder <Time at={remindAt} />
    </>
  );

/** Lists temporary changes, with the dialogs that end, postpone or assign those that are open. */
export function ChangeTable(props: TableHeading & { query: QueryState<readonly TemporaryChange[]> }): ReactNode {
  const canEdit = canApprove(useCurrentUser());
  const [, navigate] = useLocation();
  return (
    <ResourceTable
      {...props}
      getName={({ resource }) => formatResource(resource)}
      empty="No temporary changes"
      edit={(change) => (canEdit && !change.end ? listDialogs(change, navigate) : {})}
      columns={{
        Change,
        Reason: describeReason,
        Owner: ({ owner = 'Nobody' }) => owner,
        Made,
        Status,
      }}
    />
  );
}
