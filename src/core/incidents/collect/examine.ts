import type { AlertQuery } from '../../../contracts/alerts/query.ts';
import { NotSentError } from '../../../contracts/common/errors.ts';
import type { stepWiring } from '../../../contracts/deployment/wiring.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { collectAlertQueries, openQueryContext } from '../../diagnosis/alert-query/collect.ts';
import { diagnose } from '../../diagnosis/diagnose.ts';
import type { DiagnosisResult } from '../../diagnosis/result.ts';
import { suggestFixes } from '../../planning/suggestions.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { loadTemporaryFixes } from '../../temporary-changes/earlier-fixes.ts';
import { loadEarlierResults } from './earlier-results.ts';
import { addIncidentEvidence } from './incident-evidence.ts';
import { readSharedState } from './shared-read.ts';

type CollectPorts = Pick<Ports, (typeof stepWiring)['collect-evidence'][number]>;

// These limits keep an incident within the size limit of an item.
const maxFindings = 25;
const maxAffected = 200;
const maxGaps = 50;

/**
 * Reads and stores an incident's evidence, and runs the queries of its alerts. It does not change the incident.
 *
 * @param sharedBy - How many incidents are known to need the same read.
 * @returns `busy` or `stalled` like `readSharedState`, or the refusal if the cluster's circuit is open.
 */
export async function readEvidence(ports: CollectPorts, incident: Incident, sharedBy = 1) {
  let queries: Promise<AlertQuery[]> | undefined;
  const startQueries = () => {
    queries ??= runAlertQueries(ports, incident);
    // It is not awaited if the read of the target fails.
    queries.catch(() => undefined);
    return queries;
  };
  const shared = await readSharedState(ports, incident, startQueries, sharedBy).catch((error: unknown) => {
    if (error instanceof NotSentError) return error;
    throw error;
  });
  if (shared instanceof NotSentError || typeof shared === 'string') return shared;
  const alertQueries = await startQueries();
  return { shared, state: await addIncidentEvidence(ports, incident, shared, alertQueries), alertQueries };
}

async function runAlertQueries(ports: CollectPorts, incident: Incident): Promise<AlertQuery[]> {
  const context = await openQueryContext(ports, incident, ports.clock.now());
  const alerts = await loadItems(
    ports.store,
    schemas.alert,
    incidentPartition(incident.tenant, incident.id),
    prefixes.alert,
  );
  return collectAlertQueries(
    context,
    alerts.map(({ value }) => value),
  );
}

/** Explains an incident's alerts from evidence and suggests fixes. Also returns the inputs that it loaded. */
export async function diagnoseAlerts(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  incident: Incident,
  evidence: ClusterStateRecord,
  queries: readonly AlertQuery[],
) {
  const { tenant, id } = incident;
  const guardrails = (await settings.read(tenant, 'guardrails')).value;
  const records = await loadItems(store, schemas.alert, incidentPartition(tenant, id), prefixes.alert);
  const observed = records.map(({ value: { alert, fingerprint, resolvedAt } }) => ({
    ...alert,
    query: queries.find((query) => query.alert === fingerprint),
    isResolved: resolvedAt !== undefined,
  }));
  const temporaryFixes = await loadTemporaryFixes(store, incident, evidence.at);
  const earlier = { ...(await loadEarlierResults(store, incident)), ...(temporaryFixes[0] && { temporaryFixes }) };
  const found = diagnose(evidence, { alerts: observed, earlier });
  const suggested = suggestFixes(truncate(found), evidence, guardrails);
  const omitted = found.findings.length - suggested.findings.length;
  return { records, observed, earlierResults: earlier, guardrails, suggested, omitted };
}

const truncate = (result: DiagnosisResult): DiagnosisResult => ({
  ...result,
  findings: result.findings
    .slice(0, maxFindings)
    .map((finding) => ({ ...finding, affected: finding.affected.slice(0, maxAffected) })),
  evidenceGaps: result.evidenceGaps.slice(0, maxGaps),
});
