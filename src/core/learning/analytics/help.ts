import pMap from 'p-map';
import { type HelpReport, IncidentResult } from '../../../contracts/api/analytics.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { isSettled } from '../../../contracts/incidents/lifecycle.ts';
import { type Episode, hasEndedSymptom } from '../../../contracts/learning/episode.ts';
import { isHealthyAgain } from '../../../contracts/remediation/remediation.ts';
import { isRequestedRun } from '../../../views/incidents/filter.ts';
import { getStatusName } from '../../../views/incidents/lifecycle.ts';
import { isTestIncident } from '../../../views/setup/test-alert.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { incidentPartition, indexes, prefixes } from '../../platform/store/keys.ts';
import { iterateList, listItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { getDataset } from '../fixes.ts';
import { getPastDate, type History } from '../metrics.ts';
import { isFromPlan } from '../totals.ts';

/** Bounds the work of one report. */
const maxIncidents = 1000;

interface Assessment {
  result: IncidentResult;
  /** The attempts of plans after which the symptoms ended. Empty unless Mendgate helped. */
  fixes: readonly Episode[];
}

/** Counts the incidents that opened in the last `dayCount` UTC days by what became of them. */
export async function readHelpReport(
  store: Store,
  { tenant, dataset }: History,
  now: Instant,
  dayCount: number,
): Promise<HelpReport> {
  const { incidents, isTruncated } = await listOpenedSince(store, tenant, getPastDate(now, dayCount - 1));
  const counted = incidents.filter(
    (incident) =>
      getDataset(incident) === dataset &&
      incident.mergedInto === undefined &&
      !isRequestedRun(incident) &&
      !isTestIncident(incident),
  );
  const assessments = await pMap(counted, (incident) => assessIncident(store, incident), { concurrency: 16 });
  const helped = assessments.filter(({ fixes }) => fixes.length > 0);
  const count = (name: IncidentResult) => assessments.filter(({ result }) => result === name).length;
  return {
    dataset,
    incidents: counted.length,
    isTruncated,
    helped: helped.length,
    runByUser: helped.filter(({ fixes }) => fixes.some(({ isByUser }) => isByUser)).length,
    results: Object.fromEntries(IncidentResult.options.map((name) => [name, count(name)])) as HelpReport['results'],
  };
}

async function listOpenedSince(store: Store, tenant: string, firstDay: string) {
  const incidents: Incident[] = [];
  const query = { list: indexes.incidents(tenant), newestFirst: true, limit: 128 };
  for await (const { value } of iterateList(store, schemas.incident, query)) {
    if (value.openedAt < firstDay) break;
    if (incidents.length === maxIncidents) return { incidents, isTruncated: true };
    incidents.push(value);
  }
  return { incidents, isTruncated: false };
}

/** A fix that the problem outlasted or returned from does not count, because its episode no longer ends the symptom. */
async function assessIncident(store: Store, incident: Incident): Promise<Assessment> {
  const { tenant, id, status } = incident;
  if (!isSettled(status) || getStatusName(incident) === 'waiting') return { result: 'inProgress', fixes: [] };
  const pk = incidentPartition(tenant, id);
  const episodes = (await listItems(store, schemas.episode, pk, prefixes.episode)).map(({ value }) => value);
  const fixes = episodes.filter((episode) => isFromPlan(episode) && hasEndedSymptom(episode));
  if (isHealthyAgain(status) && fixes.length > 0) return { result: getHealthyResult(incident), fixes };
  if (status !== 'escalated' && episodes.some((episode) => !isFromPlan(episode) && hasEndedSymptom(episode)))
    return { result: 'fixedAnotherWay', fixes: [] };
  const hasPlan = (await store.query({ pk, prefix: prefixes.proposal, limit: 1 })).items.length > 0;
  return { result: hasPlan ? 'notFixed' : 'noPlan', fixes: [] };
}

function getHealthyResult({ status, isMitigated }: Incident): IncidentResult {
  if (isMitigated) return 'mitigated';
  return status === 'recovered' ? 'recovered' : 'looksHealthy';
}
