import { expect, test } from 'vitest';
import { Repository } from '../../../../../src/contracts/gitops/repository.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { locateSource } from '../../../../../src/core/planning/gitops/locate.ts';

const url = 'https://github.com/acme/deploy';
const argo = { 'argocd.argoproj.io/instance': 'shop' };
const flux = (controller: string) => ({ [`${controller}.toolkit.fluxcd.io/name`]: 'shop' });
const object = (kind: string, spec: object, labels = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'shop', name: 'shop', labels },
  spec,
});
const application = (spec: object) => object('Application', { destination: { namespace: 'shop' }, ...spec });
const kustomization = object('Kustomization', { path: './prod', sourceRef: { kind: 'GitRepository', name: 'shop' } });

function locate(labels: object, objects: KubeObject[], mappings: object[] = []) {
  const cluster = { findGitOpsObjects: async (kind: string) => objects.filter((item) => item.kind === kind) };
  const repositories = [
    Repository.parse({
      id: 'a',
      tenant: 'a',
      provider: 'github',
      url,
      mappings,
      connectedAt: '2026-01-01T00:00:00.000Z',
    }),
  ];
  return locateSource({ cluster, clusterName: 'prod', repositories }, object('Deployment', {}, labels), [
    { path: ['spec', 'replicas'], before: 1, after: 3 },
  ]);
}

test('changes the inline values of a HelmRelease where the release is defined', async () => {
  const release = object('HelmRelease', { values: { replicaCount: 1 } }, flux('kustomize'));
  expect(
    await locate(flux('helm'), [release, kustomization, object('GitRepository', { url, ref: { branch: 'live' } })]),
  ).toMatchObject({
    url,
    branch: 'live',
    edit: {
      directory: 'prod',
      inline: { object: { kind: 'HelmRelease' }, path: ['spec', 'values'] },
    },
  });
});

test('finds the values of a remote chart in another source', async () => {
  const sources = [
    { repoURL: 'https://charts.example', chart: 'cart', helm: { valueFiles: ['$config/prod/cart.yaml'] } },
    { repoURL: url, ref: 'config' },
  ];
  expect(await locate(argo, [application({ sources })])).toMatchObject({
    url,
    edit: { valueFiles: ['prod/cart.yaml'] },
  });
});

test('uses the most specific mapping', async () => {
  const mapping = { cluster: 'prod', namespace: 'shop', path: 'all' };
  expect(await locate(argo, [], [mapping, { ...mapping, name: 'shop', path: 'one' }])).toMatchObject({
    edit: { directory: 'one' },
  });
});

const source = { repoURL: url, path: 'prod' };
test.each<[RegExp, object, KubeObject[]]>([
  [/no Application/, argo, []],
  [/does not deploy/, argo, [application({ source, destination: { namespace: 'billing' } })]],
  [/exactly one source/, argo, [application({ sources: [source, source] })]],
  [/may override/, argo, [application({ source: { ...source, kustomize: { replicas: [] } } })]],
  [/follows a tag/, flux('kustomize'), [kustomization, object('GitRepository', { url, ref: { tag: 'v1' } })]],
])('refuses with %s', async (reason, labels, objects) => {
  await expect(locate(labels, objects)).rejects.toThrow(reason);
});
