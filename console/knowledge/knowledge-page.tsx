import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Tabs from '@cloudscape-design/components/tabs';
import type { ReactNode } from 'react';
import { useLocation, useParams } from 'wouter';
import { useKnowledgeGraph } from '../api/knowledge.ts';
import { EmptyState, QueryContent, Section } from '../components/section.tsx';
import { SolutionList } from './citations.tsx';
import { DocumentsTab } from './documents-tab.tsx';
import { SearchTab } from './search-tab.tsx';
import { UploadTab } from './upload-tab.tsx';

const tabs = [
  { id: 'search', label: 'Search', content: <SearchTab /> },
  { id: 'documents', label: 'Documents', content: <DocumentsTab /> },
  // Stays mounted, so that the progress of an upload survives a change of tab.
  { id: 'upload', label: 'Upload', content: <UploadTab />, contentRenderStrategy: 'lazy' },
  { id: 'fixes', label: 'Known fixes', content: <KnownFixesTab /> },
] as const;

/** The knowledge base. The active tab is part of the URL. */
export function KnowledgePage(): ReactNode {
  const { tab } = useParams();
  const [, navigate] = useLocation();
  return (
    <SpaceBetween size="s">
      <Header variant="h1" description="Your runbooks, tickets, chats and past incidents. Triage and plans cite them.">
        Knowledge
      </Header>
      <Tabs
        ariaLabel="Knowledge"
        tabs={tabs}
        activeTabId={tabs.find(({ id }) => id === tab)?.id ?? 'search'}
        onChange={({ detail }) => navigate(`/knowledge/${detail.activeTabId}`)}
      />
    </SpaceBetween>
  );
}

function KnownFixesTab(): ReactNode {
  const graph = useKnowledgeGraph();
  return (
    <Section
      title="Known fixes"
      description="The actions that Mendgate has run for each cause, and how often recovery was verified."
    >
      <QueryContent query={graph} label="Known fixes">
        {({ solutions }) =>
          solutions.length === 0 ? (
            <EmptyState title="No fixes yet">A fix appears here after its plan has run.</EmptyState>
          ) : (
            <SolutionList solutions={solutions} />
          )
        }
      </QueryContent>
    </Section>
  );
}
