// Undoing a release of several objects, with real Git. No control plane is needed.
import { expect, onTestFinished, test } from 'vitest';
import { Repository } from '../../../../src/contracts/gitops/repository.ts';
import type { KubeObject, ObjectRef } from '../../../../src/contracts/kubernetes/core.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import type { Proposal } from '../../../../src/contracts/remediation/remediation.ts';
import { GitStep } from '../../../../src/contracts/remediation/step.ts';
import { revertChange } from '../../../../src/core/actions/changes/release.ts';
import { diffObjects } from '../../../../src/core/evidence/changes/diff.ts';
import type { ExecutionContext } from '../../../../src/core/execution/executors/executor.ts';
import { gitExecutor } from '../../../../src/core/execution/executors/git.ts';
import { toSteps } from '../../../../src/core/planning/build-plan.ts';
import { attachPullRequests } from '../../../../src/core/planning/gitops/plan-pull-requests.ts';
import { adaptToManagers } from '../../../../src/core/planning/managed-objects.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { guardrails } from '../../../support/builders/actions.ts';
import { application, byArgo, type Files, object, print } from '../../../support/builders/gitops-files.ts';
import { startGitHost, token } from '../../../support/fakes/git-host.ts';
import { startReviewServer } from '../../../support/server/reviews.ts';
import { shop } from '../../../support/server/tenancy.ts';
import { toCluster, toTarget } from '../../../unit/core/actions/safety/world.ts';

const settings = (mode: string, name = 'settings', labels = byArgo) =>
  object('ConfigMap', name, { data: { mode } }, labels);
function cart(tag: string, checksum = 'a'.repeat(64), replicas = 1): KubeObject {
  const containers = [{ name: 'app', image: `cart:${tag}`, envFrom: [{ configMapRef: { name: 'settings' } }] }];
  const template = { metadata: { annotations: { 'checksum/config': checksum } }, spec: { containers } };
  return object('Deployment', 'cart', { spec: { replicas, selector: {}, template } }, byArgo);
}
const source = (...objects: KubeObject[]): Files => ({ 'notes/all.yaml': objects.map(print).join('---\n') });

/** Plans the way from `live` back to `healthy`. The second commit is the release. */
async function planUndo(healthy: KubeObject[], live: KubeObject[], commits = [source(...healthy), source(...live)]) {
  const server = await startReviewServer({}, { scenario: 'demo-healthy' });
  const host = await startGitHost('deploy', commits[0] ?? {});
  onTestFinished(host.stop);
  const [commit, ...rest] = commits.slice(1).map((files) => host.commit(files));
  // The history names a later commit if it gave the first object its live state.
  const laterCommits = rest.filter((_, index) =>
    commits[index + 2]?.['notes/all.yaml']?.includes(print(live[0] ?? {})),
  );
  await server.post('repositories/deploy', { provider: 'github', url: host.url, token }, 'owner');
  const {
    items: [repository],
  } = (await server.get('repositories')) as { items: unknown[] };
  const owners = ['notes', 'other'].map((name) => application({ repoURL: host.url, path: name }, name));
  const cluster = {
    get: async ({ name }: ObjectRef) => live.find(({ metadata }) => metadata.name === name),
    findGitOpsObjects: async (_kind: string, name: string) => owners.filter(({ metadata }) => metadata.name === name),
    listByType: async () => owners,
  } as unknown as Cluster;
  const ports = { ...server.ports, clusters: { ...server.ports.clusters, open: async () => cluster } };
  const [main, ...others] = healthy.map((item, index) => ({
    object: toTarget(item),
    ...(live[index] ? { fields: diffObjects(item, live[index]) } : { manifest: item }),
  }));
  if (main === undefined || !('fields' in main)) throw new Error('the first object must exist');
  const draft = revertChange.build(
    { fields: main.fields, others },
    { target: main.object, cluster: toCluster({ objects: live }), guardrails },
  );
  if ('refused' in draft) throw new Error(draft.refused);
  const reverses = { commit, laterCommits, command: `git revert ${commit}` };
  const direct = {
    ...draft,
    diff: '',
    rootCause: '',
    evidence: [],
    verification: {},
    reverses,
    steps: toSteps(draft, 'history'),
  };
  const plan = adaptToManagers(direct as unknown as Plan, draft.writes);
  const { tenant } = Repository.parse(repository);
  const proposal = await attachPullRequests(ports, {
    id: 'a',
    incident: 'a',
    tenant,
    cluster: shop.cluster,
    plan,
  } as Proposal);
  const context = { ports, proposal, index: 0, output: {}, now: ports.clock.now() } as unknown as ExecutionContext;
  const run = (method: 'execute' | 'rollBack') => gitExecutor[method]?.(GitStep.parse(proposal.plan.steps[0]), context);
  return { ...proposal.plan, host, run };
}

const joined = [{ title: expect.stringContaining('The edit is proven') }, { committedBy: 0 }];
const manual = [{ title: expect.stringMatching(/^Run "git revert \w{40}"/) }, { committedBy: 0 }];

test('one pull request changes all objects and waits for each, and so does its rollback', async () => {
  const live = [settings('slow'), cart('2')];
  const { steps, solution, host, run } = await planUndo([settings('fast'), cart('1')], live);
  expect(steps, solution).toMatchObject(joined);
  for (const [method, mode, tag, replicas] of [
    ['execute', 'fast', '1', 2],
    ['rollBack', 'slow', '2', 3],
  ] as const) {
    const read = () => host.git('show', 'main:notes/all.yaml');
    host.commit({ 'notes/all.yaml': `${read().replace(/replicas: \d/, `replicas: ${replicas}`)}\n` });
    await run(method);
    for (const pull of host.pulls.slice(-1)) host.merge(pull);
    expect(read()).toBe(source(settings(mode), cart(tag, undefined, replicas))['notes/all.yaml']?.trim());
    live[0] = settings(mode);
    expect(await run(method)).toMatchObject({ outcome: 'pending' });
    live[1] = cart(tag);
    expect(await run(method)).toMatchObject({ outcome: 'done' });
  }
  expect(host.pulls).toHaveLength(2);
});

test('two Applications on one branch share a pull request', async () => {
  const other = (mode: string) => settings(mode, 'other', { 'argocd.argoproj.io/instance': 'other' });
  const commits = ['fast', 'slow'].map((mode) => ({ ...source(settings(mode)), 'other/all.yaml': print(other(mode)) }));
  const { steps, solution } = await planUndo(
    [settings('fast'), other('fast')],
    [settings('slow'), other('slow')],
    commits,
  );
  expect(steps, solution).toMatchObject(joined);
});

const [fast, slow, deleted] = [settings('fast'), settings('slow'), settings('old', 'deleted')];

test.for<[string, Files[], object[], RegExp]>([
  [
    'is restored without other files of the commit',
    [source(fast, deleted), { ...source(slow), 'README.md': 'a' }],
    joined,
    /reverts commit \w+ in notes\/all.yaml\./,
  ],
  [
    'is restored with a later commit that changed the same field, but not with the one between',
    [source(fast, deleted), source(settings('slower')), { 'notes/cart.yaml': print(cart('2')) }, source(slow)],
    joined,
    /reverts commits \w+ and \w+ in notes\/all.yaml\./,
  ],
  [
    'is not restored with a later commit that also did something else',
    [source(fast, deleted), source(settings('slower')), source(slow, cart('2'))],
    manual,
    /would undo more than the plan/,
  ],
  ['that the revert lacks gets no pull request', [source(fast), source(slow)], manual, /does not bring back/],
  ['with other values gets none', [source(fast, settings('other', 'deleted')), source(slow)], manual, /other values/],
  [
    'is not restored over a newer edit',
    [source(fast, deleted), source(slow), source(settings('new'))],
    manual,
    /a later commit/,
  ],
])('a deleted object %s', async ([, commits, steps, reason]) => {
  const plan = await planUndo([fast, deleted], [slow], commits);
  expect(plan.solution).toMatch(reason);
  expect(plan.steps).toMatchObject(steps);
});

test.for([1, 2])('Mendgate restarts %i pods whose checksum the edit does not restore', async (replicas) => {
  const { steps, solution } = await planUndo([fast, cart('1')], [slow, cart('1', 'b'.repeat(64), replicas)]);
  const restart = { type: 'kubernetes.patch', title: 'Restart Deployment cart', rollBackLast: true };
  expect(steps, solution).toMatchObject([...joined.slice(0, replicas), restart]);
});
