import Badge from '@cloudscape-design/components/badge';
import Box from '@cloudscape-design/components/box';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { DeadLetterList } from '../../src/contracts/api/webhooks.ts';
import { useDeadLetters } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

/** Lists authenticated webhook payloads that could not be parsed. */
export function DeadLetterListPage(): ReactNode {
  const deadLetters = useDeadLetters(usePollIntervalMs());
  const count =
    deadLetters.data === undefined ? '' : `(${deadLetters.data.items.length}${deadLetters.data.cursor ? '+' : ''})`;
  return (
    <Container
      header={
        <Header
          variant="h1"
          counter={count}
          description="Authenticated webhook payloads that could not be parsed. They are stored unchanged for replay."
        >
          Dead letters
        </Header>
      }
    >
      <ErrorBoundary label="The list of dead letters">
        <QueryContent query={deadLetters} label="Dead letters" lines={6}>
          {({ items }) =>
            items.length === 0 ? (
              <EmptyState title="No dead letters">Payloads that fail to parse appear here.</EmptyState>
            ) : (
              <DeadLetterItems items={items} />
            )
          }
        </QueryContent>
      </ErrorBoundary>
    </Container>
  );
}

const DeadLetterItems = ({ items }: { items: DeadLetterList['items'] }): ReactNode => (
  <ul className="mg-evidence">
    {items.map(({ id, at, reason, source, webhook, replayedAt }) => (
      <li key={id}>
        <RouterLink href={`/settings/dead-letters/${id}`} fontSize="heading-s">
          <InlineText text={reason} maxLength={200} />
        </RouterLink>
        <span>
          <StatusIndicator type={replayedAt === undefined ? 'warning' : 'success'}>
            {replayedAt === undefined ? 'not replayed' : 'replayed'}
          </StatusIndicator>{' '}
          <Badge>
            <InlineText text={`${source}/${webhook}`} maxLength={80} />
          </Badge>
        </span>
        <Box color="text-body-secondary" variant="small">
          <Time at={at} />
        </Box>
      </li>
    ))}
  </ul>
);
