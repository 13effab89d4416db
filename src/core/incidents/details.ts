import type { IncidentDetails, IncidentRecords } from '../../contracts/api/incidents.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import type { IncidentOverview } from '../../contracts/incidents/overview.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { awaitsDecision } from '../../views/decision/steps.ts';
import { toIncidentView } from '../../views/incidents/status-reason.ts';
import { describePolicy } from '../../views/remediation/approval-reasons.ts';
import { toRemediationView } from '../../views/remediation/waiting.ts';
import { toRequestFields } from '../approvals/views.ts';
import { getAlertResource } from '../diagnosis/symptoms.ts';
import { loadIncidentOperations } from '../execution/operation-records.ts';
import { loadEpisodes } from '../learning/memory.ts';
import { loadRejections } from '../learning/rejections.ts';
import { listIncidentNotes } from '../notes/lookup.ts';
import { presentPlan } from '../planning/diff.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { listItems, loadItem } from '../platform/store/read.ts';
import { anyRequest, schemas } from '../platform/store/schemas.ts';
import { isKillSwitchOn } from '../policy/kill-switch.ts';
import { loadTemporaryChanges } from '../temporary-changes/records.ts';
import { addSeparateTriage, deriveSummary } from './answers/triage.ts';
import { loadIncidentChanges } from './changes.ts';
import { listControls } from './controls/list.ts';
import { findDelay, findOpenRequest } from './delays.ts';
import { listEarlierAttempts } from './overview/attempts.ts';
import { listPlans, type OverviewFacts } from './overview/facts.ts';
import { buildOverview } from './overview/overview.ts';
import { loadReading } from './readings.ts';
import { listRelatedIncidents } from './related.ts';
import { loadVerifications } from './remediation.ts';
import { type Audience, toRequestView, type ViewPorts } from './request-view.ts';
import { toVerificationViews } from './verification-views.ts';

/** Keeps the response of a very large incident below Lambda's limit of 6 MB. */
const maxAlerts = 1000;

async function loadAlerts(store: Store, pk: string) {
  const alerts = await listItems(store, schemas.alert, pk, prefixes.alert);
  if (alerts.length <= maxAlerts) return alerts;
  const { firing = [], resolved = [] } = Object.groupBy(alerts, ({ value }) =>
    value.resolvedAt ? 'resolved' : 'firing',
  );
  return [...firing, ...resolved].slice(0, maxAlerts);
}

/** How the present state of an incident's plans is read, and for whom. */
type Present = Audience & { ports: ViewPorts };

/**
 * Loads an incident's related records and its overview for the API, without task tokens and with secrets redacted.
 *
 * @param present - Pass it for a screen. Without it, the result does not say what keeps a plan from starting.
 */
export async function loadIncidentDetails(
  store: Store,
  incident: Incident,
  present?: Present,
): Promise<IncidentDetails> {
  const facts = await loadFacts(store, incident, true, present);
  const {
    delays,
    related: _related,
    isKillSwitchOn: _isStopped,
    canQuote: _canQuote,
    notes: _notes,
    ...records
  } = facts;
  // Repeated alerts are stored only as a count on their fingerprint.
  const repeats = await Promise.all(
    [...new Set(records.alerts.map(({ fingerprint }) => fingerprint))].map(async (hash) => {
      const item = await store.get(keys.fingerprint(incident.tenant, hash));
      return [hash, item === undefined ? 1 : schemas.fingerprint.schema.parse(item.body).count] as const;
    }),
  );
  const counts = new Map(repeats);
  const overview = buildOverview(facts);
  const reasoning = await addSeparateTriage(store, incident, records.reasoning);
  const summary = deriveSummary(incident, overview, reasoning?.triage);
  return {
    ...records,
    incident: toIncidentView(incident),
    ...(reasoning && { reasoning }),
    ...(summary && { summary }),
    alerts: records.alerts.map((alert) => ({ ...alert, count: counts.get(alert.fingerprint) ?? 1 })),
    remediations: records.remediations.map((item) =>
      toRemediationView(item, {
        request: findOpenRequest(item, records.approvalRequests),
        delay: delays.get(item.proposal),
      }),
    ),
    proposals: records.proposals.map((item) => ({ ...item, policy: item.policy && describePolicy(item.policy) })),
    approvalRequests: records.approvalRequests.map((request) =>
      awaitsDecision(request) ? { ...request, earlierAttempts: listEarlierAttempts(facts, request.proposal) } : request,
    ),
    overview,
    controls: listControls(facts),
    verifications: toVerificationViews(facts.verifications),
  };
}

/** Loads an incident's overview for a notification. The members of a channel need not be users, so they get no output of a step. */
export const loadOverview = async (
  ports: ViewPorts,
  incident: Incident,
  readers: 'users' | 'channel',
): Promise<IncidentOverview> => buildOverview(await loadFacts(ports.store, incident, readers === 'users', { ports }));

/** Loads what an overview is derived from. */
export async function loadFacts(
  store: Store,
  incident: Incident,
  canQuote: boolean,
  present?: Present,
): Promise<OverviewFacts> {
  const { tenant, status, source } = incident;
  const records = await loadRecords(store, incident, present);
  const isStopped = (status === 'waiting' || status === 'running') && (await isKillSwitchOn(store, tenant));
  // Any other incident would have been merged.
  const related = source === 'manual' && !hasEnded(status) ? await listRelatedIncidents(store, incident) : [];
  const verifications = await loadVerifications(store, records);
  const plans = records.proposals.map(({ plan }) => plan);
  const alerting = records.alerts.flatMap(({ alert }) => getAlertResource(alert) ?? []);
  const notes = await listIncidentNotes(store, incident, plans, alerting);
  return {
    ...records,
    verifications,
    related,
    isKillSwitchOn: isStopped,
    canQuote,
    ...(notes.length > 0 && { notes }),
  };
}

async function loadRecords(
  store: Store,
  incident: Incident,
  present?: Present,
): Promise<IncidentRecords & Pick<OverviewFacts, 'delays'>> {
  const pk = incidentPartition(incident.tenant, incident.id);
  const [alerts, evidence, findings, remediations, proposals, approvalRequests, decisions, operations] =
    await Promise.all([
      loadAlerts(store, pk),
      listItems(store, schemas.evidence, pk, prefixes.evidence),
      listItems(store, schemas.finding, pk, prefixes.finding),
      listItems(store, schemas.remediation, pk, prefixes.remediation),
      listItems(store, schemas.proposal, pk, prefixes.proposal),
      listItems(store, anyRequest, pk, prefixes.approvalRequest),
      listItems(store, schemas.decision, pk, prefixes.decision),
      loadIncidentOperations(store, incident.tenant, incident.id, listItems),
    ]);
  const isChecked = ['waiting', 'escalated'].includes(incident.status);
  const [reasoning, draft, changes, scanUsage, reading, checks] = await Promise.all([
    loadItem(store, schemas.reasoning, keys.reasoning(incident.tenant, incident.id)),
    loadItem(store, schemas.draftJob, keys.draftJob(incident.tenant, incident.id)),
    loadIncidentChanges(store, incident),
    loadItem(store, schemas.scanUsage, keys.scanUsage(incident.tenant, incident.id)),
    loadReading(store, incident),
    isChecked ? loadItem(store, schemas.rediagnosis, keys.rediagnosis(incident.tenant, incident.id)) : undefined,
  ]);
  const values = <T>(stored: { value: T }[]) => stored.map(({ value }) => value);
  const toView = (request: AnyRequest) => {
    const proposal = values(proposals).find(({ id }) => id === request.proposal);
    return present && proposal
      ? toRequestView(present.ports, { request, proposal, incident }, present)
      : toRequestFields(request);
  };
  const rejections = await loadRejections(store, incident, values(decisions));
  const requests = await Promise.all(values(approvalRequests).map(toView));
  const delays = new Map<string, string>();
  for (const { remediation, proposal } of listPlans({
    remediations: values(remediations),
    proposals: values(proposals),
  })) {
    const delay = present && (await findDelay(present.ports, { incident, remediation, proposal }, requests));
    if (delay) delays.set(proposal.id, delay);
  }
  return {
    incident,
    alerts: values(alerts),
    evidence: values(evidence),
    findings: values(findings),
    ...(changes && { changes }),
    remediations: values(remediations),
    proposals: values(proposals).map((proposal) => ({
      ...proposal,
      plan: presentPlan(proposal.plan),
      editQuestion: undefined,
    })),
    approvalRequests: requests,
    ...(reasoning && { reasoning: reasoning.value }),
    ...(draft?.value.result.runbook && { draft: draft.value.result }),
    ...(scanUsage && { scanUsage: scanUsage.value }),
    ...(reading && { reading: reading.value }),
    ...(checks && { checks: { lastAt: checks.value.lastAt, nextAt: checks.value.nextAt } }),
    episodes: await loadEpisodes(store, incident.tenant, incident.id),
    temporaryChanges: values(await loadTemporaryChanges(store, incident.tenant, incident.id)),
    delays,
    decisions: values(decisions),
    ...(rejections.length > 0 && { rejections }),
    operations: values(operations),
  };
}
