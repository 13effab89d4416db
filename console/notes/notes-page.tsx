import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { Note } from '../../src/contracts/notes/note.ts';
import { Policy } from '../../src/contracts/remediation/policy.ts';
import {
  describeEffect,
  formatSubject,
  listFreezesOf,
  nameFreeze,
  toSubjectCondition,
} from '../../src/views/notes/notes.ts';
import { describeFreezeTimes } from '../../src/views/remediation/policy.ts';
import { api } from '../api/client.ts';
import { queryKeys, useSetting } from '../api/queries.ts';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import { listFreezeFields, toFreeze } from '../approval-rules/freezes.tsx';
import type { Columns } from '../components/data-table.tsx';
import { confirmRemoval } from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Paragraph } from '../components/untrusted-text.tsx';
import { type Edit, SettingDialog } from '../settings/setting-form.tsx';
import { AddNoteDialog, EditNoteDialog } from './note-form.tsx';

const columns: Columns<Note> = {
  // The spaces let a narrow column break between the names.
  Service: (note) => note.arn ?? formatSubject(note).replaceAll('/', ' / '),
  Note: ({ text }) => <Paragraph text={text} />,
  Written: ({ by, at }) => (
    <>
      <InlineText text={by} />, <Time at={at} />
    </>
  ),
  Effect: describeEffect,
};

/** Manages the notes on services and, for owners, the weekly freeze of each. */
export function NotesPage(): ReactNode {
  const me = useCurrentUser();
  const canEdit = canApprove(me);
  const query = useQuery({
    queryKey: queryKeys.notes,
    queryFn: async ({ signal }) => (await api.call('list-notes', { signal })).items,
  });
  const policy = Policy.safeParse(useSetting('policy').data?.document).data;
  const editPolicy = (title: string, prepare: (latest: Policy) => Edit | undefined) =>
    isOwner(me) &&
    ((onClose: () => void) => <SettingDialog name="policy" title={title} prepare={prepare} onClose={onClose} />);
  return (
    <ResourceTable<Note>
      variant="h1"
      title="Service notes"
      description="A note is shown beside every decision about its service, and the LLM reads it. It never permits anything. To enforce a time, an owner also freezes the service."
      empty="No notes"
      hint="For example: Never restart search during settlement, 09:00 to 12:00."
      query={query}
      getName={formatSubject}
      columns={{
        ...columns,
        Frozen: (note) => listFreezesOf(note, policy).map(describeFreezeTimes).join(', and ') || '-',
      }}
      create={{ 'Add note': canEdit && ((onClose) => <AddNoteDialog onClose={onClose} />) }}
      edit={(note) => ({
        Edit: canEdit && ((onClose) => <EditNoteDialog note={note} onClose={onClose} />),
        [listFreezesOf(note, policy).length > 0 ? 'Change freeze' : 'Freeze']: editPolicy(
          'Save weekly freeze',
          (latest) => prepareFreeze(note, latest),
        ),
        Unfreeze:
          listFreezesOf(note, policy).length > 0 &&
          editPolicy('Remove freeze', (latest) => prepareUnfreeze(note, latest)),
        Delete:
          canEdit &&
          confirmRemoval('Delete note', async () => {
            const params = { note: note.id };
            const { body, etag } = await api.callWithEtag('get-note', { params });
            return {
              version: etag,
              lines: [body.text, `Approvers will no longer see this note on ${formatSubject(note)}. Its freezes stay.`],
              submit: () => api.call('delete-note', { params, ifMatch: etag }),
            };
          }),
      })}
    />
  );
}

/** Edits the first weekly freeze of a service, or adds one. Its dates and its condition stay as they are. */
function prepareFreeze(note: Note, policy: Policy): Edit {
  const { freezes = [] } = policy;
  const current = listFreezesOf(note, policy).find(({ weekly }) => weekly);
  const fixed = { start: current?.start, end: current?.end, when: toSubjectCondition(note) };
  return {
    note: <InlineText text={`This freeze of ${formatSubject(note)} is part of the approval rules.`} />,
    fields: listFreezeFields(current ?? { name: nameFreeze(note) }, {})
      .filter(({ name }) => !(name in fixed))
      .map((field) => (field.name === 'weekly' ? { ...field, required: true } : field)),
    toChanges(values) {
      const freeze = { ...toFreeze(values), ...fixed };
      return { freezes: current ? freezes.with(freezes.indexOf(current), freeze) : [...freezes, freeze] };
    },
  };
}

function prepareUnfreeze(note: Note, policy: Policy): Edit | undefined {
  const own = listFreezesOf(note, policy);
  if (own.length === 0) return undefined;
  return {
    note: <InlineText text={`${own.map(({ name }) => name).join(' and ')} will no longer apply.`} />,
    toChanges: () => ({ freezes: policy.freezes?.filter((freeze) => !own.includes(freeze)) }),
  };
}
