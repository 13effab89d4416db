import { getManifestPath } from '../../contracts/api/services.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { ProbeRunRecord } from '../../contracts/probes/schedule.ts';
import { recordChange } from '../platform/store/audit/record-change.ts';
import {
  deleteManifest,
  describeManifest,
  listManifests,
  requireManifest,
  saveManifest,
} from '../probes/services/manifests.ts';
import { describeRun, exportFile, listRuns, loadRun, readReport } from '../probes/services/reports.ts';
import { requestEnhancement, requestRun } from '../probes/services/schedule.ts';
import { defineHandlers, ok, okWithEtag, type RoutePorts, type UserRequest } from './handler.ts';

/** Handlers for stored service manifests. They contact no service: a worker does the probing. */
export const serviceHandlers = defineHandlers('services', {
  'list-manifests': async ({ store }, { user }) => {
    const { tenant } = user;
    const manifests = await listManifests(store, tenant);
    return ok({ items: await Promise.all(manifests.map((stored) => describeManifest(store, tenant, stored))) });
  },
  'save-manifest': async (ports, { user, body, precondition }) =>
    okWithEtag(await saveManifest(ports, user, body, precondition)),
  'get-manifest': async ({ store }, { user, params }) =>
    okWithEtag(await requireManifest(store, { tenant: user.tenant, manifest: params.manifest })),
  'delete-manifest': async (ports, { user, params, precondition }) =>
    ok(await deleteManifest(ports, user, params.manifest, precondition)),
  'start-probe-run': async (ports, request) => {
    const ref = await findManifest(ports, request);
    const run = await requestRun(ports, ref, request.user.id);
    await recordChange(ports, request.user, 'probe_run_requested', run.id, { manifest: run.manifest });
    return accepted(run);
  },
  'enhance-probe-run': async (ports, request) => {
    const { tenant, id } = request.user;
    const run = await requestEnhancement(ports, tenant, await findRun(ports, request), id);
    await recordChange(ports, request.user, 'enhancement_requested', run.id, { manifest: run.manifest });
    return accepted(run);
  },
  'list-probe-runs': async (ports, request) => {
    const { limit, cursor } = request.query;
    const ref = await findManifest(ports, request);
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
    return ok({ run, report: await readReport(ports, request.user.tenant, run) });
  },
  'get-probe-file': async (ports, request) => {
    const name = request.params.file;
    const bytes = await exportFile(ports, request.user.tenant, await findRun(ports, request), name);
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

async function findManifest({ store }: RoutePorts<'services'>, request: UserRequest<'manifest'>) {
  const ref = { tenant: request.user.tenant, manifest: request.params.manifest };
  await requireManifest(store, ref);
  return ref;
}

async function findRun(
  ports: RoutePorts<'services'>,
  request: UserRequest<'manifest' | 'run'>,
): Promise<ProbeRunRecord> {
  const ref = await findManifest(ports, request);
  const run = request.params.run;
  const stored = await loadRun(ports.store, { ...ref, run });
  if (stored === undefined)
    throw new MendgateError('NotFound', `run ${run} not found`, 'It may have expired. List the runs of the manifest.');
  return describeRun(ports, ref.tenant, stored.value);
}
