import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Checkbox from '@cloudscape-design/components/checkbox';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import TextFilter from '@cloudscape-design/components/text-filter';
import { type ReactNode, useState } from 'react';
import { useLocation } from 'wouter';
import type { Runbook } from '../../src/contracts/runbooks/runbook.ts';
import { useRunbooks } from '../api/runbooks.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { PageButton } from '../app/navigation.tsx';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { type Columns, Rows } from '../components/data-table.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { RunbookStatus } from './runbook-view.tsx';

const listTriggers = ({ latestMatch }: Runbook): string =>
  latestMatch === undefined ? 'Run by hand' : ((latestMatch.alerts ?? latestMatch.causes)?.join(', ') ?? 'A condition');

const columns: Columns<Runbook> = {
  Runbook: ({ name, title }) => (
    <>
      <RouterLink href={`/runbooks/${name}`} variant="primary">
        <InlineText text={title} />
      </RouterLink>
      <Box variant="small" display="block">
        {name}
      </Box>
    </>
  ),
  Status: (runbook) => <RunbookStatus runbook={runbook} />,
  Matches: (runbook) => <InlineText text={listTriggers(runbook)} maxLength={120} />,
  'Drafted from': ({ origin }) => (origin?.method === 'llm' ? 'LLM' : (origin?.method ?? '-')),
  Updated: ({ updatedAt }) => <Time at={updatedAt} />,
};

/** Lists runbooks, starting with the drafts that wait for review. */
export function RunbookListPage(): ReactNode {
  const canEdit = canApprove(useCurrentUser());
  const [, navigate] = useLocation();
  const [search, setSearch] = useState('');
  const [showArchived, setShowArchived] = useState(false);
  const query = useRunbooks(usePollIntervalMs());
  const isShown = (runbook: Runbook) =>
    (showArchived || !runbook.archived) &&
    `${runbook.name} ${runbook.title} ${listTriggers(runbook)}`.toLowerCase().includes(search.trim().toLowerCase());
  return (
    <SpaceBetween size="l">
      <Header
        variant="h1"
        description="Only a version that an owner has activated can run."
        actions={
          <SpaceBetween direction="horizontal" size="xs">
            <PageButton href="/executions" />
            {canEdit && <Button onClick={() => navigate('/runbooks/_new')}>Create runbook</Button>}
          </SpaceBetween>
        }
      >
        Runbooks
      </Header>
      <Container>
        <SpaceBetween size="s">
          <TextFilter
            filteringText={search}
            filteringAriaLabel="Find runbooks"
            filteringPlaceholder="Find by name, title or alert"
            onChange={({ detail }) => setSearch(detail.filteringText)}
          />
          <Checkbox checked={showArchived} onChange={({ detail }) => setShowArchived(detail.checked)}>
            Show archived
          </Checkbox>
          <QueryContent query={query} label="Runbooks">
            {(runbooks) => (
              <Rows
                title="Runbooks"
                items={runbooks.filter(isShown).sort((a, b) => b.unreviewed - a.unreviewed)}
                columns={columns}
                empty="No runbooks found"
                hint="Create one, or draft one from an incident."
              />
            )}
          </QueryContent>
        </SpaceBetween>
      </Container>
    </SpaceBetween>
  );
}
