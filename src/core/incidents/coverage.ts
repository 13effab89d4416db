// Says before an outage what Mendgate could do about each alarm and monitor. It opens no incident.

import pMap from 'p-map';
import type { Alert } from '../../contracts/alerts/alert.ts';
import type { AlertCoverage, AlertSamples } from '../../contracts/alerts/coverage.ts';
import { findResourceType } from '../../contracts/aws/resource-types/registry.ts';
import { revertActionIds } from '../../contracts/changes/revert.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { formatResource } from '../../views/common/resource.ts';
import { resolveClusters } from '../alerts/clusters.ts';
import { redactAlert, validateDelivery } from '../alerts/parse-delivery.ts';
import { createAwsEvidence, isDescribable } from '../diagnosis/aws/collect.ts';
import { locateResource } from '../diagnosis/aws/locate/locate.ts';
import { attempt, sanitize } from '../diagnosis/aws/reads.ts';
import { signalBudget } from '../diagnosis/collect/run-queries.ts';
import { createStateReader, type StateReader } from '../diagnosis/collect/state-reader.ts';
import { isInCluster } from '../diagnosis/subjects.ts';
import { listReadings } from '../diagnosis/symptoms.ts';
import { listStoredSources } from '../platform/access/evidence-sources/stored.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { indexes } from '../platform/store/keys.ts';
import { iterateList } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { explainMissingCluster } from './unlocated.ts';

type CoveragePorts = Pick<Ports, 'store' | 'inventory' | 'clock' | 'clusters' | 'aws' | 'evidence' | 'settings'>;
type Result = Omit<AlertCoverage, 'origin' | 'name'>;
type Origin = { name: string; read(cursor: string | undefined): Promise<AlertSamples> };

/** A page must be checked within the time limit of an API request on AWS. */
const limit = 10;
const concurrency = 5;
const session = 'doctor';

/**
 * Checks a page of the alarms in the connected Regions, and then of the monitors of the evidence sources.
 *
 * @param position - The index of an origin, and after a colon that origin's own cursor.
 */
export async function checkCoverage(ports: CoveragePorts, tenant: string, position = '0') {
  const origins = await listOrigins(ports, tenant);
  const [, digits = '0', cursor] = /^(\d+)(?::(.+))?$/s.exec(position) ?? [];
  const index = Number(digits);
  const origin = origins[index];
  if (origin === undefined) return { items: [], cursor: null };
  const next = index + 1 < origins.length ? String(index + 1) : null;
  try {
    const samples = await origin.read(cursor);
    const { source, payloads } = samples;
    const delivery = await findWebhook(ports, tenant, source);
    const parsed = payloads.flatMap((payload) => {
      const bytes = new TextEncoder().encode(JSON.stringify(payload));
      return validateDelivery({ source, bytes, contentType: 'application/json' }).alerts.map(redactAlert);
    });
    const locateInCluster = createClusterLocator(ports, tenant);
    async function check(alert: Alert): Promise<AlertCoverage> {
      const { resource, cluster } = alert;
      const item = { origin: origin?.name ?? '', name: alert.title };
      if (alert.alarm?.hasContributors)
        return { ...item, resource: 'the resources of its contributors, when they fire', fixes: [], missing: [] };
      const result = await (resource && isAwsResource(resource)
        ? locateInAws(ports, alert, resource)
        : cluster === undefined
          ? Promise.resolve(miss(explainMissingCluster({ source, webhook: delivery.webhook }, alert)))
          : locateInCluster(alert, cluster)
      ).catch(toMiss);
      return { ...item, ...result };
    }
    const items = await pMap(await resolveClusters(ports, delivery, parsed), check, { concurrency });
    return { items, cursor: samples.cursor ? `${index}:${samples.cursor}` : next };
  } catch (error) {
    return { items: [{ origin: origin.name, ...toMiss(error) }], cursor: next };
  }
}

const miss = (reason: string): Result => ({ fixes: [], missing: [sanitize(reason)] });

function toMiss(error: unknown): Result {
  const { message, hint } = toMendgateError(error);
  return miss(`${message}. ${hint}`);
}

async function listOrigins({ aws, store, evidence }: CoveragePorts, tenant: string): Promise<Origin[]> {
  const regions = aws.regions.map((region) => ({
    name: region,
    read: async (cursor?: string) =>
      (await aws.open({ region, isOwnAccount: true }, 'reader', { session })).sampleAlarms({ cursor, limit }),
  }));
  // A scope without a cluster or project has all sources but the stored ones that are limited to one.
  const limited = (await listStoredSources(store, tenant)).filter(({ project, clusters }) => project ?? clusters);
  const clients = await pMap(limited, async ({ name, project, clusters }) =>
    (await evidence.open({ tenant, project, cluster: clusters?.[0], session })).filter(
      (client) => client.name === name,
    ),
  );
  const sources = [...(await evidence.open({ tenant, session })), ...clients.flat()].flatMap(
    ({ name, sampleAlerts }) =>
      sampleAlerts ? { name, read: (cursor?: string) => sampleAlerts({ cursor, limit, budget: signalBudget }) } : [],
  );
  return [...regions, ...sources];
}

/** The first webhook of the source decides the default cluster. An AWS deployment receives alarms without one. */
async function findWebhook({ store }: CoveragePorts, tenant: string, source: string) {
  for await (const { value } of iterateList(store, schemas.webhook, { list: indexes.webhooks(tenant), limit: 100 }))
    if (value.source === source) return { tenant, webhook: value.id, ...(value.cluster && { cluster: value.cluster }) };
  return { tenant, webhook: source };
}

async function locateInAws({ aws, clock }: CoveragePorts, alert: Alert, resource: Resource): Promise<Result> {
  const evidence = createAwsEvidence(aws, resource);
  const options = { alerts: [alert], at: clock.now(), session, isTrial: true };
  const { search, matches } = await locateResource(aws, evidence, options);
  const [first] = matches;
  if (first === undefined && !evidence.alarms[0]?.children)
    throw new MendgateError('NotFound', 'the alarm has no metric that leads to a resource', 'Alarm on a metric.');
  const description = first && isDescribable(first.ref) ? await search.account.describe(first.ref) : null;
  if (first && description === undefined)
    throw new MendgateError('NotFound', `${formatAwsRef(first.ref)} does not exist`, 'Correct or delete the alarm.');
  const listWarnings = first && findResourceType(first.ref.kind)?.listWarnings;
  const warnings =
    listWarnings && description
      ? listWarnings(
          description.state,
          await attempt(evidence, 'its stack', search.account.findStack(first.ref, description)),
        )
      : [];
  const settings = matches.flatMap(({ ref }) => Object.values(findResourceType(ref.kind)?.settings ?? {}));
  const actions = [...new Set(settings.flatMap(({ writtenBy }) => writtenBy ?? []))];
  const disabled = actions.filter((action) => !aws.actions.includes(action));
  const labels = [...new Set(matches.map(({ ref }) => formatAwsRef(ref)))];
  return {
    resource: labels.join(', ') || 'the resources of its children, when they fire',
    assumption: evidence.assumption,
    fixes: actions.filter((action) => aws.actions.includes(action)),
    missing: [
      ...evidence.gaps.map(({ source, reason }) => `${source}: ${reason}`),
      ...(disabled.length > 0 ? [`To let Mendgate change its settings, enable ${disabled.join(', ')}.`] : []),
      ...warnings,
    ],
  };
}

/** The alerts of a page share the reads of each cluster. */
function createClusterLocator({ clusters, clock, settings }: CoveragePorts, tenant: string) {
  const readers = new Map<string, StateReader>();
  return async (alert: Alert, source: string): Promise<Result> => {
    const open = async () => ({
      cluster: await clusters.open(source, 'reader', { session }),
      settings: (await settings.read(tenant, 'diagnosis')).value,
    });
    const reader = readers.get(source) ?? createStateReader({ source, at: clock.now(), open });
    readers.set(source, reader);
    const readings = listReadings(alert);
    const found = await reader.evaluate({ namespace: alert.namespace, logsOf: [] }, (cluster) =>
      readings.find((resource) => isInCluster(cluster, resource)),
    );
    const name = readings[0] ? formatResource(readings[0]) : 'what it is about';
    if (found === undefined)
      return miss(`${name} was not found in cluster ${source}. Give the alert the namespace and name of its workload.`);
    return {
      resource: `${formatResource(found)} in cluster ${source}`,
      ...(found !== readings[0] && { assumption: `${name} was not found.` }),
      ...(alert.isClusterAssumed && { assumption: 'The alert names no cluster.' }),
      fixes: ['Node', 'Host'].includes(found.kind) ? [] : [revertActionIds.revert],
      missing: [],
    };
  };
}
