import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { hasEnded } from '../../src/contracts/incidents/lifecycle.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { formatAge } from '../../src/views/common/time.ts';
import { getStatusName } from '../../src/views/incidents/lifecycle.ts';
import { formatRate } from '../../src/views/learning/format.ts';
import { api } from '../api/client.ts';
import { maxPolledApprovals, useApprovalRequests, useTemporaryChanges } from '../api/queries.ts';
import { refreshIntervalMs, usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { useCurrentUser } from '../app/session.ts';
import { useNow } from '../components/time.tsx';
import { formatCount, formatDuration } from '../view-models/format.ts';
import type { LoadedIncidents } from '../view-models/incident-rows.ts';

const periodDays = 30;

/** Shows what needs attention now and how recent fixes went. `rows` must include every active incident. */
export function OverviewCards({ rows }: { rows: LoadedIncidents['rows'] | undefined }): ReactNode {
  const isTenantWide = !getProjectLimit(useCurrentUser());
  const active = [...(rows?.values() ?? [])].filter(({ status }) => !hasEnded(status));
  const escalated = active.filter((row) => getStatusName(row) === 'escalated').length;
  const critical = active.filter(({ severity }) => severity === 'critical').length;
  const format = (count: number) => rows && formatCount(count);
  return (
    <section className="mg-cards" aria-label="Overview">
      <Card
        label="Active"
        href="/incidents?status=active"
        value={format(active.length)}
        note={rows ? `${critical} critical` : 'Counting'}
      />
      <ApprovalsCard />
      <Card
        label="Escalated"
        href="/incidents?status=escalated"
        value={format(escalated)}
        note="For a user to take over"
        isUrgent={escalated > 0}
      />
      <TemporaryChangesCard />
      {isTenantWide && <OutcomeCards />}
    </section>
  );
}

function ApprovalsCard(): ReactNode {
  const now = useNow();
  const requests = useApprovalRequests(usePollIntervalMs()).data;
  const oldest = requests?.map(({ openedAt }) => openedAt).sort()[0];
  return (
    <Card
      label="Pending plans"
      href="/approvals"
      value={requests && `${requests.length}${requests.length === maxPolledApprovals ? '+' : ''}`}
      note={oldest ? `Oldest: ${formatAge(oldest, now)}` : 'To approve or run'}
      isUrgent={oldest !== undefined}
    />
  );
}

function TemporaryChangesCard(): ReactNode {
  const me = useCurrentUser();
  const changes = useTemporaryChanges('open', refreshIntervalMs).data ?? [];
  const note = `${changes.filter(({ owner }) => owner === me.id).length} yours`;
  if (changes.length === 0) return null;
  return <Card label="Temporary changes" href="/temporary-changes" value={formatCount(changes.length)} note={note} />;
}

function OutcomeCards(): ReactNode {
  const { data, isError } = useQuery({
    queryKey: ['overview-metrics'],
    queryFn: ({ signal }) => api.call('get-learning-metrics', { query: { days: periodDays }, signal }),
    refetchInterval: refreshIntervalMs,
  });
  const { successRate = null, mttrSeconds = null } = data ?? {};
  const shared = { href: '/analytics', note: isError ? 'Update failed' : `Last ${periodDays} days` };
  return (
    <>
      <Card {...shared} label="Success rate" value={successRate === null ? undefined : formatRate(successRate)} />
      <Card
        {...shared}
        label="Mean time to recovery"
        value={mttrSeconds === null ? undefined : formatDuration(mttrSeconds)}
      />
    </>
  );
}

interface CardProps {
  label: string;
  href: string;
  value: string | undefined;
  note: string;
  isUrgent?: boolean;
}

const Card = ({ label, href, value = '–', note, isUrgent }: CardProps): ReactNode => (
  <Link className="mg-card" href={href} data-urgent={isUrgent}>
    <span>{label}</span>
    <strong>{value}</strong>
    <small>{note}</small>
  </Link>
);
