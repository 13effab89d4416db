import Alert from '@cloudscape-design/components/alert';
import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { RouteResponse } from '../../src/contracts/api/routes/registry.ts';
import type { SettingName, SettingValue } from '../../src/contracts/config/settings.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { ApiError, api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';

/** One version of a setting, with the functions that save its successor. */
export interface SettingVersion {
  version: string;
  document: object;
  /** Set if this release cannot use the document. */
  problem: string | undefined;
  save(document: unknown): Promise<void>;
  restore(version: number): Promise<void>;
}

/** Returns functions that prepare a setting for an edit: `open` takes the version on the page, `load` the latest. */
export function useSettingVersions(name: SettingName) {
  const client = useQueryClient();
  const { notify } = useNotifications();
  async function report(saving: Promise<RouteResponse<'put-setting'>>): Promise<void> {
    const { version, warnings } = await saving.finally(() =>
      client.invalidateQueries({ queryKey: queryKeys.setting(name) }),
    );
    notify({
      type: warnings ? 'warning' : 'success',
      header: `Saved: ${name}, version ${version}`,
      content: warnings?.join(' '),
    });
  }
  function open(setting: RouteResponse<'get-setting'>): SettingVersion {
    const ifMatch = `"${setting.version}"`;
    // The replay of a draft has already pointed out its unknown names.
    const query = { allowUnknownNames: name === 'policy' ? 'true' : undefined } as const;
    const request = { params: { name }, query, ifMatch };
    const save = (document: unknown) =>
      report(api.call('put-setting', { ...request, body: document as RequestBody<'put-setting'> }));
    const restore = (version: number) =>
      report(api.call('restore-setting', { ...request, body: { restore: version } }));
    const problem = 'problem' in setting ? setting.problem : undefined;
    return { version: ifMatch, document: setting.document, problem, save, restore };
  }
  return { open, load: async () => open(await api.call('get-setting', { params: { name } })) };
}

/** Returns the document of a version, or throws if only the JSON editor can repair it. */
export function requireValidDocument<N extends SettingName>({ document, problem }: SettingVersion): SettingValue<N> {
  if (problem !== undefined) throw new ApiError(422, problem, 'Correct the JSON of this setting first.');
  return document as SettingValue<N>;
}

/** Reports a saved version that this release cannot use. */
export const InvalidSettingAlert = ({ problem }: { problem: string }): ReactNode => (
  <Alert type="error" header="Work that needs this setting fails until its JSON is corrected">
    {problem}
  </Alert>
);
