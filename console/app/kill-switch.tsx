import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Modal from '@cloudscape-design/components/modal';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { pendingSwitchNotes } from '../../src/views/config/switches.ts';
import { api } from '../api/client.ts';
import { queryKeys, useKillSwitch } from '../api/queries.ts';
import { Time } from '../components/time.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { usePollIntervalMs } from './event-stream-provider.tsx';
import { useNotifications } from './notifications.tsx';

/** Confirmation dialog for turning the kill switch on or off. */
export function KillSwitchDialog({ stopped, onClose }: { stopped: boolean; onClose: () => void }): ReactNode {
  const client = useQueryClient();
  const { notify, notifyError } = useNotifications();
  const toggle = useMutation({
    mutationFn: () => api.call('put-kill-switch', { body: { stopped: !stopped } }),
    onSuccess: (state) => {
      client.setQueryData(queryKeys.killSwitch, state);
      if (!state.stopped) notify({ type: 'success', header: 'The kill switch is off' });
      onClose();
    },
    onError: (error) => {
      notifyError('Failed to update the kill switch', error);
      onClose();
    },
  });
  return (
    <Modal
      visible
      onDismiss={onClose}
      closeAriaLabel="Close"
      header={stopped ? 'Turn off the kill switch?' : 'Turn on the kill switch?'}
      footer={
        <Box float="right">
          <SpaceBetween direction="horizontal" size="xs">
            <Button variant="link" onClick={onClose}>
              Cancel
            </Button>
            <Button variant="primary" loading={toggle.isPending} onClick={() => toggle.mutate()}>
              {stopped ? 'Turn off' : 'Turn on'}
            </Button>
          </SpaceBetween>
        </Box>
      }
    >
      {stopped
        ? 'Newly approved plans will run. Stopped plans wait for a decision, and plans that were approved earlier ask again.'
        : 'No new plans will run, and running plans stop before their next operation. Nothing is rolled back. Alert intake, investigation and approval requests continue.'}
    </Modal>
  );
}

/** Warns on every page that approved plans will not run while the kill switch is on. */
export function KillSwitchBanner(): ReactNode {
  const killSwitch = useKillSwitch(usePollIntervalMs()).data;
  if (killSwitch?.stopped !== true) return null;
  return (
    <Alert type="warning" header="The kill switch is on">
      Mendgate changes nothing until it is turned off.
      {killSwitch.by !== undefined && killSwitch.at !== undefined && (
        <>
          {' '}
          Turned on by {toDisplayLine(killSwitch.by, 80)}, <Time at={killSwitch.at} />.
        </>
      )}
      {killSwitch.pending && ` ${pendingSwitchNotes[killSwitch.pending]}`}
    </Alert>
  );
}
