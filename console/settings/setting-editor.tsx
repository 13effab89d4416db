import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { json } from '@codemirror/lang-json';
import { type ReactNode, useCallback, useState } from 'react';
import type * as z from 'zod';
import type { Setting } from '../../src/contracts/api/settings.ts';
import type { SettingName } from '../../src/contracts/config/settings.ts';
import { toApiError } from '../api/client.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { CodeEditor, type EditorProblem } from '../components/code-editor.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { TextBlock } from '../components/untrusted-text.tsx';
import { locateProblem, validateSettingDraft } from '../view-models/setting-validation.ts';
import { PolicyReplay, useIsReplaying } from './policy-replay.tsx';
import { InvalidSettingAlert, useSaveSetting } from './save-setting.tsx';

interface EditorProps {
  name: SettingName;
  setting: z.infer<typeof Setting>;
}

/** Shows a document, and lets owners edit it. */
export function SettingEditor(props: EditorProps): ReactNode {
  const { name, setting } = props;
  const me = useCurrentUser();
  const [isEditing, setEditing] = useState(false);
  return (
    <SpaceBetween size="m">
      <Box color="text-body-secondary">
        {setting.version === 0 ? 'Default' : `Version ${setting.version}`} · sha256{' '}
        <span className="mg-code">{setting.sha256.slice(0, 16)}…</span>
      </Box>
      {'problem' in setting && <InvalidSettingAlert problem={setting.problem} />}
      {isEditing ? (
        <DraftEditor {...props} onClose={() => setEditing(false)} />
      ) : (
        <SpaceBetween size="s">
          <TextBlock text={JSON.stringify(setting.document, null, 2)} label={`The ${name} document`} />
          {isOwner(me) ? (
            <Button onClick={() => setEditing(true)}>Edit</Button>
          ) : (
            <Box color="text-body-secondary">Only owners can edit settings.</Box>
          )}
        </SpaceBetween>
      )}
    </SpaceBetween>
  );
}

function DraftEditor({ name, setting, onClose }: EditorProps & { onClose(): void }): ReactNode {
  const [base] = useState({ text: JSON.stringify(setting.document, null, 2), version: setting.version });
  const [text, setText] = useState(base.text);
  const error = validateSettingDraft(name, text);
  const validate = useCallback(
    async (source: string): Promise<EditorProblem[]> => {
      const message = validateSettingDraft(name, source);
      return message === undefined ? [] : [{ severity: 'error', message, ...locateProblem(source, message) }];
    },
    [name],
  );
  const isReplaying = useIsReplaying();
  const save = useSaveSetting(name, base.version);
  const isStale = !save.isPending && base.version !== setting.version;
  return (
    <SpaceBetween size="s">
      <FormField description="JSON. Problems are marked as you type." errorText={error} stretch>
        <CodeEditor
          label="Document (JSON)"
          language={json}
          initial={base.text}
          onChange={setText}
          validate={validate}
        />
      </FormField>
      {!error && text !== base.text && <PolicyReplay name={name} draft={JSON.parse(text)} />}
      {isStale && (
        <Alert type="warning" header="A newer version was saved">
          Copy your changes, cancel, and apply them to the latest version.
        </Alert>
      )}
      {save.error !== null && toApiError(save.error).status !== 412 && (
        <ErrorAlert header="Failed to save the document" type="warning" error={save.error} />
      )}
      <SpaceBetween direction="horizontal" size="xs">
        <Button
          variant="primary"
          disabled={error !== undefined || isStale || isReplaying}
          loading={save.isPending}
          onClick={() => save.mutate(JSON.parse(text), { onSuccess: onClose })}
        >
          Save as a new version
        </Button>
        <Button variant="link" onClick={onClose}>
          Cancel
        </Button>
      </SpaceBetween>
    </SpaceBetween>
  );
}
