import * as z from 'zod';
import type { Instant } from '../../contracts/common/time.ts';
import { getKubeContext } from '../../contracts/deployment/clusters.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { Diagnosis, HealthStatus } from '../../contracts/diagnosis/diagnosis.ts';
import {
  type FindingRecord,
  getAlertState,
  hasFiringAlerts,
  type Incident,
} from '../../contracts/incidents/incident.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { isUnexplained } from '../../views/diagnosis/gaps.ts';
import { isTestIncident } from '../../views/setup/test-alert.ts';
import { loadAlertQueries } from '../diagnosis/alert-query/collect.ts';
import { locateIncident } from '../diagnosis/aws/to-cluster.ts';
import { loadSharedState } from '../diagnosis/collect/load.ts';
import { describeImpact } from '../diagnosis/impact.ts';
import { type AnalyzedFinding, type DiagnosisResult, toDiagnosis } from '../diagnosis/result.ts';
import type { ObservedAlert } from '../diagnosis/symptoms.ts';
import { getClusterState } from '../evidence/state/cluster-state.ts';
import { buildChangeReportWrites } from '../incidents/changes.ts';
import { diagnoseAlerts } from '../incidents/collect/examine.ts';
import { storeDiagnosisInput } from '../incidents/evidence-viewer/snapshot.ts';
import { buildReadingWrites, loadReading, measure, selectQuery } from '../incidents/readings.ts';
import { toAnswer } from '../incidents/rediagnosis/answer.ts';
import { scheduleChecks } from '../incidents/rediagnosis/schedule.ts';
import { hasExecutableFix } from '../incidents/relevant-findings.ts';
import { findRootCauseOwner, findScanOwner, mergeIntoOwner, type RootCauseOwner } from '../incidents/root-cause.ts';
import { hasMeasuredFailure, hasStaleEvidence } from '../incidents/status.ts';
import { joinStorm } from '../incidents/storm.ts';
import {
  buildEnding,
  buildNextInvestigation,
  combine,
  fromStep,
  requireInvestigatedIncident,
  type Transition,
  withChanges,
} from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { loadExhaustedFixes, withdrawFixes } from '../learning/exhausted-fixes.ts';
import { toFindingRecord } from '../planning/suggestions.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, type ChangeSet, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

const Input = z.strictObject({ ...StepInput.shape, clusterState: z.string() });
type Input = z.infer<typeof Input>;

/**
 * `stale` means that new alerts joined and evidence must be collected again. `unexplained` means no findings while an
 * alert is firing. `merged` means that another investigation handles the root cause: that of another incident, or in a
 * storm a later one of this incident.
 */
type DiagnosisOutcome = HealthStatus | 'stale' | 'unexplained' | 'merged';

/** Stores the findings that explain the incident's resources, and merges it if another has the same root cause. */
export const diagnoseIncident = defineStep({
  id: 'diagnose-incident',
  name: 'Diagnose incident',
  input: Input,
  async run(ports, input): Promise<{ branch: DiagnosisOutcome }> {
    const { tenant, incident } = input;
    const receipt = getStepIdempotencyKey('diagnose-incident', input);
    const { branch, owner } = await commit(ports.store, { tenant, incident, receipt }, () =>
      prepareDiagnosis(ports, input),
    );
    const isMerged = owner !== null && (await mergeIntoOwner(ports.store, input, owner));
    return { branch: isMerged ? 'merged' : branch };
  },
});

async function prepareDiagnosis(
  { store, objects, settings, inventory }: StepPorts<'diagnose-incident'>,
  input: Input,
): Promise<ChangeSet<{ branch: DiagnosisOutcome; owner: RootCauseOwner | null }>> {
  const { tenant, incident, now } = input;
  const stored = await requireInvestigatedIncident(store, input);
  if (hasStaleEvidence(stored.value, now)) return { output: { branch: 'stale', owner: null } };

  const evidence = await loadSharedState(objects, input.clusterState);
  const queries = await loadAlertQueries(store, stored.value);
  const { records, observed, earlierResults, guardrails, suggested, omitted } = await diagnoseAlerts(
    { store, settings },
    stored.value,
    evidence,
    queries,
  );
  const alerts = records.map(({ value }) => value.alert);
  const located = locateIncident(stored.value, evidence);
  const exhaustedFixes = await loadExhaustedFixes({ store, settings }, located, suggested.findings, now);
  const result = withdrawFixes(suggested, exhaustedFixes);
  const isFiring = records.some(({ value }) => getAlertState(value) === 'firing');
  const cluster = inventory.clusters.find(({ id }) => id === located.cluster);
  const kubeContext = cluster && getKubeContext(cluster);
  const next = applyDiagnosis(
    {
      ...located,
      kubeContext: kubeContext === located.cluster ? undefined : kubeContext,
      hasGroupedAlerts: undefined,
      notExamined: evidence.notExamined,
      isOutsideCluster: isOutsideCluster(located, result) || undefined,
      unrelated: result.unrelated,
      located: result.located,
    },
    toDiagnosis(result),
    isFiring,
    now,
  );
  const { correlationWindowSeconds } = (await settings.read(tenant, 'workflow')).value;
  const { owner = null, writes } = await findRootCauseOwner(
    store,
    next,
    { alerts, cluster: getClusterState(evidence) },
    now,
    correlationWindowSeconds,
  );
  const { health, diagnosis } = next;
  const scan = await findScanOwner(store, next, now);
  const storm = owner ? undefined : await joinStorm(store, next, evidence, now);
  const postponement = await postponeInStorm(store, { ...stored, value: next }, storm?.waitSeconds ?? 0, now);
  // Its alert is not moved, because a user's report never resolves and would keep the other incident open.
  const update = scan.owner
    ? await buildEnding(
        store,
        withChanges(stored, { ...next, mergedInto: scan.owner.id }),
        { status: 'closed', reasons: [{ type: 'duplicate', of: scan.owner.id }] },
        fromStep('diagnose-incident', now),
      )
    : combine(postponement ?? { writes: [updateItem(schemas.incident, stored, next)] }, {
        writes: await scheduleChecks(store, next, toAnswer(suggested, evidence), evidence.at),
      });
  const findings = buildFindings(input, result.findings, evidence, observed);
  // Related charts go from the demand to what callers notice: latency, and then failures.
  const [own] = findings.flatMap(({ chart, relatedCharts }) => relatedCharts?.at(-1) ?? chart ?? []);
  const earlier = (await loadReading(store, next))?.value.chart;
  // The earlier chart has the attempts so far. After those, a finding may have no metric of its own.
  const chart = own && !isJsonEqual(own.source, earlier?.source) ? own : earlier;
  const measures = { workload: result.workload, chart, query: selectQuery(queries, chart) };
  const branch =
    health === 'healthy' && (hasFiringAlerts(next) || hasMeasuredFailure(next, now)) ? 'unexplained' : health;
  return {
    output: { branch: scan.owner || postponement ? 'merged' : branch, owner },
    writes: [
      ...update.writes,
      ...writes,
      ...scan.writes,
      ...(storm?.writes ?? []),
      ...findings.map((record) => createItem(schemas.finding, keys.finding(tenant, incident, record.id), record)),
      ...(await buildReadingWrites(store, next, measure(getClusterState(evidence), measures), evidence.at)),
      ...(await buildChangeReportWrites(store, next, evidence)),
    ],
    log: [
      buildSystemEntry('diagnose-incident', now, 'incident_diagnosed', incident, {
        health,
        evidence: input.clusterState,
        input: await storeDiagnosisInput(objects, {
          incident,
          alerts: observed,
          ...earlierResults,
          guardrails,
          exhaustedFixes,
        }),
        causes: diagnosis.findings.map(({ cause, object }) => `${cause.id} ${object.kind}/${object.name}`),
        evidenceGaps: diagnosis.evidenceGaps.length,
        more: omitted,
      }),
      ...update.log,
    ],
  };
}

/**
 * In a storm, an incident without a fix is diagnosed again after its group wait. A common cause may show by then, and
 * neither a page nor a request to the model can be taken back.
 */
async function postponeInStorm(
  store: Store,
  stored: Stored<Incident>,
  waitSeconds: number,
  now: Instant,
): Promise<Transition | undefined> {
  if (waitSeconds === 0 || stored.value.investigation !== undefined || hasExecutableFix(stored.value)) return undefined;
  const reason = 'several incidents have opened, and may have one cause';
  const origin = fromStep('diagnose-incident', now);
  return buildNextInvestigation(store, stored, { reason, waitSeconds, isForGroup: true }, origin);
}

/** Returns an incident with its diagnosis, and the health and reason that follow from it. */
export function applyDiagnosis(incident: Incident, diagnosis: Diagnosis, isFiring: boolean, now: string) {
  const apply = (health: HealthStatus, reason: StatusReason) => ({
    ...incident,
    health,
    diagnosis,
    reasons: [reason],
    updatedAt: now,
  });
  const [finding] = diagnosis.findings;
  if (finding) return apply('unhealthy', { type: 'cause_found', cause: finding.cause.title });
  // The namespace of a test alert is empty, which is no gap in the evidence.
  if (isTestIncident(incident))
    return { ...apply('unknown', { type: 'test_alert' }), diagnosis: { ...diagnosis, evidenceGaps: [] } };
  const starting = diagnosis.starting?.find(({ unavailable }) => unavailable || isFiring);
  if (starting) return apply('unknown', { type: 'too_early', observation: starting.message });
  if (!diagnosis.healthy) return apply('unknown', explainFirstGap(incident, diagnosis));
  if (hasFiringAlerts(incident)) return apply('healthy', { type: 'no_cause', hasNoData: !isFiring || undefined });
  return apply('healthy', { type: hasMeasuredFailure(incident, now) ? 'failure_remains' : 'no_problem' });
}

/** An application that is missing from its namespace may have been deleted, so the changes there still matter. */
const isOutsideCluster = ({ namespace, resource }: Incident, { findings, unlocated }: DiagnosisResult): boolean =>
  namespace === undefined &&
  findings.length === 0 &&
  unlocated.some(({ kind, name }) => (kind === 'Host' || kind === 'Application') && name === resource?.name);

/** Says why the health of an incident's resources is not known. */
function explainFirstGap(incident: Incident, { evidenceGaps }: Diagnosis): StatusReason {
  const [gap = { source: '', reason: 'unknown' }] = evidenceGaps;
  const { source, reason: problem, ref, observations } = gap;
  const facts = { type: 'evidence_gap', source, problem } as const;
  if (isUnexplained(gap)) return { ...facts, kind: 'unexplained' };
  if (observations !== undefined) return { ...facts, kind: 'observed' };
  if (incident.notExamined) return { ...facts, kind: 'not_examined' };
  if (incident.isOutsideCluster && ref === undefined) return { ...facts, kind: 'outside' };
  return { ...facts, kind: ref?.type === 'log' ? 'missing_log' : 'unreadable' };
}

function buildFindings(
  { incident, execution, now }: Input,
  findings: readonly AnalyzedFinding[],
  record: ClusterStateRecord,
  alerts: readonly ObservedAlert[],
): FindingRecord[] {
  return findings.map((finding, index) => ({
    id: deriveId(incident, execution, now, 'finding', index),
    ...toFindingRecord(finding),
    ...describeImpact(record, finding.analysis, finding.affected, alerts),
  }));
}
