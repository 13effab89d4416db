// Calls each Kubernetes tool of the model against a real API server and a shared Prometheus. The reader has been
// granted everything by mistake, including Secrets, so only Mendgate's own checks limit what it returns.

import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { createEvidenceClient } from '../../../src/adapters/evidence/client.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import type { Project } from '../../../src/contracts/tenancy/project.ts';
import { attachHistory } from '../../../src/core/evidence/history/evidence.ts';
import type { Ownership } from '../../../src/core/llm/investigation/reads/scope.ts';
import { attachSources } from '../../../src/core/platform/access/evidence-sources/attach.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../src/core/platform/ports/evidence-sources.ts';
import { createSettingsReader } from '../../../src/core/platform/store/settings.ts';
import { recordChanges } from '../../../src/core/steps/record-changes.ts';
import { loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { patchTypes, pollUntil } from '../../../tools/k8s/kube.ts';
import { activity } from '../../support/builders/databases.ts';
import { openReader, useControlPlane } from '../../support/cluster/server.ts';
import { startPrometheusWithSamples } from '../../support/connectors/servers.ts';
import { openReads } from '../../support/llm/reads-fixture.ts';

/** A plain word, which masking would not recognize. Its Base64 form is what the API server returns. */
const secretValue = 'marmalade';
const secretPattern = new RegExp(`${secretValue}|${btoa(secretValue)}`);
/** The names and contents of everything in the namespace `payroll` contain this word. */
const foreign = 'salary';
const rbac = '/apis/rbac.authorization.k8s.io/v1';
const workloads = { shop: 'web', batch: 'export', payroll: foreign, 'kube-system': 'resolver' };
const patience = { timeoutMs: 90_000 };

const { controlPlane, admin } = useControlPlane({ nodes: 1 });
let reader: Cluster;
let prometheus: EvidenceClient;
const store = createSqliteStore(openDatabase(':memory:'));
const now = () => new Date().toISOString();
const podIPs = new Map<string, string>();

async function create(path: string, body: object): Promise<void> {
  const { code, text } = await admin('POST', path, body);
  if (code !== 201) throw new Error(`${path}: ${code} ${text}`);
}

async function defineKind(kind: string, scope: string, spec: object = {}): Promise<string> {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  await create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: `${plural}.example.com` },
    spec: { group: 'example.com', scope, names: { plural, kind }, versions, ...spec },
  });
  const isServed = async () => (await admin('GET', `/apis/example.com/v1/${plural}`)).code === 200;
  await pollUntil(kind, isServed, patience);
  return plural;
}

const createCustom = (kind: string, namespace: string | undefined, name: string, rest: object = {}) =>
  create(`/apis/example.com/v1${namespace ? `/namespaces/${namespace}` : ''}/${kind.toLowerCase()}s`, {
    apiVersion: 'example.com/v1',
    kind,
    metadata: { name },
    ...rest,
  });

async function installWorkload(namespace: string, name: string): Promise<void> {
  const containers = [{ name: 'app', image: `registry.example/${name}:1` }];
  const core = `/api/v1/namespaces/${namespace}`;
  await create(`/apis/apps/v1/namespaces/${namespace}/deployments`, {
    metadata: { name },
    spec: {
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name } }, spec: { containers } },
    },
  });
  await create(`${core}/configmaps`, { metadata: { name }, data: { mode: name } });
  await create(`${core}/events`, {
    metadata: { name },
    type: 'Warning',
    message: `a warning about ${name}`,
    involvedObject: { kind: 'Deployment', namespace, name },
  });
  await createCustom('Queue', namespace, name, { spec: { partitions: 3 } });
  async function hasAddress() {
    const [pod] = JSON.parse((await admin('GET', `${core}/pods?labelSelector=app=${name}`)).text).items;
    podIPs.set(namespace, pod?.status.podIP);
    return pod?.status.phase === 'Running';
  }
  await pollUntil(`the pod of ${name}`, hasAddress, patience);
}

/** Puts the value of a Secret in every place from which a tool could return it. */
async function plantSecret(): Promise<void> {
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { word: secretValue } };
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(secret) };
  await create('/api/v1/namespaces/shop/secrets', { ...secret, metadata: { name: 'db', annotations } });
  await create('/api/v1/namespaces/shop/configmaps', { metadata: { name: 'copy', annotations } });
  await createCustom('PushSecret', 'shop', 'db', { spec: { word: secretValue } });
  await createCustom('Queue', 'shop', 'bundle', {
    metadata: { name: 'bundle', annotations },
    spec: { manifests: [secret], text: `kind: Secret\nstringData:\n  word: ${secretValue}\n` },
  });
}

/** Lists a workload's memory, and its calls as Istio, Linkerd and a service graph without namespaces report them. */
const listSeries = (namespace: string, name: string) => [
  `container_memory_working_set_bytes{namespace="${namespace}",pod="${name}-0",container="app"}`,
  `istio_requests_total{reporter="source",source_workload="${name}-istio",destination_workload="${name}",destination_workload_namespace="${namespace}"}`,
  `response_total{direction="outbound",namespace="${namespace}",deployment="${name}",dst_deployment="${name}-linkerd"}`,
  `traces_service_graph_request_total{client="${name}",server="${name}-traced"}`,
];

/** Lists a sample of each series for every minute from ten minutes ago until the tests have surely ended. */
function listSamples(): string[] {
  const start = Math.floor(Date.now() / 1000) - 600;
  return Object.entries(workloads)
    .flatMap(([namespace, name]) => listSeries(namespace, name))
    .flatMap((series) => Array.from({ length: 60 }, (_, minute) => `${series} ${minute + 1} ${start + 60 * minute}`));
}

beforeAll(async () => {
  const { host, port, stop } = await startPrometheusWithSamples(listSamples());
  prometheus = createEvidenceClient('shared', { type: 'prometheus', url: `http://${host}:${port}` });
  return stop;
});

const record = () =>
  recordChanges.run(
    {
      store,
      clock: { now },
      settings: createSettingsReader(store, loadConfig(undefined)),
      inventory: { clusters: [{ id: 'prod' }], isMultiTenant: false },
      clusters: { open: async () => reader },
      aws: createAws(),
      evidence: { open: async () => [] },
      timer: { sleep: async () => {} },
      ids: { next: () => 'id', secret: () => 'secret' },
      alerts: { send: async () => undefined },
    },
    { tenant: 'default', periodSeconds: 3600 },
  );

async function grantEverything(): Promise<void> {
  const [roleRef, subjects] = [
    { kind: 'ClusterRole', name: 'cluster-admin' },
    [{ kind: 'Group', name: 'mendgate:readers' }],
  ];
  await create(`${rbac}/clusterrolebindings`, { metadata: { name: 'mistake' }, roleRef, subjects });
  const secrets = { kind: 'Secret', group: '', version: 'v1', plural: 'secrets', namespaced: true };
  const isGranted = () => reader.listByType?.(secrets, { metadataOnly: true }).then(Boolean, () => false);
  await pollUntil('the grant', async () => isGranted(), patience);
}

beforeAll(async () => {
  reader = await openReader(controlPlane);
  await Promise.all([
    defineKind('Queue', 'Namespaced'),
    defineKind('PushSecret', 'Namespaced'),
    defineKind('Pool', 'Cluster'),
  ]);
  for (const name of ['shop', 'batch']) await create('/api/v1/namespaces', { metadata: { name } });
  await create('/api/v1/namespaces', { metadata: { name: 'payroll', labels: { owner: foreign } } });
  await Promise.all(Object.entries(workloads).map(([namespace, name]) => installWorkload(namespace, name)));
  await createCustom('Pool', undefined, 'general', { spec: { size: 7 } });
  await createCustom('Pool', undefined, foreign, { spec: { namespace: 'payroll' } });
  await create('/api/v1/persistentvolumes', {
    metadata: { name: foreign },
    spec: {
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      hostPath: { path: '/data' },
      claimRef: { namespace: 'payroll', name: foreign },
    },
  });
  await create('/api/v1/namespaces/default/events', {
    metadata: { name: 'volume' },
    message: 'the volume is full',
    involvedObject: { kind: 'PersistentVolume', name: foreign },
  });
  await record();
  await plantSecret();
  for (const [namespace, name] of Object.entries(workloads)) {
    const change = { data: { mode: `new-${name}` } };
    await admin('PATCH', `/api/v1/namespaces/${namespace}/configmaps/${name}`, change, { type: patchTypes.strategic });
  }
});

function open(ownership?: Ownership, options: Partial<Parameters<typeof openReads>[0]> = {}) {
  const at = now();
  // The history is not limited here, so that the tools have to do that.
  const cluster = attachHistory(store, { tenant: 'default', cluster: 'prod', client: reader }, { at });
  const sources = [prometheus];
  return openReads({
    cluster: attachSources(cluster, sources),
    sources,
    at,
    ...(ownership && { ownership }),
    ...options,
  });
}

test('a kind that is not granted names the grant that is missing', async () => {
  const { run } = await open();
  expect(await run('objects', { kind: 'Queue' })).toMatch(
    /may not read queues.example.com in namespace shop.*--read queues.example.com/,
  );
});

describe('with a reader that may read everything', () => {
  beforeAll(async () => {
    await grantEverything();
    await record();
    // The history keeps the values of an update, and the manifest of a deleted object.
    const spec = { word: `${secretValue}s`, text: `kind: Secret\ndata:\n  word: ${btoa(secretValue)}\n` };
    const update = (path: string, change: object) =>
      admin('PATCH', path, change, { type: 'application/merge-patch+json' });
    await update('/apis/example.com/v1/namespaces/shop/pushsecrets/db', { spec });
    await update('/apis/example.com/v1/namespaces/shop/queues/bundle', { spec: { text: spec.text } });
    await update('/api/v1/namespaces/shop/secrets/db', { stringData: { other: secretValue } });
    await createCustom('PushSecret', 'shop', 'old', { spec });
    await record();
    await admin('DELETE', '/apis/example.com/v1/namespaces/shop/pushsecrets/old');
    await record();
  });

  const toProject = (id: string, ...namespaces: string[]): Project => ({
    id,
    description: '',
    connections: [],
    scopes: namespaces.map((namespace) => ({ cluster: 'prod', namespace })),
  });
  const [shop, hr] = [toProject('SHOP', 'shop', 'batch'), toProject('HR', 'payroll')];
  const project = { projects: [shop, hr], cluster: 'prod', project: 'SHOP' };
  const shared = { namespaces: ['kube-system', 'payroll'], clusterResources: true };
  const tools = ['objects', 'events', 'changes', 'logs', 'metrics', 'metric_query'];
  const kinds = [
    ...['Pod', 'Deployment', 'ConfigMap', 'Event', 'Event.events.k8s.io', 'Endpoints.core', 'Namespace'],
    ...['PersistentVolume', 'Queue', 'PushSecret', 'Pool'],
    ...[
      'Secret',
      'secrets',
      'SECRETS.v1',
      'Secret.core',
      'secrets.core',
      'secrets.v1.',
      'Secret.v1.core',
      'SecretList',
    ],
  ];

  /** Returns what each tool says about each namespace. */
  async function readAll({ run, getOverview }: Awaited<ReturnType<typeof open>>): Promise<Record<string, string>> {
    const calls = ['shop', 'batch', 'payroll', 'kube-system', 'default', '*'].flatMap(
      (namespace): [string, object][] => [
        ...kinds.flatMap((kind): [string, object][] => [
          ['objects', { kind, namespace }],
          ['objects', { kind, namespace, fields: ['metadata.annotations', 'data', 'stringData', 'spec'] }],
          ...['db', 'copy', 'bundle', foreign].map((name): [string, object] => ['objects', { kind, namespace, name }]),
        ]),
        ['objects', { kind: 'Pod', namespace, labels: `app=${foreign}` }],
        ['objects', { kind: 'Pod', namespace, labels: 'app&fieldSelector=metadata.namespace=payroll' }],
        ['objects', { kind: 'Pod', namespace, ip: podIPs.get('payroll') }],
        ['events', { namespace }],
        ['changes', { namespace }],
      ],
    );
    for (const namespace of [...Object.keys(workloads), 'default']) calls.push(['logs', { namespace, filter: 'e' }]);
    for (const namespace of [...Object.keys(workloads), undefined])
      for (const type of ['metrics', 'calls']) calls.push(['metrics', { type, namespace }]);
    calls.push(['metric_query', { query: 'container_memory_working_set_bytes' }]);
    const texts: Record<string, string> = { overview: JSON.stringify(await getOverview()) };
    for (const [tool, input] of calls) texts[tool] = `${texts[tool] ?? ''}\n${await run(tool, input)}`;
    return texts;
  }

  test('without projects, each tool reads every namespace, and none returns a Secret', async () => {
    const reads = await open();
    const texts = await readAll(reads);
    expect(texts.changes).toContain('pushsecret.example.com/shop/old');
    const ids = new Set((await reads.run('changes')).match(/change-\w+/g));
    for (const id of ids) texts.changes += await reads.run('changes', { id });
    for (const tool of tools)
      for (const name of [foreign, 'export', 'resolver']) expect(texts[tool], tool).toContain(name);
    const { 'other namespaces near the onset': _changes, ...own } = await reads.getOverview();
    expect(JSON.stringify(own)).not.toMatch(/payroll\/|export|resolver/);
    expect(
      Object.values(texts)
        .join('\n')
        .split('\n')
        .filter((line) => secretPattern.test(line)),
    ).toEqual([]);
  });

  test.each<[string, Ownership, { namespace?: string }, boolean]>([
    ["a project's incident", project, { namespace: 'shop' }, false],
    ["a project's incident without a namespace", project, {}, false],
    [
      "a member's question",
      { ...project, user: { roles: ['viewer'], projects: ['SHOP', 'HR'] } },
      { namespace: 'shop' },
      false,
    ],
    ['a project for which an owner has opened the system', { ...project, shared }, { namespace: 'shop' }, true],
    ['an incident without a project or a namespace', { projects: [hr], cluster: 'prod' }, {}, true],
    [
      "a tenant's part of a shared cluster",
      { projects: [], connected: ['shop', 'batch'] },
      { namespace: 'shop' },
      false,
    ],
  ])('%s gets nothing of another owner from any tool', async (_, ownership, incident, readsSystem) => {
    const texts = await readAll(await open(ownership, { incident }));
    // An error can repeat the name that a call asked for.
    const leaks = Object.values(texts)
      .join('\n')
      .split('\n')
      .filter((line) => !line.startsWith('Could not be read: invalid'));
    expect(leaks.filter((line) => line.includes(foreign) || secretPattern.test(line))).toEqual([]);
    for (const tool of tools) {
      expect(texts[tool], tool).toContain('export');
      expect(texts[tool]?.includes('resolver'), tool).toBe(readsSystem);
    }
    for (const own of ['"workload":"export"', 'export-istio', 'export-linkerd', 'export-traced'])
      expect(texts.metrics).toContain(own);
  });

  test("a project's query that drops the namespace label still reads only the project's series", async () => {
    const query = 'sum by (pod) (container_memory_working_set_bytes)';
    const text = await (await open(project)).run('metric_query', { query });
    expect(text.match(/(?<="pod":")[\w-]+/g)?.sort()).toEqual(['export-0', 'web-0']);
  });

  test('a project reads a cluster-scoped custom resource only if an owner allows it', async () => {
    expect(await (await open(project)).run('objects', { kind: 'Pool' })).toBe('(no results)');
    expect(await (await open({ ...project, shared })).run('objects', { kind: 'Pool' })).toMatch(
      /^\S+general .*"size":7}}$/,
    );
  });

  test("a database's clients are traced to the pods of the project, and to no others", async () => {
    const clients = ['batch', 'payroll'].map((name) => ({
      address: podIPs.get(name),
      connections: 40,
      idle: 0,
      seconds: 9,
    }));
    const database = { engine: 'postgres', host: 'db', service: { namespace: 'shop', name: 'db' } } as const;
    const sources = [{ name: 'db', type: 'postgres', database, readDatabase: async () => activity([], { clients }) }];
    const { run } = await open(project, { sources });
    const text = await run('database');
    expect(text).toContain(`deployment/batch/export holds 40 connections from ${podIPs.get('batch')}`);
    expect(text).not.toContain(foreign);
    expect(await run('objects', { kind: 'Pod', ip: podIPs.get('batch') })).toMatch(/^pod\/batch\/export-[^\n]*$/);
  });

  test('a huge list is cut with a note, and a selector still finds what was cut off', async () => {
    await create('/api/v1/namespaces', { metadata: { name: 'large' } });
    for (let index = 10; index < 40; index++)
      await create('/api/v1/namespaces/large/configmaps', {
        metadata: { name: `file-${index}`, labels: { index: `${index}` } },
        data: { text: 'many words\n'.repeat(80_000) },
      });
    const { run } = await open();
    const text = await run('objects', { kind: 'ConfigMap', namespace: 'large' });
    expect(text).toMatch(/^Only a part of the list was read.*\nconfigmap\/large\/file-10 /);
    expect(text).not.toContain('file-39');
    expect(await run('objects', { kind: 'ConfigMap', namespace: 'large', labels: 'index=39' })).toMatch(
      /^configmap\/large\/file-39 /,
    );
    expect(await run('objects', { kind: 'ConfigMap', namespace: 'large', name: 'file-39' })).toContain(
      'The object was cut.',
    );
  });

  test('a broken API gives a reason, and the other kinds can still be read', async () => {
    const service = { namespace: 'shop', name: 'gone' };
    await defineKind('Topic', 'Namespaced');
    await createCustom('Topic', 'shop', 'orders');
    const schema = { openAPIV3Schema: { type: 'object' } };
    const spec = {
      versions: [
        { name: 'v1', served: false, storage: true, schema },
        { name: 'v2', served: true, storage: false, schema },
      ],
      conversion: { strategy: 'Webhook', webhook: { conversionReviewVersions: ['v1'], clientConfig: { service } } },
    };
    const definition = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/topics.example.com';
    await admin('PATCH', definition, { spec }, { type: 'application/merge-patch+json' });
    const apiService = '/apis/apiregistration.k8s.io/v1/apiservices';
    await create(apiService, {
      metadata: { name: 'v1.broken.example' },
      spec: {
        group: 'broken.example',
        version: 'v1',
        service,
        groupPriorityMinimum: 100,
        versionPriority: 1,
        insecureSkipTLSVerify: true,
      },
    });
    onTestFinished(async () => void (await admin('DELETE', `${apiService}/v1.broken.example`)));
    const read = async (kind: string) => (await open()).run('objects', { kind });
    const options = { timeout: 60_000, interval: 1000 };
    await expect
      .poll(() => read('Meter.broken.example'), options)
      .toMatch(/the API group broken.example does not answer/);
    await expect.poll(() => read('Topic.example.com'), options).toMatch(/^Could not be read: .*conversion webhook/);
    expect(await read('Nothing')).toMatch(/^Could not be read: no such kind was found/);
    expect(await read('Queue')).toContain('queue.example.com/shop/web');
  });
});
