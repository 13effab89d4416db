import Alert from '@cloudscape-design/components/alert';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { SettingName } from '../../src/contracts/config/settings.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';

/** Saves a document as the successor of `version`. The server refuses it if that is no longer the latest. */
export function useSaveSetting(name: SettingName, version: number) {
  const client = useQueryClient();
  const { notify } = useNotifications();
  return useMutation({
    mutationFn: (document: unknown) =>
      api.call('put-setting', {
        params: { name },
        // The replay of a draft has already pointed out its unknown names.
        query: { allowUnknownNames: name === 'policy' ? 'true' : undefined },
        ifMatch: `"${version}"`,
        body: document as RequestBody<'put-setting'>,
      }),
    onSuccess: ({ version: saved, warnings }) =>
      notify({
        type: warnings ? 'warning' : 'success',
        header: `Saved: ${name}, version ${saved}`,
        content: warnings?.join(' '),
      }),
    onSettled: () => client.invalidateQueries({ queryKey: queryKeys.setting(name) }),
  });
}

/** Reports a saved version that this release cannot use. */
export const InvalidSettingAlert = ({ problem }: { problem: string }): ReactNode => (
  <Alert type="error" header="Work that needs this setting fails until its JSON is corrected">
    {problem}
  </Alert>
);
