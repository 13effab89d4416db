import { MendgateError } from '../../contracts/common/errors.ts';
import {
  deleteStoredSource,
  listStoredSources,
  putStoredSource,
  requireStoredSource,
} from '../platform/access/evidence-sources/stored.ts';
import { testSource } from '../platform/access/evidence-sources/test-source.ts';
import { listConnectedClusters } from '../platform/access/tenancy/clusters.ts';
import { listProjects } from '../platform/access/tenancy/projects.ts';
import { parseChange } from './connections.ts';
import { defineHandlers, ok, okWithEtag } from './handler.ts';

/** Handlers for stored evidence sources. None of them can read a credential. */
export const evidenceSourceHandlers = defineHandlers('evidence-sources', {
  'list-evidence-sources': async ({ store, evidenceSetup }, { user }) =>
    ok({ items: await listStoredSources(store, user.tenant), types: evidenceSetup.listTypes() }),
  'get-evidence-source': async ({ store }, request) => {
    const { tenant, name } = parseChange(request, 'source', 'NotFound');
    return okWithEtag(await requireStoredSource(store, tenant, name));
  },
  'put-evidence-source': async (ports, request) => {
    const change = parseChange(request, 'source', 'InvalidInput');
    await putStoredSource(ports, { ...change, refuseRevoked: request.query.refuseRevoked === 'true' }, request.body);
    return okWithEtag(await requireStoredSource(ports.store, change.tenant, change.name));
  },
  'delete-evidence-source': async (ports, request) =>
    ok(await deleteStoredSource(ports, parseChange(request, 'source', 'NotFound'))),
});

/** The handler that tests a stored source, for one of the clusters and namespaces that it is used for. */
export const evidenceTestHandlers = defineHandlers('evidence-tests', {
  'test-evidence-source': async (ports, request) => {
    const { store, evidence, clock } = ports;
    const { tenant, name } = parseChange(request, 'source', 'NotFound');
    const { project, clusters } = (await requireStoredSource(store, tenant, name)).value;
    const scopes = (await listProjects(store, tenant)).find(({ id }) => id === project)?.scopes ?? [];
    const scope = scopes.find(({ cluster }) => clusters?.includes(cluster) ?? true);
    const connected = (await listConnectedClusters(ports, tenant)).map(({ id }) => id);
    const unknown = clusters?.find((id) => !connected.includes(id));
    if (unknown !== undefined)
      throw new MendgateError(
        'NotFound',
        `evidence source ${name} is for cluster ${unknown}, which is not connected`,
        'Run `mendgate clusters list`, and correct the source.',
      );
    const cluster = scope?.cluster ?? clusters?.[0] ?? connected[0];
    const client = (await evidence.open({ tenant, project, cluster })).find((source) => source.name === name);
    if (client === undefined)
      throw new MendgateError('NotFound', `evidence source ${name} not found`, 'It was just changed. Try again.');
    // Every cluster has pods in kube-system.
    return ok(await testSource(client, { namespace: scope?.namespace ?? 'kube-system', at: clock.now() }));
  },
});
