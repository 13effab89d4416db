import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Tabs from '@cloudscape-design/components/tabs';
import type { ReactNode } from 'react';
import { useLocation, useParams } from 'wouter';
import { PageButton } from '../app/navigation.tsx';
import { DocumentsTab } from './documents-tab.tsx';
import { FilesTab, MisreadFilesAlert } from './files-tab.tsx';
import { SearchTab } from './search-tab.tsx';
import { UploadTab } from './upload-tab.tsx';

const tabs = [
  { id: 'search', label: 'Search', content: <SearchTab /> },
  { id: 'documents', label: 'Documents', content: <DocumentsTab /> },
  { id: 'files', label: 'Files', content: <FilesTab /> },
  // Stays mounted, so that the progress of an upload survives a change of tab.
  { id: 'upload', label: 'Upload', content: <UploadTab />, contentRenderStrategy: 'lazy' },
] as const;

/** The knowledge base. The active tab is part of the URL. */
export function KnowledgePage(): ReactNode {
  const { tab } = useParams();
  const [, navigate] = useLocation();
  return (
    <SpaceBetween size="s">
      <Header
        variant="h1"
        description="Your runbooks, tickets, chats and past incidents. Triage and plans cite them."
        actions={<PageButton href="/notes" />}
      >
        Knowledge
      </Header>
      <MisreadFilesAlert />
      <Tabs
        ariaLabel="Knowledge"
        tabs={tabs}
        activeTabId={tabs.find(({ id }) => id === tab)?.id ?? 'search'}
        onChange={({ detail }) => navigate(`/knowledge/${detail.activeTabId}`)}
      />
    </SpaceBetween>
  );
}
