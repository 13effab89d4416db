import pMap from 'p-map';
import { addSeconds } from '../../contracts/common/time.ts';
import { listProbes, type Service, type ServiceManifest } from '../../contracts/probes/manifest.ts';
import type { Issue, ProbeReport, ProbeStatus, ServiceFix, ServiceResult } from '../../contracts/probes/report.ts';
import { diagnoseServices } from './diagnose.ts';
import { getServiceStatus } from './evaluate.ts';
import { type ProbeContext, type ProbePorts, prepareProbes, runServiceProbes } from './run-probe.ts';

/** How many services are probed at once. */
const concurrency = 50;
/** The probes of one run wait this long for their turns. It covers the default timeout and the rest that follows it. */
const maxWaitSeconds = 90;

/** A report and the files that it refers to by name. */
export interface ProbeRun {
  report: ProbeReport;
  attachments: Map<string, Uint8Array>;
}

/** What to probe. `id` becomes the ID of the report. */
export interface ProbeRequest {
  tenant: string;
  id: string;
  manifest: ServiceManifest;
  /** These services are probed before the others, and before any routine probe of another run. */
  urgent?: readonly string[] | undefined;
  onResult?: ((result: ServiceResult) => void) | undefined;
}

/** Probes all services of a manifest and diagnoses the failures. It stores nothing and needs no LLM. */
export async function runProbes(ports: ProbePorts, request: ProbeRequest): Promise<ProbeRun> {
  const { tenant, id, manifest, urgent = [] } = request;
  const context = await createProbeContext(ports, tenant, manifest.timeoutSeconds);
  const { settings } = context;
  const guardrails = (await ports.settings.read(tenant, 'guardrails')).value;
  const attachments: ProbeRun['attachments'] = new Map();
  await prepareProbes(context, manifest.services.flatMap(listProbes));
  const at = ports.clock.now();
  const isUrgent = ({ name }: Service) => urgent.includes(name);
  const results = await pMap(
    manifest.services.toSorted((a, b) => Number(isUrgent(b)) - Number(isUrgent(a))),
    async (service) => {
      const purpose = isUrgent(service) ? 'incident' : 'routine';
      const result = await probeService({ ...context, purpose }, service, attachments);
      request.onResult?.(result);
      return [service, result] as const;
    },
    { concurrency },
  ).then((entries) => new Map(entries));
  const services = manifest.services.flatMap((service) => results.get(service) ?? []);
  const issues = diagnoseServices(manifest, services, { at, settings, guardrails });
  return {
    report: { schema: 'mendgate.probe-report/1', id, manifest: manifest.name, at, ...summarize(services, issues) },
    attachments,
  };
}

/** Reads a tenant's settings. `timeoutSeconds` replaces the default timeout. */
export async function createProbeContext(
  ports: ProbePorts,
  tenant: string,
  timeoutSeconds?: number,
): Promise<ProbeContext> {
  const { value } = await ports.settings.read(tenant, 'probes');
  const settings = { ...value, timeoutSeconds: timeoutSeconds ?? value.timeoutSeconds };
  return { ports, tenant, settings, purpose: 'incident', waitUntil: addSeconds(ports.clock.now(), maxWaitSeconds) };
}

/** Runs a service's probes, and adds captured pages to `attachments`. */
export async function probeService(
  context: ProbeContext,
  service: Service,
  attachments: ProbeRun['attachments'] = new Map(),
): Promise<ServiceResult> {
  const outcomes = await runServiceProbes(context, service.name, listProbes(service));
  const probes = outcomes.map(({ result, page }, index) => {
    if (page === undefined) return result;
    const screenshot = `${service.name}-${index + 1}.png`;
    // As text, so that opening the file does not run the page's scripts.
    const dom = `${service.name}-${index + 1}.dom.txt`;
    attachments.set(screenshot, page.screenshot).set(dom, new TextEncoder().encode(page.dom));
    return { ...result, screenshot, dom };
  });
  return { name: service.name, status: getServiceStatus(probes), probes };
}

/** Builds the parts of a report that follow from its services and issues. */
export function summarize(services: ServiceResult[], issues: Issue[]) {
  const count = (status: ProbeStatus) => services.filter((service) => service.status === status).length;
  const isSafe = ({ risk, origin, confidenceLabel }: ServiceFix) =>
    risk === 'low' && origin === 'rules' && confidenceLabel !== 'low';
  const toEntry = ({ service, action }: ServiceFix) => ({ service, action });
  const fixes = issues.flatMap((issue) => issue.fixes);
  const safeActions = fixes.filter(isSafe).map(toEntry);
  const needsReview = fixes.filter((fix) => !isSafe(fix)).map(toEntry);
  const summary = {
    total: services.length,
    healthy: count('healthy'),
    degraded: count('degraded'),
    failed: count('failed'),
    unknown: count('unknown'),
    issues: issues.length,
    safeActions: safeActions.length,
    needsReview: needsReview.length,
  };
  return { summary, services, issues, safeActions, needsReview };
}
