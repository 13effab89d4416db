import { describe, expect, test } from 'vitest';
import type { Suspect } from '../../../../src/contracts/changes/suspect.ts';
import type { ClusterStateRecord } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import type { AnalyzedFinding } from '../../../../src/core/diagnosis/result.ts';
import { selectFindingsToPlan } from '../../../../src/core/planning/select-findings.ts';
import { suggestFixes, toFindingRecord } from '../../../../src/core/planning/suggestions.ts';
import { collectOfflineState, loadConfig } from '../../../../src/runtime/local/offline-diagnosis.ts';
import { buildOfflinePlans } from '../../../../src/runtime/local/offline-plans.ts';
import {
  ago,
  clusterRecord,
  container,
  crashLoopStatus,
  deployment,
  event,
  owner,
  pod,
  replicaSetName,
  running,
  template,
  waiting,
} from '../../../support/builders/objects.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';

type Fields = Record<string, unknown>;

const config = loadConfig(undefined);
const scope = { namespace: 'shop' };
const wrongImage = { image: 'shop/app:2.40' };
const rightImage = { image: 'shop/app:2.4.0' };
const notFound = waiting('app', 'ErrImagePull', 'failed to resolve reference "shop/app:2.40": not found');
const killed = crashLoopStatus('app', 137, 'OOMKilled');
const crashed = crashLoopStatus('app', 1, 'Error');
const limitMemory = (memory: string) => ({ resources: { limits: { memory } } });

/** A Deployment whose latest release changed its container. */
const release = (name: string, before: Fields, after: Fields, available = 0): KubeObject[] =>
  deployment(name, [
    { number: 1, template: template(name, [container(before)]), replicas: available, available },
    { number: 2, template: template(name, [container(after)]) },
  ]);

describe('a pod whose readiness flaps', () => {
  const probe = (timeoutSeconds: number) => ({
    readinessProbe: { httpGet: { path: '/', port: 8080 }, timeoutSeconds },
  });
  function flap(before: number, after: number, error = 'context deadline exceeded') {
    const statuses = [running('app', { state: { running: { startedAt: ago(590) } } })];
    const containers = [container(probe(after))];
    const flapping = pod('cart-a', {
      set: replicaSetName('cart', 2),
      ready: true,
      readySince: 100,
      containers,
      statuses,
    });
    const failure = event(flapping, 'Unhealthy', `Readiness probe failed: ${error}`, { first: 580, count: 40 });
    return clusterRecord([...release('cart', probe(before), probe(after)), flapping, failure]);
  }

  test.for([
    [1, 'context deadline exceeded'],
    [5, 'dial tcp 10.1.0.7:8080: i/o timeout'],
    [3, 'command timed out'],
  ] as const)('gets no plan to relax a timeout of %d s after "%s"', ([seconds, error]) => {
    const { text, fixes } = showFirstScreen(flap(seconds, seconds, error), scope);
    expect(fixes).toEqual([]);
    expect(text).toContain(error);
    expect(text).toMatch(/Next: .*as an option/);
  });

  test('gets that plan if a user asks for it', async () => {
    const cluster = flap(1, 1);
    const { findings } = showFirstScreen(cluster, scope).result;
    const request = { cluster, at: cluster.at, findings, records: findings.map(toFindingRecord), config };
    expect(await buildOfflinePlans(request)).toMatchObject({
      plans: [],
      unplanned: [{ reason: expect.stringContaining('guess') }],
    });
    const { options } = await buildOfflinePlans({ ...request, withOptions: true });
    expect(options).toMatchObject([{ plan: { action: { id: 'workload.set-probe' } } }]);
  });

  test('is rolled back if a release has shortened the timeout', () => {
    expect(showFirstScreen(flap(5, 1), scope).fixes).toEqual([
      'change.revert: Revert the timeout seconds of the readiness probe of Deployment cart to revision 1',
    ]);
  });
});

describe('the evidence behind a fix', () => {
  const breakImage = (name: string) => [
    ...release(name, rightImage, { image: `shop/${name}:2.40` }, 1),
    pod(`${name}-a`, { set: replicaSetName(name, 1), containers: [container(rightImage)], ready: true }),
    pod(`${name}-b`, {
      set: replicaSetName(name, 2),
      containers: [container({ image: `shop/${name}:2.40` })],
      statuses: [notFound],
    }),
  ];
  const record = clusterRecord([...breakImage('cart'), ...breakImage('prices')]);
  const result = diagnose(record, scope);
  const [cart = expect.unreachable(), prices = expect.unreachable()] = result.findings;
  const suggest = (...findings: AnalyzedFinding[]) =>
    suggestFixes({ ...result, findings }, record, config.guardrails).findings;
  const edit = (finding: AnalyzedFinding, fields: Partial<AnalysisResult>) => ({
    ...finding,
    analysis: { ...finding.analysis, ...fields },
  });
  const judge = (finding: AnalyzedFinding, verdict: Partial<Suspect>) =>
    edit(finding, { suspects: finding.analysis.suspects?.map((suspect) => ({ ...suspect, ...verdict })) });
  const affect = (finding: AnalyzedFinding, name: string) => ({
    ...finding,
    affected: [{ kind: 'Deployment', namespace: 'shop', name }],
  });
  const rename = (id: string, facts = {}) => edit(prices, { analyzer: id, cause: { id, title: id }, facts });
  const blamed = judge(rename('change.preceded-failure'), { reason: 'failing', confidence: 0.65 });
  const indirect = edit(prices, { isIndirect: true });

  test.for<[string, AnalyzedFinding[], string[]]>([
    ['two known faults behind one outage', [affect(cart, 'web'), affect(prices, 'web')], ['cart', 'prices']],
    ['a known fault with a low confidence', [edit(cart, { confidence: 0.2 })], ['cart']],
    [
      'a change that nothing links to the failure',
      [judge(rename('pod.image-pull-failed', prices.analysis.facts), { reason: undefined, confidence: 0.1 })],
      [],
    ],
    [
      'a change that may be unrelated',
      [judge(rename('pod.image-pull-failed', prices.analysis.facts), { reason: 'failing', confidence: 0.4 })],
      [],
    ],
    ['a blamed change', [blamed], ['prices']],
    ['a blamed change beside another outage', [cart, blamed], ['cart', 'prices']],
    ['a fault of the infrastructure', [indirect], ['prices']],
    ['a fault of the infrastructure of an explained outage', [cart, affect(indirect, 'cart')], ['cart']],
  ])('decides what is planned for %s', ([, findings, expected]) => {
    const records = suggest(...findings).map(toFindingRecord);
    const planned = records.filter(({ actions }) => actions.length > 0);
    expect(planned.map(({ analysis }) => analysis.object.name)).toEqual(expected);
    expect(records.filter((item) => !planned.includes(item) && item.onRequest === undefined)).toEqual([]);
  });

  test('does not count a finding that another explains as a fault without a fix', () => {
    expect(selectFindingsToPlan(suggest(cart, affect(indirect, 'cart')))).toHaveLength(1);
  });

  test('gives one plan to two findings that one revert fixes', () => {
    expect(selectFindingsToPlan(suggest(prices, rename('change.preceded-failure')))).toHaveLength(1);
  });
});

describe('a failing instance', () => {
  function build(kind: string, name: string, fields: Fields, parent?: string): KubeObject {
    const ownerReferences = parent ? [owner(parent, 'pruner')] : [];
    const metadata = {
      name,
      namespace: 'shop',
      uid: owner(kind, name).uid,
      creationTimestamp: ago(9000),
      ownerReferences,
    };
    return { apiVersion: kind.endsWith('Job') ? 'batch/v1' : 'apps/v1', kind, metadata, ...fields } as KubeObject;
  }
  const toSpec = (fields: Fields) => ({ template: template('pruner', [container(fields)]) });
  const cronJob = (instance: Fields, source: Fields, status: Fields, active = 1) =>
    clusterRecord([
      build('CronJob', 'pruner', {
        spec: { schedule: '0 * * * *', concurrencyPolicy: 'Forbid', jobTemplate: { spec: toSpec(source) } },
      }),
      build('Job', 'pruner-1', { spec: toSpec(instance), status: { active, startTime: ago(9000) } }, 'CronJob'),
      pod('pruner-1-a', { owner: owner('Job', 'pruner-1'), containers: [container(instance)], statuses: [status] }),
    ]);
  const updatedOnDelete = (kind: string) =>
    clusterRecord([
      build(kind, 'pruner', {
        spec: {
          ...toSpec(rightImage),
          selector: { matchLabels: { app: 'pruner' } },
          updateStrategy: { type: 'OnDelete' },
        },
        status: { desiredNumberScheduled: 1 },
      }),
      build('ControllerRevision', 'pruner-a', { revision: 1, data: { spec: toSpec(wrongImage) } }, kind),
      build('ControllerRevision', 'pruner-b', { revision: 2, data: { spec: toSpec(rightImage) } }, kind),
      pod('pruner-0', {
        owner: owner(kind, 'pruner'),
        labels: { app: 'pruner', 'controller-revision-hash': 'a' },
        containers: [container(wrongImage)],
        statuses: [notFound],
      }),
    ]);
  const readSecret = (name: string) => ({ envFrom: [{ secretRef: { name } }] });
  const noSecret = waiting('app', 'CreateContainerConfigError', 'secret "tokn" not found');
  const deleteJob = ['job.delete: Delete Job pruner-1'];
  const deletePod = ['pod.delete: Delete pod pruner-0'];

  test('is deleted if it blocks a CronJob whose image has been corrected', async () => {
    const record = await collectOfflineState(
      { snapshot: 'test/fixtures/diagnosis/stuck-job-blocks-a-corrected-cronjob' },
      {},
    );
    const resource = { kind: 'Workload', namespace: 'shop', name: 'pruner' };
    const { text, fixes } = showFirstScreen(record, { alerts: [{ resource }] });
    expect(text).toMatch(/blocks later runs.*pruner:2\.40 to .*pruner:2\.4\.0/);
    expect(fixes).toEqual(['job.delete: Delete Job pruner-29894100']);
  });

  test.for<[string, ClusterStateRecord, string[]]>([
    ['the name of a Secret', cronJob(readSecret('tokn'), readSecret('token'), noSecret), deleteJob],
    ['a memory limit', cronJob(limitMemory('64Mi'), limitMemory('1Gi'), killed), deleteJob],
    ['the image of a run that has ended', cronJob(wrongImage, rightImage, notFound, 0), []],
    ['the image of a DaemonSet', updatedOnDelete('DaemonSet'), deletePod],
    ['the image of a StatefulSet', updatedOnDelete('StatefulSet'), deletePod],
  ])('leaves its source alone after a correction of %s', ([, record, expected]) => {
    const { text, fixes } = showFirstScreen(record, scope);
    expect(fixes).toEqual(expected);
    expect(text).toContain('has an outdated template');
  });

  test.for<[string, ClusterStateRecord]>([
    ['is the same', cronJob(wrongImage, wrongImage, notFound)],
    ['has the same image and another limit', cronJob(wrongImage, { ...wrongImage, ...limitMemory('1Gi') }, notFound)],
    [
      'has the same limit and another image',
      cronJob(limitMemory('64Mi'), { ...rightImage, ...limitMemory('64Mi') }, killed),
    ],
    [
      'names the failing image in a new variable',
      cronJob(wrongImage, { ...wrongImage, env: [{ name: 'IMAGE', value: wrongImage.image }] }, notFound),
    ],
    [
      'has a new argument with the name of the missing Secret',
      cronJob(readSecret('tokn'), { ...readSecret('tokn'), args: ['tokn'] }, noSecret),
    ],
    [
      'has another tag in the same unreachable registry',
      cronJob(wrongImage, rightImage, waiting('app', 'ErrImagePull', 'dial tcp 10.0.0.9:443: i/o timeout')),
    ],
    ['has an even lower limit', cronJob(limitMemory('64Mi'), limitMemory('32Mi'), killed)],
    ['has another image, and the cause is unknown', cronJob(wrongImage, rightImage, crashed)],
  ])('is not replaced if its source %s', ([, record]) => {
    const { text, fixes, result } = showFirstScreen(record, scope);
    expect(result.findings).not.toEqual([]);
    expect([text, ...fixes].join()).not.toMatch(/outdated|job\.delete/);
  });
});
