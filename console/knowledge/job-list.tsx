import Alert from '@cloudscape-design/components/alert';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import ProgressBar from '@cloudscape-design/components/progress-bar';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { TableProps } from '@cloudscape-design/components/table';
import Table from '@cloudscape-design/components/table';
import type { ReactNode } from 'react';
import { type FileResult, isJobFinished, type KnowledgeJob } from '../../src/contracts/knowledge/ingestion.ts';
import { describeCodePage } from '../../src/views/knowledge/files.ts';
import { EmptyState } from '../components/section.tsx';
import { InlineText, Paragraph } from '../components/untrusted-text.tsx';
import { formatTimestamp, pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';

const icons = {
  pending: 'pending',
  added: 'success',
  updated: 'success',
  unchanged: 'stopped',
  duplicate: 'info',
  skipped: 'stopped',
  error: 'error',
} as const;

const columns: TableProps.ColumnDefinition<FileResult>[] = [
  { header: 'File', isRowHeader: true, minWidth: 160, cell: ({ path }) => <InlineText text={path} /> },
  {
    header: 'Result',
    minWidth: 150,
    cell: ({ status, errorCount }) =>
      errorCount > 0 && status !== 'error' ? (
        <StatusIndicator type="warning">{status}, with errors</StatusIndicator>
      ) : (
        <StatusIndicator type={icons[status]}>{status}</StatusIndicator>
      ),
  },
  { header: 'Details', minWidth: 240, cell: (file) => <Paragraph text={describeFile(file)} format="message" /> },
];

function describeFile({ documents, duplicateOf, codePage, errors, errorCount }: FileResult): string {
  const counts = Object.entries(documents)
    .filter(([, count]) => count > 0)
    .map(([outcome, count]) =>
      outcome === 'duplicate' ? pluralize(count, 'duplicate') : `${pluralize(count, 'document')} ${outcome}`,
    );
  return [
    counts.join(', '),
    duplicateOf && `Same content as ${duplicateOf}`,
    codePage && describeCodePage(codePage),
    ...errors,
    errorCount > errors.length && pluralize(errorCount - errors.length, 'more error'),
  ]
    .filter(Boolean)
    .join('\n');
}

function describeJob({ files, status }: KnowledgeJob): string {
  const subject = files.length === 1 ? toDisplayLine(files[0]?.path ?? '', 80) : pluralize(files.length, 'file');
  const errors = files.reduce((sum, { errorCount }) => sum + errorCount, 0);
  return `${subject}: ${status}${errors > 0 ? `, ${pluralize(errors, 'error')}` : ''}`;
}

/** Lists ingestion jobs with the result of each file. Running jobs and those in `expanded` start open. */
export function JobList({ jobs, expanded }: { jobs: readonly KnowledgeJob[]; expanded: readonly string[] }): ReactNode {
  if (jobs.length === 0)
    return (
      <EmptyState title="No recent uploads">Upload runbooks and postmortems, so that plans can cite them.</EmptyState>
    );
  return (
    <SpaceBetween size="xs">
      {jobs.map((job) => (
        <ExpandableSection
          key={job.id}
          defaultExpanded={expanded.includes(job.id) || !isJobFinished(job)}
          headerText={describeJob(job)}
          headerDescription={`${formatTimestamp(job.createdAt)} · ${toDisplayLine(job.createdBy, 80)}`}
        >
          <SpaceBetween size="s">
            {!isJobFinished(job) && (
              <ProgressBar
                label={job.status === 'indexing' ? 'Indexing' : 'Parsing'}
                value={(100 * job.progress.done) / Math.max(1, job.progress.total)}
                additionalInfo="This continues if you leave the page."
              />
            )}
            {job.error && (
              <Alert type={job.status === 'failed' ? 'error' : 'warning'}>
                <InlineText text={job.error} />
              </Alert>
            )}
            <Table
              variant="embedded"
              wrapLines
              trackBy="path"
              ariaLabels={{ tableLabel: 'Results by file' }}
              items={job.files}
              columnDefinitions={columns}
            />
          </SpaceBetween>
        </ExpandableSection>
      ))}
    </SpaceBetween>
  );
}
