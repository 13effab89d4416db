// Serves the demo cluster over the Kubernetes API, so that deployed functions reach it with their usual client.
import type { RequestListener } from 'node:http';
import { getRequestListener } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import type { DemoCluster } from '../../../src/adapters/demo/index.ts';
import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import { type ErrorCode, errorCodes, toMendgateError } from '../../../src/contracts/common/errors.ts';
import { type ClusterIdentity, clusterIdentities } from '../../../src/contracts/deployment/clusters.ts';
import { Kind, type ObjectRef } from '../../../src/contracts/kubernetes/core.ts';
import type { Cluster, WriteOptions } from '../../../src/core/platform/ports/cluster.ts';
import { type GetKubeconfig, type ServedCluster, serveIdentities } from './cluster-server.ts';
import type { Host } from './listen.ts';

type Env = { Variables: { cluster: Cluster } };

/** Where Kubernetes differs from Mendgate's API. `Unavailable` means that the kind is not simulated. */
const statusOverrides: Partial<Record<ErrorCode, number>> = { Unavailable: 404, PreconditionFailed: 409 };

/** The demo cluster has none of these. An empty list of any other kind would suggest that an object is missing. */
const absentKinds: readonly Kind[] = ['StatefulSet', 'DaemonSet', 'Job', 'CronJob', 'Rollout'];

/** Returns a listener that lists, gets, creates and patches objects, and reads logs. */
export const createClusterListener = (demo: DemoCluster, identity: ClusterIdentity): RequestListener =>
  getRequestListener(createApp(demo, identity).fetch, { overrideGlobalObjects: false });

/** Starts a server for the demo cluster that clients reach with a kubeconfig. */
export const serveClusterApi = (demo: DemoCluster, host: Host, cleanup: AsyncDisposableStack): Promise<GetKubeconfig> =>
  serveIdentities((identity) => createClusterListener(demo, identity), host, cleanup);

/** Serves the demo cluster, and describes it to `deployDemo`. */
export const connectDemoCluster = async (
  demo: DemoCluster,
  host: Host,
  cleanup: AsyncDisposableStack,
): Promise<ServedCluster> => ({
  id: 'demo',
  identities: clusterIdentities,
  getKubeconfig: await serveClusterApi(demo, host, cleanup),
});

function createApp(demo: DemoCluster, identity: ClusterIdentity): Hono<Env> {
  const app = new Hono<Env>();
  app.use(async (c, next) => {
    c.set('cluster', demo.cluster(identity));
    return next();
  });
  // A client that gets 404 tries an older API version, and reports that answer.
  app.notFound((c) => c.json({ kind: 'Status', reason: 'NotSimulated', message: `not simulated: ${c.req.path}` }, 404));
  app.onError((error) => {
    const { code, message, extra } = toMendgateError(error);
    const reason = extra.absentFrom ? 'NotSimulated' : undefined;
    return Response.json(
      { kind: 'Status', reason, message },
      { status: statusOverrides[code] ?? errorCodes[code].status },
    );
  });
  app.get('/apis', (c) => c.json({ groups: [] }));
  app.get('/api/v1/namespaces/:namespace/pods/:pod/log', async (c) => {
    const { container = '', previous, tailLines = '1000', sinceSeconds } = c.req.query();
    const text = await c.var.cluster.logs({
      ...c.req.param(),
      container,
      previous: previous === 'true',
      lines: Number(tailLines),
      period: sinceSeconds === undefined ? undefined : { sinceSeconds: Number(sinceSeconds) },
    });
    return text === undefined ? respondNotFound(c.req.param('pod')) : c.text(text);
  });
  for (const kind of Kind.options) {
    const paths = [getApiPath(kind, undefined), getApiPath(kind, 'NAMESPACE').replace('NAMESPACE', ':namespace')];
    for (const path of new Set(paths)) app.route(path, createCollection(kind));
  }
  return app;
}

function createCollection(kind: Kind): Hono<Env> {
  const app = new Hono<Env>();
  const isAbsent = absentKinds.includes(kind);
  const getRef = (c: Context): ObjectRef => {
    const namespace = c.req.param('namespace');
    return { kind, name: c.req.param('name') ?? '', ...(namespace && { namespace }) };
  };
  app.get('/', async (c) =>
    Response.json({ metadata: {}, items: isAbsent ? [] : await c.var.cluster.list(kind, getRef(c).namespace) }),
  );
  app.get('/:name', async (c) => {
    const object = isAbsent ? undefined : await c.var.cluster.get(getRef(c));
    return object === undefined ? respondNotFound(getRef(c).name) : Response.json(object);
  });
  app.post('/', async (c) => {
    const { object } = await c.var.cluster.create(await c.req.json(), getWriteOptions(c));
    return Response.json(object, { status: 201 });
  });
  app.patch('/:name', async (c) => {
    if ((await c.var.cluster.get(getRef(c))) === undefined) return respondNotFound(getRef(c).name);
    const { object } = await c.var.cluster.patch(getRef(c), await c.req.json(), getWriteOptions(c));
    return Response.json(object);
  });
  return app;
}

const getWriteOptions = ({ req }: Context): WriteOptions => ({
  dryRun: req.query('dryRun') === 'All',
  manager: req.query('fieldManager') ?? '',
});

const respondNotFound = (name: string): Response =>
  Response.json({ kind: 'Status', message: `${name} not found`, details: { name } }, { status: 404 });
