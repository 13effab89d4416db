import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import Skeleton from '@cloudscape-design/components/skeleton';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import { describeError } from '../api/client.ts';
import { ErrorBoundary } from './error-boundary.tsx';
import { Message } from './untrusted-text.tsx';

/** Placeholder for a list or section with no content. */
export const EmptyState = ({ title, children }: { title: string; children?: ReactNode }): ReactNode => (
  <Box textAlign="center" color="text-body-secondary" padding={{ vertical: 'xl' }}>
    <Box variant="strong" color="inherit" display="block" margin={{ bottom: 'xxs' }}>
      {title}
    </Box>
    {children}
  </Box>
);

interface SectionProps {
  title: string;
  info?: ReactNode;
  description?: ReactNode;
  actions?: ReactNode;
  children: ReactNode;
}

/** A titled page section with its own error boundary. */
export function Section({ title, info, description, actions, children }: SectionProps): ReactNode {
  return (
    <Container
      header={
        <Header variant="h2" info={info} description={description} actions={actions}>
          {title}
        </Header>
      }
    >
      <ErrorBoundary label={title}>{children}</ErrorBoundary>
    </Container>
  );
}

/** The part of a query that rendering needs. */
export interface QueryState<T> {
  data: T | undefined;
  error: Error | null;
  refetch(): unknown;
}

/** Renders a query's loading, error or success state. Cached data stays visible if a refetch fails. */
export function QueryContent<T>({
  query,
  label,
  lines = 4,
  children,
}: {
  query: QueryState<T>;
  label: string;
  lines?: number;
  children: (data: T) => ReactNode;
}): ReactNode {
  const { data, error } = query;
  if (data === undefined && error === null) return <LoadingSkeleton label={label} lines={lines} />;
  return (
    <SpaceBetween size="m">
      {error !== null && (
        <LoadError label={label} error={error} retry={() => void query.refetch()} stale={data !== undefined} />
      )}
      {data !== undefined && children(data)}
    </SpaceBetween>
  );
}

/** Placeholder lines shown while content loads. */
export function LoadingSkeleton({ label, lines = 4 }: { label: string; lines?: number }): ReactNode {
  return (
    <div role="status" aria-label={`Loading ${label}`}>
      <SpaceBetween size="xs">
        {Array.from({ length: lines }, (_, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: static placeholders
          <Skeleton key={index} width={index === lines - 1 ? '60%' : '100%'} />
        ))}
      </SpaceBetween>
    </div>
  );
}

/** Reports a failed query. With `stale`, warns that the displayed data may be out of date. */
export function LoadError({
  label,
  error,
  retry,
  stale = false,
}: {
  label: string;
  error: Error;
  retry?: () => void;
  stale?: boolean;
}): ReactNode {
  const header = stale ? `${label} may be out of date` : `${label} could not be loaded`;
  return <ErrorAlert type={stale ? 'warning' : 'error'} header={header} error={error} retry={retry} />;
}

interface ErrorAlertProps {
  header: string;
  error: Error;
  type?: 'warning' | 'error';
  retry?: (() => void) | undefined;
}

/** Shows an error's message and hint, with an optional retry button. A conflict is headed by its message. */
export function ErrorAlert({ header, error, type = 'error', retry }: ErrorAlertProps): ReactNode {
  const { text, ...heading } = describeError(header, error);
  return (
    <Alert type={type} {...heading} action={retry && <Button onClick={retry}>Try again</Button>}>
      <Message text={text} maxLength={1000} />
    </Alert>
  );
}

/** A `<details>` element that renders its content only while open, which keeps long lists fast. */
export function LazyDetails({ title, children }: { title: string; children: () => ReactNode }): ReactNode {
  const [open, setOpen] = useState(false);
  return (
    <details className="mg-details" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {open && children()}
    </details>
  );
}

interface PagedQueryState {
  hasNextPage: boolean;
  isFetchingNextPage: boolean;
  fetchNextPage(): unknown;
}

/** A button that loads the next page of a list, if there is one. */
export const LoadMore = ({ query }: { query: PagedQueryState }): ReactNode =>
  query.hasNextPage && (
    <Box textAlign="center" padding={{ top: 's' }}>
      <Button loading={query.isFetchingNextPage} onClick={() => void query.fetchNextPage()}>
        Load more
      </Button>
    </Box>
  );
