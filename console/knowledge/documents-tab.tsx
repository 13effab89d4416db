import Badge from '@cloudscape-design/components/badge';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { TableProps } from '@cloudscape-design/components/table';
import Table from '@cloudscape-design/components/table';
import { type ReactNode, useState } from 'react';
import { useSearchParams } from 'wouter';
import { DocumentType, type KnowledgeDocument } from '../../src/contracts/knowledge/document.ts';
import { api } from '../api/client.ts';
import { useDocuments } from '../api/knowledge.ts';
import { listItems } from '../api/queries.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { FormDialog } from '../components/form-dialog.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, LoadMore, QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { formatCount } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { DocumentLink } from './citations.tsx';
import { TypeSelect } from './type-select.tsx';

type Column = TableProps.ColumnDefinition<KnowledgeDocument>;
const columns: Column[] = [
  {
    header: 'Document',
    isRowHeader: true,
    minWidth: 240,
    cell: (document) => (
      <>
        <DocumentLink document={document} />
        <Box variant="small" display="block">
          <InlineText text={document.path} />
        </Box>
      </>
    ),
  },
  { header: 'Type', minWidth: 140, cell: ({ type }) => <Badge>{type}</Badge> },
  { header: 'Source', cell: ({ source }) => toDisplayLine(source) },
  { header: 'Passages', cell: ({ chunkCount }) => formatCount(chunkCount) },
  { header: 'Updated', cell: ({ updatedAt }) => <Time at={updatedAt} /> },
];

/** Lists documents by type. Approvers and owners can delete them. */
export function DocumentsTab(): ReactNode {
  const me = useCurrentUser();
  const [params, setParams] = useSearchParams();
  const type = DocumentType.safeParse(params.get('type')).data;
  const [selected, setSelected] = useState<KnowledgeDocument>();
  const [queued, setQueued] = useState<readonly string[]>([]);
  const isRemoving = ({ id }: KnowledgeDocument) => queued.includes(id);
  const query = useDocuments(type, isRemoving);
  const documents = listItems(query.data);
  const actions: Column = {
    header: 'Actions',
    minWidth: 120,
    cell: (document) =>
      isRemoving(document) ? (
        <StatusIndicator type="loading">deleting</StatusIndicator>
      ) : (
        <Button
          variant="inline-link"
          ariaLabel={`Delete ${toDisplayLine(document.path)}`}
          onClick={() => setSelected(document)}
        >
          Delete
        </Button>
      ),
  };
  return (
    <Container
      header={
        <Header counter={query.data ? `(${documents.length}${query.hasNextPage ? '+' : ''})` : ''}>Documents</Header>
      }
    >
      <SpaceBetween size="s">
        <div className="mg-field-narrow">
          <TypeSelect value={type} emptyLabel="All types" onChange={(next) => setParams(next ? { type: next } : {})} />
        </div>
        <QueryContent query={query} label="Documents" lines={8}>
          {() => (
            <Table
              variant="embedded"
              wrapLines
              trackBy="id"
              ariaLabels={{ tableLabel: 'Documents' }}
              items={documents}
              columnDefinitions={canApprove(me) ? [...columns, actions] : columns}
              empty={
                <EmptyState title={type ? 'No documents of this type' : 'No documents'}>
                  <RouterLink href="/knowledge/upload">Upload documents</RouterLink>
                </EmptyState>
              }
            />
          )}
        </QueryContent>
      </SpaceBetween>
      <LoadMore query={query} />
      {selected && (
        <DeleteDialog
          document={selected}
          onQueued={() => setQueued([...queued, selected.id])}
          onClose={() => setSelected(undefined)}
        />
      )}
    </Container>
  );
}

interface DeleteDialogProps {
  document: KnowledgeDocument;
  onQueued(): void;
  onClose(): void;
}

function DeleteDialog({ document, onQueued, onClose }: DeleteDialogProps): ReactNode {
  const remove = () => api.call('remove-knowledge-document', { params: { document: document.id } }).then(onQueued);
  return (
    <FormDialog title="Delete this document?" submitLabel="Delete" fields={[]} submit={remove} onClose={onClose}>
      <Box variant="strong">
        <InlineText text={document.path} />
      </Box>
      <Box>Searches will no longer find it. Incidents that already cite it keep their copy of the passage.</Box>
    </FormDialog>
  );
}
