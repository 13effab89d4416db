// A configuration file with a credential in an unchanged line, in sources that real Helm and Kustomize render.
import { expect, test } from 'vitest';
import { presentPlan } from '../../../../src/core/planning/diff.ts';
import { ensureRenderers } from '../../../../tools/gitops/install.ts';
import {
  type ConfigFault,
  password,
  planConfigFix,
  printBlock,
  printManifest,
} from '../../../support/server/config-pull-requests.ts';

const searchPath = ensureRenderers();
const conf = (limit: number) => `requirepass ${password}\nmaxclients ${limit}\n`;
const fault = { key: 'redis.conf', good: conf(1000), bad: conf(2) };
const edits = [{ replace: 'maxclients 2', value: 'maxclients 1000' }];

const inOverlay: ConfigFault['toFiles'] = (text, key) => ({
  'shop/kustomization.yaml': 'resources: [settings.yaml]\n',
  'shop/settings.yaml': printManifest(text, key),
});
const inGenerator: ConfigFault['toFiles'] = (text, key) => ({
  'shop/kustomization.yaml': `namespace: shop\nconfigMapGenerator:\n- {name: settings, files: [${key}], options: {disableNameSuffixHash: true}}\n`,
  [`shop/${key}`]: text,
});
const inValues: ConfigFault['toFiles'] = (text, key) => ({
  'shop/Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 1.0.0\n',
  'shop/templates/settings.yaml': `${printManifest('', key).trimEnd()} {{- .Values.settings | nindent 8 }}\n`,
  'shop/prod.yaml': `settings: ${printBlock(text, 2)}`,
});

test.for<[string, ConfigFault]>([
  ['a patch in a kustomization', { ...fault, toFiles: inOverlay, edits }],
  ['a revert in the file of a generator', { ...fault, toFiles: inGenerator }],
  ['a revert in Helm values', { ...fault, toFiles: inValues, valueFiles: ['prod.yaml'] }],
  ['a patch in Helm values', { ...fault, toFiles: inValues, valueFiles: ['prod.yaml'], edits }],
])('%s is proven, and keeps the credential in Git only', async ([_, config]) => {
  const { plan, host, execute, readPull } = await planConfigFix(config, { searchPath });
  expect(plan.steps[0]?.title, plan.solution).toContain('The edit is proven');
  await execute();
  expect(readPull(0)).toEqual(config.toFiles(fault.good, fault.key));
  expect(JSON.stringify([plan, host.pulls])).not.toContain(password);
});

const inBase: ConfigFault['toFiles'] = (text, key) => ({
  'base/kustomization.yaml': 'resources: [settings.yaml]\n',
  'base/settings.yaml': printManifest(text, key),
  'shop/kustomization.yaml': 'resources: [../base]\n',
});

test('a file without a credential is overridden in an overlay, with its final line break', async () => {
  const bad = 'timeout 30\nmaxclients 2\n';
  const { plan } = await planConfigFix({ ...fault, bad, toFiles: inBase, edits }, { searchPath });
  expect(plan.steps[0]?.title, plan.solution).toContain('The edit is proven');
});

test('a credential is not copied from a shared base into an overlay', async () => {
  const { plan } = await planConfigFix({ ...fault, toFiles: inBase, edits }, { searchPath });
  expect(plan.solution).toContain('would copy a credential');
  expect(JSON.stringify(plan)).not.toContain(password);
});

test('neither is a value that is masked for its form', async () => {
  const bad = 'gate Amb3rWave5\nmaxclients 2\n';
  const { plan } = await planConfigFix({ ...fault, bad, toFiles: inBase, edits }, { searchPath });
  expect(plan.solution).toContain('would copy a credential');
  expect(JSON.stringify(presentPlan(plan))).not.toContain('Amb3rWave5');
});
