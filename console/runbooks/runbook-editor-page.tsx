import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import Header from '@cloudscape-design/components/header';
import Input from '@cloudscape-design/components/input';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { yaml } from '@codemirror/lang-yaml';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useLocation, useParams, useSearchParams } from 'wouter';
import type { RunbookDetails } from '../../src/contracts/api/runbooks.ts';
import { api } from '../api/client.ts';
import { useRefreshRunbooks, useRunbook } from '../api/runbooks.ts';
import { CodeEditor } from '../components/code-editor.tsx';
import type { Field } from '../components/form-dialog.tsx';
import { ErrorAlert, QueryContent } from '../components/section.tsx';
import { FormProblem } from '../forms/form-problem.tsx';
import { type FormDefinition, useForm } from '../forms/use-form.ts';
import { ProblemList } from './runbook-view.tsx';

const example = `name: restart-worker
title: Restart a stuck worker
match:
  alerts: [WorkerStuck]
connection: worker-host
steps:
  - name: Read the log
    run: journalctl -u worker -n 50
  - name: Restart the worker
    checkpoint: true
    run: systemctl restart worker
verification:
  - name: The worker is running
    run: systemctl is-active worker
`;

/** Edits a runbook or, without one in the URL, creates one. */
export function RunbookEditorPage(): ReactNode {
  const { runbook } = useParams();
  return runbook === undefined ? <Editor /> : <ExistingRunbook name={runbook} />;
}

function ExistingRunbook({ name }: { name: string }): ReactNode {
  const [params] = useSearchParams();
  const edited = useRunbook(name, params.get('version'));
  const latest = useRunbook(name, null);
  // A failed refetch must not unmount the editor.
  if (edited.data && latest.data) return <Editor key={name} latest={latest.data} source={edited.data.version.source} />;
  return (
    <QueryContent query={edited.data ? latest : edited} label="The runbook">
      {() => null}
    </QueryContent>
  );
}

const fetchProblems = async (source: string) => (await api.call('validate-runbook', { body: { source } })).problems;

const sourceLabel = 'Runbook YAML';
const commentField: Field = { name: 'comment', label: 'Comment for the history' };

/** `source` is the text to start with, which can be that of an earlier version than `latest`. */
function Editor({ latest, source = example }: { latest?: RunbookDetails; source?: string }): ReactNode {
  const [, navigate] = useLocation();
  const refresh = useRefreshRunbooks();
  const { name = '', archived } = latest?.runbook ?? {};
  function toForm(details: RunbookDetails | undefined): FormDefinition {
    const base = { name, version: details?.runbook.latestVersion ?? 0, archived: details?.runbook.archived ?? false };
    return {
      version: String(base.version),
      fields: [{ name: 'source', label: sourceLabel, initial: details?.version.source, code: true }, commentField],
      async submit({ comment }, typed) {
        const saved = await api.call('save-runbook', { body: { source: typed.source ?? '', base, comment } });
        await refresh();
        navigate(`/runbooks/${saved.name}?version=${saved.version}`);
      },
    };
  }
  const [opened] = useState({ form: toForm(latest), initialEdits: { source }, archived });
  async function reload(): Promise<FormDefinition | undefined> {
    const details = await api.call('get-runbook', { params: { runbook: name } });
    return details.runbook.archived && !opened.archived ? undefined : toForm(details);
  }
  const form = useForm(opened.form, { initialEdits: opened.initialEdits, reload: latest && reload });
  const { mutateAsync: check, data: problems, error: checkError } = useMutation({ mutationFn: fetchProblems });
  const actions = (
    <SpaceBetween direction="horizontal" size="xs">
      <Button variant="link" onClick={() => navigate(`/runbooks/${name}`)}>
        Cancel
      </Button>
      <Button variant="primary" loading={form.isSaving} onClick={form.submit}>
        Save draft
      </Button>
    </SpaceBetween>
  );
  return (
    <SpaceBetween size="m">
      <Header
        variant="h1"
        description="Saving adds a version. It does not run until it is activated."
        actions={actions}
      >
        {latest ? `Edit ${name}` : 'Create runbook'}
      </Header>
      <div>
        <FormProblem form={form} header="The runbook was not saved" />
      </div>
      <CodeEditor
        key={form.definition.version}
        label={sourceLabel}
        language={yaml}
        initial={form.typed.source ?? ''}
        onChange={(text) => form.edit({ source: text })}
        validate={(text) => check(text).catch(() => [])}
      />
      <FormField label={commentField.label} errorText={form.getError(commentField)}>
        <Input value={form.typed.comment ?? ''} onChange={({ detail }) => form.edit({ comment: detail.value })} />
      </FormField>
      <div role="status">
        {checkError && <ErrorAlert type="warning" header="The runbook could not be checked" error={checkError} />}
        {problems?.every(({ severity }) => severity !== 'error') && <StatusIndicator>No errors</StatusIndicator>}
        {problems && <ProblemList problems={problems} />}
      </div>
    </SpaceBetween>
  );
}
