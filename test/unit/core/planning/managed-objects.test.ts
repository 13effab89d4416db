import { expect, test } from 'vitest';
import type { FieldPath } from '../../../../src/contracts/gitops/source.ts';
import { Deployment, type KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import type { Write } from '../../../../src/core/actions/action.ts';
import { draftRestarts } from '../../../../src/core/actions/consumers.ts';
import { diffFields } from '../../../../src/core/actions/edit.ts';
import { toSteps } from '../../../../src/core/planning/build-plan.ts';
import { adaptToManagers } from '../../../../src/core/planning/managed-objects.ts';
import { withField } from '../../../../src/core/planning/source-changes.ts';
import { getPatchToCommit } from '../../../../src/views/commands/render.ts';
import { app, deployment } from '../../../support/builders/actions.ts';

const helm = { 'app.kubernetes.io/managed-by': 'Helm' };
const argo = { ...helm, 'argocd.argoproj.io/instance': 'shop' };

type Edit = [path: FieldPath, value: string];
const inMetadata = (...keys: string[]) => ['spec', 'template', 'metadata', ...keys];
const inContainer = (index: number, ...keys: string[]) => [
  'spec',
  'template',
  'spec',
  'containers',
  String(index),
  ...keys,
];
const memory = (index: number): Edit => [inContainer(index, 'resources', 'limits', 'memory'), '1Gi'];
const generated: Edit[] = [
  [inMetadata('labels', 'helm.sh/chart'), 'cart-1.0.0'],
  [['metadata', 'labels', 'app.kubernetes.io/version'], '1.0.0'],
  [inMetadata('annotations', 'checksum/config'), 'aaaaaaaaaaaa'],
  [inMetadata('annotations', 'mendgate/config-checksum'), 'bbbbbbbbbbbb'],
];

function workload(labels: Record<string, string>, annotations = {}): KubeObject {
  const containers = ['app', 'proxy'].map((name) =>
    app({ name, env: [{ name: 'TZ', value: 'UTC' }], resources: { limits: { memory: '64Mi' } } }),
  );
  const template = { metadata: { labels: { app: 'cart' }, annotations }, spec: { containers } };
  return deployment(template, { labels });
}

function patch(object: KubeObject, ...edits: Edit[]): Write {
  const after = edits.reduce<unknown>((result, edit) => withField(result, ...edit), object);
  return { verb: 'patch', object, changes: diffFields([], object, after) };
}

function editConfig(labels: Record<string, string>): Write {
  const metadata = { name: 'settings', namespace: 'shop', uid: 'settings', labels };
  return patch({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { mode: 'a' } }, [['data', 'mode'], 'b']);
}

function restart(object: KubeObject): Write[] {
  const restarts = draftRestarts([Deployment.parse(object)], 'settings', 'b');
  return 'writes' in restarts ? restarts.writes : [];
}

const adapt = (...writes: Write[]) =>
  adaptToManagers({ solution: '', steps: toSteps({ writes }, 'history') } as Plan, writes);

const checksum = { 'checksum/config': 'cccccccccccc' };
const implied = { type: 'git.change', changes: [] };
const direct = { type: 'kubernetes.patch' };

test.each<[string, Write[], object]>([
  ["a restart by the chart's checksum", restart(workload(argo, checksum)), implied],
  ['a restart without a checksum', restart(workload(argo)), direct],
  ['a second restart', restart(workload(argo, { 'mendgate/config-checksum': 'dddddddddddd' })), direct],
  ['a restart in another Application', restart(workload({ 'argocd.argoproj.io/instance': 'web' }, checksum)), direct],
  ['generated fields', [patch(workload(argo, checksum), ...generated)], implied],
  [
    'generated fields beside a value',
    [patch(workload(argo), memory(0), ...generated)],
    { changes: [{ after: '1Gi' }] },
  ],
])('a user is not asked to commit %s', (_, writes, step) => {
  const { steps } = adapt(editConfig(argo), ...writes);
  expect(steps).toMatchObject([{ type: 'git.change', changes: [{ after: 'b' }] }, step]);
  expect(steps.map(getPatchToCommit).join()).not.toMatch(/annotations|labels/);
});
