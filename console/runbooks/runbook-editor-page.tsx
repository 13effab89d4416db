import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import Header from '@cloudscape-design/components/header';
import Input from '@cloudscape-design/components/input';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { yaml } from '@codemirror/lang-yaml';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useCallback, useEffect, useState } from 'react';
import { useLocation, useParams, useSearchParams } from 'wouter';
import type { RunbookDetails } from '../../src/contracts/api/runbooks.ts';
import { api } from '../api/client.ts';
import { useRefreshRunbooks, useRunbook } from '../api/runbooks.ts';
import { CodeEditor } from '../components/code-editor.tsx';
import { ErrorAlert, QueryContent } from '../components/section.tsx';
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
  const query = useRunbook(name, params.get('version'));
  // A failed refetch must not unmount the editor.
  if (query.data) return <Editor details={query.data} />;
  return (
    <QueryContent query={query} label="The runbook">
      {() => null}
    </QueryContent>
  );
}

function useUnloadWarning(isDirty: boolean): void {
  useEffect(() => {
    const warn = (event: Event) => isDirty && event.preventDefault();
    addEventListener('beforeunload', warn);
    return () => removeEventListener('beforeunload', warn);
  }, [isDirty]);
}

const fetchProblems = async (source: string) => (await api.call('validate-runbook', { body: { source } })).problems;

function Editor({ details }: { details?: RunbookDetails }): ReactNode {
  const [, navigate] = useLocation();
  const refresh = useRefreshRunbooks();
  const [base] = useState({ name: details?.runbook.name ?? '', version: details?.runbook.latestVersion ?? 0 });
  const [initial] = useState(details?.version.source ?? example);
  const [source, setSource] = useState(initial);
  const [comment, setComment] = useState('');
  useUnloadWarning(source !== initial);
  const { mutateAsync: check, data: problems, error: checkError } = useMutation({ mutationFn: fetchProblems });
  const validate = useCallback((text: string) => check(text).catch(() => []), [check]);
  const save = useMutation({
    mutationFn: () => api.call('save-runbook', { body: { source, base, comment } }),
    onSuccess: async ({ name, version }) => {
      await refresh();
      navigate(`/runbooks/${name}?version=${version}`);
    },
  });
  const actions = (
    <SpaceBetween direction="horizontal" size="xs">
      <Button variant="link" onClick={() => navigate(`/runbooks/${base.name}`)}>
        Cancel
      </Button>
      <Button variant="primary" loading={save.isPending} onClick={() => save.mutate()}>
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
        {details ? `Edit ${base.name}` : 'Create runbook'}
      </Header>
      <div>{save.error && <ErrorAlert header="The runbook was not saved" error={save.error} />}</div>
      <CodeEditor label="Runbook YAML" language={yaml} initial={initial} onChange={setSource} validate={validate} />
      <FormField label="Comment for the history">
        <Input value={comment} onChange={({ detail }) => setComment(detail.value)} />
      </FormField>
      <div role="status">
        {checkError && <ErrorAlert type="warning" header="The runbook could not be checked" error={checkError} />}
        {problems?.every(({ severity }) => severity !== 'error') && <StatusIndicator>No errors</StatusIndicator>}
        {problems && <ProblemList problems={problems} />}
      </div>
    </SpaceBetween>
  );
}
