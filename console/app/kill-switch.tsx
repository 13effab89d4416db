import Alert from '@cloudscape-design/components/alert';
import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { pendingSwitchNotes } from '../../src/views/config/switches.ts';
import { api } from '../api/client.ts';
import { queryKeys, useKillSwitch } from '../api/queries.ts';
import { type DialogForm, EditDialog, FormDialog } from '../components/form-dialog.tsx';
import { Time } from '../components/time.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { usePollIntervalMs } from './event-stream-provider.tsx';
import { useNotifications } from './notifications.tsx';

/** Turns the kill switch on. It sends no version, so that nothing can hold up an emergency stop. */
export function StopDialog({ onClose }: { onClose(): void }): ReactNode {
  const client = useQueryClient();
  const stop = async () =>
    client.setQueryData(queryKeys.killSwitch, await api.call('put-kill-switch', { body: { stopped: true } }));
  return (
    <FormDialog title="Turn on the kill switch?" submitLabel="Turn on" fields={[]} submit={stop} onClose={onClose}>
      <span>
        No new plans will run, and running plans stop before their next operation. Nothing is rolled back. Alert intake,
        investigation and approval requests continue.
      </span>
    </FormDialog>
  );
}

/** Turns the kill switch off, unless someone has used it since the dialog opened. */
export function ResumeDialog({ onClose }: { onClose(): void }): ReactNode {
  const client = useQueryClient();
  const { notify } = useNotifications();
  async function load(): Promise<DialogForm> {
    const { body: current, etag } = await api.callWithEtag('get-kill-switch');
    async function submit(): Promise<void> {
      const state = await api.call('put-kill-switch', { body: { stopped: false }, ifMatch: etag });
      client.setQueryData(queryKeys.killSwitch, state);
      notify({ type: 'success', header: 'The kill switch is off' });
    }
    const children = (
      <span>
        {current.stopped ? <TurnedOn {...current} /> : 'It is already off.'} Newly approved plans will run. Stopped
        plans wait for a decision, and plans that were approved earlier ask again.
      </span>
    );
    return { version: etag, fields: [], submit, children };
  }
  return <EditDialog title="Turn off the kill switch?" submitLabel="Turn off" load={load} onClose={onClose} />;
}

const TurnedOn = ({ by, at }: { by?: string | undefined; at?: string | undefined }): ReactNode =>
  by !== undefined &&
  at !== undefined && (
    <>
      Turned on by {toDisplayLine(by, 80)}, <Time at={at} />.
    </>
  );

/** Warns on every page that approved plans will not run while the kill switch is on. */
export function KillSwitchBanner(): ReactNode {
  const killSwitch = useKillSwitch(usePollIntervalMs()).data;
  if (killSwitch?.stopped !== true) return null;
  return (
    <Alert type="warning" header="The kill switch is on">
      Mendgate changes nothing until it is turned off. <TurnedOn {...killSwitch} />
      {killSwitch.pending && ` ${pendingSwitchNotes[killSwitch.pending]}`}
    </Alert>
  );
}
