// test/e2e/node/self-hosting.test.ts installs the chart.

import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import * as z from 'zod';
import { buildManifests, type Manifest } from '../../../src/adapters/kubernetes/manifests.ts';
import { resolveReads } from '../../../src/core/planning/kind-grants.ts';
import { listActionGroups, resolveGrants } from '../../../src/core/planning/permissions.ts';
import { ensureRenderers } from '../../../tools/gitops/install.ts';
import { guideSecret, guideValues } from '../../support/guide-values.ts';
import { createTempDir, spawnCli } from '../../support/process/run-cli.ts';

const chart = join(import.meta.dirname, '../../../deploy/helm/mendgate');

const ConfigMap = z.object({ data: z.record(z.string(), z.string()) });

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
  [{ users: { ada: { role: 'owner' } }, configuration: { projects: {} } }, 'Move users into configuration'],
  [{ settings: { masking: { patterns: [] } } }, 'Move settings into configuration.settings'],
  [{ ingress: { host: 'https://mendgate.example.com' } }, 'host'],
])('rejects %j', ([values, message]) => expect(render(values)).rejects.toThrow(message));

test.for<[object, string | undefined]>([
  [{}, undefined],
  [{ users: {}, webhooks: {}, channels: {} }, undefined],
  [{ users: { ada: { role: 'owner' } } }, 'configuration.yaml'],
  [{ configuration: {} }, 'configuration.yaml'],
  [{ configuration: '' }, 'configuration.yaml'],
])('with the values %j, the document to apply is %s', async ([values, file]) => {
  const manifest = (await render(values)).find(
    ({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === 'mendgate',
  );
  expect(parse(ConfigMap.parse(manifest).data['mendgate.yaml'] ?? '').provision).toBe(file);
});

/** Runs the chart's check of its configuration on the rendered files, as its pod does before an installation. */
async function checkValues(values: object, secret: Record<string, string>) {
  const manifests = await render(values);
  const directory = createTempDir();
  const [checked, used] = ['mendgate-check-config', 'mendgate'].map((name) =>
    ConfigMap.parse(manifests.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === name)),
  );
  expect(checked).toEqual(used);
  for (const [name, text] of Object.entries(used?.data ?? {})) writeFileSync(join(directory, name), text);
  const config = join(directory, 'mendgate.yaml');
  return spawnCli(['--data', join(directory, 'data'), 'start', '--check', '--config', config], { env: secret });
}

test("the server accepts the guide's values file and Secret", async () => {
  const { stdout, stderr } = await checkValues(parse(guideValues), guideSecret);
  expect(stdout, stderr).toContain('The configuration is valid.');
});

test.for<[string, object, RegExp]>([
  ['at the top level', { users: { ada: { role: 'admin' } } }, /users\.ada\.role/],
  ['in a file', { configuration: '# Our team.\nusers:\n  ada: { role: admin }\n' }, /yaml:3: users\.ada\.role/],
  ['in a file that is empty', { configuration: '' }, /is empty/],
])('the check reads entries that are declared %s', async ([, values, message]) => {
  expect((await checkValues(values, {})).stderr).toMatch(message);
});

test.for([
  ['smtp:', 'smpt:', 'unknown key smpt', 'Did you mean smtp?'],
  ['emailFrom: mendgate@example.com', 'emailFrom: mendgate', 'emailFrom', 'is not a valid email address'],
  ['C0123456789', 'ops', 'channels.ops.conversation', 'must be a Slack channel ID'],
  ['secretEnv: ALERTMANAGER_TOKEN', 'secretEnv: TOKEN', 'webhooks.alerts.secretEnv', "the chart's Secret"],
  ['type: prometheus', 'type: loki', 'evidence.0.type', 'prometheus'],
] as const)('with %s changed to %s, the check names the key and the remedy', async ([right, wrong, key, remedy]) => {
  const { code, stderr } = await checkValues(parse(guideValues.replace(right, wrong)), guideSecret);
  expect(code).toBe(2);
  expect(stderr).toContain(key);
  expect(stderr).toContain(remedy);
});
