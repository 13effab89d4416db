// Matches silences with alerts for a screen: the preview of a new silence, and the silences of an incident.
import pMap from 'p-map';
import type { Selection } from '../../contracts/alerts/suppression.ts';
import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import type { SilencePreview } from '../../contracts/api/lifecycle.ts';
import type { User } from '../../contracts/auth/user.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import { getProjectLimit } from '../../contracts/tenancy/project.ts';
import { checkSelection, isSelected, matchesSelector, type ReceivedAlert, toReceived } from '../alerts/matching.ts';
import { isInEffect, listSilences } from '../alerts/silences.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, indexes, prefixes } from '../platform/store/keys.ts';
import { iterateList, loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { listIncidents } from './list.ts';

const maxIncidents = 100;
const maxSuppressed = 1000;
const maxListed = 20;

type Candidate = ReceivedAlert & { incident?: string };

/** @throws MendgateError `InvalidInput` if no silence can have this selection. */
export async function previewSilence(store: Store, tenant: string, selection: Selection): Promise<SilencePreview> {
  checkSelection(selection);
  const [open, suppressed] = await Promise.all([listInIncidents(store, tenant), listSuppressed(store, tenant)]);
  const firing = [...open.alerts, ...suppressed.alerts];
  const matching = firing.filter((candidate) => matchesSelector(selection.match, candidate));
  const { silenced = [], excepted = [] } = Object.groupBy(matching, (candidate) =>
    isSelected(selection, candidate) ? 'silenced' : 'excepted',
  );
  return {
    firing: firing.length,
    isComplete: open.isComplete && suppressed.isComplete,
    silenced: summarize(silenced),
    excepted: summarize(excepted),
  };
}

/** Lists the silences that apply to an incident's alerts now. Once it has ended, only alerts that still fire count. */
export async function listIncidentSilences(
  store: Store,
  { incident, alerts }: Pick<IncidentDetails, 'incident' | 'alerts'>,
  viewer: User,
  now: Instant,
): Promise<NonNullable<IncidentDetails['silences']>> {
  const candidates = alerts
    .filter(({ alert, resolvedAt }) => alert.source !== 'manual' && !(resolvedAt && hasEnded(incident.status)))
    .map(({ alert }) => toReceived(alert, incident.webhook));
  const silences = (await listSilences(store, incident.tenant, now)).filter((silence) => isInEffect(silence, now));
  return silences.flatMap((silence) => {
    const { id, createdBy, comment, endsAt, weekly } = silence;
    const count = candidates.filter((candidate) => isSelected(silence, candidate)).length;
    // A silence belongs to no project, so its comment can be about another.
    return count > 0
      ? { id, createdBy, endsAt, weekly, alerts: count, ...(!getProjectLimit(viewer) && { comment }) }
      : [];
  });
}

const summarize = (candidates: readonly Candidate[]): SilencePreview['silenced'] => ({
  count: candidates.length,
  items: candidates
    .slice(0, maxListed)
    .map(({ alert: { title, severity, namespace, resource }, cluster, incident }) => ({
      title,
      severity,
      cluster,
      namespace,
      resource: resource?.name,
      incident,
    })),
});

async function listInIncidents(store: Store, tenant: string) {
  const { items } = await listIncidents(store, tenant, { sort: 'urgent', limit: maxIncidents + 1 });
  const open = items.filter(({ status }) => !hasEnded(status));
  const listAlerts = async ({ id: incident, webhook }: Incident) =>
    (await loadItems(store, schemas.alert, incidentPartition(tenant, incident), prefixes.alert))
      // A user's report is never suppressed.
      .filter(({ value }) => value.resolvedAt === undefined && value.alert.source !== 'manual')
      .map(({ value: { alert } }): Candidate => ({ ...toReceived(alert, webhook), incident }));
  return {
    alerts: (await pMap(open, listAlerts, { concurrency: 16 })).flat(),
    isComplete: open.length <= maxIncidents,
  };
}

async function listSuppressed(store: Store, tenant: string) {
  const alerts: Candidate[] = [];
  let count = 0;
  for await (const { value } of iterateList(store, schemas.suppressedAlert, {
    list: indexes.suppressedAlerts(tenant),
  })) {
    if (++count > maxSuppressed) break;
    if (value.alert.status === 'firing')
      alerts.push({ alert: value.alert, webhook: value.webhook, cluster: value.cluster });
  }
  return { alerts, isComplete: count <= maxSuppressed };
}
