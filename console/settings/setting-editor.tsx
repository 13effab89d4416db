import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Textarea from '@cloudscape-design/components/textarea';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type * as z from 'zod';
import { type Setting, UpdateSettingResponse } from '../../src/contracts/api/settings.ts';
import type { SettingName } from '../../src/contracts/config/settings.ts';
import { fetchJson, toApiError } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { ErrorAlert } from '../components/section.tsx';
import { TextBlock } from '../components/untrusted-text.tsx';
import { validateSettingDraft } from '../view-models/setting-validation.ts';

interface EditorProps {
  name: SettingName;
  setting: z.infer<typeof Setting>;
  etag: string;
}

/** JSON editor that validates with the server's schema and saves with `If-Match` to detect concurrent edits. */
export function SettingEditor({ name, setting, etag }: EditorProps): ReactNode {
  const me = useCurrentUser();
  const client = useQueryClient();
  const { notify } = useNotifications();
  const [edit, setEdit] = useState<{ text: string; baseEtag: string }>();
  const save = useMutation({
    mutationFn: ({ text, baseEtag }: { text: string; baseEtag: string }) =>
      fetchJson(UpdateSettingResponse, `/api/v1/settings/${name}`, {
        method: 'PUT',
        headers: { 'if-match': baseEtag },
        body: JSON.parse(text) as unknown,
      }),
    onSuccess: ({ value }) => {
      setEdit(undefined);
      notify({ type: 'success', header: `Saved: ${name}, version ${value.version}` });
    },
    onSettled: () => client.invalidateQueries({ queryKey: queryKeys.setting(name) }),
  });
  const text = JSON.stringify(setting.document, null, 2);
  const validationError = edit === undefined ? undefined : validateSettingDraft(name, edit.text);
  const stale = edit !== undefined && edit.baseEtag !== etag;
  return (
    <SpaceBetween size="m">
      <Box color="text-body-secondary">
        {setting.version === 0 ? 'Default' : `Version ${setting.version}`} · sha256{' '}
        <span className="mg-code">{setting.sha256.slice(0, 16)}…</span>
      </Box>
      {stale && (
        <Alert type="warning" header="A newer version was saved">
          Copy your changes, cancel, and apply them to the latest version.
        </Alert>
      )}
      {save.error !== null && toApiError(save.error).status !== 412 && (
        <ErrorAlert header="Failed to save the document" type="warning" error={save.error} />
      )}
      {edit === undefined ? (
        <SpaceBetween size="s">
          <TextBlock text={text} label={`The ${name} document`} />
          {isOwner(me) ? (
            <Button onClick={() => setEdit({ text: JSON.stringify(setting.document, null, 2), baseEtag: etag })}>
              Edit
            </Button>
          ) : (
            <Box color="text-body-secondary">Only owners can edit settings.</Box>
          )}
        </SpaceBetween>
      ) : (
        <SpaceBetween size="s">
          <FormField label="Document (JSON)" errorText={validationError} stretch>
            <Textarea
              value={edit.text}
              rows={24}
              spellcheck={false}
              onChange={({ detail }) => setEdit({ ...edit, text: detail.value })}
            />
          </FormField>
          <SpaceBetween direction="horizontal" size="xs">
            <Button
              variant="primary"
              disabled={validationError !== undefined || stale}
              loading={save.isPending}
              onClick={() => save.mutate(edit)}
            >
              Save as a new version
            </Button>
            <Button variant="link" onClick={() => setEdit(undefined)}>
              Cancel
            </Button>
          </SpaceBetween>
        </SpaceBetween>
      )}
    </SpaceBetween>
  );
}
