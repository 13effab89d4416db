// Counts a workload's requests as a verification would, so that a team can check its queries before it relies on them.

import { sum } from 'simple-statistics';
import type { PreviewRequestsRequest } from '../../../contracts/api/diagnoses.ts';
import type { User } from '../../../contracts/auth/user.ts';
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant, toMillis } from '../../../contracts/common/time.ts';
import type { CounterPreview, RequestPreview } from '../../../contracts/probes/request-queries.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { addPeriod } from '../../../text/text.ts';
import { createStateReader, type StateReader } from '../../diagnosis/collect/state-reader.ts';
import { authorizeCluster } from '../../evidence/history/access.ts';
import { openWithSources } from '../../platform/access/evidence-sources/attach.ts';
import { redactJson, redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { findHealthChecks, type HealthChecks } from '../verification/readers/health-checks.ts';
import { countGroup } from '../verification/readers/route-counts.ts';
import { toRoute } from '../verification/readers/routes.ts';
import { listServiceNames, resolveWorkloads } from '../verification/readers/workloads.ts';
import { minFailures } from '../verification/slots.ts';
import { coversWorkload, listEntries, prepareQueries } from './select.ts';

type PreviewPorts = Pick<Ports, 'clock' | 'ids' | 'store' | 'settings' | 'inventory' | 'clusters' | 'evidence'>;
type Counter = Awaited<ReturnType<StateReader['countRequests']>>[number];
type Findings = Pick<RequestPreview, 'problems' | 'notes'>;

/** Within the time that API Gateway allows for a request. */
const budget = { calls: 60, bytes: 8_000_000, seconds: 15 };
const hourSeconds = 3600;
const slotSeconds = 60;

/**
 * Counts the requests of the last hour with the given queries, the saved ones, or the metrics that Mendgate recognizes.
 * The failure of a source is one of the result's problems.
 *
 * @throws MendgateError `InvalidInput` if a query cannot be parsed, `NotFound` if the target does not exist, or
 * `Forbidden` if it is outside the user's projects.
 */
export async function previewRequests(
  ports: PreviewPorts,
  user: User,
  { target, requests, ...request }: PreviewRequestsRequest,
): Promise<RequestPreview> {
  const { store, settings } = ports;
  const [{ tenant }, { namespace }, at] = [user, target, ports.clock.now()];
  const { cluster, project } = await authorizeCluster(ports, user, { cluster: request.cluster, namespace });
  const client = await openWithSources(ports, { tenant, project, cluster, session: ports.ids.next() });
  const diagnosis = { ...(await settings.read(tenant, 'diagnosis')).value, signals: budget };
  const reader = createStateReader({
    source: cluster,
    at,
    open: async () => ({ cluster: client, settings: diagnosis }),
  });
  const entries = listEntries((await settings.read(tenant, 'probes')).value, cluster, namespace);
  const workload = await reader.evaluate({ namespace, logsOf: [] }, (state) => {
    const [view] = resolveWorkloads(state, target);
    const saved = view && entries.find((entry) => coversWorkload(state, entry, view))?.requests;
    return view && { name: view.name, services: listServiceNames(state, view), checks: findHealthChecks(view), saved };
  });
  if (workload === undefined)
    throw new MendgateError(
      'NotFound',
      `no workload was found for ${namespace}/${target.name} in cluster ${cluster}`,
      'Name a workload, or a Service that selects one. Check that Mendgate can read the namespace.',
    );

  const queries = requests === undefined ? workload.saved : (requests ?? undefined);
  const own = queries && (await prepareQueries(store, { tenant, cluster, namespace }, queries));
  const empty = { cluster, queries, counters: [], notes: [] };
  if (!(await reader.canCountRequests()))
    return { ...empty, problems: [`Only a Prometheus source can count requests, and cluster ${cluster} has none.`] };
  const range = { from: addSeconds(at, -hourSeconds), to: at };
  const query = { namespace, workload: workload.name, services: workload.services, range, slotSeconds, own };
  let counted: Counter[];
  try {
    counted = await reader.countRequests(query);
  } catch (error) {
    return { ...empty, problems: [describeFailure(error)] };
  }

  const counters = counted.map((counter) => ({
    ...toPreview(counter, workload.checks, at),
    ...(own && { name: 'your queries' }),
  }));
  const { problems, notes } = own ? reviewQueries(counted) : reviewRecognized(counted, workload.name);
  for (const { source, name, now, lastHour } of counters)
    if (now === undefined && lastHour.seconds > 0) problems.push(`Source ${source} has no recent sample for ${name}.`);
  if (own?.allowedNamespaces && client.evidenceSources?.some((item) => item.countRequests && !item.isProjectSource))
    notes.push(
      `From a shared source, the queries read only series with the namespace ${own.allowedNamespaces.join(' or ')}.`,
    );
  return { ...empty, counters, problems, notes };
}

function describeFailure(error: unknown): string {
  const { message, hint, extra } = toMendgateError(error);
  if (extra.evidenceSource === undefined) throw error;
  const reason = addPeriod(shortenAround(redactText(message), 500));
  return `Source ${extra.evidenceSource} cannot count the requests: ${reason} ${redactText(hint)}`;
}

function toPreview({ source, name, slots, matches = [] }: Counter, checks: HealthChecks, at: Instant): CounterPreview {
  const routed = slots.map((slot) => ({ ...slot, route: toRoute(slot.route ?? '') }));
  const counts = countGroup(routed, 'others', { failed: [], ignored: [], awaited: [] }, checks);
  const add = (items: typeof counts) => ({
    seconds: Math.round(sum(items.map(({ from, to }) => to - from))),
    total: sum(items.map(({ total }) => total)),
    failed: sum(items.map(({ failed }) => failed)),
  });
  // The samples of the latest slot may not have arrived yet.
  const recent = counts.filter(({ from, to }) => toMillis(at) / 1000 - to < 2 * (to - from)).slice(-1);
  return {
    source,
    name,
    matches: redactJson(matches),
    ...(recent.length > 0 && { now: add(recent) }),
    lastHour: add(counts),
  };
}

function reviewRecognized(counters: readonly Counter[], workload: string): Findings {
  if (counters.length > 0)
    return {
      problems: [],
      notes: ['Mendgate recognizes these requests. You need queries only if other ones should count.'],
    };
  const problem = `Mendgate recognizes no metric that can show a failed request to ${workload}. Give it your own queries.`;
  return { problems: [problem], notes: [] };
}

function reviewQueries(counters: readonly Counter[]): Findings {
  if (counters.length === 0)
    return { problems: ['totalQuery matches nothing in the last hour. Check its metric and labels.'], notes: [] };
  const isUnmatched = !counters.some(({ matches }) =>
    matches?.some(({ query, count }) => query === 'errorQuery' && count),
  );
  // Two counters can be a request apart when they are scraped.
  const hasExcess = ({ slots, excessFailures = 0 }: Counter) =>
    excessFailures >= Math.max(minFailures, sum(slots.map(({ failed }) => failed)) / 10);
  return {
    problems: counters.some(hasExcess)
      ? ['There are more failures than requests. totalQuery must include the requests that errorQuery counts.']
      : [],
    notes: isUnmatched
      ? [
          'errorQuery matches nothing in the last hour. That is normal if no request has failed, but check its metric and labels. Unless it shows failures before a fix, it cannot confirm a recovery.',
        ]
      : [],
  };
}
