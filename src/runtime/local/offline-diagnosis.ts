import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { assertConfigDirectory, readDefaultConfig } from '../../adapters/filesystem/default-config.ts';
import { withReadDeadline } from '../../adapters/kubernetes/deadline.ts';
import type { SnapshotFile } from '../../adapters/snapshot/files.ts';
import { loadSnapshot, openSnapshot } from '../../adapters/snapshot/reader.ts';
import { type SnapshotProgress, writeSnapshot } from '../../adapters/snapshot/writer.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { DefaultConfig, Guardrails } from '../../contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { Diagnosis, EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { ExhaustedFix } from '../../contracts/learning/exhausted-fix.ts';
import { collectClusterState, listRequiredLogs, type Scope } from '../../core/diagnosis/collect/collect.ts';
import { readDatabases } from '../../core/diagnosis/collect/databases.ts';
import {
  assertAlertsLocated,
  collectForAlerts,
  diagnoseOnDemand,
  narrowToAlerts,
  type SuppliedAlert,
} from '../../core/diagnosis/on-demand.ts';
import { toDiagnosis } from '../../core/diagnosis/result.ts';
import type { Symptoms } from '../../core/diagnosis/symptoms.ts';
import { getAlertResource } from '../../core/diagnosis/symptoms.ts';
import { listUncollectedKinds } from '../../core/evidence/state/uncollected.ts';
import { type DiagnosisSummary, summarizeDiagnosis } from '../../core/incidents/overview/problem.ts';
import { withdrawFixes } from '../../core/learning/exhausted-fixes.ts';
import type { InvestigationRequest } from '../../core/llm/investigation/agent.ts';
import { resolveReadScope } from '../../core/llm/investigation/reads/scope.ts';
import { suggestFixes, toFindingRecord } from '../../core/planning/suggestions.ts';
import { createEvidenceRedactor } from '../../core/platform/common/evidence-redactor.ts';
import { assertValidPatterns, withOwnPatterns } from '../../core/platform/common/secrets/own-patterns.ts';
import type { Cluster, RecordedHistory } from '../../core/platform/ports/cluster.ts';
import { loadCommandInspector } from '../../core/policy/command-guard/inspector.ts';
import type { Evidence } from './cluster-file.ts';
import { createKubeconfigClusters } from './clusters.ts';
import { type ReplayedVerdict, readIncidentSnapshot, replayVerdict } from './incident-snapshot.ts';
import type { OfflineInvestigation } from './offline-investigation.ts';
import { buildOfflinePlans, type OfflinePlans } from './offline-plans.ts';
import { findPackageRoot } from './package-root.ts';

export { parseSuppliedAlerts } from '../../core/diagnosis/on-demand.ts';
export { withOwnPatterns };

/** For an interactive command, a partial result is more useful than a longer wait. */
const collectionTimeoutSeconds = 90;

/** A snapshot, an exported incident or a kubeconfig context. */
export type DiagnosisTarget = { snapshot: string } | { kubeconfig: string; context: string; evidence?: Evidence };
/**
 * A diagnosis with extra details for the CLI. `omittedKinds` lists the kinds that a snapshot does not include: they are
 * not evidence gaps, but their problems cannot be detected.
 */
export type OfflineDiagnosis = Diagnosis &
  Pick<Incident, 'unrelated'> & {
    omittedKinds?: string[];
    investigation?: OfflineInvestigation;
    /** Set for an exported incident in which a fix has run. */
    verdicts?: ReplayedVerdict[];
  };
/** The diagnosis and plans produced without a server. */
export interface OfflineResult extends OfflinePlans {
  /** Collection time. For a snapshot, the time it was taken. */
  at: Instant;
  diagnosis: OfflineDiagnosis;
  summary: DiagnosisSummary;
}

interface OpenedTarget {
  cluster: Cluster;
  at: Instant;
  source: string;
  unreadable: Awaited<ReturnType<typeof loadSnapshot>>['unreadable'];
}

/** Opens a snapshot, or a live cluster with a deadline for all reads. */
export async function openTarget(
  target: DiagnosisTarget,
  timeoutSeconds = collectionTimeoutSeconds,
): Promise<OpenedTarget> {
  if ('snapshot' in target) {
    const { cluster, at, source, unreadable } = await loadSnapshot(target.snapshot);
    return { cluster, at, source, unreadable };
  }
  const { context, kubeconfig, evidence } = target;
  const clusters = createKubeconfigClusters(
    [{ kind: 'kubeconfig', id: context, path: kubeconfig, reader: context, evidence }],
    'the machine of the Mendgate CLI',
  );
  const cluster = withReadDeadline(await clusters.open(target.context, 'reader'), timeoutSeconds);
  return { cluster, at: new Date().toISOString(), source: target.context, unreadable: [] };
}

/**
 * Reads the default configuration, with the overrides in `folder`.
 *
 * @throws MendgateError `InvalidInput`, whose exit code differs from that of a diagnosis with findings.
 */
export function loadConfig(folder: string | undefined): DefaultConfig {
  if (folder !== undefined) assertConfigDirectory(folder);
  const bundledDir = join(findPackageRoot(), 'layers', 'default-config');
  try {
    return readDefaultConfig(folder ?? bundledDir, bundledDir).config;
  } catch (thrown) {
    const { message, hint } = toMendgateError(thrown);
    throw new MendgateError('InvalidInput', message, hint);
  }
}

/** Collects the cluster state that a diagnosis of the target would analyze. */
export async function collectOfflineState(target: DiagnosisTarget, scope: Scope): Promise<ClusterStateRecord> {
  const { cluster, at, source } = await openTarget(target);
  return collectClusterState({
    cluster,
    source,
    at,
    scope,
    settings: loadConfig(undefined).diagnosis,
    useClusterClock: true,
  });
}

interface OfflineOptions {
  defaultConfig?: string;
  plans: boolean;
  /** Whether the fixes that are not recommended are planned too. */
  withOptions?: boolean | undefined;
  /** Whether each finding says why it has its rank and confidence. */
  explain?: boolean | undefined;
  alerts?: readonly SuppliedAlert[] | undefined;
  llmEnv?: NodeJS.ProcessEnv;
  search?: InvestigationRequest['search'];
}

/**
 * Diagnoses a snapshot or live cluster, and optionally builds plans. Read-only; needs no server, AWS account or LLM.
 *
 * @param options - With `llmEnv`, the model that those environment variables configure also investigates.
 * `search` gives it a knowledge base. With `alerts`, only the findings that explain them are returned.
 * @throws MendgateError `Unavailable` if a live cluster is unreachable, or `InvalidInput` if the alerts name nothing in it.
 */
export async function diagnoseOffline(
  target: DiagnosisTarget,
  scope: Scope,
  options: OfflineOptions,
): Promise<OfflineResult> {
  const config = loadConfig(options.defaultConfig);
  assertValidPatterns(config.masking);
  return withOwnPatterns(config.masking.patterns, () => diagnoseTarget(target, scope, options, config));
}

async function diagnoseTarget(
  target: DiagnosisTarget,
  scope: Scope,
  options: OfflineOptions,
  config: DefaultConfig,
): Promise<OfflineResult> {
  const timeoutSeconds = collectionTimeoutSeconds + (options.llmEnv ? config.llm.agent.timeLimitSeconds : 0);
  const { alerts } = options;
  const opened = 'snapshot' in target ? await openSnapshot(target.snapshot) : await openTarget(target, timeoutSeconds);
  const {
    clusterState,
    symptoms,
    guardrails,
    exhaustedFixes = [],
    verdicts = [],
    cluster,
    unreadable,
  } = 'exported' in opened
    ? await readExport(opened.exported, scope, alerts)
    : await collectEvidence(opened, narrowToAlerts(scope, alerts), alerts, config);
  const { at } = clusterState;
  if (!('snapshot' in target)) assertReachable(clusterState);
  const suggested = suggestFixes(diagnoseOnDemand(clusterState, symptoms), clusterState, guardrails);
  const result = withdrawFixes(suggested, exhaustedFixes);
  if (alerts)
    assertAlertsLocated(
      clusterState,
      result,
      alerts,
      'snapshot' in target ? 'the snapshot' : `cluster ${target.context}`,
    );
  const reportedGaps = new Set(result.evidenceGaps.map(({ source: gapSource }) => gapSource));
  const evidenceGaps = [
    ...result.evidenceGaps,
    ...unreadable.filter((gap) => isAlwaysReported(gap) && !reportedGaps.has(gap.source)),
  ];
  const omittedKinds = cluster ? listUncollectedKinds(clusterState) : [];
  let diagnosis: OfflineDiagnosis = {
    ...toDiagnosis(result, { explain: options.explain === true }),
    source: 'snapshot' in target ? 'snapshot' : 'cluster',
    evidenceGaps,
    healthy: result.healthy && evidenceGaps.length === 0,
    ...(result.unrelated && { unrelated: result.unrelated }),
    ...(omittedKinds.length > 0 && { omittedKinds }),
    ...(verdicts.length > 0 && { verdicts }),
  };
  const records = result.findings.map(toFindingRecord);
  if (options.llmEnv !== undefined) {
    // Imported on demand, so that a diagnosis without an LLM starts quickly.
    const { investigateOffline } = await import('./offline-investigation.ts');
    // Rules resolve a Pod or Service to its workload.
    const workload = scope.object && (result.findings[0]?.object ?? scope.object).name;
    const subject = {
      scope: resolveReadScope({ namespace: symptoms.namespace, workload }, clusterState),
      resource: result.located?.resource ?? symptoms.alerts?.map(getAlertResource).find(Boolean),
      clusterState,
      diagnosis,
      records: [...records],
      guardrails,
      inspector: await loadCommandInspector(config.guard),
    };
    const added = await investigateOffline(config, options.llmEnv, {
      subject,
      ...(alerts && { alerts }),
      ...(cluster && { cluster, sources: cluster.evidenceSources }),
      search: options.search,
    });
    diagnosis = { ...diagnosis, ...added.diagnosis, investigation: added.investigation };
    if (added.record) records.push(added.record);
  }
  const planning = options.plans
    ? await buildOfflinePlans({
        cluster: cluster ?? clusterState,
        context: 'context' in target ? target.context : undefined,
        at,
        records,
        findings: diagnosis.findings,
        config: { ...config, guardrails },
        withOptions: options.withOptions,
      })
    : undefined;
  const summary = summarizeDiagnosis(diagnosis, { at, hasAlerts: symptoms.alerts !== undefined, planning });
  return { at, diagnosis, summary, ...(planning ?? { plans: [], unplanned: [], incomplete: [] }) };
}

/** Whether a snapshot's gap can hide any problem. The diagnosis reports the others if a cause needed their data. */
const isAlwaysReported = ({ ref }: EvidenceGap): boolean =>
  ref?.type === 'file' ||
  ref?.type === 'custom-resources' ||
  (ref?.type === 'list' && ['Pod', 'Deployment'].includes(ref.kind) && ref.namespace !== undefined);

/** What a diagnosis is made from. An exported incident has no `cluster` to read more from. */
interface OfflineEvidence extends Pick<OpenedTarget, 'unreadable'> {
  clusterState: ClusterStateRecord;
  symptoms: Symptoms;
  guardrails: Guardrails;
  exhaustedFixes?: readonly ExhaustedFix[];
  verdicts?: ReplayedVerdict[];
  cluster?: Cluster;
}

async function collectEvidence(
  { cluster, at, source, unreadable }: OpenedTarget,
  scope: Scope,
  alerts: readonly SuppliedAlert[] | undefined,
  { diagnosis: settings, guardrails }: DefaultConfig,
): Promise<OfflineEvidence> {
  const clusterState = await collectForAlerts(
    { cluster, source, at, scope, settings, mayFollow: () => true, useClusterClock: true },
    alerts,
  );
  return { clusterState, symptoms: { ...scope, alerts }, guardrails, cluster, unreadable };
}

/** Nothing is collected again, so the findings are those of the incident. Supplied alerts replace its own. */
async function readExport(
  file: SnapshotFile,
  scope: Scope,
  supplied: readonly SuppliedAlert[] | undefined,
): Promise<OfflineEvidence> {
  if (scope.namespace !== undefined || scope.object !== undefined)
    throw new MendgateError(
      'InvalidInput',
      '--namespace and --object cannot be used with an exported incident',
      'Remove them. Its alerts say what to examine.',
    );
  const { evidence, alerts, openedAt, healthyReleases, recovery, guardrails, exhaustedFixes, measuredFixes } =
    await readIncidentSnapshot(file);
  return {
    clusterState: evidence,
    symptoms: supplied ? { alerts: supplied } : { alerts, earlier: { openedAt, healthyReleases, recovery } },
    guardrails,
    exhaustedFixes,
    verdicts: measuredFixes.map(replayVerdict),
    unreadable: [],
  };
}

/** Throws if every API request failed to connect. A Forbidden response counts as reachable. */
function assertReachable({ source, reads }: ClusterStateRecord): void {
  // An evidence source can be reachable even when the API server is not.
  const clusterReads = reads.filter(({ query }) => query.verb !== 'signals');
  const failures = clusterReads.flatMap(({ result }) =>
    result.is === 'unknown' && result.cause === 'unavailable' ? result : [],
  );
  if (failures.length > 0 && failures.length === clusterReads.length)
    throw new MendgateError(
      'Unavailable',
      `cluster ${source} cannot be reached: ${failures[0]?.detail}`,
      'Check the server URL, network and credentials of this kubeconfig context, for example with kubectl get pods.',
    );
}

/** Writes a snapshot directory that `diagnose` can read, with secrets redacted. */
export async function takeSnapshot(
  target: DiagnosisTarget,
  folder: string,
  namespaces?: readonly string[],
  onProgress?: (progress: SnapshotProgress) => void,
  history?: RecordedHistory,
) {
  const { cluster, at, source } = await openTarget(target);
  const settings = loadConfig(undefined).diagnosis;
  return writeSnapshot(cluster, folder, {
    at,
    history,
    databases: await readDatabases(
      { cluster, settings },
      ({ service }) => !service || (namespaces?.includes(service.namespace) ?? true),
    ),
    // The key is discarded, so nobody can test guesses against the snapshot.
    redactor: createEvidenceRedactor(randomUUID()),
    selectLogs: (listed) =>
      listRequiredLogs({ cluster: listed, source, at: cluster.toClusterTime?.(at) ?? at, scope: {}, settings }),
    ...(namespaces && { namespaces }),
    ...(onProgress && { onProgress }),
  });
}
