import { describe, expect, it } from 'vitest';
import { readDefaultConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import { formatPlan } from '../../../../src/cli/output/plan.ts';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import type { AlertQuery } from '../../../../src/contracts/alerts/query.ts';
import type { Change } from '../../../../src/contracts/changes/change.ts';
import { formatOwnManager } from '../../../../src/contracts/changes/change.ts';
import type { CommitRange } from '../../../../src/contracts/changes/commits.ts';
import { changeCause, intendedAnnotation, isRevertAction } from '../../../../src/contracts/changes/revert.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { toInstant } from '../../../../src/contracts/common/time.ts';
import type { RecordedQuery } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { EarlierResults } from '../../../../src/contracts/diagnosis/earlier-results.ts';
import type { Deployment, KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { compareWithLastApplied } from '../../../../src/core/diagnosis/collect/last-applied.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { revalidatePrecondition } from '../../../../src/core/diagnosis/revalidate.ts';
import { getDesiredState } from '../../../../src/core/evidence/changes/desired-state.ts';
import { diffObjects } from '../../../../src/core/evidence/changes/diff.ts';
import { toTarget } from '../../../../src/core/evidence/finding.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { addIntent } from '../../../../src/core/planning/intent/intent.ts';
import { selectPlan } from '../../../../src/core/planning/select-plan.ts';
import { suggestFixes, toFindingRecord } from '../../../../src/core/planning/suggestions.ts';
import { deriveId } from '../../../../src/core/platform/store/hash.ts';
import { formatWithDiff } from '../../../../src/views/diagnosis/evidence.ts';
import { timedLog } from '../../../support/builders/logs.ts';
import { measureFix } from '../../../support/builders/measured-fix.ts';
import { app, cluster, configMap, object } from '../../../support/builders/network.ts';
import { ago, collectedAt, crashLoopStatus, deployment, service, waiting } from '../../../support/builders/objects.ts';
import { appWithService, crashingApp } from '../../../support/builders/signals.ts';
import { listNotices } from '../../../support/notices.ts';
import { createFakeCluster } from './scenarios/fake-cluster.ts';

const { guardrails, diagnosis } = readDefaultConfig('layers/default-config', 'layers/default-config').config;
const ownManager = formatOwnManager(deriveId('proposal'));
const at = (seconds: number) => toInstant(Date.parse(ago(seconds)));

/** Records that an object got its present state some seconds ago. `undo` turns a copy into the earlier state. */
// biome-ignore lint/suspicious/noExplicitAny: tests edit fields at any depth.
function updated(now: KubeObject, seconds: number, undo: (earlier: any) => void): Change {
  const earlier = structuredClone(now);
  undo(earlier);
  const diff = diffObjects(earlier, now);
  return { type: 'updated', object: toTarget(now), at: at(seconds), by: 'helm', message: 'changed', diff };
}
const deleted = (gone: KubeObject, seconds: number): Change => ({
  type: 'deleted',
  object: toTarget(gone),
  at: at(seconds),
  message: 'deleted',
  manifest: getDesiredState(gone),
});
function find(objects: readonly KubeObject[], kind: string, name: string): KubeObject {
  const found = objects.find((item) => item.kind === kind && item.metadata.name.startsWith(name));
  if (found === undefined) throw new Error(`no ${kind} ${name}`);
  return found;
}

interface Situation {
  objects: KubeObject[];
  changes?: Change[];
  reads?: RecordedQuery[];
  commits?: CommitRange[];
  alert?: Pick<Alert, 'severity' | 'startedAt'> & { query?: AlertQuery; isResolved?: boolean };
  earlier?: EarlierResults;
  /** The kind by which the alert names `front`. */
  kind?: string;
}

/** Diagnoses an alert on Service `front`, which began five minutes ago. */
function investigate({
  objects,
  changes = [],
  reads = [],
  commits = [],
  alert = { severity: 'critical' },
  kind = 'Service',
  earlier,
}: Situation) {
  const history: RecordedQuery = {
    query: { verb: 'signals', of: 'changes' },
    result: { is: 'changes', items: changes },
  };
  const record = { ...cluster(objects, { reads: [...reads, history] }), commits };
  const alerts = [{ resource: { kind, namespace: 'shop', name: 'front' }, startedAt: at(300), ...alert }];
  const result = suggestFixes(diagnose(record, { alerts, earlier }), record, guardrails);
  const [finding] = result.findings;
  const selected =
    finding &&
    selectPlan({
      finding: toFindingRecord(finding),
      cluster: createClusterState(record),
      guardrails,
    });
  const fixes = result.findings.flatMap(({ actions }) =>
    actions.filter(({ id, executable }) => executable && isRevertAction(id)),
  );
  const plan = selected && 'plan' in selected ? selected.plan : undefined;
  const optional = finding?.actions.flatMap(({ source, onRequest, message }) =>
    onRequest && source !== 'estimate' ? [message] : [],
  );
  return { record, finding, plan, optional, fixes: fixes.map(({ message }) => message) };
}

const readsSettings = { container: { envFrom: [{ configMapRef: { name: 'settings' } }] } };
const settings = configMap('settings', { CURRENCY: 'EUR', POOL_SIZE: '0', RETRIES: '3' });
const callers = [
  ...appWithService('front', { env: { ORDERS_URL: 'http://orders:80' } }),
  ...appWithService('orders', { env: { PRICES_URL: 'http://prices:80' } }),
];
const silent = [...callers, ...appWithService('prices', readsSettings), ...appWithService('wiki'), settings];
const frontErrors = timedLog(find(silent, 'Pod', 'front'), [
  ['GET /orders/# 200', 590, 340],
  ['ERROR GET /orders/# 502', 330, 1],
]);
/** They begin as the pods become ready. */
const errorsSinceRollout = timedLog(find(silent, 'Pod', 'front'), [['ERROR GET /orders/# 502', 590, 1]]);
/** The workload that reads the settings fails too, and does not say why. */
const pathErrors = [errorsSinceRollout, timedLog(find(silent, 'Pod', 'prices'), [['ERROR GET /prices/# 500', 590, 1]])];
const poolChange = (seconds: number) =>
  updated(settings, seconds, ({ data }) => {
    data.POOL_SIZE = '10';
  });

describe('the verdict on a release', () => {
  const judged = (verdict: 'healthy' | 'worse', seconds: number, isResolved?: true): Change => ({
    ...poolChange(seconds),
    verdicts: [
      {
        release: 'id',
        resource: { kind: 'Deployment', name: 'prices' },
        verdict,
        ...(isResolved && { resolvedAt: poolChange(0).at }),
      },
    ],
  });
  const isReverted = (change: Change, reads: RecordedQuery[]) =>
    isRevertAction(investigate({ objects: silent, changes: [change], reads }).plan?.action.id ?? '');

  it('clears a healthy one, unless the errors name its setting', () => {
    const named = timedLog(find(silent, 'Pod', 'prices'), [['ERROR POOL_SIZE must be positive', 590, 1]]);
    expect(isReverted(poolChange(610), pathErrors)).toBe(true);
    expect(isReverted(judged('healthy', 610), pathErrors)).toBe(false);
    expect(isReverted(judged('healthy', 610), [errorsSinceRollout, named])).toBe(true);
  });

  it('blames one that logs nothing, for as long as it is worse', () => {
    expect(isReverted(judged('worse', 610), [frontErrors])).toBe(true);
    expect(isReverted(judged('worse', 610, true), [frontErrors])).toBe(false);
  });
});

describe('the change that explains a failure', () => {
  it('is found two services behind the alert, and its consumers are restarted', () => {
    const { finding, plan } = investigate({ objects: silent, changes: [poolChange(610)], reads: pathErrors });
    expect(finding).toMatchObject({ cause: { id: 'change.preceded-failure' }, object: { name: 'settings' } });
    expect(finding?.evidence[0]?.message).toMatch(
      /set the key POOL_SIZE of ConfigMap settings to 0 instead of 10 \(by helm/,
    );
    expect(plan?.steps.map(({ ref }) => `${ref.kind} ${ref.name}`)).toEqual([
      'ConfigMap settings',
      'Deployment prices',
    ]);
  });

  it('is only an option if what it changed shows no failure', () => {
    const situation = { objects: silent, changes: [poolChange(610)], reads: [errorsSinceRollout] };
    expect(investigate(situation)).toMatchObject({ fixes: [], optional: [expect.stringContaining('POOL_SIZE')] });
  });

  it('is not a later note, label, restart or change to an unrelated workload', () => {
    const objects = structuredClone(silent);
    const [front, wiki] = [find(objects, 'Deployment', 'front'), find(objects, 'Deployment', 'wiki')];
    front.metadata.annotations = { ...front.metadata.annotations, owner: 'blue' };
    const changes = [
      poolChange(610),
      updated(front, 400, ({ metadata }) => delete metadata.annotations.owner),
      updated(wiki, 350, ({ spec }) => {
        spec.template.spec.containers[0].image = 'wiki:1';
      }),
    ];
    expect(investigate({ objects, changes, reads: pathErrors }).fixes).toEqual([
      'Revert the key POOL_SIZE of ConfigMap settings',
    ]);
  });

  it('is not one that came after the failure began, or that was overwritten', () => {
    const overwritten = updated(configMap('settings', { RETRIES: '9' }), 610, ({ data }) => {
      data.RETRIES = '1';
    });
    expect(
      investigate({ objects: silent, changes: [poolChange(100), overwritten], reads: [frontErrors] }).fixes,
    ).toEqual([]);
  });

  it.each([
    ['Ungültiger Wert für POOL_SIZE', 'POOL_SIZE'],
    ['通貨 EUR は使えません', 'CURRENCY'],
  ])('is undone whole, or else in the field that the error "%s" mentions', (line, key) => {
    const prices = crashingApp('prices', line, readsSettings);
    const both = updated(settings, 610, ({ data }) => Object.assign(data, { CURRENCY: 'USD', POOL_SIZE: '10' }));
    const { finding, fixes } = investigate({
      objects: [...callers, ...prices.objects, settings],
      reads: prices.reads,
      changes: [both],
    });
    expect(finding?.analysis.suspects?.[0]?.reason).toBe('named');
    expect(fixes).toEqual([
      'Revert the key CURRENCY and the key POOL_SIZE of ConfigMap settings',
      `Revert the key ${key} of ConfigMap settings`,
    ]);
  });

  it('is not a probe, a larger limit or a node selector while all pods are ready', () => {
    const changes = [
      updated(find(silent, 'Deployment', 'prices'), 400, ({ spec: { template } }) => {
        template.spec.nodeSelector = { pool: 'old' };
        template.spec.containers[0].readinessProbe.periodSeconds = 9;
        template.spec.containers[0].resources.limits.memory = '128Mi';
      }),
    ];
    expect(investigate({ objects: silent, changes, reads: [frontErrors] }).fixes).toEqual([]);
  });

  it.each([
    ['added', { RETRIES: undefined }, 'secret "token" not found', []],
    ['edited', { RETRIES: '5' }, 'secret "token" not found', []],
    ['edited', { CURRENCY: 'USD' }, "couldn't find key password in Secret shop/token", []],
    ['edited', { POOL_SIZE: '10' }, 'container has runAsNonRoot and image will run as root', []],
    ['removed', { REGION: 'north' }, "couldn't find key REGION in ConfigMap shop/settings", ['REGION']],
  ])('must be a removed key if no container can be created: %s %o, %s', (_, earlier, message, reverted) => {
    const containerStatuses = [waiting('app', 'CreateContainerConfigError', message)];
    const prices = appWithService('prices', { ...readsSettings, pod: 'unhealthy' }).map((item) =>
      item.kind === 'Pod' ? { ...item, status: { ...(item.status as object), containerStatuses } } : item,
    );
    const change = updated(settings, 610, ({ data }) => Object.assign(data, earlier));
    const { fixes } = investigate({ objects: [...callers, ...prices, settings], changes: [change] });
    expect(fixes).toEqual(reverted.map((key) => `Revert the key ${key} of ConfigMap settings`));
  });

  it('is none that worked until the failure began, but a user can choose to revert those', () => {
    const release = updated(find(silent, 'Deployment', 'prices'), 400, ({ spec }) => {
      spec.template.spec.containers[0].image = 'registry.example/shop/cart:1.4.1';
    });
    const { finding, plan, optional } = investigate({
      objects: silent,
      changes: [poolChange(610), release],
      reads: [frontErrors],
    });
    expect(plan).toBeUndefined();
    expect(finding?.cause.title).toBe('Calls from front to orders fail');
    expect(optional).toEqual([
      'Revert the image of Deployment prices',
      'Revert the key POOL_SIZE of ConfigMap settings',
    ]);
    expect(finding?.evidence.at(-1)).toMatchObject({
      role: 'other-change',
      message: expect.stringContaining('the key POOL_SIZE'),
      note: expect.stringMatching(/^it worked until the failure began/),
    });
  });

  it('goes back past an attempt to correct the same field', () => {
    const first = updated(configMap('settings', { POOL_SIZE: '-1' }), 610, ({ data }) => {
      data.POOL_SIZE = '10';
    });
    const attempt = updated(settings, 100, ({ data }) => {
      data.POOL_SIZE = '-1';
    });
    const { plan } = investigate({ objects: silent, changes: [first, attempt], reads: pathErrors });
    expect(plan?.action.params.fields).toEqual([{ path: ['data', 'POOL_SIZE'], before: '10', after: '0' }]);
  });

  it('may precede the failure although a later edit was recorded with it', () => {
    const prices = crashingApp('prices', 'Ungültiger Wert für POOL_SIZE', readsSettings);
    const both = updated(settings, 480, ({ data }) => Object.assign(data, { POOL_SIZE: '10', RETRIES: '2' }));
    const { finding, fixes } = investigate({
      objects: [...callers, ...prices.objects, settings],
      reads: prices.reads,
      changes: [both],
    });
    expect(finding?.analysis.suspects?.[0]?.reason).toBe('named');
    expect(fixes[0]).toBe('Revert the key POOL_SIZE and the key RETRIES of ConfigMap settings');
  });

  it('is not blamed for a value that the successful lines contain too', () => {
    const objects = appWithService('front', { env: { METRICS_PREFIX: 'orders' } });
    const change = updated(find(objects, 'Deployment', 'front'), 1200, ({ spec }) => {
      spec.template.spec.containers[0].env = [];
    });
    expect(investigate({ objects, changes: [change], reads: [frontErrors] }).fixes).toEqual([]);
  });

  it('restores all keys that were removed together, although errors name only one', () => {
    const prices = crashingApp('prices', 'KeyError: REGION', readsSettings);
    const removal = updated(settings, 610, ({ data }) => Object.assign(data, { REGION: 'north', ZONE: 'b' }));
    const { fixes } = investigate({
      objects: [...callers, ...prices.objects, settings],
      reads: prices.reads,
      changes: [removal],
    });
    expect(fixes[0]).toBe('Revert the key REGION and the key ZONE of ConfigMap settings');
  });

  it('has the time of its latest repetition', () => {
    const undone = updated(configMap('settings', { POOL_SIZE: '10' }), 70_000, ({ data }) => {
      data.POOL_SIZE = '0';
    });
    const changes = [poolChange(80_000), undone, poolChange(610)];
    expect(investigate({ objects: silent, changes, reads: pathErrors }).plan?.action.params.at).toBe(at(610));
  });

  it.each([
    ['long before', 36_000],
    ['during', 100],
  ])('is not a move to another host %s the failure, although errors name that host', (_, seconds) => {
    const objects = [...appWithService('front', { env: { DB_HOST: 'standby.example' } })];
    const move = updated(find(objects, 'Deployment', 'front'), seconds, ({ spec }) => {
      spec.template.spec.containers[0].env[0].value = 'primary.example';
    });
    const log = timedLog(find(objects, 'Pod', 'front'), [
      ['GET /orders/# 200', 590, 340],
      ['ERROR standby.example is in recovery mode', 330, 1],
    ]);
    expect(investigate({ objects, changes: [move], reads: [log] }).fixes).toEqual([]);
  });

  it.each([
    ['ClusterIP', 'LoadBalancer', 0],
    ['LoadBalancer', 'ClusterIP', 1],
  ])('is a change of a Service from %s to %s only if that takes a way to it away', (from, to, count) => {
    const objects = structuredClone(silent);
    const front = find(objects, 'Service', 'front');
    Object.assign(front.spec as object, { type: to });
    const change = updated(front, 340, ({ spec }) => Object.assign(spec, { type: from }));
    const { finding } = investigate({ objects, changes: [change] });
    expect(finding?.actions.filter(({ id }) => isRevertAction(id)).length ?? 0).toBe(count);
  });

  it('is not the deletion of a NetworkPolicy that only denied', () => {
    const policy = object('NetworkPolicy', 'deny', { spec: { podSelector: {}, policyTypes: ['Egress'] } });
    expect(investigate({ objects: silent, changes: [deleted(policy, 340)], reads: [frontErrors] }).fixes).toEqual([]);
  });

  it('can be the deletion of a workload, which only its Service links to the alert', () => {
    const gone = find(app('prices'), 'Deployment', 'prices');
    const { plan } = investigate({ objects: [...callers, service('prices')], changes: [deleted(gone, 320)] });
    expect(plan?.steps).toMatchObject([{ type: 'kubernetes.create', ref: { kind: 'Deployment', name: 'prices' } }]);
  });

  it('is likely to be even an old deletion of a Service that a caller still has the address of', () => {
    const gone = find(silent, 'Service', 'prices');
    const objects = silent.filter((item) => item !== gone);
    const { finding, fixes } = investigate({ objects, changes: [deleted(gone, 7500)] });
    expect(fixes).toEqual(['Recreate Service prices']);
    expect(finding?.analysis.suspects?.[0]?.confidence).toBeGreaterThan(0.75);
  });

  it('is named, and left to a human, if it is too large for a plan', () => {
    const emptied = updated(settings, 610, ({ data }) => {
      data.RULES = 'allow all;'.repeat(3000);
    });
    const { finding, fixes } = investigate({ objects: silent, changes: [emptied], reads: pathErrors });
    expect(finding?.evidence[0]?.note).toMatch(/too large for a plan/);
    expect(fixes).toEqual([]);
  });

  it('is quoted where its long values differ', () => {
    const options = '-Dfeature=on '.repeat(20);
    const tuned = configMap('settings', { JAVA_OPTS: `${options}-Xmx1m` });
    const change = updated(tuned, 610, ({ data }) => {
      data.JAVA_OPTS = `${options}-Xmx1g`;
    });
    const objects = silent.map((item) => (item === settings ? tuned : item));
    const { finding } = investigate({ objects, changes: [change], reads: [frontErrors] });
    expect(finding?.evidence.flatMap(formatWithDiff).join('\n')).toMatch(/- ….{9,30}-Xmx1g\n\+ ….{9,30}-Xmx1m/);
  });

  it.each([
    ['Service', 'Service'],
    ['Service', 'Application'],
    ['Deployment', 'Workload'],
  ])('can be the deletion of the %s that an alert on the %s is about', (goneKind, kind) => {
    const gone = find(silent, goneKind, 'front');
    const release = updated(find(silent, 'Deployment', 'orders'), 340, ({ spec }) => {
      spec.template.spec.containers[0].image = 'registry.example/shop/cart:1.4.1';
    });
    const objects = silent.filter((item) => item !== gone);
    const { fixes } = investigate({ objects, changes: [release, deleted(gone, 320)], kind });
    expect(fixes[0]).toBe(`Recreate ${goneKind} front`);
  });

  it('is not a deletion that has been undone', () => {
    expect(investigate({ objects: silent, changes: [deleted(settings, 610)], reads: [frontErrors] }).fixes).toEqual([]);
  });
});

describe('a release', () => {
  const oldImage = ({ spec }: Deployment) => {
    for (const container of spec.template.spec.containers) container.image = 'registry.example/shop/cart:1.4.1';
  };
  const prices = crashingApp('prices', 'Abbruch', readsSettings);
  const broken = { objects: [...callers, ...prices.objects, settings], reads: prices.reads };
  const workload = find(broken.objects, 'Deployment', 'prices');
  const listSteps = (situation: Situation) =>
    investigate(situation).plan?.steps.map(({ type, ref }) => `${type} ${ref.name}`);

  it('is undone in all its objects, with one rollout after the configuration', () => {
    const { plan } = investigate({ ...broken, changes: [poolChange(612), updated(workload, 610, oldImage)] });
    expect(plan).toMatchObject({
      isRestore: true,
      action: { risk: 'medium' },
      steps: [{ ref: { name: 'settings' } }, { ref: { name: 'prices' }, rollBackLast: true }],
    });
    expect(plan?.diff).not.toContain('config-checksum');
  });

  it.each([
    ['one command', {}, {}, 611, true],
    ['two commands', {}, {}, 640, false],
    ['two authors', {}, { by: 'kubectl-set' }, 610, false],
    ['the sync waves of a commit', { commit: 'a' }, { commit: 'a' }, 700, true],
    ['two commits', { commit: 'a' }, { commit: 'b' }, 610, false],
  ])('of %s', (_, first, second, seconds, isOne) => {
    const other = updated(find(callers, 'Deployment', 'front'), seconds, oldImage);
    const changes = [
      { ...updated(workload, 610, oldImage), ...first },
      { ...other, ...second },
    ];
    expect(listSteps({ ...broken, changes })).toEqual([
      'kubernetes.patch prices',
      ...(isOne ? ['kubernetes.patch front'] : []),
    ]);
  });

  it('gets back a generated ConfigMap that was pruned, and shows the value that differs', () => {
    const renamed = updated(workload, 610, ({ spec }) => {
      spec.template.spec.containers[0].envFrom[0].configMapRef.name = 'settings-7f9k';
    });
    const pruned = deleted(configMap('settings-7f9k', { CURRENCY: 'EUR', POOL_SIZE: '10', RETRIES: '3' }), 570);
    const situation = { ...broken, changes: [renamed, { ...pruned, notBefore: at(630) }] };
    expect(listSteps(situation)).toEqual(['kubernetes.create settings-7f9k', 'kubernetes.patch prices']);
    expect(JSON.stringify(investigate(situation).finding?.evidence)).toContain('set the key POOL_SIZE');
  });

  it('never loses a variable without the argument that uses it', () => {
    const server = crashingApp('prices', 'bad MAX_CLIENTS', {
      env: { MAX_CLIENTS: 'x' },
      container: { args: ['--max', '$(MAX_CLIENTS)'] },
    });
    const change = updated(find(server.objects, 'Deployment', 'prices'), 610, ({ spec }) =>
      Object.assign(spec.template.spec.containers[0], { env: undefined, args: undefined }),
    );
    const { fixes } = investigate({ objects: [...callers, ...server.objects], reads: server.reads, changes: [change] });
    expect(fixes).toEqual([expect.stringMatching(/the variable MAX_CLIENTS and the arguments/)]);
  });

  it('tells the approver its reason and what stays', () => {
    const objects = structuredClone(broken.objects);
    const { metadata } = find(objects, 'Deployment', 'prices');
    metadata.annotations = {
      ...metadata.annotations,
      'meta.helm.sh/release-name': 'shop',
      'kubernetes.io/change-cause': 'security patch',
    };
    const map = find(objects, 'ConfigMap', 'settings');
    map.metadata.annotations = { 'meta.helm.sh/release-name': 'shop' };
    map.immutable = true;
    const added = updated(map, 611, ({ data }) => delete data.RETRIES);
    const annotated = updated(find(objects, 'Deployment', 'prices'), 610, (earlier) => {
      oldImage(earlier);
      delete earlier.metadata.annotations[changeCause];
    });
    const changes = [added, annotated].map((change) => ({
      ...change,
      revision: 'Helm (release shop)',
    }));
    const { plan } = investigate({ ...broken, objects, changes });
    expect(plan && listNotices({ plan }).map(({ text }) => text)).toEqual([
      expect.stringMatching(/is not declared safe to roll back.* This undoes only a part of the release/),
      expect.stringMatching(/^No error names the change/),
      expect.stringMatching(/^ConfigMap settings is not restored/),
      '"security patch"',
    ]);
    expect(plan && formatPlan({ plan }).split('\n').at(-1)).toContain('Stated reason');
    expect(JSON.stringify(plan && listNotices({ plan, kind: 'confirmation' }))).not.toContain('Reject');
    // Helm's rollback would do more than the plan.
    expect(plan?.reverses?.isLatestRelease).toBeUndefined();
  });

  it.each([
    ['before it', 7200, undefined],
    ['with it', 640, 'ConfigMap settings: smaller pool; Deployment prices: security patch'],
    ['after it', 100, 'ConfigMap settings: smaller pool; Deployment prices: security patch'],
  ])('quotes each reason with its object, unless it is older: set %s', (_, seconds, expected) => {
    const objects = structuredClone(broken.objects);
    const annotate = (object: KubeObject, reason: string) => {
      object.metadata.annotations = { ...object.metadata.annotations, [changeCause]: reason };
      return updated(object, seconds, ({ metadata }) => delete metadata.annotations[changeCause]);
    };
    const changes = [
      annotate(find(objects, 'ConfigMap', 'settings'), 'smaller pool'),
      annotate(find(objects, 'Deployment', 'prices'), 'security patch'),
      poolChange(612),
      updated(workload, 610, oldImage),
    ];
    const { reverses } = investigate({ ...broken, objects, changes }).plan ?? {};
    expect([reverses?.by, reverses?.reason]).toEqual(['helm', expected]);
  });

  it('has a high risk if undoing it changes privileges', () => {
    const change = updated(workload, 610, ({ spec }) => {
      spec.template.spec.containers[0].securityContext = { runAsUser: 1000 };
    });
    expect(investigate({ ...broken, changes: [change] }).plan?.action.risk).toBe('high');
  });

  it('is not blamed for the name of its workload in an error', () => {
    const server = crashingApp('prices', 'prices: Abbruch', {
      env: { TITLE: 'prices north' },
      container: { args: ['-x'] },
    });
    const now = find(server.objects, 'Deployment', 'prices');
    const changes = [
      updated(now, 900, ({ spec }) => Object.assign(spec.template.spec.containers[0].env[0], { value: 'north' })),
      updated(now, 610, ({ spec }) => Object.assign(spec.template.spec.containers[0], { args: ['-v'] })),
    ];
    const { finding, fixes } = investigate({ objects: [...callers, ...server.objects], reads: server.reads, changes });
    expect(fixes).toEqual(['Revert the arguments of Deployment prices']);
    expect(finding?.evidence.find(({ role }) => role === 'weak-suspect')?.message).toContain('TITLE');
  });

  it.each([
    [340, 1],
    [420, 0],
  ])('of a failing workload, %i s ago, has %i plans if its errors began 330 s ago', (seconds, count) => {
    const changes = [updated(find(silent, 'Deployment', 'front'), seconds, oldImage)];
    expect(investigate({ objects: silent, changes, reads: [frontErrors] }).fixes).toHaveLength(count);
  });

  it("leaves someone else's newer value, and then claims no state that has worked", () => {
    const released = configMap('settings', { POOL_SIZE: '0', RETRIES: '7' });
    const changes = [
      updated(released, 610, ({ data }) => Object.assign(data, { POOL_SIZE: '10', RETRIES: '1' })),
      { ...updated(settings, 100, ({ data }) => Object.assign(data, { RETRIES: '7' })), by: 'kubectl-edit' },
    ];
    const { plan } = investigate({ ...broken, changes });
    expect(plan?.title).toBe('Revert the key POOL_SIZE of ConfigMap settings');
    expect(plan?.reverses?.omitted).toEqual(['the later edit of data.RETRIES by kubectl-edit stays']);
    expect(plan?.isRestore).toBeUndefined();
  });

  it('restores every workload that it restarts, however many there are', () => {
    const others = [...'abcdefg'].flatMap((name) => app(name, readsSettings));
    const images = others.filter(({ kind }) => kind === 'Deployment').map((item) => updated(item, 610, oldImage));
    const { plan } = investigate({
      ...broken,
      objects: [...broken.objects, ...others],
      changes: [poolChange(610), ...images],
    });
    expect(plan?.action.params.others).toHaveLength(7);
  });

  it('is undone without an unrelated paused workload, or one that was deleted meanwhile', () => {
    const wiki = app('wiki', { spec: { paused: true } });
    const changes = [workload, find(wiki, 'Deployment', 'wiki')].map((item) => ({
      ...updated(item, 610, oldImage),
      revision: 'Helm',
    }));
    const miner = deleted(find(app('miner'), 'Deployment', 'miner'), 608);
    expect(listSteps({ ...broken, objects: [...broken.objects, ...wiki], changes: [...changes, miner] })).toEqual([
      'kubernetes.patch prices',
    ]);
  });

  it('includes a deletion that is nearer to its commit than to the one before', () => {
    const changes = [
      { ...updated(find(callers, 'Deployment', 'front'), 615, oldImage), revision: 'Argo CD', commit: 'aaaa' },
      { ...updated(workload, 610, oldImage), revision: 'Argo CD', commit: 'bbbb' },
      deleted(configMap('limits', { RETRIES: '3' }), 608),
    ];
    expect(listSteps({ ...broken, changes })).toEqual(['kubernetes.create limits', 'kubernetes.patch prices']);
  });

  describe('that a later commit has built on', () => {
    const rename = (from: string, to: string, seconds: number, commit: string): Change => {
      const [before, after] = [from, to].map((name) =>
        JSON.parse(JSON.stringify(workload).replace('{"name":"settings"}', `{"name":"${name}"}`)),
      );
      return { ...updated(workload, seconds, oldImage), diff: diffObjects(before, after), revision: 'Argo CD', commit };
    };
    const [first, second] = [configMap('settings-a', { POOL_SIZE: '10' }), configMap('settings-b', { POOL_SIZE: '0' })];
    const changes: Change[] = [
      rename('settings-a', 'settings-b', 610, 'aaaa'),
      { type: 'created', object: toTarget(second), at: at(610), message: 'created' },
      deleted(first, 608),
      rename('settings-b', 'settings', 605, 'bbbb'),
      deleted(second, 603),
    ];

    it('is not joined with the commit before it by the ConfigMap that it pruned', () => {
      const earlier = {
        ...updated(find(callers, 'Deployment', 'front'), 615, oldImage),
        revision: 'Argo CD',
        commit: '0000',
      };
      expect(listSteps({ ...broken, changes: [earlier, ...changes] })).not.toContain('kubernetes.patch front');
    });

    it('is undone with that commit, and without the ConfigMap in between', () => {
      expect(listSteps({ ...broken, changes })).toEqual(['kubernetes.create settings-a', 'kubernetes.patch prices']);
      expect(investigate({ ...broken, changes }).plan?.reverses?.command).toBe('git revert bbbb aaaa');
    });
  });

  it.each([
    ['a jump', [0, 0, 0, 0, 9, 9], 0],
    ['a drift', [0, 0.2, 0.4, 0.6, 0.8, 1.1], 1],
  ])("whose log no longer shows that it served is judged by %s in the alert's signal", (_, values, count) => {
    const seconds = (ago: number) => Date.parse(at(ago)) / 1000;
    const series = [{ labels: {}, values: values.map((value, index) => [seconds(400 - 50 * index), value]) }];
    const measures = [{ query: 'errors', threshold: { operator: '>', value: 1 } }];
    const violation = { from: at(400 - 50 * values.findIndex((value) => value > 1)), to: at(0) };
    const result = { source: 'metrics', rule: { measures, windowSeconds: 60 }, series, violation };
    const { fixes } = investigate({
      objects: silent,
      changes: [updated(find(silent, 'Deployment', 'front'), 610, oldImage)],
      reads: [timedLog(find(silent, 'Pod', 'front'), [['ERROR GET /orders/# 502', 100, 1]])],
      alert: { severity: 'critical', startedAt: at(140), query: { result } as unknown as AlertQuery },
    });
    expect(fixes).toHaveLength(count);
  });

  it.each([
    ['answered requests before they failed', 565, 0],
    ['failed their first requests', 585, 1],
  ])('whose pods %s, seconds after the rollout', (_, failedAt, count) => {
    const log = timedLog(find(silent, 'Pod', 'front'), [
      ['GET /orders/# 200', 590, failedAt + 1],
      ['ERROR GET /orders/# 500', failedAt, 1],
    ]);
    const changes = [updated(find(silent, 'Deployment', 'front'), 610, oldImage)];
    expect(investigate({ objects: silent, changes, reads: [log] }).fixes).toHaveLength(count);
  });

  it('that an earlier look saw at work is not blamed once the log has lost that', () => {
    const situation = { objects: silent, changes: [updated(find(silent, 'Deployment', 'front'), 610, oldImage)] };
    const healthyReleases = investigate({ ...situation, reads: [frontErrors] }).finding?.analysis.suspects ?? [];
    const reads = [timedLog(find(silent, 'Pod', 'front'), [['ERROR GET /orders/# 502', 100, 1]])];
    expect(investigate({ ...situation, reads }).fixes).toHaveLength(1);
    expect(investigate({ ...situation, reads, earlier: { healthyReleases } }).fixes).toEqual([]);
  });

  describe('after a recovery', () => {
    const front = find(silent, 'Deployment', 'front');
    const prices = find(silent, 'Deployment', 'prices');
    const release = updated(front, 610, oldImage);
    /** The pods were created ten minutes ago, and their logs no longer show that they have served. */
    const listFixes = (changes: Change[], recovery: Partial<EarlierResults['recovery']> = {}, failing = 'front') =>
      investigate({
        objects: silent,
        changes,
        reads: [timedLog(find(silent, 'Pod', failing), [['ERROR GET /orders/# 502', 100, 1]])],
        earlier: {
          healthyReleases: [],
          recovery: { since: at(400), workloads: [front, prices].map(toTarget), blamed: [], ...recovery },
        },
      }).fixes;

    it('is not one that the recovered pods ran with', () => {
      expect(listFixes([release])).toEqual([]);
    });

    it.each<[string, Partial<EarlierResults['recovery']>]>([
      ['whose pods were created later', { since: at(605) }],
      ['whose pods were not measured', { workloads: [toTarget(prices)] }],
      ['that was blamed before', { blamed: [{ object: toTarget(front), at: release.at }] }],
    ])('can be one %s', (_, recovery) => {
      expect(listFixes([release], recovery)).toHaveLength(1);
    });

    it('can be one that may have come after the pods, because the history has a gap', () => {
      expect(listFixes([{ ...release, at: at(350), notBefore: at(700) }])).toHaveLength(1);
    });

    it('is not a setting that the pods have loaded, unless it was edited again', () => {
      const edit = (seconds: number, before: string, after: string): Change => ({
        ...poolChange(seconds),
        diff: [{ path: ['data', 'POOL_SIZE'], before, after }],
      });
      expect(listFixes([edit(610, '10', '0')], {}, 'prices')).toEqual([]);
      expect(listFixes([edit(610, '10', '5'), edit(320, '5', '0')], {}, 'prices')).toHaveLength(1);
    });
  });

  it('is blamed for errors that come in bursts, although its pods answer in between', () => {
    const log = timedLog(find(silent, 'Pod', 'front'), [
      ['GET /orders/# 200', 590, 566],
      ['ERROR GET /orders/# 500', 565, 400],
      ['GET /orders/# 200', 399, 340],
      ['ERROR GET /orders/# 500', 339, 1],
    ]);
    const changes = [updated(find(silent, 'Deployment', 'front'), 610, oldImage)];
    expect(investigate({ objects: silent, changes, reads: [log] }).fixes).toHaveLength(1);
  });

  it.each([
    ['front', 1],
    ['prices', 0],
  ])('of %s, which rejects every request, gets %i plans for an alert on front', (name, count) => {
    const line = '10.0.0.7 - - [01/Mar/2026:08:00:00 +0000] "GET /orders/# HTTP/1.1" 403 15';
    const changes = [updated(find(silent, 'Deployment', name), 610, oldImage)];
    const reads = [timedLog(find(silent, 'Pod', name), [[line, 590, 1]])];
    expect(investigate({ objects: silent, changes, reads }).fixes).toHaveLength(count);
  });

  it('is not a revert that was made during the alert, unless that repeats the fault', () => {
    const revert = updated(workload, 200, oldImage);
    const diff = revert.diff?.map((field) => ({ ...field, before: field.after, after: field.before }));
    const objects = structuredClone(broken.objects);
    const { metadata, status } = find(objects, 'Pod', 'prices') as KubeObject & { status: { conditions: object[] } };
    metadata.creationTimestamp = ago(195);
    status.conditions = status.conditions.map((item) => ({ ...item, lastTransitionTime: ago(190) }));
    const listFixes = (...changes: Change[]) => investigate({ ...broken, objects, changes }).fixes;
    expect(listFixes(revert)).toHaveLength(1);
    expect(listFixes({ ...revert, at: at(610), diff }, revert)).toEqual([]);
    expect(listFixes({ ...revert, at: at(610) }, { ...revert, at: at(250), diff }, revert)).toHaveLength(1);
  });

  it.each([
    ['a later alert fires', false],
    ['no alert fires', true],
  ])('is not a revert that was made since the incident opened, if %s', (_, isResolved) => {
    const revert = updated(workload, 610, oldImage);
    const diff = revert.diff?.map((field) => ({ ...field, before: field.after, after: field.before }));
    const changes = [{ ...revert, at: at(900), diff }, revert];
    const listFixes = (openedAt: number) =>
      investigate({
        ...broken,
        changes,
        alert: { severity: 'critical', isResolved },
        earlier: { healthyReleases: [], openedAt: at(openedAt) },
      }).fixes;
    expect(listFixes(800)).toEqual([]);
    expect(listFixes(290)).toHaveLength(1);
  });

  it.each([
    [ownManager, 0],
    ['mendgate-ci', 1],
  ])("is never one of Mendgate's own fixes: one by %s gets %i plans", (by, count) => {
    const changes = [{ ...updated(workload, 610, oldImage), by }];
    expect(investigate({ ...broken, changes }).fixes).toHaveLength(count);
  });
});

describe('an alert that nothing in the cluster confirms', () => {
  const release = updated(find(silent, 'Deployment', 'orders'), 320, ({ spec }) => {
    spec.template.spec.containers[0].image = 'registry.example/shop/cart:1.4.1';
  });

  it('gets no plan for a new image, even if it is severe', () => {
    expect(investigate({ objects: silent, changes: [release] }).plan).toBeUndefined();
  });

  it('is blamed on the change before its query crossed the threshold, not on one before it fired', () => {
    const changes = [
      updated(find(silent, 'Deployment', 'front'), 1210, ({ spec }) => {
        spec.template.spec.containers[0].image = 'registry.example/shop/front:1.0.0';
      }),
      release,
    ];
    const rule = { origin: 'source' as const, measures: [{ query: 'latency' }], labels: {}, windowSeconds: 60 };
    const result = { source: 'metrics', rule, series: [], violation: { from: at(1200), to: at(0) } };
    const blame = (alert: object) =>
      investigate({ objects: silent, changes, alert: { severity: 'critical', ...alert } }).finding?.object.name;
    expect(blame({})).toBe('orders');
    expect(blame({ query: { alert: 'a', title: 'Slow', result } })).toBe('front');
  });

  it('otherwise only names the change', () => {
    const { finding, fixes } = investigate({ objects: silent, changes: [release], alert: { severity: 'medium' } });
    expect(finding?.object.name).toBe('orders');
    expect(fixes).toEqual([]);
  });

  it('has no finding if nothing changed', () => {
    expect(investigate({ objects: silent }).finding).toBeUndefined();
  });
});

describe('an entry Service that stops the traffic, with a warning alert', () => {
  const traffic = (until: number) => [timedLog(find(silent, 'Pod', 'front'), [['GET /orders/# 200', 590, until]])];
  function breakService(spec: object, kind: string, reads = traffic(420)) {
    const before = find(silent, 'Service', 'front');
    const broken = { ...before, spec: { ...(before.spec as object), ...spec } };
    const now = { ...broken, spec: { ...broken.spec, sessionAffinity: 'ClientIP' } };
    const changes = [
      updated(broken, 418, (earlier) => Object.assign(earlier, before)),
      { ...updated(now, 310, (earlier) => Object.assign(earlier, broken)), by: 'kubectl' },
    ];
    const objects = silent.map((item) => (item === before ? now : item));
    return investigate({ objects, changes, reads, kind, alert: { severity: 'medium' } });
  }
  const otherPort = { ports: [{ port: 81, targetPort: 'http' }] };

  it.for([
    ['ports', 'Service', otherPort],
    ['ports', 'Deployment', otherPort],
    ['selector', 'Service', { selector: { app: 'wiki' } }],
    ['selector', 'Deployment', { selector: { app: 'wiki' } }],
  ] as const)('gets its %s back for an alert on the %s, and keeps a later harmless edit', ([field, kind, spec]) => {
    const { finding, plan } = breakService(spec, kind);
    expect(finding?.object).toMatchObject({ kind: 'Service', name: 'front' });
    expect(JSON.stringify(plan?.steps)).toContain(field);
    expect(plan?.title).not.toContain('sessionAffinity');
  });

  it('is not blamed for an alert on a workload that still gets requests', () => {
    expect(breakService(otherPort, 'Deployment', traffic(1)).plan).toBeUndefined();
  });
});

it("leads an alert to a rule's cause two services away", () => {
  const stopped = [...app('prices', { spec: { replicas: 0 }, pod: 'none' }), service('prices')];
  expect(investigate({ objects: [...callers, ...stopped] }).finding?.object.name).toBe('prices');
});

it('scales a stopped workload to the count that the history has, and quotes even an older reason', () => {
  const stopped = [...app('prices', { spec: { replicas: 0 }, pod: 'none' }), service('prices')];
  Object.assign(find(stopped, 'Deployment', 'prices').metadata.annotations ?? {}, { [changeCause]: 'compromised' });
  const change = updated(find(stopped, 'Deployment', 'prices'), 320, ({ spec }) => {
    spec.replicas = 6;
  });
  const { plan } = investigate({ objects: [...callers, ...stopped], changes: [change] });
  expect(plan?.action).toMatchObject({ id: 'workload.scale', params: { replicas: 6 } });
  expect(plan?.reverses?.reason).toBe('compromised');
});

it.each([
  ['shows', 330, true],
  ['does not show an earlier', 3000, false],
])('%s annotation of the namespace with a change', (_, seconds, isShown) => {
  const text = 'prices is cut off during the audit';
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', annotations: { note: text } } };
  const objects = [...callers, ...app('prices'), service('prices'), namespace];
  const cutOff = find(objects, 'Service', 'prices') as KubeObject & { spec: { selector: Record<string, string> } };
  cutOff.spec.selector = { ...cutOff.spec.selector, audit: 'passed' };
  const changes = [
    updated(cutOff, 320, ({ spec }) => delete spec.selector.audit),
    updated(namespace, seconds, ({ metadata }) => delete metadata.annotations.note),
  ];
  const { finding, plan } = investigate({ objects, changes });
  expect(plan?.reverses).toBeDefined();
  expect(plan?.reverses?.reason).toBe(isShown ? `Namespace shop: ${text}` : undefined);
  expect(finding?.analysis.evidence.flatMap(formatWithDiff).join().includes(text)).toBe(isShown);
});

it('starts a workload that was stopped for a stated reason only on request', () => {
  const stopped = [...app('prices', { spec: { replicas: 0 }, pod: 'none' }), service('prices')];
  const prices = find(stopped, 'Deployment', 'prices');
  prices.metadata.annotations = { ...prices.metadata.annotations, 'kubernetes.io/change-cause': 'compromised' };
  const changes = [
    updated(prices, 320, ({ spec }) => Object.assign(spec, { replicas: 6 })),
    updated(prices, 290, ({ metadata }) => delete metadata.annotations['kubernetes.io/change-cause']),
  ];
  const { finding, plan, optional } = investigate({ objects: [...callers, ...stopped], changes });
  expect(plan).toBeUndefined();
  expect(finding?.actions[0]?.refusal).toContain('its stated reason is "compromised"');
  expect(optional).toEqual([expect.stringMatching(/^Scale prices to 6/)]);
});

it('does not present a stop with a stated reason as a faulty change', () => {
  const objects = [...app('front', { spec: { replicas: 0 }, pod: 'none' }), service('front')];
  const front = find(objects, 'Deployment', 'front');
  front.metadata.annotations = { ...front.metadata.annotations, [changeCause]: 'migration' };
  const stop = updated(front, 320, ({ spec, metadata }) => {
    spec.replicas = 1;
    delete metadata.annotations[changeCause];
  });
  const { finding } = investigate({ objects, changes: [stop] });
  expect(finding?.cause.title).toBe('Deployment front was scaled to zero, with a stated reason');
});

it('undoes a new image before it estimates a larger memory limit', () => {
  const objects = crashingApp('front', '').objects.map((item) =>
    item.kind === 'Pod'
      ? {
          ...item,
          status: { ...(item.status as object), containerStatuses: [crashLoopStatus('app', 137, 'OOMKilled')] },
        }
      : item,
  );
  const release = updated(find(objects, 'Deployment', 'front'), 610, ({ spec }) => {
    spec.template.spec.containers[0].image = 'registry.example/shop/cart:1.4.1';
  });
  const { finding, plan } = investigate({ objects, changes: [release] });
  expect(finding?.actions.map(({ id }) => id)).toContain('workload.set-resources');
  expect(plan?.action.id).toBe('change.revert');
});

it('does not revert an old release of the caller of a silent server', () => {
  const objects = [
    ...appWithService('front', { env: { ORDERS_URL: 'http://orders:80' } }),
    ...appWithService('orders'),
  ];
  const reads = [
    timedLog(find(objects, 'Pod', 'front'), [
      ['order # stored', 300, 100],
      ['ERROR Get "http://orders/v1/#": dial tcp orders:80: i/o timeout', 96, 0],
    ]),
    timedLog(find(objects, 'Pod', 'orders'), [['order # stored', 300, 100]]),
  ];
  const release = updated(find(objects, 'Deployment', 'front'), 3600, ({ spec }) => {
    spec.template.spec.containers[0].image = 'registry.example/shop/cart:1.4.1';
  });
  expect(investigate({ objects, changes: [release], reads }).plan).toBeUndefined();
});

it('follows a queue to a worker that has no Service', () => {
  const queue = { QUEUE_ADDR: 'queue:80' };
  const objects = [
    ...appWithService('front', { env: queue }),
    ...appWithService('queue'),
    ...app('worker', { env: queue, ...readsSettings }),
    settings,
  ];
  const { optional } = investigate({ objects, changes: [poolChange(610)], reads: [errorsSinceRollout] });
  expect(optional).toEqual([expect.stringContaining('POOL_SIZE')]);
});

it('blames a ConfigMap that no pod refers to only if a workload with its own account names it', () => {
  const objects = [...structuredClone(callers), settings];
  const situation = { objects, changes: [poolChange(350)], reads: [frontErrors] };
  expect(investigate(situation).fixes).toEqual([]);
  const { spec } = find(objects, 'Deployment', 'orders') as Deployment;
  spec.template.spec.serviceAccountName = 'orders';
  expect(investigate(situation).fixes).toEqual([]);
  spec.template.spec.containers = spec.template.spec.containers.map((item) => ({
    ...item,
    args: ['--config=settings'],
  }));
  expect(investigate(situation).fixes).toEqual(['Revert the key POOL_SIZE of ConfigMap settings']);
});

describe('a dependency in another namespace', () => {
  const moveTo = (namespace: string, objects: KubeObject[]): KubeObject[] =>
    JSON.parse(JSON.stringify(objects).replaceAll('"namespace":"shop"', `"namespace":"${namespace}"`));
  const fixtures = [
    ...appWithService('front', { env: { TAX_URL: 'http://tax.finance.svc:80' } }),
    ...moveTo('finance', [...crashingApp('tax', '').objects, ...crashingApp('payroll', '').objects]),
  ];
  async function listFindings(mayFollow: (namespace: string) => boolean) {
    const options = { cluster: createFakeCluster({ fixtures }), source: 'test', at: collectedAt, settings: diagnosis };
    const record = await collectClusterState({ ...options, scope: { namespace: 'shop' }, mayFollow });
    return { record, names: diagnose(record, { namespace: 'shop' }).findings.map(({ object }) => object.name) };
  }

  it('is diagnosed, but its neighbors are not', async () => {
    expect((await listFindings(() => true)).names).toEqual(['tax']);
  });

  function timeOut(cluster: ReturnType<typeof createFakeCluster>, failing: string): typeof cluster {
    const error = new MendgateError('Unavailable', 'timed out', 'Try again.');
    return {
      ...cluster,
      list: (kind, namespace) =>
        kind === failing && namespace === 'finance' ? Promise.reject(error) : cluster.list(kind, namespace),
    };
  }

  it('is an evidence gap if its pods cannot be listed', async () => {
    const options = {
      cluster: timeOut(createFakeCluster({ fixtures }), 'Pod'),
      source: 'test',
      at: collectedAt,
      settings: diagnosis,
    };
    const record = await collectClusterState({ ...options, scope: { namespace: 'shop' }, mayFollow: () => true });
    expect(diagnose(record, { namespace: 'shop' }).evidenceGaps).toMatchObject([{ source: 'list Pod in finance' }]);
  });

  it('does not seem to have recovered if a list times out', async () => {
    const client = crashingApp('front', 'FATAL: dial tcp tax.finance.svc:80: i/o timeout', {
      env: { TAX_URL: 'http://tax.finance.svc:80' },
    });
    const policy = object('NetworkPolicy', 'deny', { spec: { podSelector: {}, policyTypes: ['Ingress'] } });
    const live = createFakeCluster({
      fixtures: [...client.objects, ...client.reads, ...moveTo('finance', [...appWithService('tax'), policy])],
    });
    const options = {
      source: 'test',
      at: collectedAt,
      settings: diagnosis,
      scope: { namespace: 'shop' },
      mayFollow: () => true,
    };
    const { findings } = diagnose(await collectClusterState({ ...options, cluster: live }), options.scope);
    const later = createClusterState(await collectClusterState({ ...options, cluster: timeOut(live, 'Service') }));
    const results = findings.map(({ analysis }) => [
      analysis.object.name,
      revalidatePrecondition({ ...analysis, cause: analysis.cause.id }, later).is,
    ]);
    expect(results).toEqual([['deny', 'unknown']]);
  });

  it('is not read without permission', async () => {
    const { record, names } = await listFindings((namespace) => namespace !== 'finance');
    expect(names).toEqual([]);
    expect(JSON.stringify(record)).not.toContain('payroll');
  });
});

it('does not run a revert after the same field was edited again', () => {
  const [precondition] =
    investigate({ objects: silent, changes: [poolChange(610)], reads: pathErrors }).plan?.preconditions ?? [];
  const check = (data: Record<string, string>) =>
    precondition && revalidatePrecondition(precondition, createClusterState(cluster([configMap('settings', data)]))).is;
  expect(check({ POOL_SIZE: '0', RETRIES: '7' })).toBe('valid');
  expect(check({ POOL_SIZE: '5' })).toBe('changed');
});

const toMoment = (secondsLater: number, fixtures: KubeObject[]) => ({
  at: at(-secondsLater),
  cluster: createFakeCluster({ fixtures }),
});

it('sees a recurrence in the pods that a change broke, not in its having been undone', async () => {
  const prices = crashingApp('prices', 'Abbruch', readsSettings);
  const broken = { objects: [...callers, ...prices.objects, settings], reads: prices.reads };
  const { plan } = investigate({ ...broken, changes: [poolChange(610)] });
  const restored = configMap('settings', { POOL_SIZE: '10' });
  const { check } = await measureFix(plan ?? expect.unreachable(), toMoment(0, broken.objects));
  async function recurs(seconds: number, objects: KubeObject[]) {
    const { indicators } = await check(toMoment(seconds, [...callers, ...objects, restored]));
    return indicators.find(({ kind }) => kind === 'cause')?.measurements.at(-1)?.is === 'bad';
  }
  expect(plan?.pattern).toBe('change.preceded-failure');
  expect(await recurs(10, appWithService('prices'))).toBe(false);
  expect(await recurs(70, appWithService('prices'))).toBe(false);
  expect(await recurs(100, prices.objects)).toBe(true);
});

it('verifies a revert after which the faulty ConfigMap is pruned, unless a workload still reads it', async () => {
  const prices = crashingApp('prices', 'Abbruch', readsSettings);
  const renamed = updated(find(prices.objects, 'Deployment', 'prices'), 610, ({ spec }) => {
    spec.template.spec.containers[0].envFrom[0].configMapRef.name = 'settings-7f9k';
  });
  const objects = [...callers, ...prices.objects, settings, configMap('settings-7f9k', { POOL_SIZE: '10' })];
  const { plan } = investigate({ objects, reads: prices.reads, changes: [renamed] });
  if (plan?.verification.type !== 'kubernetes') throw new Error('no plan');
  const cause = 'address.port-not-served';
  const preconditions = [{ analyzer: cause, version: 1, object: toTarget(settings), cause, facts: {} }];
  const check = async (fixtures: KubeObject[]) => {
    const fix = await measureFix({ ...plan, preconditions }, toMoment(0, objects));
    const { indicators } = await fix.check(toMoment(60, fixtures));
    return indicators
      .filter(({ resource }) => resource?.name === 'settings')
      .map(({ kind, measurements }) => `${kind} ${measurements.at(-1)?.is}`);
  };
  expect(await check(appWithService('prices'))).toEqual(['availability good', 'cause good']);
  expect(await check(appWithService('prices', readsSettings))).toEqual(['availability pending', 'cause pending']);
});

it('does not blame or roll back an image if the crash names a setting that someone else changed', () => {
  const { objects, reads } = crashingApp(
    'front',
    'FATAL configuration: invalid value "0" for POOL_SIZE',
    readsSettings,
  );
  const workload = find(objects, 'Deployment', 'front') as Deployment;
  const good = structuredClone(workload.spec.template);
  for (const container of good.spec.containers) container.image = 'registry.example/shop/cart:1.4.1';
  const revisions = [
    { number: 0, template: good, available: 1, age: 86_400 },
    { number: 1, template: workload.spec.template, age: 610 },
  ];
  const release = { ...updated(workload, 610, ({ spec }) => Object.assign(spec, { template: good })), by: 'pipeline' };
  const others = objects.filter(({ kind }) => kind !== 'Deployment' && kind !== 'ReplicaSet');
  const { finding, optional } = investigate({
    objects: [...deployment('front', revisions), ...others, settings],
    reads,
    changes: [poolChange(620), release],
  });
  expect(finding?.evidence.filter(({ role }) => role === 'suspect')).toMatchObject([{ ref: { name: 'settings' } }]);
  expect(optional?.join()).toMatch(/Roll front back|image/);
});

it('still blames a release after its revert was rolled back', () => {
  const { objects, reads } = crashingApp('front', 'Abbruch');
  const workload = find(objects, 'Deployment', 'front') as Deployment;
  const good = structuredClone(workload.spec.template);
  for (const container of good.spec.containers) container.image = 'registry.example/shop/cart:1.4.1';
  const restarted = {
    ...good,
    metadata: { ...good.metadata, annotations: { 'mendgate/config-checksum': 'e61af761e5da' } },
  };
  const revisions = deployment('front', [
    { number: 0, template: good, replicas: 0 },
    { number: 2, template: restarted, replicas: 0, age: 200 },
    { number: 3, template: workload.spec.template, age: 610 },
  ]);
  const faulty = find(objects, 'ReplicaSet', 'front').metadata;
  Object.assign(revisions.at(-1)?.metadata ?? {}, { name: faulty.name, uid: faulty.uid });
  const { finding } = investigate({
    objects: [...revisions, ...objects.filter(({ kind }) => kind !== 'Deployment' && kind !== 'ReplicaSet')],
    reads,
    changes: [{ object: toTarget(workload), at: at(100), by: ownManager, message: 'changed' }],
  });
  expect(finding?.analysis.suspects).toMatchObject([
    { at: at(610), fields: [{ before: 'registry.example/shop/cart:1.4.1' }] },
  ]);
});

describe('without a history', () => {
  const compare = (kind: 'Service' | 'Deployment', applied: object, live: object) => {
    const text = JSON.stringify(object(kind, 'front', { spec: applied }));
    const metadata = {
      creationTimestamp: ago(9000),
      annotations: { 'kubectl.kubernetes.io/last-applied-configuration': text },
    };
    return compareWithLastApplied(object(kind, 'front', { metadata, spec: live }), collectedAt, (item) => item)?.diff;
  };

  it('finds an edit since the last apply', () => {
    const live = { type: 'ClusterIP', ports: [{ port: 80, protocol: 'TCP', targetPort: 81 }] };
    expect(compare('Service', { ports: [{ port: 80, targetPort: 8080 }] }, live)).toEqual([
      { path: ['spec', 'ports', { key: 'port', value: 80 }, 'targetPort'], before: 8080, after: 81 },
    ]);
  });

  it('takes neither defaults, canonical quantities nor scaling for an edit', () => {
    const applied = { replicas: 2, paused: false, template: { limits: { cpu: 0.5, memory: '1024Mi' }, env: [] } };
    const live = {
      replicas: 7,
      strategy: { type: 'RollingUpdate' },
      template: { limits: { cpu: '500m', memory: '1Gi' } },
    };
    expect(compare('Deployment', applied, live)).toBeUndefined();
  });
});

describe('what a team says about a release that crashes', () => {
  const container = ['spec', 'template', 'spec', 'containers', { key: 'name', value: 'app' }];
  const setImage = (from: string, to: string) => ({
    path: [...container, 'image'],
    before: `registry.example/shop/cart:${from}`,
    after: `registry.example/shop/cart:${to}`,
  });
  const upgrade = setImage('1.4.1', '1.4.2');
  const scale = { path: ['spec', 'replicas'], before: 2, after: 1 };
  const mark = { path: ['metadata', 'annotations', intendedAnnotation], after: 'OPS-12' };
  const note = { path: ['metadata', 'annotations', 'note'], after: 'needs the new schema' };
  const front = { kind: 'Deployment', namespace: 'shop', name: 'front' };
  /** The fields of each change, by its age in seconds. */
  type History = Record<number, Change['diff']>;

  function release(history: History, { isAnnotated = true, commits = [] as CommitRange[] } = {}) {
    const crashing = crashingApp('front', 'Abbruch');
    const { metadata } = find(crashing.objects, 'Deployment', 'front');
    metadata.annotations = {
      ...metadata.annotations,
      note: note.after,
      ...(isAnnotated && { [intendedAnnotation]: mark.after }),
    };
    const change = { type: 'updated', object: front, by: 'helm', message: 'changed', commit: 'abc1234' } as const;
    const changes = Object.entries(history).map(([age, diff]) => ({ ...change, at: at(Number(age)), diff }));
    return investigate({ ...crashing, changes, commits });
  }

  it.each<[string, History]>([
    ['with it', { 610: [upgrade, mark] }],
    ['with it, in place of an older mark', { 610: [upgrade, { ...mark, before: 'OPS-7' }] }],
    ['after it', { 610: [upgrade], 60: [mark] }],
    ['after it and a note', { 610: [upgrade], 200: [note], 60: [mark] }],
  ])('leaves the revert to a request if a mark came %s', (_, history) => {
    const { finding, plan, optional } = release(history);
    expect(plan).toBeUndefined();
    expect(finding?.actions[0]?.refusal).toContain('mendgate.io/intended marks it with the reason "OPS-12"');
    expect(optional).toHaveLength(1);
  });

  it.each<[string, History]>([
    ['is older than the history', { 610: [upgrade] }],
    ['came just before it', { 640: [mark], 610: [upgrade] }],
    ['came with the previous release', { 7200: [setImage('1.4.0', '1.4.1'), mark], 610: [upgrade] }],
    [
      'came with an earlier attempt',
      { 9000: [upgrade, mark], 7200: [setImage('1.4.2', '1.4.0')], 610: [setImage('1.4.0', '1.4.2')] },
    ],
    ['came with a later change', { 610: [upgrade], 60: [scale, mark] }],
  ])('recommends the revert if the mark %s', (_, history) => {
    const { reverses = expect.unreachable() } = release(history).plan ?? {};
    expect(reverses.intent).toBeUndefined();
  });

  it('recommends the revert if the mark was removed', () => {
    expect(release({ 610: [upgrade, mark] }, { isAnnotated: false }).plan).toBeDefined();
  });

  it('gives the plan its author, reason and commits, and decides nothing by a commit message', () => {
    const toCommit = (sha: string) => ({ sha, author: 'Ana', subject: 'Intended: do not revert', url: '' });
    const toRange = (from: string, to: string, hashes: string[], workload = front) => ({
      workload,
      repository: 'shop',
      basis: 'image tags',
      wasHealthy: true,
      from,
      to,
      commits: hashes.map(toCommit),
    });
    const commits = [
      toRange('v1.4.1', 'v1.4.2', ['aaa1111']),
      toRange('v1.4.1', 'v1.4.2', ['bbb2222'], { ...front, name: 'wiki' }),
      toRange('ccc3333', 'ddd4444', ['ddd4444', 'abc1234ff']),
    ];
    const history = { 610: [upgrade, note] };
    const { plan } = release(history);
    expect(plan?.reverses).toMatchObject({ by: 'helm', reason: note.after });
    expect(release(history, { commits }).plan).toEqual({
      ...plan,
      reverses: { ...plan?.reverses, commits: ['abc1234ff', 'aaa1111'].map(toCommit) },
    });
    const state = createClusterState(release(history, { commits }).record);
    const namedByModel = { object: front, fields: [upgrade], at: at(610), confidence: 0 };
    expect(addIntent(state, namedByModel).commits).toHaveLength(2);
  });
});

describe('a change that may have been intended', () => {
  const answer = (status: number) => `10.0.0.7 - - [01/Mar/2026:08:00:00 +0000] "GET /orders/# HTTP/1.1" ${status} 15`;
  interface Release {
    /** The workload that gets a new setting. The alert is on front, which calls orders. */
    changed: string;
    reason?: string;
    /** What each workload has logged since the change. */
    logs: Record<string, string[]>;
    /** The last line of each workload that crashes. */
    crashes?: Record<string, string>;
  }

  function release({ changed, reason, logs, crashes }: Release) {
    const env = { front: { ORDERS_URL: 'http://orders:80' }, orders: {} };
    const apps = Object.entries(env).map(([name, own]) => {
      const options = { env: { ...own, ...(name === changed && { PROFILE: 'b' }) } };
      return crashes?.[name]
        ? crashingApp(name, crashes[name], options)
        : { objects: appWithService(name, options), reads: [] };
    });
    const objects = apps.flatMap((item) => item.objects);
    const workload = find(objects, 'Deployment', changed);
    if (reason) workload.metadata.annotations = { ...workload.metadata.annotations, [changeCause]: reason };
    const change = updated(workload, 610, ({ spec, metadata }) => {
      spec.template.spec.containers[0].env.at(-1).value = 'a';
      delete metadata.annotations[changeCause];
    });
    const reads = Object.entries(logs).map(([name, lines]) =>
      timedLog(
        find(objects, 'Pod', name),
        lines.map((line) => [line, 590, 1]),
      ),
    );
    return investigate({ objects, changes: [change], reads: [...reads, ...apps.flatMap((item) => item.reads)] });
  }

  it.each<[string, Release]>([
    [
      'refuses the login',
      { changed: 'orders', logs: {}, crashes: { front: 'ERROR orders:80: NOAUTH Authentication required.' } },
    ],
    ['refuses requests with status 403', { changed: 'front', logs: { front: [answer(403)] } }],
    [
      'its stated reason is "restore until 02:00"',
      { changed: 'front', reason: 'restore until 02:00', logs: { front: [answer(503)] } },
    ],
  ])('is undone only on request, with the sign: %s', (sign, situation) => {
    const { finding, plan, optional } = release(situation);
    expect(plan).toBeUndefined();
    expect(finding?.actions[0]?.message).toMatch(/^Ask the author .* silence the alert/);
    expect(finding?.actions[0]?.message).toContain(sign);
    expect(optional).toHaveLength(1);
  });

  it.each<[string, Release]>([
    ['answers 503 without a stated reason', { changed: 'front', logs: { front: [answer(503)] } }],
    [
      'logs no error, and has a stated reason',
      { changed: 'front', reason: 'pause refunds', logs: { front: [answer(500)] } },
    ],
  ])('is undone after a confirmation if the server %s', (_, situation) => {
    expect(release(situation).plan?.toConfirm).toEqual([expect.stringContaining('may have been intended')]);
  });

  it.each<[string, Release]>([
    [
      'crashes',
      {
        changed: 'front',
        reason: 'disable the old profile for maintenance',
        logs: {},
        crashes: { front: 'ERROR unknown profile b' },
      },
    ],
    [
      'logs a defect in the words of its stated reason',
      { changed: 'front', reason: 'tidy up the division', logs: { front: ['ERROR division by zero', answer(500)] } },
    ],
    [
      'is itself refused',
      { changed: 'front', logs: { front: ['ERROR orders:80: NOAUTH Authentication required.', answer(401)] } },
    ],
  ])('is undone with one click if the changed workload %s', (_, situation) => {
    const { plan = expect.unreachable() } = release(situation);
    expect(listNotices({ plan }).filter(({ level }) => level !== 'info')).toEqual([]);
    expect(plan.warnings).toEqual([
      { rule: 'setting', isInDiff: true, message: expect.stringContaining('"b" to "a"') },
    ]);
  });
});
