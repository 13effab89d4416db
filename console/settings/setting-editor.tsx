import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { json } from '@codemirror/lang-json';
import { type ReactNode, useState } from 'react';
import type * as z from 'zod';
import type { Setting } from '../../src/contracts/api/settings.ts';
import type { SettingName } from '../../src/contracts/config/settings.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { CodeEditor, type EditorProblem } from '../components/code-editor.tsx';
import { TextBlock } from '../components/untrusted-text.tsx';
import { FormProblem } from '../forms/form-problem.tsx';
import { mergeJson } from '../forms/merge.ts';
import { type FormDefinition, useForm } from '../forms/use-form.ts';
import { locateProblem, validateSettingDraft } from '../view-models/setting-validation.ts';
import { PolicyReplay, useIsReplaying } from './policy-replay.tsx';
import { InvalidSettingAlert, type SettingVersion, useSettingVersions } from './save-setting.tsx';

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

const label = 'Document (JSON)';

const toForm = ({ version, document, save }: SettingVersion): FormDefinition => ({
  version,
  fields: [{ name: 'json', label, initial: JSON.stringify(document, null, 2), code: true, merge: mergeJson }],
  submit: ({ json: text = '' }) => save(JSON.parse(text)),
});

function DraftEditor({ name, setting, onClose }: EditorProps & { onClose(): void }): ReactNode {
  const versions = useSettingVersions(name);
  const [opened] = useState(() => toForm(versions.open(setting)));
  const form = useForm(opened, { reload: () => versions.load().then(toForm), onClose });
  const { json: text = '' } = form.typed;
  const error = validateSettingDraft(name, text)?.message;
  async function validate(source: string): Promise<EditorProblem[]> {
    const problem = validateSettingDraft(name, source);
    return problem ? [{ severity: 'error', message: problem.message, ...locateProblem(source, problem) }] : [];
  }
  const isReplaying = useIsReplaying();
  return (
    <SpaceBetween size="s">
      <FormField description="JSON. Problems are marked as you type." errorText={error} stretch>
        <CodeEditor
          key={form.definition.version}
          label={label}
          language={json}
          initial={text}
          onChange={(value) => form.edit({ json: value })}
          validate={validate}
        />
      </FormField>
      {!error && form.edits.json !== undefined && <PolicyReplay name={name} draft={JSON.parse(text)} />}
      <FormProblem form={form} header="Failed to save the document" />
      <SpaceBetween direction="horizontal" size="xs">
        <Button
          variant="primary"
          disabled={error !== undefined || isReplaying}
          loading={form.isSaving}
          onClick={form.submit}
        >
          Save as a new version
        </Button>
        <Button variant="link" onClick={form.close}>
          Cancel
        </Button>
      </SpaceBetween>
    </SpaceBetween>
  );
}
