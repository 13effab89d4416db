import type { PodSummary, ReportSummary } from '../../contracts/api/diagnoses.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Report } from '../../contracts/diagnosis/report.ts';
import { type KubeObject, Pod } from '../../contracts/kubernetes/core.ts';
import { sanitizeLine } from '../../text/text.ts';
import {
  assertAlertsLocated,
  collectForAlerts,
  diagnoseOnDemand,
  narrowToAlerts,
  parseSuppliedAlerts,
} from '../diagnosis/on-demand.ts';
import { toDiagnosis } from '../diagnosis/result.ts';
import { isReady, listContainers } from '../evidence/cluster/pods/pod-state.ts';
import { attachHistory } from '../evidence/history/evidence.ts';
import { previewRequests } from '../execution/request-queries/preview.ts';
import { checkCoverage } from '../incidents/coverage.ts';
import { suggestFixes } from '../planning/suggestions.ts';
import { openWithSources } from '../platform/access/evidence-sources/attach.ts';
import { authorizeTarget, isVisibleToProject } from '../platform/access/tenancy/projects.ts';
import { limitEvidence } from '../platform/access/tenancy/scoped-ports.ts';
import { redactText } from '../platform/common/redaction.ts';
import { recordChange } from '../platform/store/audit/record-change.ts';
import { indexes, keys } from '../platform/store/keys.ts';
import { parseList, requireItem } from '../platform/store/read.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';
import { defineHandlers, ok } from './handler.ts';

const maxFindings = 25;

/** Handlers for on-demand diagnoses. Results are stored, but no incident is opened and the cluster is not changed. */
export const diagnosisHandlers = defineHandlers('diagnoses', {
  'create-diagnosis': async ({ clock, ids, store, clusters, evidence, inventory, settings }, { user, body }) => {
    const { tenant, id: by } = user;
    const at = clock.now();
    const { alert, explain = false, ...requested } = body;
    const alerts =
      alert && parseSuppliedAlerts({ ...alert, bytes: new TextEncoder().encode(JSON.stringify(alert.payload)) });
    const input = narrowToAlerts(requested, alerts);
    const { cluster: source, namespace, object } = input;
    const project = await authorizeTarget({ store, inventory, clock }, user, { cluster: source, namespace });
    const namespaceScope = namespace === undefined ? {} : { namespace };
    const scope = { ...namespaceScope, ...(object !== undefined && { object: { ...object, ...namespaceScope } }) };
    const id = ids.next();
    // The project's members can read the report, whoever has asked for it.
    const audience = project === undefined ? undefined : { projects: [project] };
    const client = await openWithSources(
      limitEvidence({ clusters, evidence, store, settings }, tenant, async () => audience),
      { tenant, project, cluster: source, session: id },
    );
    const cluster = attachHistory(store, { tenant, cluster: source, client }, { at });
    const diagnosisSettings = (await settings.read(tenant, 'diagnosis')).value;
    const guardrails = (await settings.read(tenant, 'guardrails')).value;
    const clusterState = await collectForAlerts(
      {
        cluster,
        source,
        at,
        scope,
        settings: diagnosisSettings,
        mayFollow: isVisibleToProject(store, { tenant, project }, source),
        useClusterClock: true,
      },
      alerts,
    );
    const result = diagnoseOnDemand(clusterState, { ...scope, alerts });
    if (alerts) assertAlertsLocated(clusterState, result, alerts, `cluster ${source}`);
    const diagnosis = toDiagnosis(suggestFixes(result, clusterState, guardrails), { explain });
    const findings = diagnosis.findings.slice(0, maxFindings);
    const omitted = diagnosis.findings.length - findings.length;
    const report: Report = {
      id,
      at,
      by,
      request: input,
      diagnosis: { ...diagnosis, findings },
      omittedFindings: omitted,
    };
    await store.write([createItem(schemas.report, keys.report(tenant, id), { tenant, project, ...report })]);
    await recordChange({ store, clock }, user, 'diagnosis_created', id, {
      cluster: source,
      ...namespaceScope,
      ...(alerts && { alerts: alerts.length }),
    });
    return { status: 201, body: report };
  },
  'check-alert-coverage': async (ports, { user, body }) => ok(await checkCoverage(ports, user.tenant, body.cursor)),
  'preview-requests': async (ports, { user, body }) => ok(await previewRequests(ports, user, body)),
  'list-diagnoses': async ({ store }, { user, query }) => {
    const { limit, cursor } = query;
    const list = indexes.reports(user.tenant);
    const page = await store.queryIndex({ list, newestFirst: true, limit, ...(cursor !== undefined && { cursor }) });
    const items = parseList(schemas.report, page.items).map(({ value }) => summarizeReport(value));
    return ok({ items, cursor: page.cursor ?? null });
  },
  'get-diagnosis': async ({ store }, { user, params }) => {
    const id = params.diagnosis;
    const stored = await requireItem(store, schemas.report, keys.report(user.tenant, id), `diagnosis ${id}`);
    const { tenant: _tenant, project: _project, ...report } = stored.value;
    return ok(report);
  },
  'get-pod': async ({ clock, ids, store, clusters, inventory }, { user, params }) => {
    const [source, namespace] = [params.cluster, params.namespace];
    const name = params.pod;
    await authorizeTarget({ store, inventory, clock }, user, { cluster: source, namespace });
    const cluster = await clusters.open(source, 'reader', { session: ids.next() });
    const pod = await cluster.get({ kind: 'Pod', namespace, name });
    if (pod === undefined)
      throw new MendgateError(
        'NotFound',
        `pod ${namespace}/${name} not found`,
        'The pod may have been replaced. List the pods to find its current name.',
      );
    return ok(summarizePod(pod, clock.now()));
  },
});

function summarizeReport({ id, at, by, request: input, diagnosis, omittedFindings: omitted }: Report): ReportSummary {
  const [first] = diagnosis.findings;
  return {
    id,
    at,
    by,
    request: input,
    healthy: diagnosis.healthy,
    findings: diagnosis.findings.length + omitted,
    ...(first !== undefined && { topFinding: `${first.cause.title}: ${first.object.kind} ${first.object.name}` }),
  };
}

function summarizePod(object: KubeObject, at: Instant): PodSummary {
  const pod = Pod.parse(object);
  return {
    at,
    namespace: pod.metadata.namespace ?? '',
    name: pod.metadata.name,
    phase: pod.status?.phase ?? 'Unknown',
    ready: isReady(pod),
    ...(pod.spec.nodeName !== undefined && { node: pod.spec.nodeName }),
    containers: listContainers(pod).map(({ spec, status }) => {
      const [state, details] = Object.entries(status.state ?? {})[0] ?? ['unknown', {}];
      const {
        reason = '',
        message = '',
        exitCode,
      } = details as { reason?: string; message?: string; exitCode?: number };
      const parts = [reason, exitCode === undefined ? '' : `exit ${exitCode}`, message].filter((part) => part !== '');
      const summary = redactText(sanitizeLine(parts.join(', '))).slice(0, 300);
      return {
        name: spec.name,
        image: spec.image ?? '',
        ready: status.ready,
        restarts: status.restartCount,
        state,
        message: summary,
      };
    }),
  };
}
