import Container from '@cloudscape-design/components/container';
import FormField from '@cloudscape-design/components/form-field';
import Header from '@cloudscape-design/components/header';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import { api } from '../api/client.ts';
import { buildPagedQuery, listItems, queryKeys } from '../api/queries.ts';
import { useProjects } from '../api/tenancy.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, LoadMore, QueryContent } from '../components/section.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { useIsNearScreen } from '../components/use-is-near-screen.ts';
import { HeaderContext, NowAndWhy } from '../incident/header-parts.tsx';
import { ApprovalPanel } from './approval-panel.tsx';
import { BulkDecisionButtons } from './bulk-decision.tsx';

/** Lists pending approval requests and suggested plans, most urgent first. */
export function ApprovalsPage(): ReactNode {
  const me = useCurrentUser();
  const [project, setProject] = useState('');
  const requests = useInfiniteQuery({
    queryKey: [...queryKeys.approvals, 'pages', project],
    ...buildPagedQuery('list-approvals', { query: { limit: '50', ...(project !== '' && { project }) } }),
    select: (data) => listItems(data),
    refetchInterval: usePollIntervalMs(),
  });
  return (
    <SpaceBetween size="l">
      <Header
        variant="h1"
        counter={requests.data === undefined ? '' : `(${requests.data.length}${requests.hasNextPage ? '+' : ''})`}
        description="Plans that wait for an approval or for a user to run them, most urgent first."
        actions={
          canApprove(me) &&
          requests.data !== undefined &&
          requests.data.length > 1 && <BulkDecisionButtons requests={requests.data} />
        }
      >
        Approvals
      </Header>
      <ProjectFilter project={project} onChange={setProject} />
      <QueryContent query={requests} label="Approval requests" lines={8}>
        {(pending) =>
          pending.length === 0 ? (
            <Container>
              <EmptyState title="No pending approvals">
                New requests appear automatically.{' '}
                <RouterLink href="/incidents?status=active">View active incidents</RouterLink>
              </EmptyState>
            </Container>
          ) : (
            <SpaceBetween size="l">
              {pending.map((approvalRequest) => (
                <ErrorBoundary key={approvalRequest.id} label="The approval request">
                  <ApprovalCard approvalRequest={approvalRequest} />
                </ErrorBoundary>
              ))}
            </SpaceBetween>
          )
        }
      </QueryContent>
      <LoadMore query={requests} />
    </SpaceBetween>
  );
}

function ProjectFilter({ project, onChange }: { project: string; onChange(project: string): void }): ReactNode {
  const projects = useProjects().data ?? [];
  if (projects.length === 0) return null;
  const toOption = (value: string) => ({ value, label: value || 'All projects' });
  return (
    <FormField label="Project">
      <Select
        selectedOption={toOption(project)}
        options={['', ...projects.map(({ id }) => id)].map(toOption)}
        onChange={({ detail }) => onChange(detail.selectedOption.value ?? '')}
      />
    </FormField>
  );
}

/** A header changes slowly, and each one is a request, so events do not refresh it. */
const headerRefetchIntervalMs = 60_000;

function ApprovalCard({ approvalRequest }: { approvalRequest: ApprovalDetails }): ReactNode {
  const { name, planHash, incident, project } = approvalRequest;
  const [ref, isNearScreen] = useIsNearScreen();
  // The list leaves out the headers, because each needs the records of its incident.
  const query = useQuery({
    queryKey: ['approval-header', name, planHash],
    queryFn: ({ signal }) => api.call('get-approval', { params: { approvalRequest: name }, signal }),
    select: ({ header }) => header,
    enabled: isNearScreen,
    refetchInterval: headerRefetchIntervalMs,
  });
  return (
    <article ref={ref} className="mg-panel">
      <QueryContent query={query} label="The incident" lines={5}>
        {(header) => (
          <div className="mg-approval">
            <h2>
              <RouterLink href={`/incidents/${incident}`} fontSize="inherit">
                <InlineText text={header.title} />
              </RouterLink>
            </h2>
            <HeaderContext header={header}>{project && <InlineText text={project} />}</HeaderContext>
            <NowAndWhy header={header} hasPlan />
          </div>
        )}
      </QueryContent>
      <ApprovalPanel approvalRequest={approvalRequest} />
    </article>
  );
}
