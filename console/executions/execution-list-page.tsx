import Box from '@cloudscape-design/components/box';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import { useInfiniteQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useSearch } from 'wouter';
import type { Remediation } from '../../src/contracts/remediation/remediation.ts';
import { getPlanLabel } from '../../src/views/incidents/lifecycle.ts';
import { buildPagedQuery, listItems } from '../api/queries.ts';
import { Status } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, LoadMore, QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';

/** Lists runbook executions. The URL can select a `runbook` or an `incident`. */
export function ExecutionListPage(): ReactNode {
  const filters = Object.fromEntries(new URLSearchParams(useSearch()));
  const query = useInfiniteQuery({
    queryKey: ['executions', filters],
    ...buildPagedQuery('list-executions', { query: filters }),
    refetchInterval: 5000,
  });
  const items = listItems(query.data);
  const description = <InlineText text={`Runs of ${filters.runbook ?? 'all runbooks'}, newest first.`} />;
  return (
    <Container
      header={
        <Header variant="h1" description={description}>
          Executions
        </Header>
      }
    >
      <QueryContent query={query} label="Executions">
        {() =>
          items.length === 0 ? (
            <EmptyState title="No executions">
              An active runbook runs when an alert matches it or a user starts it.
            </EmptyState>
          ) : (
            <ul className="mg-evidence">
              {items.map((item) => (
                <ExecutionRow key={item.id} remediation={item} />
              ))}
            </ul>
          )
        }
      </QueryContent>
      <LoadMore query={query} />
    </Container>
  );
}

function ExecutionRow({ remediation }: { remediation: Remediation }): ReactNode {
  const { id, incident, runbook, reason, openedAt } = remediation;
  return (
    <li>
      <RouterLink href={`/executions/${incident}/${id}`} fontSize="heading-s">
        {runbook?.name}, version {runbook?.version}
      </RouterLink>
      <span>
        <Status label={getPlanLabel(remediation)} /> <Message text={reason} maxLength={300} />
      </span>
      <Box color="text-body-secondary" variant="small">
        <Time at={openedAt} />
      </Box>
    </li>
  );
}
