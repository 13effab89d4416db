// The real tools confirm that the first candidate that tracing finds changes exactly what was planned.
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseAllDocuments, stringify } from 'yaml';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { FieldPath } from '../../../../src/contracts/gitops/source.ts';
import { diffSource, withField } from '../../../../src/core/planning/source-changes.ts';
import { ensureRenderers } from '../../../../tools/gitops/install.ts';
import { editFiles } from '../../../support/builders/gitops-files.ts';
import { healthyDeployment } from '../../../support/cluster/faults.ts';
import { type Files, writeFiles } from '../../../support/fakes/git-host.ts';

const bin = ensureRenderers();
const named = (value: string) => ({ key: 'name', value, index: 0 });
const pod = ['spec', 'template', 'spec'];
const app = [...pod, 'containers', named('app')];
type Change = [FieldPath, Json | undefined];
const changes: Record<string, Change> = {
  memory: [[...app, 'resources', 'limits', 'memory'], '1Gi'],
  tag: [[...app, 'image'], 'shop/app:2.10'],
  registry: [[...app, 'image'], 'mirror.example:5000/app:7'],
  replicas: [['spec', 'replicas'], 5],
  'probe timing': [[...app, 'readinessProbe', 'timeoutSeconds'], 5],
  'probe path': [[...app, 'readinessProbe', 'httpGet', 'path'], '/ready'],
  toleration: [[...pod, 'tolerations'], [{ key: 'gpu', operator: 'Exists' }]],
  'removed probe': [[...app, 'readinessProbe'], undefined],
};
const envChanges: Record<string, Change> = {
  'new variable': [[...app, 'env', named('DEBUG'), 'value'], 'no'],
  'removed variable': [[...app, 'env', named('DATABASE_URL')], undefined],
};

function render(files: Files, [program = '', ...args]: string[]) {
  const cwd = writeFiles(files);
  const output = execFileSync(join(bin, program), args, { cwd, encoding: 'utf8', stdio: 'pipe' });
  rmSync(cwd, { recursive: true });
  return parseAllDocuments(output).map((document) => document.toJS());
}

function testChanges(files: Files, command: string[], table: Record<string, Change>, valueFiles?: string[]): void {
  const before = render(files, command);
  const live = before.find(({ kind }) => kind === 'Deployment');
  const object = { kind: 'Deployment', name: live.metadata.name };
  test.each(Object.entries(table))('%s', async (_, [path, value]) => {
    const wanted = withField(live, path, value);
    const edited = await editFiles(files, { object, directory: 'app', valueFiles, changes: diffSource(live, wanted) });
    expect(Object.keys(edited)).toEqual(valueFiles ?? [expect.stringMatching(/^app\//)]);
    const after = render({ ...files, ...edited }, command);
    expect(before.flatMap((item, index) => diffSource(item === live ? wanted : item, after[index]))).toEqual([]);
  });
}

const containers = [{ name: 'app', resources: { limits: { memory: '64Mi' } } }];
const patch = stringify({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'cart' },
  spec: { template: { spec: { containers } } },
});
const jsonPatch = stringify([
  { op: 'replace', path: '/spec/template/spec/containers/0/resources/limits/memory', value: '64Mi' },
]);
const transformers = {
  images: [
    { name: 'shop/proxy', newTag: '3' },
    { name: 'shop/app', newName: 'eu/app', newTag: '3' },
  ],
  replicas: [{ name: 'cart', count: 2 }],
};

describe.each<[string, object, object?]>([
  ['names and a namespace', { namePrefix: 'prod-', namespace: 'shop' }, { nameSuffix: '-v1' }],
  ['a patch file', { patchesStrategicMerge: ['patch.yaml'] }],
  ['an inline patch', { patches: [{ patch }] }],
  ['a JSON patch', { patches: [{ patch: jsonPatch, target: { kind: 'Deployment', name: 'cart' } }] }],
  ['a patch for all Deployments', { patches: [{ patch, target: { kind: 'Deployment' } }] }],
  ['a component', { components: ['../small'] }],
  ['transformers', transformers],
  ['transformers in the base', {}, transformers],
])('an overlay with %s', (_, overlay, base) => {
  const files = {
    'base/all.yaml': `${stringify(healthyDeployment('cart'))}---\n${stringify(healthyDeployment('web')).replaceAll('shop/app', 'shop/web')}`,
    'base/kustomization.yaml': stringify({ resources: ['all.yaml'], ...base }),
    'small/kustomization.yaml': stringify({
      apiVersion: 'kustomize.config.k8s.io/v1alpha1',
      kind: 'Component',
      patches: [{ patch }],
    }),
    'app/kustomization.yaml': stringify({ resources: ['../base'], ...overlay }),
    'app/patch.yaml': patch,
  };
  testChanges(files, ['kustomize', 'build', 'app'], { ...changes, ...envChanges });
});

describe.each(['app/values.yaml', 'prod.yaml'])('the chart of helm create, with %s', (file) => {
  const cwd = writeFiles({ 'prod.yaml': '# Nothing yet' });
  execFileSync(join(bin, 'helm'), ['create', 'app'], { cwd });
  const files = Object.fromEntries(
    globSync('**/*.{yaml,tpl}', { cwd }).map((path) => [path, readFileSync(join(cwd, path), 'utf8')]),
  );
  rmSync(cwd, { recursive: true });
  testChanges(files, ['helm', 'template', 'app', '-f', file], changes, [file]);
});
