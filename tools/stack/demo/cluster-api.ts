// Serves the demo cluster over the Kubernetes API, so that deployed functions reach it with their usual client.
import { randomUUID } from 'node:crypto';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getRequestListener } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import type { DemoCluster } from '../../../src/adapters/demo/index.ts';
import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import { type ErrorCode, errorCodes, toMendgateError } from '../../../src/contracts/common/errors.ts';
import { type ClusterIdentity, clusterIdentities } from '../../../src/contracts/deployment/clusters.ts';
import { Kind, type ObjectRef } from '../../../src/contracts/kubernetes/core.ts';
import type { Cluster, WriteOptions } from '../../../src/core/platform/ports/cluster.ts';
import { runInstaller } from '../../conda.ts';
import { type Host, listen } from './listen.ts';

type Env = { Variables: { cluster: Cluster } };

/** Where Kubernetes differs from Mendgate's API. `Unavailable` means that the kind is not simulated. */
const statusOverrides: Partial<Record<ErrorCode, number>> = { Unavailable: 404, PreconditionFailed: 409 };

/** The name in the certificate. Kubeconfigs state it, so the server's address can be any. */
const serverName = 'demo-cluster';

/**
 * Starts a server that lists, gets, creates and patches objects, and reads logs. Like a real cluster, it needs TLS and
 * a token, because it may listen on a network that containers share.
 *
 * @returns A function that returns an identity's kubeconfig, whose context is named after the identity.
 */
export async function serveClusterApi(
  demo: DemoCluster,
  host: Host,
  cleanup: AsyncDisposableStack,
): Promise<(identity: ClusterIdentity) => string> {
  const tokens = new Map(clusterIdentities.map((identity) => [identity, randomUUID()]));
  const { key, cert } = createCertificate();
  const listener = getRequestListener(createApp(demo, tokens).fetch, { overrideGlobalObjects: false });
  const cluster = {
    server: await listen(createServer({ key, cert }, listener), cleanup, host),
    'tls-server-name': serverName,
    'certificate-authority-data': cert.toString('base64'),
  };
  return (name) =>
    JSON.stringify({
      clusters: [{ name: 'demo', cluster }],
      users: [{ name, user: { token: tokens.get(name) } }],
      contexts: [{ name, context: { cluster: 'demo', user: name } }],
    });
}

function createCertificate(): { key: Buffer; cert: Buffer } {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'mendgate-tls-'));
  const subject = `-subj /CN=${serverName} -addext subjectAltName=DNS:${serverName}`;
  runInstaller('openssl', `req -x509 -newkey rsa:2048 -nodes -keyout key -out cert ${subject}`.split(' '), dir.path);
  return { key: readFileSync(join(dir.path, 'key')), cert: readFileSync(join(dir.path, 'cert')) };
}

function createApp(demo: DemoCluster, tokens: ReadonlyMap<ClusterIdentity, string>): Hono<Env> {
  const app = new Hono<Env>();
  app.use(async (c, next) => {
    const identity = clusterIdentities.find((name) => c.req.header('authorization') === `Bearer ${tokens.get(name)}`);
    if (identity === undefined) return c.json({ kind: 'Status', message: 'Unauthorized' }, 401);
    c.set('cluster', demo.cluster(identity));
    return next();
  });
  app.onError((error) => {
    const { code, message } = toMendgateError(error);
    return Response.json({ kind: 'Status', message }, { status: statusOverrides[code] ?? errorCodes[code].status });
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
  const getRef = (c: Context): ObjectRef => {
    const namespace = c.req.param('namespace');
    return { kind, name: c.req.param('name') ?? '', ...(namespace && { namespace }) };
  };
  app.get('/', async (c) =>
    Response.json({ metadata: {}, items: await c.var.cluster.list(kind, getRef(c).namespace) }),
  );
  app.get('/:name', async (c) => {
    const object = await c.var.cluster.get(getRef(c));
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
