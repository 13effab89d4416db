import { Json } from '../../../contracts/common/json.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { ProbeEvidence } from '../../../contracts/probes/evidence.ts';
import type { ServiceManifest } from '../../../contracts/probes/manifest.ts';
import type { Issue, ProbeReport } from '../../../contracts/probes/report.ts';
import { manifestLocationPrefix } from '../../../contracts/probes/schedule.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { probeAnalyzerId, selectVerificationProbes } from '../plan.ts';
import type { ProbePorts } from '../run-probe.ts';
import { runProbes } from '../run-probes.ts';

/** Probes an incident's manifest again, so that a plan never rests on an old report or on one that an LLM changed. */
export async function collectProbeEvidence(
  ports: ProbePorts & Pick<Ports, 'store'>,
  incident: Incident,
): Promise<ClusterStateRecord> {
  const { tenant, id, workload } = incident;
  const cluster = requireCluster(incident);
  const name = cluster.slice(manifestLocationPrefix.length);
  const record = { schema: 'mendgate.cluster-state/1' as const, source: cluster, at: ports.clock.now(), reads: [] };
  const manifest = (await loadItem(ports.store, schemas.manifest, keys.manifest(tenant, name)))?.value.manifest;
  if (manifest === undefined)
    return {
      ...record,
      probes: { services: [], issues: [], gaps: [{ source: cluster, reason: `the manifest ${name} was deleted` }] },
    };
  const { report } = await runProbes(ports, { tenant, id, manifest, urgent: [workload ?? []].flat() });
  const { services } = report;
  const gaps = (services.find((service) => service.name === workload)?.probes ?? [])
    .filter(({ status }) => status === 'unknown')
    .map(({ type, target, message, hint }) => ({ source: `${type} ${target}`, reason: `${message}. ${hint}` }));
  const issues = report.issues.map((issue) => toAnalysis(manifest, report, issue));
  return { ...record, probes: { services, issues, gaps } };
}

function toAnalysis(manifest: ServiceManifest, report: ProbeReport, issue: Issue): ProbeEvidence['issues'][number] {
  const { object, cause, confidence, service } = issue;
  const fixes = issue.fixes.filter((fix) => fix.service === service);
  const probes = selectVerificationProbes(manifest, report, service);
  return {
    analysis: {
      analyzer: probeAnalyzerId,
      version: 1,
      object,
      cause,
      confidence,
      evidence: issue.evidence.map(({ from, message }) => ({ from, message })),
      facts: { fixes, probes: Json.parse(probes) },
      recommendations: [{ id: 'escalate', message: issue.advice }],
      failureStats: { restarts: 0, longestGapSeconds: 0 },
    },
    affected: [...issue.affected, ...issue.grouped.map((name) => ({ kind: 'Application', name }))],
  };
}
