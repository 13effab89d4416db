// test/e2e/node/self-hosting.test.ts installs the chart.

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { buildManifests, type Manifest } from '../../../src/adapters/kubernetes/manifests.ts';
import { resolveReads } from '../../../src/core/planning/kind-grants.ts';
import { listActionGroups, resolveGrants } from '../../../src/core/planning/permissions.ts';
import { ensureRenderers } from '../../../tools/gitops/install.ts';

const chart = join(import.meta.dirname, '../../../deploy/helm/mendgate');

async function render(values: object): Promise<Manifest[]> {
  const args = ['template', 'mendgate', chart, '-n', 'ops', '-f', '-', '--kube-version=1.30.0'];
  const result = promisify(execFile)(join(ensureRenderers(), 'helm'), args);
  result.child.stdin?.end(JSON.stringify({ image: { repository: 'registry.example.com/mendgate' }, ...values }));
  return parseAllDocuments((await result).stdout).map((document) => document.toJS());
}

const indexAccess = (manifests: Manifest[]) =>
  Object.fromEntries(
    manifests
      .filter(({ kind }) => /Role|Admission|ServiceAccount/.test(kind))
      .map(({ metadata, ...rest }) => [[rest.kind, metadata.namespace, metadata.name].join('/'), rest]),
  );

test.for([
  { request: 'workloads=shop', allow: { workloads: ['shop'] }, namespaces: ['shop', '123'] },
  { request: 'all', allow: Object.fromEntries(listActionGroups().map((group) => [group, ['*']])) },
  {
    request: 'configmaps=shop jobs.batch=shop,mail caches.example.com=mail',
    allow: { configmaps: ['shop'], 'jobs.batch': ['shop', 'mail'], 'caches.example.com': ['mail'] },
    read: ['endpoints', 'queues.example.com'],
  },
])('grants the same access as `clusters manifests --allow $request`', async ({ request, ...cluster }) => {
  const access = { namespaces: cluster.namespaces, reads: resolveReads(cluster.read ?? []), serviceAccounts: 'ops' };
  const expected = buildManifests(resolveGrants(request.split(' ')), access);
  expect(indexAccess(await render({ cluster }))).toEqual(indexAccess(expected));
});

test('is read-only by default', async () => {
  expect(JSON.stringify(await render({}))).not.toMatch(/mendgate-executor|"(patch|create|delete|Secret)"/);
});

test.for<[object, string]>([
  [{ cluster: { namespace: ['shop'] } }, 'namespace'],
  [{ cluster: { allow: { workloads: [] } } }, 'workloads'],
  [{ cluster: { allow: { workload: ['shop'] } } }, 'neither an action group nor a kind'],
  [{ cluster: { allow: { '*.example.com': ['shop'] } } }, 'without wildcards'],
  [{ cluster: { allow: { 'caches.example.com': ['*'] } } }, 'names no namespaces'],
  [{ cluster: { allow: { 'roles.rbac.authorization.k8s.io': ['shop'] } } }, 'cannot be granted'],
  [{ cluster: { read: ['secrets'] } }, 'cannot be granted'],
  [{ cluster: { allow: { workloads: ['*'] }, namespaces: ['shop'] } }, 'outside cluster.namespaces'],
  [{ ingress: { host: 'https://mendgate.example.com' } }, 'host'],
])('rejects %j', ([values, message]) => expect(render(values)).rejects.toThrow(message));
