// @module-tag slow
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { loadSnapshot } from '../../../../src/adapters/snapshot/reader.ts';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import type { Change } from '../../../../src/contracts/changes/change.ts';
import type { Citation } from '../../../../src/contracts/knowledge/citation.ts';
import { describeCandidates, listShownCandidates } from '../../../../src/core/llm/fixes/candidates.ts';
import { investigate } from '../../../../src/core/llm/investigation/agent.ts';
import { maxEvidenceLength } from '../../../../src/core/llm/investigation/context.ts';
import { applyInvestigation } from '../../../../src/core/llm/investigation/findings.ts';
import { findOpinion } from '../../../../src/core/planning/opinions.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { openOfflineLlm } from '../../../../src/runtime/local/llm.ts';
import { diagnoseOffline, loadConfig, parseSuppliedAlerts } from '../../../../src/runtime/local/offline-diagnosis.ts';
import { answerWith, buildFinding, unknownError } from '../../../support/llm/agent-script.ts';
import { openReads } from '../../../support/llm/reads-fixture.ts';
import { type ScriptedRequest, startScriptedServer } from '../../../support/llm/scripted-server.ts';
import {
  at,
  buildApp,
  buildObject,
  canary,
  listShopProjects,
  loadShopCluster,
  type ShopOptions,
} from '../../../support/llm/shop-cluster.ts';
import { buildMetricStore } from '../../../support/llm/source-clients.ts';
import { observations } from '../../../support/llm/store-world.ts';
import { repoPath } from '../../../support/process/run-cli.ts';

/** 7,000 tokens of three characters. */
const maxRequestLength = 21_000;

async function startModel() {
  const model = await startScriptedServer([answerWith()]);
  onTestFinished(model.close);
  return model;
}

const getPrefix = (request?: ScriptedRequest): string => `${request?.system}${JSON.stringify(request?.body.tools)}`;

describe('the size', () => {
  interface Example {
    name: string;
    alert: object;
    cause: { terms: string[] };
    changes?: { replaces?: string }[];
  }
  const examples: Example[] = JSON.parse(readFileSync(repoPath('examples/incidents/incidents.json'), 'utf8'));

  test('stays within its limit for each example, which has its cause and the same instructions and tools', async () => {
    const { env, requests } = await startModel();
    for (const { name, alert, cause, changes = [] } of examples) {
      const bytes = new TextEncoder().encode(JSON.stringify({ alerts: [{ status: 'firing', ...alert }] }));
      const options = { plans: false, alerts: parseSuppliedAlerts({ source: 'alertmanager', bytes }), llmEnv: env };
      await diagnoseOffline({ snapshot: repoPath(`examples/incidents/${name}.tar.gz`) }, {}, options);
      const evidence = requests.at(-1)?.messages[0]?.text ?? '';
      expect(getPrefix(requests.at(-1)).length + evidence.length, name).toBeLessThanOrEqual(maxRequestLength);
      for (const term of [...cause.terms, ...changes.flatMap(({ replaces }) => replaces ?? [])])
        expect(evidence, name).toMatch(new RegExp(term, 'i'));
    }
    expect(requests).toHaveLength(examples.length);
    expect(new Set(requests.map(getPrefix)).size).toBe(1);
  });

  const recordings = [
    ...readdirSync(repoPath('test/fixtures/exports')).map((name) => `exports/${name}`),
    ...readdirSync(repoPath('test/fixtures/faults'))
      .filter((name) => name.startsWith('compound-') && name.endsWith('.tar.gz'))
      .map((name) => `faults/${name}`),
  ];
  test.each(recordings)('stays within its limit for %s', async (path) => {
    const { env, requests } = await startModel();
    await diagnoseOffline({ snapshot: repoPath(`test/fixtures/${path}`) }, {}, { plans: false, llmEnv: env });
    expect(requests[0]?.messages[0]?.text.length).toBeLessThanOrEqual(maxEvidenceLength);
  });

  test('leaves the evidence its room with a metric store, a database, a repository and address checks', async () => {
    const { env, requests } = await startModel();
    const { ports, close } = openOfflineLlm(loadConfig(undefined), env);
    onTestFinished(close);
    const shop = await loadShopCluster();
    const { subject } = (await openReads({ cluster: shop, at })).context;
    const addressProber = { origin: 'the Mendgate server' } as NonNullable<Cluster['addressProber']>;
    const database: EvidenceClient = { name: 'orders', type: 'postgres', readDatabase: () => expect.unreachable() };
    await investigate(ports, {
      tenant: 'test',
      incident: 'test',
      message: 'opening',
      subject,
      cluster: { ...shop, addressProber },
      sources: [buildMetricStore([]), database],
      code: [],
    });
    expect(requests[0]?.tools).toEqual(expect.arrayContaining(['metric_query', 'database', 'code', 'check_address']));
    expect(getPrefix(requests[0]).length + maxEvidenceLength).toBeLessThanOrEqual(maxRequestLength);
  });
});

const ownership = { projects: listShopProjects('prod'), cluster: 'prod', project: 'SHOP' };
const open = async (shop: ShopOptions = {}) => openReads({ cluster: await loadShopCluster(shop), at, ownership });
const minutesAgo = (minutes: number) => new Date(Date.parse(at) - minutes * 60_000).toISOString();
const alerts = [{ title: 'Errors', startedAt: minutesAgo(2), labels: {} } as Alert];

describe('the onset', () => {
  const buildCronJob = (path: string, minutes: number, command: string) =>
    buildObject('CronJob batch/v1', path, {
      spec: {
        schedule: '*/5 * * * *',
        jobTemplate: { spec: { template: { spec: { containers: [{ name: 'app', command: [command] }] } } } },
      },
      status: { lastScheduleTime: minutesAgo(minutes) },
    });

  test("has the Jobs that ran in the project's other namespaces, and the spec of a likely one", async () => {
    const objects = [
      buildCronJob('archive/purge', 3, 'purge-carts'),
      buildCronJob('archive/compact', 20, 'compact-files'),
      buildCronJob('archive/tune', 25, 'tune db.shop.svc'),
      buildCronJob('archive/nightly', 300, 'back-up'),
      buildCronJob(`payroll/${canary}`, 2, canary),
    ];
    const overview = await (await open({ objects })).getOverview({ alerts });
    expect(overview['other namespaces near the onset']?.match(/(?<=archive\/)\w+/g)).toEqual([
      'tune',
      'purge',
      'compact',
    ]);
    expect(overview['cronjob/archive/purge']).toContain('purge-carts');
    expect(overview['cronjob/archive/tune']).toContain('db.shop.svc');
    expect(JSON.stringify(overview)).not.toMatch(new RegExp(`compact-files|${canary}`));
  });

  test("puts the Jobs of the incident's namespace before closer ones that nothing links to it", async () => {
    const objects = [
      ...['a', 'b', 'c'].map((name) => buildCronJob(`archive/${name}`, 2, 'unrelated')),
      buildCronJob('shop/reindex', 15, 'rebuild-index'),
    ];
    const overview = await (await open({ objects })).getOverview({ alerts });
    expect(overview['Jobs near the onset']).toBe('cronjob/shop/reindex started at 07:45:00');
    expect(Object.keys(overview).filter((from) => from.startsWith('cronjob/'))).toEqual([
      'cronjob/shop/reindex',
      'cronjob/archive/a',
    ]);
  });

  test('does not say that no Job ran if the list of Jobs was cut', async () => {
    const shop = await loadShopCluster();
    const list: Cluster['list'] = (kind, namespace, options) => {
      if (kind === 'Job') options?.limit?.onCut();
      return shop.list(kind, namespace, options);
    };
    const overview = await (await openReads({ cluster: { ...shop, list }, at, ownership })).getOverview({ alerts });
    expect(overview['other namespaces near the onset']).toBe('Not all Jobs could be listed.');
  });

  test('has an object that was created or deleted on its own, and only counts those of an installation', async () => {
    const toChange = (kind: string, path: string, type: Change['type'], minutes: number): Change => {
      const [namespace, name = ''] = path.split('/');
      return { at: minutesAgo(minutes), object: { kind, namespace, name }, type, message: '' };
    };
    const changes = [
      toChange('NetworkPolicy', 'shop/lockdown', 'created', 3),
      toChange('Service', 'archive/files', 'deleted', 4),
      ...[...'abcdef'].map((name) => toChange('ConfigMap', `shop/installed-${name}`, 'created', 20)),
    ];
    const spec = { podSelector: {}, policyTypes: ['Egress'] };
    const objects = [buildObject('NetworkPolicy networking.k8s.io/v1', 'shop/lockdown', { spec })];
    const overview = await (await open({ objects, signals: { changes } })).getOverview({ alerts });
    expect(overview).toMatchObject({
      'recent changes': expect.stringMatching(/shop\/lockdown: created\n.*6 objects were created in shop/s),
      'networkpolicy/shop/lockdown': expect.stringContaining(JSON.stringify(spec)),
      'other namespaces near the onset': expect.stringContaining('service/archive/files: deleted'),
    });
  });
});

test('the version labels and checksums of a release are only counted, also by the tool', async () => {
  const label = { path: ['metadata', 'labels', 'helm.sh/chart'], before: 'shop-1', after: 'shop-2' };
  const checksum = { path: ['spec', 'template', 'metadata', 'annotations', 'checksum/env'], before: 'a', after: 'b' };
  const update = (kind: string, name: string, ...diff: NonNullable<Change['diff']>): Change => {
    return { at, object: { kind, namespace: 'shop', name }, type: 'updated', message: '', diff: [label, ...diff] };
  };
  const changes = [
    ...Array.from({ length: 80 }, (_, index) => update('Service', `other-${index}`)),
    { at, object: { kind: 'APIService', name: 'v1.apps' }, message: 'created' },
    update('Deployment', 'web', checksum, { path: ['spec', 'replicas'], before: 3, after: 2 }),
  ];
  const { getOverview, run } = await open({ signals: { changes } });
  for (const text of [(await getOverview())['recent changes'], await run('changes')])
    expect(text).toMatch(/^.*deployment\/shop\/web.*\n {2}spec.replicas changed from 3 to 2\n80 other updates.*$/);
  expect(await run('changes', { filter: 'other-7"' })).toContain('shop-2');
});

describe('what an error points to', () => {
  const log = (line: string) => ({ 'shop/web': Array(5).fill(`ERROR ${line}`).join('\n') });
  const rbac = (kind: string, path: string, fields: Record<string, unknown>) =>
    buildObject(`${kind} rbac.authorization.k8s.io/v1`, path, fields);
  const grant = (namespace: string, name: string) => [
    rbac('Role', `${namespace}/${name}`, { rules: [{ verbs: ['get'], resourceNames: [name] }] }),
    rbac('RoleBinding', `${namespace}/${name}`, {
      roleRef: { kind: 'Role', name },
      subjects: [{ kind: 'ServiceAccount', namespace, name: 'web' }],
    }),
  ];

  test('includes the named object and the Roles of a refused account, within the project', async () => {
    const objects = [
      ...grant('shop', 'old-prices'),
      ...grant('payroll', canary),
      buildObject('ConfigMap', 'shop/prices', { data: { tea: '3' } }),
    ];
    const users = 'User "system:serviceaccount:shop:web" or system:serviceaccount:payroll:web';
    const logs = log(`configmaps "prices" is forbidden: ${users} cannot get resource`);
    const overview = await (await open({ objects, logs })).getOverview();
    expect(overview['roles of serviceaccount/shop/web']).toContain('"resourceNames":["old-prices"]');
    expect(overview['configmap/shop/prices']).toContain('tea');
    expect(JSON.stringify(overview)).not.toContain(canary);
  });

  test('includes every policy that a refused pod must meet, and the refusal once', async () => {
    const events = ['bcdfg', 'hjklm'].map((suffix) =>
      buildObject('Event', `shop/web.${suffix}`, {
        type: 'Warning',
        reason: 'FailedCreate',
        message: `Error creating: pods "web-7d9f-${suffix}" is forbidden: not today`,
        lastTimestamp: at,
        involvedObject: { kind: 'ReplicaSet', namespace: 'shop', name: 'web-7d9f' },
      }),
    );
    const quota = buildObject('ResourceQuota', 'shop/team', { spec: { hard: { 'limits.cpu': '4' } } });
    const { getOverview, run } = await open({ objects: [...events, quota] });
    expect((await getOverview())['admission of pods in shop']).toMatch(/limits\.cpu.*\nThere is no LimitRange/);
    expect(await run('events')).toMatch(/^.*\[and 1 similar\]$/);
  });
});

test('a long error that the rules have cut is shown with more of what surrounds its failure', async () => {
  const line = (port: number) =>
    `ERROR client 10.0.0.1:${port} ${'while serving '.repeat(45)}table carts ${'called by main '.repeat(13)}was denied`;
  const logs = { 'shop/web': [4001, 4002, 4003, 4004, 4005].map(line).join('\n') };
  expect((await (await open({ logs })).getOverview())['logs of pod/shop/web-*']).toMatch(/table carts.*was denied/);
});

test("a dependency's new error brings its stack trace and its spec", async () => {
  const trace =
    'ERROR job failed\nTraceback (most recent call last):\n  File "/app/a.py", line 3\n    save(key)\nKeyError: 7';
  const overview = await (await open({ logs: { 'shop/api': Array(5).fill(trace).join('\n') } })).getOverview();
  expect(overview['logs of pod/shop/api-7d9f-p0 app']).toMatch(/save\(key\)\nKeyError/);
  expect(overview).toHaveProperty(['deployment/shop/api']);
});

test('a long file is shown where an error names a setting, exactly as it is', async () => {
  const filler = (from: number) => Array.from({ length: 100 }, (_, index) => `option_${from + index} = on`);
  const file = [...filler(0), '[pool]', '  max_idle_conns  =  2', ...filler(100)].join('\n');
  const logs = { 'shop/web': Array(5).fill('ERROR pool exhausted, max_idle_conns is reached').join('\n') };
  const text = (await (await open({ settings: { 'extra.conf': file }, logs })).getOverview())['configmap/shop/web'];
  expect(text).toContain('…\noption_98 = on\noption_99 = on\n[pool]\n  max_idle_conns  =  2\noption_100 = on\n');
  expect(text?.length).toBeLessThan(1000);
});

test("the linked runbook, the log of a workload that it names and the team's comments are included", async () => {
  const document = { id: 'web', title: 'Web fails', type: 'runbook', path: 'web.md' };
  const page = {
    id: 'K1',
    chunk: 'web',
    document,
    title: '',
    text: 'Pin the edition that importer approved.',
  } as Citation;
  const knowledge = { page, citations: [], planCitations: {}, similarFixes: [], solutions: [] };
  const comments = [{ by: 'ada', at, text: 'Do not restart web:\nit holds the sessions.' }];
  const logs = { 'shop/importer': 'approved edition 416\napproved edition 417' };
  const { getOverview } = await open({ objects: buildApp('shop/importer'), logs });
  expect(JSON.stringify(await getOverview())).not.toContain('edition 416');
  expect(await getOverview({ knowledge, comments })).toMatchObject({
    'runbook: Web fails': page.text,
    'logs of pod/shop/importer-7d9f-p0 app': logs['shop/importer'],
    "the team's comments, newest first": expect.stringContaining('ada: Do not restart web: it holds the sessions.'),
  });
});

test('a long passage is shown under its heading, around the words that matched', async () => {
  const document = { id: 'web', title: 'Web fails', type: 'runbook', path: 'web.md' };
  const text = `${'Some background.\n'.repeat(200)}Flush the sessions.`;
  const citations = [
    { id: 'K1', chunk: 'web', document, title: 'Never do this', text, matches: ['flush'] } as Citation,
  ];
  const { getOverview } = await open({ objects: buildApp('shop/importer') });
  const knowledge = { citations, planCitations: {}, similarFixes: [], solutions: [] };
  expect(await getOverview({ knowledge })).toMatchObject({
    'runbook: Web fails': expect.stringMatching(/^## Never do this\n.*Flush the sessions\.$/s),
  });
});

test('an error is shown once, and a healthy dependency shows only its errors', async () => {
  const logs = {
    'shop/web': Array(5).fill(`ERROR ${unknownError}`).join('\n'),
    'data/db': 'checkpoint complete\nready to accept connections',
  };
  const text = Object.values(await (await open({ logs })).getOverview()).join('\n');
  expect(text.split(unknownError)).toHaveLength(2);
  expect(text).not.toContain('checkpoint');
});

test('the scope says which tools have nothing', async () => {
  const { context, getOverview } = await open();
  Object.assign(context, { cluster: { ...context.cluster, signals: undefined } });
  expect((await getOverview()).scope).toMatch(/metrics has no data.*changes has nothing more.*no knowledge base/);
});

test('two candidates never have the same title, and an objection blocks only the one that it names', async () => {
  const snapshot = await loadSnapshot(repoPath('examples/incidents/two-faults.tar.gz'));
  const { subject } = (await openReads({ ...snapshot, incident: { namespace: 'media-20125' } })).context;
  const twins = listShownCandidates(subject).filter(({ plan }) => plan.title.includes('redis.conf'));
  expect(twins.map(({ plan }) => plan.title)).toEqual([twins[0]?.plan.title, twins[0]?.plan.title]);
  const titles = describeCandidates(subject).flatMap((line) => /^fix-.*?: (.*)/.exec(line)?.[1] ?? []);
  expect(new Set(titles).size).toBe(titles.length);

  for (const opposed of twins) {
    const objections = [{ candidate: opposed.id, reason: 'The other one is enough.' }];
    const object = { kind: 'Deployment', namespace: null, name: 'queue' };
    const finding = buildFinding({ observations }, { object, objections, plan: [] });
    const { diagnosis } = applyInvestigation(
      { status: 'answered', steps: [], observations, finding },
      subject,
      'decide',
    );
    const isOpposed = twins.map(
      ({ call }) => findOpinion(diagnosis.findings, call, call.target)?.verdict === 'opposed',
    );
    expect(isOpposed).toEqual(twins.map((twin) => twin === opposed));
  }
});
