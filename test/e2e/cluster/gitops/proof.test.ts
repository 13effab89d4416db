// Helm and Kustomize are real. No control plane is needed.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { openPrograms } from '../../../../src/adapters/renderer/programs.ts';
import { forwardPrograms, servePrograms } from '../../../../src/adapters/renderer/remote.ts';
import { createRenderer } from '../../../../src/adapters/renderer/renderer.ts';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { openDependencies } from '../../../../src/core/planning/gitops/proof/open.ts';
import type { Subject } from '../../../../src/core/planning/gitops/proof/prove.ts';
import { openProver, type Proof } from '../../../../src/core/planning/gitops/proof/prove.ts';
import { toBytes } from '../../../../src/core/planning/gitops/proof/tree.ts';
import { diffSource, withField } from '../../../../src/core/planning/source-changes.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { ensureRenderers } from '../../../../tools/gitops/install.ts';
import { byArgo, application as notes, planEdit } from '../../../support/builders/gitops-files.ts';
import { serve } from '../../../support/connectors/helpers.ts';
import { type Files, startGitHost, token, writeFiles } from '../../../support/fakes/git-host.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { startReviewServer } from '../../../support/server/reviews.ts';
import { shop } from '../../../support/server/tenancy.ts';
import { propose } from '../../../support/submitted-plans.ts';

const installed = openPrograms(ensureRenderers());
// The messages go through JSON, as they do between functions on AWS.
const renderer = createRenderer(
  forwardPrograms((request) => servePrograms(installed, JSON.parse(JSON.stringify(request)))),
);
const url = 'http://127.0.0.1/acme/deploy';

const deployment = (name: string, memory: string, metadata = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, ...metadata },
  spec: { template: { spec: { containers: [{ name: 'app', image: 'cart:1', resources: { limits: { memory } } }] } } },
});
const argo = { annotations: { 'argocd.argoproj.io/tracking-id': 'prod:x' } };
const flux = (group: string, name: string) => ({ labels: { [`${group}.toolkit.fluxcd.io/name`]: name } });
const application = (name: string, source: object) => ({
  apiVersion: 'argoproj.io/v1alpha1',
  kind: 'Application',
  metadata: { name },
  spec: { source: { repoURL: url, ...source }, destination: { namespace: 'shop' } },
});
const toTree = (files: Files, links: Files = {}) => ({
  files: new Map(Object.entries(files).map(([path, text]) => [path, toBytes(text)])),
  links: new Map(Object.entries(links)),
});

interface Setup {
  /** Replaces the Deployment and its planned change. */
  subject?: Subject;
  files: Files;
  /** The file in which 64Mi becomes 128Mi, or the new content of files. */
  edit: string | Files;
  owners?: KubeObject[];
  marks?: object;
  links?: Files;
}

/** Proves an edit against the plan to raise the memory limit of the Deployment `cart` from 64Mi to 128Mi. */
async function prove({
  files,
  edit,
  owners = [application('prod', { path: 'prod' })],
  marks = argo,
  links,
  subject,
}: Setup): Promise<Proof> {
  const live = deployment('cart', '64Mi', { namespace: 'shop', ...marks });
  const planned = diffSource(deployment('cart', '64Mi'), deployment('cart', '128Mi'));
  const context = {
    renderer: {
      ...openDependencies(renderer.open({ seconds: 120, repository: url })),
      fetchRepository: async (other: string, ref?: string) =>
        toTree(`${other}@${ref}` === 'https://github.com/acme/bases@v1' ? base : {}),
    },
    tree: toTree(files, links),
    isEdited: (other: string) => other === url,
    cluster: {
      findGitOpsObjects: async (kind: string, name: string) =>
        owners.filter((item) => item.kind === kind && item.metadata.name === name),
    },
    clusterName: 'prod',
    mappings: [],
  };
  const edited = typeof edit === 'string' ? { [edit]: files[edit]?.replace('64Mi', '128Mi') ?? '' } : edit;
  const prover = await openProver(context, [subject ?? { live, planned }]);
  return prover.prove(Object.entries(edited).map(([path, after]) => ({ path, before: files[path] ?? '', after })));
}

const base = {
  'base/cart.yaml': stringify(deployment('cart', '64Mi')),
  'base/kustomization.yaml': 'resources: [cart.yaml]',
};
const overlays = { ...base, 'prod/kustomization.yaml': 'resources: [../base]\n' };
const patched = (memory: string, resource = '../base') => ({
  'prod/kustomization.yaml': stringify({
    resources: [resource],
    patches: [{ patch: stringify(deployment('cart', memory)) }],
  }),
});
const template = (name: string, annotations = {}) =>
  stringify(deployment(name, '{{ .Values.limit }}', { annotations }), { lineWidth: 0 });
const chart = {
  'chart/Chart.yaml': 'apiVersion: v2\nname: cart\nversion: 1.0.0\n',
  'chart/templates/cart.yaml': template('cart'),
  'chart/values.yaml': 'limit: 64Mi\n',
  'chart/prod.yaml': 'limit: 64Mi\n',
};
const release = [application('prod', { path: 'chart', helm: { valueFiles: ['prod.yaml'] } })];
const withChart = (files: Files, edit: Setup['edit'] = 'chart/prod.yaml'): Setup => ({
  files: { ...chart, ...files },
  edit,
  owners: release,
});

test.for([
  ['Kustomize', overlays, 'prod', { kustomize: { images: ['cart:2'] } }, '- cart:1'],
  [
    'Helm',
    { ...chart, 'chart/templates/cart.yaml': template('cart').replace('cart:1', 'cart:{{ .Values.image.tag }}') },
    'chart',
    { helm: { parameters: [{ name: 'image.tag', value: '2', forceString: true }] } },
    'value: "1"',
  ],
] as const)('restores the tag that Argo CD Image Updater wrote for %s', async ([, files, path, overrides, line]) => {
  const file = `${path}/.argocd-source-notes.yaml`;
  const image = ['spec', 'template', 'spec', 'containers', '0', 'image'];
  const live = withField(
    deployment('cart', '64Mi', { namespace: 'shop', labels: byArgo }),
    image,
    'cart:2',
  ) as KubeObject;
  const commits = [{ ...files, [file]: stringify(overrides) }];
  const result = await planEdit([live, notes({ path })], [image, 'cart:1'], commits, { searchPath: ensureRenderers() });
  expect(result, result.reason).toMatchObject({ is: 'proven', edit: `${file}: ${line}` });
});

const limitOverride = stringify({ helm: { parameters: [{ name: 'limit', value: '64Mi' }] } });

test.for<[string, Setup]>([
  [
    'a patch in an overlay',
    { files: { ...overlays, 'test/kustomization.yaml': 'resources: [../base]' }, edit: patched('128Mi') },
  ],
  ['a base that one overlay uses', { files: overlays, edit: 'base/cart.yaml' }],
  ['an equal quantity', { files: overlays, edit: patched('131072Ki') }],
  [
    'a patch of a remote base',
    { files: patched('64Mi', 'github.com/acme/bases/base?ref=v1'), edit: 'prod/kustomization.yaml' },
  ],
  [
    'a chart with random values, the time and a checksum',
    withChart({
      'chart/templates/cart.yaml': template('cart', {
        roll: 'x{{ randAlphaNum 20 }}',
        at: 'x{{ now }}',
        'checksum/values': '{{ toYaml .Values | sha256sum }}',
      }),
      'chart/templates/key.yaml':
        'apiVersion: v1\nkind: Secret\nmetadata: {name: key}\ndata: {key: "{{ randBytes 20 }}"}',
    }),
  ],
  [
    "a parameter in Argo CD's override file, which replaces the Application's",
    withChart(
      { 'chart/prod.yaml': 'limit: 1Gi\n', 'chart/.argocd-source-prod.yaml': limitOverride },
      'chart/.argocd-source-prod.yaml',
    ),
  ],
  [
    'a chart with a library in the repository',
    withChart({
      'chart/Chart.yaml': `${chart['chart/Chart.yaml']}dependencies: [{name: lib, version: 1.0.0, repository: "file://../lib"}]`,
      'chart/templates/cart.yaml': '{{ include "workload" . }}',
      'lib/Chart.yaml': 'apiVersion: v2\nname: lib\nversion: 1.0.0\ntype: library',
      'lib/templates/_workload.tpl': `{{ define "workload" }}\n${template('cart')}{{ end }}`,
    }),
  ],
])('proves %s', async ([, setup]) => {
  expect(await prove(setup)).toMatchObject({ status: 'proven' });
});

test.for<[string, Setup, RegExp]>([
  [
    'another value',
    { files: overlays, edit: patched('256Mi') },
    /memory of Deployment cart a value that is not planned/,
  ],
  ['no effect', withChart({}, 'chart/values.yaml'), /does not change Deployment cart/],
  ['an overridden value', withChart({ 'chart/.argocd-source.yaml': limitOverride }), /does not change Deployment cart/],
  [
    'another overlay',
    { files: { ...overlays, 'test/kustomization.yaml': 'resources: [../base]' }, edit: 'base/cart.yaml' },
    /for test\/kustomization.yaml/,
  ],
  [
    'another Application',
    withChart({ 'apps.yaml': stringify(application('eu', { path: 'chart', helm: { valueFiles: ['prod.yaml'] } })) }),
    /for Application eu/,
  ],
  [
    'another values file',
    withChart({ 'chart/prod.yaml': '{}', 'chart/values-test.yaml': '{}' }, 'chart/values.yaml'),
    /for chart\/values-test.yaml/,
  ],
  [
    'a values file of any name',
    withChart({ 'chart/prod.yaml': '{}', 'chart/envs/staging.yaml': '{}' }, 'chart/values.yaml'),
    /for chart\/envs\/staging.yaml/,
  ],
  [
    'an Application in JSON',
    { files: { ...overlays, 'eu.json': JSON.stringify(application('eu', { path: 'prod' })) }, edit: patched('128Mi') },
    /for Application eu/,
  ],
  [
    "a violation of the chart's schema",
    withChart({ 'chart/values.schema.json': '{"properties": {"limit": {"enum": ["64Mi"]}}}' }),
    /breaks Application prod/,
  ],
])('disproves an edit with %s', async ([, setup, reason]) => {
  expect(await prove(setup)).toEqual({ status: 'disproved', reason: expect.stringMatching(reason) });
});

const applicationSet = {
  apiVersion: 'argoproj.io/v1alpha1',
  kind: 'ApplicationSet',
  metadata: { name: 'fleet' },
  spec: { template: { spec: { source: { repoURL: url, path: 'prod' }, destination: { server: '{{server}}' } } } },
};
function withSet(name: string): Setup {
  const source = { repoURL: url, path: '{{ .env }}' };
  const template = { metadata: { name }, spec: { source, destination: { name } } };
  return {
    files: { ...overlays, 'set.yaml': stringify({ ...applicationSet, spec: { template } }) },
    edit: patched('128Mi'),
  };
}

test("proves an edit in a path that determines the name of an ApplicationSet's Application", async () => {
  expect(await prove(withSet('cart-{{.env}}'))).toMatchObject({ status: 'proven' });
});

const withKustomization = (fields: object): Setup => ({
  files: { ...base, 'prod/kustomization.yaml': stringify({ resources: ['../base'], ...fields }) },
  edit: 'base/cart.yaml',
});

test.for<[string, Setup, RegExp]>([
  [
    'differs from the cluster',
    withChart({ 'chart/prod.yaml': 'limit: 1Gi' }, { 'chart/prod.yaml': 'limit: 128Mi' }),
    /between Git and the cluster/,
  ],
  [
    'is shared by an ApplicationSet',
    { files: { ...overlays, 'set.yaml': stringify(applicationSet) }, edit: patched('128Mi') },
    /ApplicationSet fleet/,
  ],
  [
    'is named by an Application with a plugin',
    {
      files: { ...overlays, 'eu.yaml': stringify(application('eu', { path: 'prod', plugin: {} })) },
      edit: patched('128Mi'),
    },
    /Application eu in eu.yaml may read/,
  ],
  ['is shared by the clusters of an environment', withSet('{{cluster}}'), /ApplicationSet fleet/],
  ['is linked to', { ...withChart({}), links: { 'eu/values.yaml': '../chart/prod.yaml' } }, /links to an edited file/],
  ['has a link', { ...withChart({}), links: { 'chart/key': '/etc/passwd' } }, /symbolic link/],
  ['leaves the repository', withKustomization({ crds: ['../../etc/passwd'] }), /outside the repository/],
  [
    'has an absolute path',
    withKustomization({ configMapGenerator: [{ name: 'a', files: ['a=/proc/self/environ'] }] }),
    /outside the repository/,
  ],
  ['inflates a chart', withKustomization({ helmCharts: [{ name: 'a' }] }), /does not run/],
  ['spells a key differently', withKustomization({ patches: [{ Path: '/etc/passwd' }] }), /does not run/],
  [
    'has a plugin',
    withKustomization({ transformers: ['apiVersion: x/v1\nkind: Exec\nmetadata: {name: a}'] }),
    /does not run/,
  ],
  ['names the metadata service', withKustomization({ patches: [{ path: 'https://169.254.169.254/a' }] }), /link-local/],
  ['prints too much', withChart({ 'chart/templates/big.yaml': '# {{ repeat 17000000 "x" }}' }), /more than 16 MiB/],
  ['needs too much memory', withChart({ 'chart/templates/big.yaml': '{{ until 200000000 | len }}' }), /768 MiB/],
])('does not prove a source that %s', async ([, setup, reason]) => {
  expect(await prove(setup)).toMatchObject({ status: 'unproven', reason: expect.stringMatching(reason) });
});

test('proves the edit of a generated ConfigMap, although that changes its name', async () => {
  const files = {
    'prod/kustomization.yaml': stringify({ configMapGenerator: [{ name: 'cart', literals: ['LIMIT=64Mi'] }] }),
  };
  const metadata = { name: 'cart-8f8ttffh6m', namespace: 'shop', ...argo };
  const live = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { LIMIT: '64Mi' } };
  const subject = { live, planned: diffSource(live, { ...live, data: { LIMIT: '128Mi' } }) };
  expect(await prove({ files, edit: 'prod/kustomization.yaml', subject })).toMatchObject({ status: 'proven' });
});

test('proves a revert that points a workload at an earlier generation of its ConfigMap', async () => {
  const consumer = (name: string, metadata = {}) => ({
    ...deployment('cart', '1Gi', metadata),
    spec: { template: { spec: { volumes: [{ name: 'config', configMap: { name } }] } } },
  });
  const files = {
    'prod/cart.yaml': stringify(consumer('cart')),
    'prod/kustomization.yaml': stringify({
      resources: ['cart.yaml'],
      configMapGenerator: [{ name: 'cart', literals: ['LIMIT=64Mi'] }],
    }),
  };
  const live = consumer('cart-8f8ttffh6m', { namespace: 'shop', ...argo });
  const subject = { live, planned: diffSource(consumer('cart-8f8ttffh6m'), consumer('cart-fg584tc8km')) };
  expect(await prove({ files, edit: 'prod/kustomization.yaml', subject })).toMatchObject({ status: 'proven' });
});

test('a chart reaches no server and no cluster', async () => {
  const server = await serve((_, response) => response.end('{}'));
  const setup = withChart({
    'chart/values.schema.json': JSON.stringify({ $schema: server.url, properties: { limit: { $ref: server.url } } }),
    'chart/templates/probe.yaml':
      '{{ if or (getHostByName "localhost") (lookup "v1" "Secret" "" "") }}{{ fail "reached" }}{{ end }}',
  });
  expect(await prove(setup)).toMatchObject({ status: 'proven' });
  expect(server.requests).toEqual([]);
});

test('proves inline values through a Flux Kustomization and a published chart, unless another cluster shares them', async () => {
  const archive = execFileSync('tar', ['-cz', '-C', writeFiles(chart), 'chart']);
  const entry = {
    version: '1.0.0',
    urls: ['cart-1.0.0.tgz'],
    digest: createHash('sha256').update(archive).digest('hex'),
  };
  const index = stringify(
    { entries: { cart: [{ ...entry, version: '11.0.0' }, entry], other: [] } },
    { indentSeq: false, aliasDuplicateObjects: false },
  );
  const charts = await serve((request, response) => response.end(request.url === '/index.yaml' ? index : archive));
  const object = (group: string, kind: string, name: string, spec: object, marks = {}) => ({
    apiVersion: `${group}.toolkit.fluxcd.io/v1`,
    kind,
    metadata: { name, namespace: 'shop', ...marks },
    spec,
  });
  const spec = {
    chart: { spec: { chart: 'cart', version: '1.0.0', sourceRef: { kind: 'HelmRepository', name: 'acme' } } },
    values: { limit: '64Mi' },
  };
  const files = {
    'base/cart.yaml': stringify(object('helm', 'HelmRelease', 'cart', spec)),
    'base/kustomization.yaml': 'resources: [cart.yaml]',
    'prod/kustomization.yaml': 'resources: [../base]',
    'charts.yaml': stringify(object('source', 'HelmRepository', 'acme', { url: charts.url })),
  };
  const owners = [
    object('helm', 'HelmRelease', 'cart', spec, flux('kustomize', 'apps')),
    object('kustomize', 'Kustomization', 'apps', { path: './prod', sourceRef: { kind: 'GitRepository', name: 'git' } }),
    object('source', 'GitRepository', 'git', { url }),
  ];
  const setup = { files, edit: 'base/cart.yaml', owners, marks: flux('helm', 'cart') };
  expect(await prove(setup)).toMatchObject({ status: 'proven' });
  expect(
    await prove({ ...setup, files: { ...files, 'test/kustomization.yaml': 'resources: [../base]' } }),
  ).toMatchObject({ status: 'disproved' });
  const valuesFrom = [{ kind: 'ConfigMap', name: 'values' }];
  const sharing = ['cart', 'worker'].map((name) =>
    object('helm', 'HelmRelease', name, { chart: spec.chart, valuesFrom }, flux('kustomize', 'apps')),
  );
  const values = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'values' },
    data: { 'values.yaml': 'limit: 64Mi' },
  };
  expect(
    await prove({
      ...setup,
      files: { ...files, 'base/cart.yaml': [...sharing, values].map((item) => stringify(item)).join('---\n') },
      owners: [...sharing, ...owners.slice(1)],
    }),
  ).toEqual({ status: 'disproved', reason: 'it also changes the values of HelmRelease worker' });
  const suspended = files['base/cart.yaml'].replace('64Mi', '128Mi\n  suspend: true');
  expect(await prove({ ...setup, edit: { 'base/cart.yaml': suspended } })).toMatchObject({
    reason: expect.stringContaining('spec.suspend'),
    status: 'disproved',
  });
});

test('opens a pull request for the edit of an LLM that is proven, and for no other', async () => {
  const assign = (key: string, value: unknown) => ({
    file: 'web/values.yaml',
    document: 0,
    path: ['sizes', key],
    value,
  });
  const edits = [[assign('large', 3), assign('admin', true)], [assign('small', 3)], [assign('large', 3)]];
  const asked: string[] = [];
  const model = await startScriptedServer((request) => {
    asked.push(JSON.stringify(request));
    return { json: { edits: edits.map((assignments) => ({ assignments })) } };
  });
  onTestFinished(model.close);
  const server = await startReviewServer(
    {},
    { scenario: 'demo-healthy', wrapPorts: (ports) => ({ ...ports, renderer, llm: createLocalLlm(model.env) }) },
  );
  const tracking = { op: 'add', path: '/metadata/labels', value: { 'argocd.argoproj.io/instance': 'shop' } } as const;
  await server.demo.cluster('executor').patch({ kind: 'Deployment', name: 'web', namespace: 'shop' }, [tracking], {
    dryRun: false,
    manager: 'argocd-controller',
  });
  const host = await startGitHost('deploy', {
    'web/Chart.yaml': chart['chart/Chart.yaml'],
    'web/values.yaml': 'tier: large\npassword: planted-password\nsizes:\n  small: 1\n',
    'web/templates/web.yaml':
      'apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  replicas: {{ get .Values.sizes .Values.tier | default 2 }}\n',
  });
  onTestFinished(host.stop);
  await server.post(
    'repositories/deploy',
    { provider: 'gitlab', url: host.url, token, mappings: [{ ...shop, path: 'web' }] },
    'owner',
  );

  await server.post('proposals', { ...shop, proposals: [propose('workload.scale', 'web', { replicas: 3 })] });
  const request = await server.nextRequest();
  const { plan } = ApprovalDetails.parse(await server.get(`approvals/${formatApprovalName(request)}`));
  expect(plan.steps[0]?.title, plan.solution).toContain('The edit is proven');
  expect(plan.solution).not.toContain('No pull request');
  expect(asked.join()).toContain('tier: large');
  expect(asked.join()).not.toContain('planted-password');
  await server.approve(request, 'ada');
  const { branch, body } = await server.until('a pull request', async () => host.pulls[0]);
  expect(host.git('show', `${branch}:web/values.yaml`)).toMatch(/sizes:\n {2}small: 1\n {2}large: 3$/);
  expect(body).toContain('An LLM found the place');
});
