import { getManifestPath, ProbeRunQuery, SaveManifestRequest } from '../../contracts/api/services.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { ProbeRunRecord } from '../../contracts/probes/schedule.ts';
import {
  deleteManifest,
  describeManifest,
  listManifests,
  requireManifest,
  saveManifest,
} from '../probes/services/manifests.ts';
import { describeRun, exportFile, listRuns, loadRun, readReport } from '../probes/services/reports.ts';
import { requestEnhancement, requestRun } from '../probes/services/schedule.ts';
import { recordChange } from '../store/audit/record-change.ts';
import {
  type ApiRequest,
  defineHandlers,
  getCaller,
  getPathParam,
  ok,
  parseBody,
  parseQuery,
  type RoutePorts,
} from './handler.ts';

/** Handlers for stored service manifests. They contact no service: a worker does the probing. */
export const serviceHandlers = defineHandlers('services', {
  'list-manifests': async ({ store }, request) => {
    const { tenant } = getCaller(request);
    const manifests = await listManifests(store, tenant);
    return ok({ items: await Promise.all(manifests.map((stored) => describeManifest(store, tenant, stored))) });
  },
  'save-manifest': async (ports, request) =>
    ok(await saveManifest(ports, getCaller(request), parseBody(request, SaveManifestRequest))),
  'get-manifest': async (ports, request) => ok((await findManifest(ports, request)).stored),
  'delete-manifest': async (ports, request) => {
    const { ref, stored } = await findManifest(ports, request);
    await deleteManifest(ports, getCaller(request), ref.manifest);
    return ok(stored);
  },
  'start-probe-run': async (ports, request) => {
    const { ref } = await findManifest(ports, request);
    const run = await requestRun(ports, ref, getCaller(request).id);
    await recordChange(ports, getCaller(request), 'probe_run_requested', run.id, { manifest: run.manifest });
    return accepted(run);
  },
  'enhance-probe-run': async (ports, request) => {
    const { tenant, id } = getCaller(request);
    const run = await requestEnhancement(ports, tenant, await findRun(ports, request), id);
    await recordChange(ports, getCaller(request), 'enhancement_requested', run.id, { manifest: run.manifest });
    return accepted(run);
  },
  'list-probe-runs': async (ports, request) => {
    const { limit, cursor } = parseQuery(request, ProbeRunQuery);
    const { ref } = await findManifest(ports, request);
    const { runs, hasMore } = await listRuns(ports.store, ref, {
      limit,
      newestFirst: true,
      ...(cursor && { after: cursor }),
    });
    const items = await Promise.all(runs.map(({ value }) => describeRun(ports, ref.tenant, value)));
    return ok({ items, cursor: hasMore ? (items.at(-1)?.id ?? null) : null });
  },
  'get-probe-run': async (ports, request) => {
    const run = await findRun(ports, request);
    return ok({ run, report: await readReport(ports, getCaller(request).tenant, run) });
  },
  'get-probe-file': async (ports, request) => {
    const name = getPathParam(request, 'file');
    const bytes = await exportFile(ports, getCaller(request).tenant, await findRun(ports, request), name);
    if (bytes === undefined)
      throw new MendgateError('NotFound', `file ${name} not found`, 'Use one of the files that the run lists.');
    // The content comes from the probed page, so a browser must not render it on this origin.
    return ok(new Uint8Array(bytes), {
      'content-type': 'application/octet-stream',
      'content-disposition': `attachment; filename="${name}"`,
    });
  },
});

const accepted = (run: ProbeRunRecord) => ({
  status: 202 as const,
  body: run,
  headers: { location: getManifestPath(run.manifest, 'runs', run.id) },
});

async function findManifest({ store }: RoutePorts<'services'>, request: ApiRequest) {
  const ref = { tenant: getCaller(request).tenant, manifest: getPathParam(request, 'manifest') };
  return { ref, stored: (await requireManifest(store, ref)).value };
}

async function findRun(ports: RoutePorts<'services'>, request: ApiRequest): Promise<ProbeRunRecord> {
  const { ref } = await findManifest(ports, request);
  const run = getPathParam(request, 'run');
  const stored = await loadRun(ports.store, { ...ref, run });
  if (stored === undefined)
    throw new MendgateError('NotFound', `run ${run} not found`, 'It may have expired. List the runs of the manifest.');
  return describeRun(ports, ref.tenant, stored.value);
}
