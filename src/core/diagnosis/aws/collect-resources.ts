import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { AwsDescription, AwsMetric, AwsResourceEvidence } from '../../../contracts/aws/evidence.ts';
import { metricSource } from '../../../contracts/aws/resource-types/cloudwatch.ts';
import type { AwsRef } from '../../../contracts/aws/resources.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { maskSettings } from '../../evidence/aws/settings.ts';
import { findFailedLastRun, findPastFailure, isSymptom, listMovedSignals } from '../../evidence/aws/signals.ts';
import { type Call, createCallFinder, isAtHost } from './calls.ts';
import { readLastLines, readProblems } from './logs.ts';
import { collectMetricSource, discoverMetrics, readSignals } from './metrics.ts';
import { attempt, type Reading, reportOmitted, sanitize, sanitizeEvents } from './reads.ts';

/** It applies again to what is behind a load balancer, and to the clients of a resource. */
const maxResources = 12;
/** A plan needs the consumers of a dead-letter queue's sources. An investigation goes from an API to a worker's table. */
const maxDepth = { plan: 2, investigation: 4 };

/** One collection of evidence, in progress. */
export interface Collection extends Reading {
  /** Given for an investigation, which also reads logs, other metrics and what the resources call. */
  alerts?: readonly Alert[];
  /** Set for a plan that must know what the resources call. */
  withCalls?: boolean;
  /** Only the metrics of these resources are read. Their evidence has no settings. */
  settled?: readonly Pick<AwsResourceEvidence, 'ref' | 'state' | 'related'>[] | undefined;
  /** The key of the pseudonyms in settings. */
  redactionKey?: string | undefined;
  /** The resources that were requested, including those over the limit. */
  seen: Set<string>;
  /** The hostnames by which resources were found, by their label. */
  hosts?: ReadonlyMap<string, string>;
  /** The metrics by which the alerts have led to resources, by their label. */
  alertMetrics?: ReadonlyMap<string, AwsMetric[]>;
}

/** Adds resources to the evidence, then their related ones and those that they call, nearest first. */
export async function collectResources(collection: Collection, roots: AwsRef[]): Promise<void> {
  const { account, evidence, seen, alerts, hosts } = collection;
  const limit = seen.size + maxResources;
  const findCalls = createCallFinder(account, evidence, seen);
  let next: Call[] = roots.map((ref) => ({ ref, host: hosts?.get(formatAwsRef(ref)) }));
  for (let depth = 0; depth <= maxDepth[alerts ? 'investigation' : 'plan']; depth++) {
    const reads = next.flatMap((call) => {
      const label = formatAwsRef(call.ref);
      if (seen.has(label) || seen.add(label).size > limit) return [];
      return attempt(evidence, label, collectResource(collection, call, findCalls));
    });
    const found = (await Promise.all(reads)).filter((item) => item !== undefined);
    evidence.resources.push(...found.map(({ resource }) => resource));
    next = found.flatMap(({ resource, calls }) => [...resource.related.map((ref) => ({ ref })), ...calls]);
  }
  reportOmitted(evidence, 'related resources', seen.size - limit);
}

/** Returns undefined, and records a gap, if the resource does not exist or is not the one at the host. */
async function describe(collection: Collection, { ref, host }: Call): Promise<AwsDescription | undefined> {
  const { account, evidence, settled } = collection;
  const source = formatAwsRef(ref);
  const known = settled?.find((item) => formatAwsRef(item.ref) === source);
  if (known) return { ...known, events: [], logSources: [], gaps: [] };
  const description = await account.describe(ref);
  if (description === undefined) {
    if (source === formatAwsRef(evidence.subject)) evidence.absent = true;
    evidence.gaps.push({ source, reason: 'the resource does not exist' });
    return undefined;
  }
  const { state, gaps } = description;
  // Another account can have a database of the same name, but not with the same hostname.
  if (!isAtHost(state, host)) {
    const reason = `${host} is not its endpoint. Check the address; if it is in another account, Mendgate cannot read it`;
    evidence.gaps.push({ source, reason });
    return undefined;
  }
  evidence.gaps.push(...gaps.map((gap) => ({ source: gap.source, reason: sanitize(gap.reason) })));
  return description;
}

/** Reads one resource, and lists what it calls. Returns undefined, and records a gap, if it does not exist. */
export async function collectResource(
  collection: Collection,
  call: Call,
  findCalls: ReturnType<typeof createCallFinder>,
) {
  const { alerts, redactionKey, evidence, at } = collection;
  const { ref, metric } = call;
  if (metric && ref.kind === metricSource.kind)
    return { resource: await collectMetricSource(collection, ref, [metric], 'related'), calls: [] };
  const description = await describe(collection, call);
  if (description === undefined) return undefined;
  const { state, related, settings, properties, revisions, logSources } = description;
  const events = sanitizeEvents(description.events);
  const measured = { ref, state, settings, metrics: await readSignals(collection, { ref, state }) };
  const signals = [measured, ...evidence.resources].map((item) => listMovedSignals({ ...item, evidence, at }));
  const isSubject = formatAwsRef(ref) === formatAwsRef(evidence.subject);
  const past = findPastFailure(signals[0] ?? []) ?? (isSubject ? findFailedLastRun({ ...measured, at }) : undefined);
  const [onset] = [...signals.flat().filter(isSymptom), ...(past ? [past] : [])].map(({ since }) => since).sort();
  const own = collection.alertMetrics?.get(formatAwsRef(ref));
  const [metrics, logs, lastLines] = await Promise.all([
    alerts ? discoverMetrics(collection, measured, own ?? [], own ? 'alerting' : 'related') : measured.metrics,
    alerts ? readProblems(collection, { ref, logSources }, onset, past?.endedAt) : { logs: [] },
    alerts && readLastLines(collection, { events, logSources }),
  ]);
  const calls = alerts || collection.withCalls ? await findCalls(description, logs.logs) : [];
  const resource: AwsResourceEvidence = {
    ref,
    state,
    related,
    calls: calls.map(({ ref, isFromLog }) => ({ ...ref, isFromLog })),
    settings: settings && maskSettings(ref.kind, settings, redactionKey),
    properties: properties && maskSettings(ref.kind, properties, redactionKey),
    revisions: revisions?.map((item) => ({
      ...item,
      before: item.before && maskSettings(ref.kind, item.before, redactionKey),
    })),
    logSources,
    metrics,
    events,
    changes: [],
    ...logs,
    ...lastLines,
  };
  return { resource, calls };
}
