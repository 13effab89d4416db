import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Checkbox from '@cloudscape-design/components/checkbox';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import FileDropzone from '@cloudscape-design/components/file-dropzone';
import FileInput from '@cloudscape-design/components/file-input';
import FormField from '@cloudscape-design/components/form-field';
import Input from '@cloudscape-design/components/input';
import ProgressBar from '@cloudscape-design/components/progress-bar';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useEffect, useState } from 'react';
import type { DocumentType } from '../../src/contracts/knowledge/document.ts';
import { isJobFinished } from '../../src/contracts/knowledge/ingestion.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { api } from '../api/client.ts';
import { useEmbeddingStatus, useKnowledgeJobs } from '../api/knowledge.ts';
import { listItems, queryKeys } from '../api/queries.ts';
import { useProjects } from '../api/tenancy.ts';
import { type UploadOptions, uploadFiles } from '../api/upload.ts';
import { useNotifications } from '../app/notifications.tsx';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { LoadMore, QueryContent, Section } from '../components/section.tsx';
import { InlineText, Paragraph } from '../components/untrusted-text.tsx';
import { useSubmit } from '../forms/use-submit.ts';
import { pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { JobList } from './job-list.tsx';
import { TypeSelect } from './type-select.tsx';

/** Uploads files and shows what became of each one. */
export function UploadTab(): ReactNode {
  const me = useCurrentUser();
  const [started, setStarted] = useState<readonly string[]>([]);
  const jobs = useKnowledgeJobs(started);
  const queryClient = useQueryClient();
  const finished = listItems(jobs.data).filter((job) => started.includes(job.id) && isJobFinished(job)).length;
  useEffect(() => {
    if (finished > 0) void queryClient.invalidateQueries({ queryKey: queryKeys.knowledge('files') });
  }, [finished, queryClient]);
  const onJob = (id: string) => {
    setStarted((ids) => [...ids, id]);
    void jobs.refetch();
  };
  return (
    <SpaceBetween size="l">
      <Section title="Upload files" description="Secrets are redacted before indexing.">
        {canApprove(me) ? (
          <UploadForm onJob={onJob} />
        ) : (
          <Box color="text-body-secondary">Only approvers and owners can add documents.</Box>
        )}
      </Section>
      <Section title="Recent uploads" description={<EmbeddingProgress />}>
        <QueryContent query={jobs} label="Recent uploads">
          {(data) => <JobList jobs={listItems(data)} expanded={started} />}
        </QueryContent>
        <LoadMore query={jobs} />
      </Section>
    </SpaceBetween>
  );
}

function UploadForm({ onJob }: { onJob(id: string): void }): ReactNode {
  const { notifyError } = useNotifications();
  const [type, setType] = useState<DocumentType>();
  const [project, setProject] = useState<string>();
  // A browser does not reveal a file's folder, so two unrelated files can have the same path.
  const [keepExisting, setKeepExisting] = useState(true);
  const [keyColumn, setKeyColumn] = useState('');
  const [tracker, setTracker] = useState('');
  const [progress, setProgress] = useState({ path: '', fraction: 0 });
  const [skipped, setSkipped] = useState<readonly string[]>([]);
  const upload = useMutation({
    // Files that are dropped during an upload wait for it to finish.
    scope: { id: 'upload' },
    mutationFn: async ({ files, ...options }: UploadOptions & { files: File[] }) => {
      const confirmLeaving = (event: Event) => event.preventDefault();
      addEventListener('beforeunload', confirmLeaving);
      await uploadFiles(files, options, {
        onProgress: (path, fraction) => setProgress({ path, fraction }),
        onJob: ({ id }) => onJob(id),
        onSkip: (path, reason) => setSkipped((lines) => [...lines, `${path}: ${reason}`]),
      }).finally(() => removeEventListener('beforeunload', confirmLeaving));
    },
    onError: (error) => notifyError('The upload failed. Add the files again', error),
  });
  const add = ({ detail }: { detail: { value: File[] } }) =>
    upload.mutate({
      files: detail.value,
      type,
      project,
      keepExisting,
      keyColumn: keyColumn.trim() || undefined,
      source: tracker.trim() || undefined,
    });
  return (
    <SpaceBetween size="m">
      <div className="mg-field-narrow">
        <TypeSelect value={type} emptyLabel="Detect automatically" onChange={setType} />
      </div>
      <ProjectSelect value={project} onChange={setProject} />
      <Checkbox checked={!keepExisting} onChange={({ detail }) => setKeepExisting(!detail.checked)}>
        Replace earlier files with the same name
      </Checkbox>
      <ExpandableSection headerText="Options for ticket exports">
        <SpaceBetween size="s">
          <FormField label="Key column" description="The column with the tickets' keys. Usual names are detected.">
            <Input value={keyColumn} onChange={({ detail }) => setKeyColumn(detail.value)} />
          </FormField>
          <FormField
            label="Tracker"
            description="If two trackers use the same keys, give each a name, and use it for all its exports."
          >
            <Input value={tracker} onChange={({ detail }) => setTracker(detail.value)} />
          </FormField>
        </SpaceBetween>
      </ExpandableSection>
      <FileDropzone onChange={add}>
        <SpaceBetween size="xs" alignItems="center">
          <Box variant="strong">Drop files here</Box>
          <Box color="text-body-secondary" textAlign="center">
            Markdown, HTML, Word, PDF, text, logs, Slack exports, and ServiceNow or Jira CSV. Zip and gzip files are
            unpacked.
          </Box>
          <FileInput multiple value={[]} onChange={add}>
            Choose files
          </FileInput>
        </SpaceBetween>
      </FileDropzone>
      {upload.isPending && (
        <ProgressBar label="Uploading" value={progress.fraction * 100} additionalInfo={toDisplayLine(progress.path)} />
      )}
      {skipped.length > 0 && (
        <Alert
          type="error"
          header={`${pluralize(skipped.length, 'file')} not uploaded`}
          dismissible
          onDismiss={() => setSkipped([])}
        >
          <Paragraph text={skipped.join('\n')} />
        </Alert>
      )}
    </SpaceBetween>
  );
}

function ProjectSelect({
  value = '',
  onChange,
}: {
  value: string | undefined;
  onChange(project: string | undefined): void;
}): ReactNode {
  const isLimited = getProjectLimit(useCurrentUser()) !== undefined;
  const projects = (useProjects().data ?? []).map(({ id }) => ({ value: id }));
  const options = isLimited ? projects : [{ value: '', label: 'Shared with all projects' }, ...projects];
  if (options.length < 2) return null;
  return (
    <div className="mg-field-narrow">
      <FormField label="Project">
        <Select
          options={options}
          selectedOption={options.find((option) => option.value === value) ?? null}
          onChange={({ detail }) => onChange(detail.selectedOption.value || undefined)}
        />
      </FormField>
    </div>
  );
}

const embeddingStates = {
  disabled: ['stopped', 'Embeddings are off, so search uses keywords only.'],
  outdated: ['warning', 'Some passages have no embedding from the current model.'],
  running: ['in-progress', 'Computing embeddings. Keyword search already works.'],
  completed: ['success', 'Embeddings are up to date.'],
  failed: ['warning', 'Embedding failed. Keyword search still works.'],
} as const;

function EmbeddingProgress(): ReactNode {
  const me = useCurrentUser();
  const { notifyError } = useNotifications();
  const { data, refetch } = useEmbeddingStatus();
  const start = useSubmit({
    mutationFn: () => api.call('start-knowledge-embeddings'),
    onSuccess: () => refetch(),
    onError: (error) => notifyError('Failed to start embedding', error),
  });
  if (data === undefined) return null;
  const [type, text] = embeddingStates[data.status];
  return (
    <span className="mg-metadata">
      <StatusIndicator type={type}>{text}</StatusIndicator>
      {data.status === 'running' && `${pluralize(data.embedded, 'passage')} done.`}
      {data.error && <InlineText text={data.error} />}
      {type === 'warning' && canApprove(me) && (
        <Button variant="inline-link" loading={start.isPending} onClick={() => start.mutate()}>
          Compute embeddings
        </Button>
      )}
    </span>
  );
}
