import pMap from 'p-map';
import { listProbes, type Service, type ServiceManifest } from '../../contracts/probes/manifest.ts';
import type { Issue, ProbeReport, ProbeStatus, ServiceFix, ServiceResult } from '../../contracts/probes/report.ts';
import { diagnoseServices } from './diagnose.ts';
import { getServiceStatus } from './evaluate.ts';
import { type ProbeContext, type ProbePorts, prepareProbes, runProbe } from './run-probe.ts';

/** How many services are probed at once. */
const concurrency = 50;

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
  onResult?: ((result: ServiceResult) => void) | undefined;
}

/** Probes all services of a manifest and diagnoses the failures. It stores nothing and needs no LLM. */
export async function runProbes(ports: ProbePorts, request: ProbeRequest): Promise<ProbeRun> {
  const { tenant, id, manifest } = request;
  const context = await createProbeContext(ports, tenant, manifest.timeoutSeconds);
  const { settings } = context;
  const guardrails = (await ports.settings.read(tenant, 'guardrails')).value;
  const attachments: ProbeRun['attachments'] = new Map();
  await prepareProbes(context, manifest.services.flatMap(listProbes));
  const at = ports.clock.now();
  const services = await pMap(
    manifest.services,
    async (service) => {
      const result = await probeService(context, service, attachments);
      request.onResult?.(result);
      return result;
    },
    { concurrency },
  );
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
  return { ports, tenant, settings: { ...value, timeoutSeconds: timeoutSeconds ?? value.timeoutSeconds } };
}

/** Runs a service's probes at once, so that a hung service costs one timeout. Adds captured pages to `attachments`. */
export async function probeService(
  context: ProbeContext,
  service: Service,
  attachments: ProbeRun['attachments'] = new Map(),
): Promise<ServiceResult> {
  const outcomes = await Promise.all(listProbes(service).map((probe) => runProbe(context, probe)));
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
