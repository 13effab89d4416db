import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import Pagination from '@cloudscape-design/components/pagination';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import Table, { type TableProps } from '@cloudscape-design/components/table';
import { type ReactNode, useState } from 'react';
import type { KnowledgeFile } from '../../src/contracts/knowledge/file.ts';
import { getFileKey } from '../../src/shared/knowledge/files.ts';
import { describeDefects, describeMisreadFiles } from '../../src/views/knowledge/files.ts';
import { api } from '../api/client.ts';
import { useKnowledgeFiles } from '../api/knowledge.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { FormDialog } from '../components/form-dialog.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { formatCount, pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';

const pageSize = 50;

type Column = TableProps.ColumnDefinition<KnowledgeFile>;
const columns: Column[] = [
  {
    header: 'File',
    isRowHeader: true,
    minWidth: 240,
    cell: (file) => (
      <>
        <InlineText text={file.path} />
        {file.defects.length > 0 && (
          <Box>
            <StatusIndicator type="warning">{describeDefects(file)}</StatusIndicator>
          </Box>
        )}
      </>
    ),
  },
  { header: 'Project', cell: ({ project }) => project ?? 'Shared' },
  { header: 'Documents', cell: ({ documents }) => formatCount(documents) },
  { header: 'Updated', cell: ({ updatedAt }) => <Time at={updatedAt} /> },
];

/** Asks those who can upload for the files that an earlier version may have misread. */
export function MisreadFilesAlert(): ReactNode {
  const me = useCurrentUser();
  const notice = describeMisreadFiles(useKnowledgeFiles().data ?? []);
  if (notice === undefined || !canApprove(me)) return null;
  return (
    <Alert type="warning">
      {notice} When you upload, select “Replace earlier files with the same name”.{' '}
      <RouterLink href="/knowledge/files">Show the files</RouterLink>
    </Alert>
  );
}

/** Lists the uploaded files, with misread ones first. Approvers and owners can delete them. */
export function FilesTab(): ReactNode {
  const me = useCurrentUser();
  const [page, setPage] = useState(1);
  const [selected, setSelected] = useState<KnowledgeFile>();
  const [queued, setQueued] = useState<readonly string[]>([]);
  const isRemoving = (file: KnowledgeFile) => queued.includes(getFileKey(file));
  const query = useKnowledgeFiles(isRemoving);
  const files = (query.data ?? []).toSorted((a, b) => b.defects.length - a.defects.length);
  const pagesCount = Math.ceil(files.length / pageSize);
  const currentPage = Math.max(1, Math.min(page, pagesCount));
  const actions: Column = {
    header: 'Actions',
    minWidth: 120,
    cell: (file) =>
      isRemoving(file) ? (
        <StatusIndicator type="loading">deleting</StatusIndicator>
      ) : (
        <Button
          variant="inline-link"
          ariaLabel={`Delete ${toDisplayLine(file.path)}`}
          onClick={() => setSelected(file)}
        >
          Delete
        </Button>
      ),
  };
  const remove = async (file: KnowledgeFile) => {
    await api.call('remove-knowledge-file', { body: { path: file.path, project: file.project } });
    setQueued([...queued, getFileKey(file)]);
  };
  return (
    <Container header={<Header counter={query.data ? `(${files.length})` : ''}>Files</Header>}>
      <QueryContent query={query} label="Files" lines={8}>
        {() => (
          <Table
            variant="embedded"
            wrapLines
            trackBy={getFileKey}
            ariaLabels={{ tableLabel: 'Files' }}
            items={files.slice((currentPage - 1) * pageSize, currentPage * pageSize)}
            columnDefinitions={canApprove(me) ? [...columns, actions] : columns}
            pagination={
              pagesCount > 1 && (
                <Pagination
                  currentPageIndex={currentPage}
                  pagesCount={pagesCount}
                  ariaLabels={{ previousPageLabel: 'Previous page', nextPageLabel: 'Next page' }}
                  onChange={({ detail }) => setPage(detail.currentPageIndex)}
                />
              )
            }
            empty={
              <EmptyState title="No files">
                <RouterLink href="/knowledge/upload">Upload documents</RouterLink>
              </EmptyState>
            }
          />
        )}
      </QueryContent>
      {selected && (
        <FormDialog
          title="Delete this file?"
          submitLabel="Delete"
          fields={[]}
          submit={() => remove(selected)}
          onClose={() => setSelected(undefined)}
        >
          <Box variant="strong">
            <InlineText text={selected.path} />
          </Box>
          <Box>
            Searches will no longer find its {pluralize(selected.documents, 'document')}. A ticket that another file
            also has stays, in its newest version.
          </Box>
        </FormDialog>
      )}
    </Container>
  );
}
