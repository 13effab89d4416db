import { diffLines } from 'diff';
import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { FieldPath } from '../../../../src/contracts/gitops/source.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { locateSource } from '../../../../src/core/gitops/locate.ts';
import { createCheckout } from '../../../../src/core/gitops/sources/checkout.ts';
import { listCandidates } from '../../../../src/core/gitops/sources/edit.ts';
import { addRevert } from '../../../../src/core/gitops/sources/revert.ts';
import { diffSource, withField } from '../../../../src/core/planning/source-changes.ts';
import { type Files, openFiles } from '../../../support/builders/gitops-files.ts';

const url = 'https://git.example/shop/deploy';
const app = ['spec', 'template', 'spec', 'containers', { key: 'name', value: 'app', index: 0 }];
type Change = [FieldPath, Json];
const memory: Change = [[...app, 'resources', 'limits', 'memory'], '512Mi'];
const image: Change = [[...app, 'image'], 'images.example/shop/notes:2.3.0@sha256:aaa'];
const probe: Change = [[...app, 'livenessProbe', 'failureThreshold'], 6];
const replicas: Change = [['spec', 'replicas'], 3];

const container = {
  name: 'app',
  image: 'images.example/shop/notes:2.4.0@sha256:bbb',
  livenessProbe: { tcpSocket: { port: 80 }, failureThreshold: 2 },
  resources: { limits: { memory: '256Mi' } },
};
const object = (kind: string, name: string, rest: object, labels = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'shop', name, labels },
  ...rest,
});
const workload = (name: string, labels = {}) =>
  object('Deployment', name, { spec: { replicas: 1, template: { spec: { containers: [container] } } } }, labels);
const byHelm = { 'helm.toolkit.fluxcd.io/name': 'notes' };
const byFlux = { 'kustomize.toolkit.fluxcd.io/name': 'apps' };
const byArgo = { 'argocd.argoproj.io/instance': 'notes' };
const kustomization = (spec = {}) =>
  object('Kustomization', 'apps', {
    spec: { path: './prod', sourceRef: { kind: 'GitRepository', name: 'deploy' }, ...spec },
  });
const application = (source: object, name = 'notes') =>
  object(
    'Application',
    name,
    { spec: { destination: { namespace: 'shop' }, source: { repoURL: url, ...source } } },
    byFlux,
  );
const release = (spec: object) => object('HelmRelease', 'notes', { spec }, byFlux);
const print = (value: unknown) => stringify(value, { aliasDuplicateObjects: false });

/** Returns the changed file and its added lines for the first certain edit, or else the reason. */
async function plan([live, ...others]: KubeObject[], [path, value]: Change, ...commits: Files[]): Promise<string> {
  if (live === undefined) throw new Error('no object');
  const all = [live, ...others, kustomization(), object('GitRepository', 'deploy', { spec: { url } })];
  const list = async (kind: string) => all.filter((item) => item.kind === kind);
  const find = async (kind: string, name: string) =>
    (await list(kind)).filter(({ metadata }) => metadata.name === name).slice(0, 1);
  const cluster = {
    list,
    findGitOpsObjects: find,
    listObjects: ({ kind }: { kind: string }) => list(kind),
    get: async ({ kind, name }: { kind: string; name: string }) => (await find(kind, name))[0],
  };
  const [git, head] = [openFiles(...commits), String(commits.length - 1)];
  try {
    const { edit } = await locateSource(
      { cluster, clusterName: 'prod', repositories: [] },
      live,
      diffSource(live, withField(live, path, value)),
    );
    const tree = new Map(commits.flatMap((files) => Object.entries(files)));
    const candidates = await listCandidates(() => createCheckout(git, head), await addRevert(git, head, edit), tree);
    const certain = candidates.find(({ needsProof }) => !needsProof);
    if (certain === undefined) return `needs proof: ${candidates[0]?.doubt}`;
    const edits = certain.files.map(({ path: file, before, after }) => {
      const lines = diffLines(before, after).flatMap(({ added, value: text }) => (added ? text : []));
      return `${file}: ${lines.join('').trim().replace(/\s+/g, ' ')}`;
    });
    return `${certain.reverts ? `revert ${certain.reverts} ` : ''}${edits.join('; ')}`;
  } catch (error) {
    return `refused: ${(error as Error).message}`;
  }
}

describe('inline values of a chart that cannot be read', () => {
  const library = (fields: string) =>
    `{controllers: {notes: {containers: {app: {image: {repository: images.example/shop/notes, tag: "2.4.0@sha256:bbb"}, ${fields}}}}}}`;
  const probes = library(
    'probes: {liveness: {enabled: true, spec: {failureThreshold: 2}}, readiness: {spec: {failureThreshold: 2}}}',
  );
  const edit = (values: string, change: Change, name = 'notes', ...siblings: string[]) => {
    const holder = release({ values: parse(values) });
    return plan([...[name, ...siblings].map((item) => workload(item, byHelm)), holder], change, {
      'prod/r.yaml': print(holder),
    });
  };

  test.each<[string, Change, string]>([
    [library(''), image, 'tag: 2.3.0@sha256:aaa'],
    [library(''), replicas, 'replicas: 3'],
    [library(''), memory, 'resources: limits: memory: 512Mi'],
    [probes, probe, 'failureThreshold: 6'],
    [
      'image: {registry: images.example, repository: shop/notes, tag: 2.4.0, digest: "sha256:bbb"}',
      image,
      'tag: 2.3.0 digest: sha256:aaa',
    ],
    [`server: {image: "${container.image}"}`, image, `image: ${image[1]}`],
    ['{memoryRequests: 256Mi, memoryLimits: 256Mi}', memory, 'memoryLimits: 512Mi'],
    ['resources: {requests: {cpu: 1}}', memory, 'limits: memory: 512Mi'],
    [
      '{livenessFailureThreshold: 2, redis: {livenessProbe: {failureThreshold: 2}}}',
      probe,
      'livenessFailureThreshold: 6',
    ],
  ])('finds the value in %s', async (values, change, lines) => {
    expect(await edit(values, change)).toBe(`prod/r.yaml: ${lines}`);
  });

  test.each<[string, Change, string[], RegExp]>([
    ['ingress: {enabled: true}', replicas, ['notes'], /may not read/],
    ['replicaCount: 1', replicas, ['notes-webhook'], /another component/],
    ['redis: {replicas: 1}', replicas, ['notes'], /another component/],
    ['minReplicas: 1', replicas, ['notes'], /another component/],
    ['{replicas: 1, autoscaling: {enabled: true}}', replicas, ['notes'], /autoscaling/],
    ['resources: {limits: {memory: 256Mi}}', memory, ['notes', 'notes-worker'], /notes-worker may use/],
    [`image: "${container.image}"`, image, ['notes', 'notes-worker'], /notes-worker may use/],
    ['image: {repository: shop/proxy, tag: "2.4.0@sha256:bbb"}', image, ['notes'], /no Helm value/],
  ])('is not certain of %s', async (values, change, names, reason) => {
    expect(await edit(values, change, ...names)).toMatch(reason);
  });

  test('tells workloads with equal values apart', async () => {
    const values = '{replicaCount: 1, worker: {replicas: 1}}';
    expect(await edit(values, replicas, 'notes-worker', 'notes')).toBe('prod/r.yaml: replicas: 3');
    expect(await edit(values, replicas, 'notes', 'notes-worker')).toBe('prod/r.yaml: replicaCount: 3');
  });
});

describe('layers', () => {
  const values = { replicaCount: 1 };
  const remote = { repoURL: 'https://charts.example', chart: 'notes' };

  test.each([
    [{ valuesObject: values }, 'replicaCount: 3'],
    [{ values: '# Why\nreplicaCount: 1\n' }, 'replicaCount: 3'],
    [{ valuesObject: { replicaCount: 2 }, parameters: [{ name: 'replicaCount', value: '1' }] }, 'value: "3"'],
  ])('edits an Application with %j', async (helm, lines) => {
    const owner = application({ ...remote, helm });
    expect(await plan([workload('notes', byArgo), owner], replicas, { 'prod/a.yaml': print(owner) })).toBe(
      `prod/a.yaml: ${lines}`,
    );
  });

  test('edits the file of a generated ConfigMap', async () => {
    const map = object('ConfigMap', 'values-5f7k2m9b8c', { data: { 'values.yaml': print(values) } }, byFlux);
    const holder = release({ valuesFrom: [{ kind: 'ConfigMap', name: map.metadata.name }] });
    const files = {
      'prod/kustomization.yaml': 'configMapGenerator: [{name: values, files: [values.yaml=helm.yaml]}]',
      'prod/helm.yaml': print(values),
    };
    expect(await plan([workload('notes', byHelm), holder, map], replicas, files)).toBe(
      'prod/helm.yaml: replicaCount: 3',
    );
  });

  test('overrides the values of a shared HelmRelease in the overlay', async () => {
    const holder = release({ values });
    const files = {
      'base/r.yaml': print(holder),
      'prod/kustomization.yaml': 'resources: [../base/r.yaml]\npatches: [{path: p.yaml}]',
      'prod/p.yaml': print(release({ values: { host: 'shop.example' } })),
    };
    expect(await plan([workload('notes', byHelm), holder], replicas, files)).toBe('prod/p.yaml: replicaCount: 3');
  });

  test.each<[string, Change, RegExp]>([
    ['resources:\n- https://git.example/base?ref=v1\n', memory, /^prod\/kustomization.yaml: patches:.* memory: 512Mi$/],
    ['helmCharts: [{name: notes, valuesFile: v.yaml}]\n', replicas, /^prod\/v.yaml: replicaCount: 3$/],
  ])('edits a kustomization with %j', async (text, change, expected) => {
    const files = { 'prod/kustomization.yaml': text, 'prod/v.yaml': print(values) };
    expect(await plan([workload('notes', byArgo), application({ path: 'prod' })], change, files)).toMatch(expected);
  });

  test('edits the images of an Application', async () => {
    const owner = application({ path: 'base', kustomize: { images: [`notes=${container.image}`] } });
    expect(await plan([workload('notes', byArgo), owner], image, { 'prod/a.yaml': print(owner) })).toBe(
      `prod/a.yaml: - notes=${image[1]}`,
    );
  });
});

describe('other environments', () => {
  const chart = { 'chart/Chart.yaml': 'name: notes', 'chart/values.yaml': 'replicas: 1\n' };
  const source = (...valueFiles: string[]) => ({ path: 'chart', helm: { valueFiles } });
  const manifest = { 'prod/d.yaml': print(workload('notes')) };

  test.each<[KubeObject[], Files, RegExp]>([
    [[application(source())], { ...chart, 'chart/values-test.yaml': '' }, /inherits/],
    [[application(source()), application(source(), 'notes-eu')], chart, /another Application/],
    [
      [application({ path: 'prod' })],
      { ...manifest, 'a.yaml': print(application({ path: 'prod' })), 'b.yaml': print(kustomization()) },
      /both a.yaml and b.yaml/,
    ],
    [
      [application({ path: 'prod' })],
      {
        ...manifest,
        'prod/kustomization.yaml': 'resources: [d.yaml]',
        'test/kustomization.yaml': 'resources: [../prod]',
      },
      /another environment/,
    ],
  ])('refuses a shared file in case %#', async (owners, files, reason) => {
    expect(await plan([workload('notes', byArgo), ...owners], replicas, files)).toMatch(reason);
  });

  test('skips a last values file that another Application uses', async () => {
    const owners = [application(source('eu.yaml', 'all.yaml')), application(source('all.yaml'), 'notes-us')];
    const files = { ...chart, 'chart/eu.yaml': 'a: 1\n', 'chart/all.yaml': 'b: 1\n' };
    expect(await plan([workload('notes', byArgo), ...owners], replicas, files)).toBe('chart/eu.yaml: replicas: 3');
  });
});

describe('a place that decides more than the planned field', () => {
  const probes = (value: string) =>
    print(withField(workload('notes'), [...app, 'readinessProbe'], { failureThreshold: 2 })).replaceAll(
      'Threshold: 2',
      `Threshold: ${value}`,
    );
  const chart = (template: string) => ({
    'chart/Chart.yaml': 'name: notes',
    'chart/values.yaml': 'replicas: 1\nprobes: {failureThreshold: 2}\n',
    'chart/templates/notes.yaml': template,
  });
  const fromChart = [workload('notes', byArgo), application({ path: 'chart' })];
  const overlay = {
    'prod/notes.yaml': print(workload('notes')),
    'prod/kustomization.yaml': 'resources: [notes.yaml]\nreplicas: [{name: notes, count: 1}]\n',
  };
  const live = workload('notes', byFlux);

  test.each<[string, KubeObject[], Change, Files, RegExp]>([
    ['two probes', fromChart, probe, chart(probes('{{ .Values.probes.failureThreshold }}')), /other fields too/],
    [
      'an environment of the chart',
      fromChart,
      replicas,
      { ...chart('kind: Deployment\nspec:\n  replicas: {{ .Values.replicas }}\n'), 'chart/staging.yaml': 'a: 1' },
      /staging.yaml inherits/,
    ],
    ['a workload of the same name', [live, { ...live, kind: 'StatefulSet' }], replicas, overlay, /also scales/],
    [
      'another overlay',
      [live],
      replicas,
      { ...overlay, 'dr/kustomization.yaml': 'resources: [../prod]' },
      /includes prod/,
    ],
  ])('is not edited if it is shared with %s', async (_, objects, change, files, reason) => {
    expect(await plan(objects, change, files)).toMatch(reason);
  });
});

describe('a commit that made the opposite change', () => {
  const objects = [workload('notes', byArgo), application({ path: 'prod', plugin: {} })];
  const jsonnet = (size: string, team = 'a', top = '') => `${top}{\n  memory: '${size}',\n  team: '${team}',\n}\n`;

  test('has only its relevant lines reverted, in any language', async () => {
    const commits = [
      { 'prod/main.jsonnet': jsonnet('512Mi'), 'test/main.jsonnet': jsonnet('512Mi') },
      { 'prod/main.jsonnet': jsonnet('256Mi', 'b'), 'test/main.jsonnet': jsonnet('256Mi') },
      { 'prod/main.jsonnet': jsonnet('256Mi', 'b', '// Notes\n') },
    ];
    expect(await plan(objects, memory, ...commits)).toBe("revert 1 prod/main.jsonnet: memory: '512Mi',");
  });

  test.each([
    ['livenessProbe', /^revert 1/],
    ['readinessProbe', /another block/],
  ])('is trusted only in the planned probe, given a line in %s', async (block, result) => {
    const files = (count: number) => ({ 'prod/a.jsonnet': `{\n ${block}: {\n  failureThreshold: ${count},\n },\n}\n` });
    expect(await plan(objects, probe, files(6), files(2))).toMatch(result);
  });

  test('is reverted if it split an image over lines', async () => {
    const text = (tag: string, digest: string) => ({ 'prod/app.env': `VERSION=${tag}\nA=1\nPIN=sha256:${digest}\n` });
    expect(await plan(objects, image, text('2.3.0', 'aaa'), text('2.4.0', 'bbb'))).toBe(
      'revert 1 prod/app.env: VERSION=2.3.0 PIN=sha256:aaa',
    );
  });

  test.each<[string, Change, string[], RegExp]>([
    ['lib/a', memory, ['memory: 512Mi', 'memory: 256Mi'], /another environment/],
    ['prod/a', replicas, ['retries: 3', 'retries: 1'], /do not name the field/],
    ['prod/a', replicas, ['a.replicas: 3\nb.replicas: 3', 'a.replicas: 1\nb.replicas: 1'], /plugin/],
    ['prod/a', memory, ['memory: 512Mi', 'memory: 256Mi', 'memory: 300Mi'], /plugin/],
  ])('is not trusted in case %#', async (file, change, versions, reason) => {
    expect(await plan(objects, change, ...versions.map((text) => ({ [file]: text })))).toMatch(reason);
  });

  test('gives way to tracing if it changed another workload', async () => {
    const files = (count: number) => ({ 'prod/other.yaml': print(withField(workload('other'), replicas[0], count)) });
    const first = { ...files(3), 'prod/notes.yaml': print(workload('notes')) };
    expect(await plan([workload('notes', byFlux)], replicas, first, files(1))).toBe('prod/notes.yaml: replicas: 3');
  });

  test('gives way to tracing if it changed an equal line of the same file', async () => {
    const files = (count: number) => ({
      'prod/all.yaml': [withField(workload('other'), replicas[0], count), workload('notes')].map(print).join('---\n'),
    });
    expect(await plan([workload('notes', byFlux)], replicas, files(3), files(1))).toBe('prod/all.yaml: replicas: 3');
  });
});
