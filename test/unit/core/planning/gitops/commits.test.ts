// @module-tag slow
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { gitHosts } from '../../../../../src/adapters/git/hosts.ts';
import type { Repository } from '../../../../../src/contracts/gitops/repository.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { listCommitRanges } from '../../../../../src/core/planning/gitops/commits/list-commits.ts';
import { connectRepository } from '../../../../../src/core/planning/gitops/repositories.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../../src/core/platform/store/schemas.ts';
import { ago, clusterRecord, container, deployment, template } from '../../../../support/builders/objects.ts';
import { type GitHost, startGitHost, token } from '../../../../support/fakes/git-host.ts';
import { createTestServer, tenant } from '../../../../support/server/test-server.ts';

const owner = { tenant, id: 'owner', roles: ['owner' as const] };
let host: GitHost;
let [good, middle, bad] = ['', '', ''];
beforeAll(async () => {
  host = await startGitHost('cart', { 'README.md': '' });
  good = host.commit({}, 'Before');
  middle = host.commit({}, 'Cache prices\n\nA long explanation.');
  bad = host.commit({}, 'Use postgres://cart:hunter2hunter2@db/cart');
  host.git('tag', 'v1.4.0', good);
  host.git('tag', 'v1.5.0', bad);
});
afterAll(() => host.stop());

const image = (tag: string, name = 'cart') =>
  template('cart', [container({ image: `registry.example:5000/shop/${name}:${tag}` })]);
const annotated = (revision: string, source = `${host.url}.git`) => ({
  ...image('latest', 'service'),
  metadata: {
    annotations: { 'org.opencontainers.image.revision': revision, 'org.opencontainers.image.source': source },
  },
});
const gitOpsObject = (kind: string, spec: object, status = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'gitops', name: 'shop' },
  spec,
  status,
});

interface Release {
  /** The pod templates of the revisions. The first still has ready pods. */
  templates?: Record<string, unknown>[];
  labels?: Record<string, string>;
  objects?: KubeObject[];
  /** The commits that a pipeline has reported, newest first, with their age in seconds. */
  reports?: [string, number][];
  project?: string;
  mappings?: Repository['mappings'];
}

async function list(provider: Repository['provider'], release: Release, git = gitHosts) {
  const { templates = [image('same'), image('same')], labels, objects = [], project, mappings = [] } = release;
  const { ports } = await createTestServer();
  const request = { provider, url: host.url, token, mappings };
  const repositories = [await connectRepository(ports, owner, 'cart', request)];
  const items = (release.reports ?? []).map(([revision, age]) => ({
    workload: 'cart',
    revision,
    at: new Date(ago(age)).toISOString(),
  }));
  await ports.store.write([
    createItem(schemas.latestDeployments, keys.latestDeployments(tenant, 'prod', 'shop'), { items }),
  ]);
  const revisions = templates.map((item, index) => ({
    number: index + 1,
    template: item,
    available: index === 0 ? 2 : 0,
    age: index === 0 ? 9000 : 900 / index,
  }));
  const [workload, ...replicaSets] = deployment('cart', revisions, { metadata: { labels } }) as [KubeObject];
  const reader = { findGitOpsObjects: async (kind: string) => objects.filter((object) => object.kind === kind) };
  const state = createClusterState(clusterRecord([workload, ...replicaSets]));
  return listCommitRanges(
    { ports: { ...ports, git }, tenant, repositories, reader, state, cluster: 'prod', project },
    workload,
  );
}

const argo = { 'argocd.argoproj.io/instance': 'shop' };
const application = (namespace: string) => {
  const sync = (revision: string) => ({
    revisions: ['3.1.0', revision],
    sources: [{ repoURL: 'https://charts.example', chart: 'app' }, { repoURL: host.url }],
  });
  const history = [
    { ...sync(good), deployedAt: ago(8000) },
    { ...sync(middle), deployedAt: ago(890) },
  ];
  const operationState = { startedAt: ago(450), syncResult: sync(bad) };
  return gitOpsObject('Application', { destination: { namespace } }, { history, operationState });
};
const flux = (kind: string, group: string, spec: (sourceRef: object) => object, status: object): Release => ({
  labels: { [`${group}.toolkit.fluxcd.io/name`]: 'shop' },
  objects: [
    gitOpsObject(kind, spec({ kind: 'GitRepository', name: 'shop' }), status),
    gitOpsObject('GitRepository', { url: 'ssh://git@127.0.0.1/acme/cart.git' }),
  ],
});
const releases: Record<string, () => Release> = {
  'version tags, across a release that also failed': () => ({
    templates: ['1.4.0', '1.4.1', '1.5.0'].map((tag) => image(tag)),
  }),
  'commits in the tags of an image with another name': () => ({
    templates: [image(`main-${good}`, 'web'), image(`v2-3-g${bad}@sha256:0a`, 'web')],
  }),
  'reports, across a release that also failed': () => ({
    templates: ['a', 'b', 'c'].map((tag) => image(tag, 'web')),
    reports: [
      [bad, 460],
      [middle, 910],
      [good, 90 * 86_400],
    ],
  }),
  'reports and tags of the same release': () => ({
    templates: [image('1.4.0'), image('1.5.0')],
    reports: [
      [bad, 910],
      [good, 9010],
    ],
  }),
  annotations: () => ({ templates: [annotated(good), annotated(bad)] }),
  'Argo CD': () => ({ labels: argo, objects: [application('shop')] }),
  'a Kustomization that fails its health checks': () =>
    flux('Kustomization', 'kustomize', (sourceRef) => ({ sourceRef }), {
      lastAppliedRevision: `main@sha1:${good}`,
      lastAttemptedRevision: `main@sha1:${bad}`,
    }),
  'a HelmRelease': () =>
    flux('HelmRelease', 'helm', (sourceRef) => ({ chart: { spec: { chart: 'cart', sourceRef } } }), {
      history: [
        { chartVersion: `0.1.0+${bad}`, lastDeployed: ago(890) },
        { chartVersion: `0.1.0+${good}`, lastDeployed: ago(8000) },
      ],
    }),
};

describe.each(['github', 'gitlab'] as const)('on %s', (provider) => {
  test.each(Object.keys(releases))('lists the commits since the last healthy revision from %s', async (name) => {
    const ranges = await list(provider, releases[name]?.() ?? {});
    expect(ranges).toMatchObject([
      {
        wasHealthy: true,
        commits: [
          { sha: bad },
          { subject: 'Cache prices', author: 'Test', url: expect.stringContaining(`/commit/${middle}`) },
        ],
      },
    ]);
    expect(JSON.stringify(ranges)).not.toContain('hunter2');
  });

  test('says if a revision is unknown, or if there are more commits', async () => {
    const gapOf = async (to: string) => (await list(provider, { templates: [image(bad), image(to)] }))[0]?.gap;
    expect(await gapOf('unknown')).toContain('None were found');
    expect(await gapOf(Array.from({ length: 21 }, () => host.commit({})).at(-1) ?? '')).toContain('newest 20');
  });
});

test('a host that fails is a gap', async () => {
  const rejected = {
    open: (repository: Pick<Repository, 'provider' | 'url'>) => gitHosts.open(repository, 'expired-token'),
  };
  expect(await list('github', { templates: [image(good), image(bad)] }, rejected)).toMatchObject([
    { commits: [], gap: expect.stringContaining('Bad credentials') },
  ]);
});

test.each<[string, () => Release]>([
  [
    'version tags of an image with another name',
    () => ({ templates: [image('1.4.0', 'redis'), image('1.5.0', 'redis')] }),
  ],
  [
    'a repository that is not connected',
    () => ({ templates: [good, bad].map((sha) => annotated(sha, 'https://example.com/acme/cart')) }),
  ],
  [
    'the reports of an old release',
    () => ({
      reports: [
        [bad, 2 * 86_400],
        [good, 3 * 86_400],
      ],
    }),
  ],
  ['a revision that is a path', () => ({ templates: [annotated(good), annotated('../../../user')] })],
  ["the annotations of a project's workload", () => ({ templates: [annotated(good), annotated(bad)], project: 'web' })],
  ["another project's Application", () => ({ labels: argo, objects: [application('billing')], project: 'web' })],
])('lists nothing for %s', async (_, release) => {
  expect(await list('github', release())).toEqual([]);
});

test('a project sees the repositories that are mapped or deployed to its namespace', async () => {
  const mappings = [{ cluster: 'prod', namespace: 'shop', path: 'deploy' }];
  expect(await list('github', { templates: [image(good), image(bad)], project: 'web', mappings })).toHaveLength(1);
  expect(await list('github', { labels: argo, objects: [application('shop')], project: 'web' })).toHaveLength(1);
});

test('a repository keeps its mappings when it is connected again, and takes none that leaves it', async () => {
  const { ports } = await createTestServer();
  const connect = (mappings?: Repository['mappings']) =>
    connectRepository(ports, owner, 'cart', { provider: 'gitlab', url: host.url, token, mappings });
  const mapping = { cluster: 'prod', namespace: 'shop', path: 'shop' };
  await connect([mapping]);
  await expect(connect([{ ...mapping, path: '../../etc' }])).rejects.toThrow('outside the repository');
  expect((await connect()).mappings).toEqual([mapping]);
  expect((await connect([])).mappings).toEqual([]);
});
