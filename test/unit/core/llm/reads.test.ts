// @module-tag slow
import { describe, expect, test } from 'vitest';
import type { Change } from '../../../../src/contracts/changes/change.ts';
import { Kind } from '../../../../src/contracts/kubernetes/core.ts';
import { maxEvidenceLength } from '../../../../src/core/llm/investigation/context.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { collectedAt } from '../../../support/builders/objects.ts';
import { openReads } from '../../../support/llm/reads-fixture.ts';
import {
  at,
  buildApp,
  buildEvent,
  buildObject,
  canary,
  listShopProjects,
  loadShopCluster,
  type ShopOptions,
} from '../../../support/llm/shop-cluster.ts';
import { cart } from '../diagnosis/causes/examples/cart.ts';
import { createFakeCluster } from '../diagnosis/scenarios/fake-cluster.ts';

const projects = listShopProjects('prod');
const ownership = { projects, cluster: 'prod', project: 'SHOP' };
const open = async (shop: ShopOptions = {}, options: Partial<Parameters<typeof openReads>[0]> = {}) =>
  openReads({ cluster: await loadShopCluster(shop), at, ownership, ...options });

describe('scope', () => {
  const dnsFailure = 'ERROR dial tcp: lookup api on 10.96.0.10:53: read udp 10.1.0.4:4011->10.96.0.10:53: i/o timeout';
  const logs = { 'shop/web': Array(5).fill(dnsFailure).join('\n') };
  const member = { roles: ['viewer'], projects: ['SHOP'] };
  const withoutShop = projects.slice(1);

  const all = ['shop', 'data', 'payroll', 'archive', 'kube-system'];

  test.each([
    ["all of the incident's project", ownership, ['shop', 'data', 'archive']],
    [
      'no namespace of a project if the incident has none',
      { projects: withoutShop, cluster: 'prod' },
      all.filter((name) => name !== 'payroll'),
    ],
    ['the whole cluster if there are no projects', { projects: [] }, all],
    ["a member's own namespaces", { ...ownership, user: member }, ['shop', 'data', 'archive']],
    ['an unowned namespace for its incident', { ...ownership, projects: withoutShop }, ['shop']],
    ['no unowned namespace for a member', { ...ownership, projects: withoutShop, user: member }, []],
    ['nothing that was given to another project', { ...ownership, project: 'HR' }, ['payroll']],
  ])('includes %s, whatever a log names', async (_, owner, expected) => {
    const { run, context } = await open({ logs }, { ownership: owner });
    expect(context.subject.clusterState.calledNamespaces).toContain('kube-system');
    const readable = [];
    for (const namespace of all)
      if ((await run('objects', { kind: 'Pod', namespace })).includes(`pod/${namespace}/`)) readable.push(namespace);
    expect(readable).toEqual(expected);
  });

  test.each([
    ['a namespace', undefined],
    ['no namespace', {}],
  ])('hides other projects from every tool and the overview of an incident with %s', async (_, incident) => {
    const owners = projects.map((project) => ({ ...project, scopes: project.scopes.slice(0, 2) }));
    const { run, getOverview } = await open(
      { logs },
      { ownership: { ...ownership, projects: owners }, ...(incident && { incident }) },
    );
    const texts = Object.entries(await getOverview()).flat();
    texts.push(await run('changes', { namespace: '*' }), await run('events', { namespace: '*' }));
    for (const kind of [...Kind.options, 'Queue']) texts.push(await run('objects', { kind, namespace: '*' }));
    for (const namespace of [undefined, 'shop', 'payroll', 'archive']) {
      for (const kind of [...Kind.options, 'Secret', 'ClusterSecret', 'Queue', 'Tenant', 'ClusterRoleBinding'])
        for (const options of [{}, { fields: ['status', 'spec', 'stringData'] }, { name: 'payroll' }])
          texts.push(await run('objects', { kind, namespace, ...options }));
      for (const type of ['metrics', 'calls']) texts.push(await run('metrics', { type, namespace }));
      texts.push(await run('changes', { namespace }), await run('logs', { namespace, name: 'ledger' }));
      texts.push(await run('logs', { namespace, filter: 'a' }), await run('objects', { kind: 'Endpoints', namespace }));
    }
    expect(texts.filter((text) => text.includes(canary))).toEqual([]);
    expect(texts.join()).toMatch(/node\/node-1.*persistentvolume\/db-disk/s);
  });

  test('shows the owner of a cluster the objects that name no other project', async () => {
    const scopes = [{ cluster: 'prod' }];
    const owners = projects.map((project) => (project.id === 'SHOP' ? { ...project, scopes } : project));
    const { run } = await open({}, { ownership: { ...ownership, projects: owners } });
    expect(await run('objects', { kind: 'Tenant' })).toContain(`tenant.example.com/${canary}`);
    expect(await run('objects', { kind: 'ClusterRoleBinding' })).toBe('(no results)');
  });

  test('reads the present state for a question, and otherwise what the rules saw', async () => {
    const cluster = await loadShopCluster();
    const [recorded, live] = [await openReads({ cluster, at }), await openReads({ cluster, at, now: at })];
    Object.assign(cluster, await loadShopCluster({ objects: buildApp('shop/new') }));
    expect(await recorded.run('objects', { kind: 'Pod' })).not.toContain('pod/shop/new');
    expect(await live.run('objects', { kind: 'Pod' })).toContain('pod/shop/new');
  });
});

describe('objects', async () => {
  const spec = { partitions: 12, password: 'Zx81kQp0vT7w', options: { signer: 'k9Qw7zXr2mLp0vB4nT8c' } };
  const { run } = await open({
    objects: [
      buildObject('Queue example.com/v1', 'shop/orders', { spec }),
      buildObject('Service serving.knative.dev/v1', 'shop/thumbnails'),
      buildEvent('shop/web-7d9f-p0', 'secret "web-tls" not found'),
    ],
  });

  test.each(['Queue', 'queues', 'queue.example.com'])(
    'reads a custom resource as %s, without secrets',
    async (kind) => {
      const text = await run('objects', { kind, name: 'orders' });
      expect(text).toContain('"partitions":12');
      expect(text).not.toMatch(/Zx81kQp0vT7w|k9Qw7zXr2mLp0vB4nT8c/);
      expect(await run('objects', { kind, filter: 'Zx81k' })).toBe('(no results)');
    },
  );

  const token = 'k9Qw7zXr2mLp0vB4nT8c';
  test.each([
    ['a field of any name', { spec: { upstream: [{ signer: token }] } }],
    ['a top-level field', { signer: token }],
    ['a nested text', { spec: { values: `relay:\n  signer: ${token}\n` } }],
    ['JSON in a text', { spec: { values: JSON.stringify({ relay: { signer: token } }) } }],
    ['an address', { spec: { broker: 'amqp://app:marmalade@rabbit:5672' } }],
    ['an annotation', { metadata: { annotations: { signer: token } } }],
    ['its status', { status: { issued: 'a3f9c27be81d4056a3f9c27be81d4056' } }],
    ['a condition', { status: { conditions: [{ message: `login with ${token} failed` }] } }],
    ['a Secret that it embeds', { spec: { manifest: { kind: 'Secret', stringData: { word: 'marmalade' } } } }],
    ['the text of a Secret', { spec: { manifest: 'kind: Secret\nstringData:\n  word: marmalade' } }],
  ])('masks a credential in %s of a custom resource', async (_, fields) => {
    const { run } = await open({ objects: [buildObject('Relay example.com/v1', 'shop/mail', fields)] });
    const text = await run('objects', { kind: 'Relay', name: 'mail' });
    expect(text).toMatch(/secret:\w+/);
    expect(text).not.toMatch(/k9Qw7z|marmalade|a3f9c27b/);
  });

  test('shows every field of a custom resource, and only the references of one that is named after credentials', async () => {
    const spec = {
      images: ['web'],
      refreshInterval: '1h',
      data: [{ word: 'marmalade', remoteRef: { key: 'shop/db' } }],
    };
    const objects = ['Relay', 'ExternalSecret'].map((kind) =>
      buildObject(`${kind} example.com/v1`, 'shop/db', { spec }),
    );
    const { run } = await open({ objects });
    expect(await run('objects', { kind: 'Relay', name: 'db' })).toContain(JSON.stringify(spec));
    expect(await run('objects', { kind: 'ExternalSecret', name: 'db' })).toMatch(
      /"refreshInterval":"1h","data":\[\{"word":"secret:\w+","remoteRef":\{"key":"shop\/db"\}/,
    );
  });

  test('tells kinds of the same name apart, and lists the custom kinds if one is unknown', async () => {
    expect(await run('objects', { kind: 'Service.serving.knative.dev' })).toMatch(
      /^service.serving.knative.dev\/shop\/thumbnails[^\n]*$/,
    );
    expect(await run('objects', { kind: 'Topic' })).toMatch(/example\.com: Queue/);
  });

  test.each(['Secret', 'secrets', 'SECRETS.v1'])('lists only the names that refer to a %s', async (kind) => {
    const text = await run('objects', { kind, name: 'web-token' });
    expect(text).toMatch(/web-tls: an event.*web-token \(keys token\): used by a ready pod, named in deployment/s);
    expect(text).not.toContain(canary);
  });

  test.each([{ kind: 'pods/proxy' }, { kind: 'Pod', name: '../secrets/web-token' }, { kind: 'Pod', namespace: '..' }])(
    'rejects the path in %j',
    (input) => expect(run('objects', input)).rejects.toThrow(),
  );

  test.each([
    [{ kind: 'ConfigMap', name: 'web', fields: ['data.app.conf'] }, /^data.app.conf: \|\ntimeout = 5\n/],
    [
      { kind: 'Deployment', name: 'web', fields: ['spec.template.spec.containers[app].env[0].value'] },
      /"http:\/\/api:80"$/,
    ],
    [{ kind: 'Service', fields: ['spec.ports.targetPort', 'spec.none'] }, /^service\/shop\/api \[8080\] not set\n/],
    [{ kind: 'Pod', labels: 'app=api' }, /^pod\/shop\/api-7d9f-p0 Running[^\n]* labels app=api$/],
    [{ kind: 'Endpoints', name: 'api' }, /^endpointslice\/shop\/api-1 [^\n]*api-7d9f-p0[^\n]*$/],
    [{ kind: 'Secret', filter: 'billing' }, /^billing-keys: [^\n]*$/],
  ])('selects %j', async (input, expected) => expect(await run('objects', input)).toMatch(expected));
});

test('shows the values that changed since an earlier revision', async () => {
  const env = (value: string) => ({
    container: {
      env: [
        { name: 'TZ', value: 'UTC' },
        { name: 'MODE', value },
      ],
    },
  });
  const cluster = createFakeCluster({ fixtures: cart({}, { ...env('safe'), change: env('fast') }) }) as Cluster;
  const { run } = await openReads({ cluster, at: collectedAt, incident: { namespace: 'shop', workload: 'cart' } });
  const text = await run('objects', { kind: 'Deployment', namespace: 'shop', name: 'cart' });
  expect(text.split('changed since then:\n')[1]?.split('\n')).toEqual([
    '  spec.containers[app].env[MODE].value was "safe"',
    '  spec.containers[app].env[MODE].value is "fast"',
  ]);
});

describe('logs', () => {
  const repeat = (count: number, toLine: (index: number) => string) =>
    Array.from({ length: count }, (_, i) => toLine(i));
  const toWord = (index: number) => index.toString(10).replace(/\d/g, (digit) => 'abcdefghij'[Number(digit)] ?? '');

  test.each([
    [
      'access logs',
      (i: number) => `10.0.0.${i % 200} - - "GET /items/${i} HTTP/1.1" 200 ${i}`,
      '10.0.0.1 - - "GET /items/7 HTTP/1.1" 502 0',
    ],
    ['JSON', (i: number) => `{"level":"info","msg":"job ${i} done"}`, '{"level":"error","msg":"lease lost"}'],
    ['lines that all differ', (i: number) => `indexed the category ${toWord(i)} for search`, 'cannot open /data/index'],
  ])('keeps one error among %s', async (_, toLine, error) => {
    const log = [...repeat(200, toLine), error, ...repeat(250, (i) => toLine(i + 200))].join('\n');
    const text = await (await open({ logs: { 'shop/web': log } })).run('logs', { name: 'web' });
    expect(text).toContain(error);
    expect(text).toContain(toLine(449));
    expect(text.length).toBeLessThan(6500);
  });

  const javaFrames = (name: string) => repeat(30, (i) => `\tat ${name}.${toWord(i)}.Handler.invoke(Handler.java:${i})`);
  const pythonFrames = repeat(
    30,
    (i) => `  File "/venv/site-packages/${toWord(i)}/core.py", line 1, in run\n    next()`,
  );
  test.each([
    [
      ['ERROR request failed', 'java.sql.SQLException: pool is empty', ...javaFrames('org.hibernate')],
      '\tat com.acme.Orders.list(Orders.java:41)',
      javaFrames('org.springframework'),
    ],
    [
      ['Traceback (most recent call last):', ...pythonFrames],
      '  File "/app/orders.py", line 41, in list\n    pool.get()',
      [...pythonFrames, 'TimeoutError: pool is empty'],
    ],
  ])("keeps the message and the application's frame of a long stack trace: %#", async (above, frame, below) => {
    const trace = [...above, frame, ...below].map((line, index) =>
      index === 0 ? `2026-03-01 07:59:00 ${line}` : line,
    );
    const { getOverview } = await open({ logs: { 'shop/web': [...trace, ...trace].join('\n') } });
    const text = (await getOverview())['logs of pod/shop/web-*'];
    expect(text).toContain(frame);
    expect(text).toContain('pool is empty');
  });

  test('keeps a repeated warning among many different errors, and repeats no template while one is missing', async () => {
    const errors = (from: number) => repeat(60, (i) => `ERROR cannot index the category ${toWord(from + i)}`);
    const warnings = repeat(50, (i) => `WARNING user "${toWord(i)}" waited too long for the pool`);
    const { getOverview } = await open({ logs: { 'data/db': [...errors(0), ...warnings, ...errors(60)].join('\n') } });
    const text = (await getOverview())['logs of pod/data/db-7d9f-p0 app'];
    expect(text?.match(/WARNING.*/g)).toEqual(['WARNING user "ej" waited too long for the pool  [49 similar]']);
  });

  test('searches the pods of one workload, and says which pod differs and which logs exist', async () => {
    const logs = { 'shop/web-7d9f-p1': 'ok\nERROR disk is read-only', 'shop/web-admin': 'ERROR other workload' };
    const { run } = await open({ logs, objects: buildApp('shop/web-admin') });
    expect((await run('logs', { name: 'web', filter: 'error' })).split('\n')).toEqual([
      '2 pods. Logs exist for container app in 2. 2 of 2 requested.',
      expect.stringMatching(/Matches in what was read: 1\. 1 have no time/),
      '--- container app in 2 pods',
      'ERROR disk is read-only  [only web-7d9f-p1]',
    ]);
    expect(await run('logs', { name: 'web', previous: true })).toMatch(/no such log.*exist for container app/);
  });

  test('reads a limited number of logs of a large workload', async () => {
    const { run } = await open({ objects: buildApp('shop/large', { replicas: 60 }) });
    expect(await run('logs', { name: 'large', filter: 'error' })).toContain('20 of 60 requested');
  });

  test('finds the workloads that log a text, although a CronJob has more pods than are read', async () => {
    const logs = {
      'shop/billing': 'ok\nERROR pool exhausted',
      'shop/web-7d9f-p0': 'ERROR other',
      data: 'pool exhausted',
    };
    const runs = buildApp('shop/backup', { replicas: 60 })
      .filter(({ kind }) => kind === 'Pod')
      .map((pod, index) => {
        const owner = { kind: 'Job', name: `backup-${29_000_000 + index}`, uid: `${index}`, controller: true };
        return { ...pod, metadata: { ...pod.metadata, ownerReferences: [owner] } };
      });
    const { run } = await open({ logs, objects: runs });
    expect((await run('logs', { filter: 'pool exhausted' })).split('\n')).toEqual([
      '40 of 64 logs requested. Workloads that match: billing-7d9f',
      expect.stringContaining('Matches in what was read: 1.'),
      '--- billing-7d9f, container app in billing-7d9f-p0',
      'ERROR pool exhausted',
    ]);
    expect(await run('logs')).toBe('Set `name`, `filter` or both.');
  });

  test('limits the search of a large namespace, and names the workloads that it left out', async () => {
    const objects = repeat(40, (index) => `shop/app-${toWord(index)}`).flatMap((path) => buildApp(path));
    const log = repeat(500, (index) => `ERROR cannot index the category ${toWord(index)}`).join('\n');
    const text = await (await open({ objects, logs: { shop: log } })).run('logs', { filter: 'error' });
    expect(text).toMatch(/^40 of 44 logs requested.*\n3 workloads were not searched: \S+ billing\S* web\S*\n/);
    expect(text.length).toBeLessThan(7500);
  });

  test("starts with the alert's own query", async () => {
    const measures = [{ query: 'latency', threshold: { operator: '>' as const, value: 1 } }];
    const values = Array.from({ length: 240 }, (_, index): [number, number] => [15 * index, index < 200 ? 0.1 : 3]);
    const result = {
      source: 'metrics',
      rule: { origin: 'source' as const, measures, labels: {}, windowSeconds: 60 },
      series: [{ labels: {}, values }],
      violation: { from: '1970-01-01T00:50:00.000Z', to: '1970-01-01T00:59:45.000Z' },
    };
    const overview = await (await open({})).getOverview({ alertQueries: [{ alert: 'a', title: 'Slow', result }] });
    expect(overview['query of the alert Slow']).toMatch(
      /^metrics: latency\nIt alerts at > 1\.\nThe violation began by 1970-01-01 00:50:00 UTC\.\n\{\} 00:00:00=0.1 .* 00:59:45=3 \(no data after .*\)$/,
    );
  });

  test('withholds logs if `llm.sendLogs` is off', async () => {
    const logs = { shop: 'ERROR only in the log' };
    const { run, getOverview } = await open({ logs }, { sendLogs: false });
    expect(JSON.stringify([await getOverview(), await run('logs', { name: 'web' })])).not.toContain('only in the log');
  });

  test.each([
    ['charge failed card=4111 1111 1111 1111 cvv=737 for ada@example.org', /4111|737|ada@/],
    ['{"level":"error","pan":"5555555555554444","cvc":"9174","email":"bob@example.org"}', /5555|9174|bob@/],
    ['ERROR declined: creditCardNumber:"4432-8015-6152-0454" creditCardCvv:672', /4432|672/],
    ['ERROR invalid security code: 8452 from carol%40example.org', /8452|carol/],
    ["ERROR Payment(card_security_code='918', CVV2 = 4471)", /918|4471/],
  ])('masks the personal data in %s', async (line, personal) => {
    const { run, getOverview } = await open({ logs: { shop: line }, objects: [buildEvent('shop/web-7d9f-p0', line)] });
    const text = JSON.stringify([await getOverview(), await run('logs', { name: 'web' }), await run('events')]);
    expect(text).toContain(line.slice(0, 8).replaceAll('"', '\\"'));
    expect(text).not.toMatch(personal);
  });
});

test('lists changes with IDs, and shows the complete values of one', async () => {
  const [before, after] = ['long value '.repeat(30), 'short'];
  const object = { kind: 'ConfigMap', namespace: 'shop', name: 'web' };
  const change: Change = {
    at,
    object,
    type: 'updated',
    by: 'helm',
    message: '',
    diff: [{ path: ['data', 'A'], before, after }],
  };
  const { run } = await open({ signals: { changes: [change] } });
  const [, id] = /(change-\w+) \S+ configmap\/shop\/web: updated, by helm/.exec(await run('changes')) ?? [];
  expect(await run('changes', { id })).toContain(`data.A was "${before}", is "${after}"`);
});

test('a change of a Secret that a source reports has no values', async () => {
  const object = { kind: 'Secret', namespace: 'shop', name: 'db' };
  const change: Change = {
    at,
    object,
    type: 'updated',
    message: 'updated',
    diff: [{ path: ['data', 'A'], after: 'marmalade' }],
  };
  const text = await (await open({ signals: { changes: [change] } })).run('changes');
  expect(text).toContain('secret/shop/db');
  expect(text).not.toContain('data.A');
});

describe('overview', () => {
  test('has only the abnormal signals, counts healthy pods, and includes what is around the workload', async () => {
    const toSeries = (workload: string, current: number) =>
      Object.entries({ baseline: 20, current }).map(([window, value]) => ({
        name: 'request_latency_p90_milliseconds',
        labels: { namespace: 'shop', workload, window },
        value,
      }));
    const checks = [true, false].map((ok) => ({
      type: 'tcp' as const,
      target: { kind: 'Service', name: `${ok}` },
      ok,
    }));
    const { getOverview } = await open({
      objects: Array.from({ length: 80 }, (_, index) => buildApp(`shop/app${index}`, { replicas: 5 })).flat(),
      signals: { metrics: [...toSeries('billing', 21), ...toSeries('web', 900)], checks },
    });
    const overview = await getOverview();
    expect(Object.entries(overview).filter(([from]) => /^(abnormal|failed)/.test(from))).toEqual([
      ['abnormal metrics', expect.stringMatching(/^[^\n]*"web".*900 ms, 20 ms before$/)],
      ['failed checks', expect.stringMatching(/^[^\n]*"name":"false"[^\n]*$/)],
    ]);
    expect(overview).toMatchObject({
      'pod status': '405 of 405 pods are healthy',
      'dependency path': expect.stringMatching(
        /service\/shop\/api selector app=api, ports .*"port":80.*1 ready endpoints/,
      ),
      'deployment/shop/web': expect.stringContaining('http://api:80'),
      'configmap/shop/web': expect.stringContaining('proxy_pass'),
      'logs of pod/shop/web-*': expect.stringContaining('listening'),
      'logs without further errors': expect.stringContaining('logs of pod/data/db-7d9f-p0 app'),
    });
  });

  test('includes a running Job and a client that has just started', async () => {
    const creationTimestamp = '2026-03-01T07:55:00Z';
    const client = buildApp('shop/crawler', { container: { env: [{ name: 'URL', value: 'http://api:80' }] } }).map(
      (object) => ({ ...object, metadata: { ...object.metadata, creationTimestamp } }),
    );
    const spec = { containers: [{ name: 'app', image: 'export:1' }] };
    const job = buildObject('Job batch/v1', 'shop/export', { spec: { template: { spec } }, status: { active: 1 } });
    const pod = buildObject('Pod', 'shop/export-x', {
      metadata: { ownerReferences: [{ kind: 'Job', name: 'export', uid: job.metadata.uid, controller: true }] },
      spec,
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
    });
    const overview = await (await open({ objects: [...client, job, pod] })).getOverview();
    expect(overview['running Jobs and recent starts']?.split('\n')).toEqual([
      expect.stringMatching(/^deployment\/shop\/crawler: started 5 ?m.* before .*calls service\/shop\/api$/),
      expect.stringMatching(/^job\/shop\/export: .*running pods: 1$/),
    ]);
    expect(overview['job/shop/export']).toContain('export:1');
  });

  test("follows the alert's Service to a workload of another name", async () => {
    const spec = { selector: { app: 'billing' }, ports: [{ port: 80, targetPort: 8080 }] };
    const incident = { namespace: 'shop', workload: 'invoices' };
    const { getOverview } = await open({ objects: [buildObject('Service', 'shop/invoices', { spec })] }, { incident });
    expect(await getOverview()).toHaveProperty(['deployment/shop/billing']);
  });

  test('includes a workload that rules have no finding for, and why its pod is not ready', async () => {
    const conditions = [{ type: 'Ready', status: 'False', reason: 'ReadinessGatesNotReady' }];
    const objects = buildApp('shop/mailer').map((object) =>
      object.kind === 'Pod'
        ? {
            ...object,
            metadata: { ...object.metadata, creationTimestamp: at },
            status: { phase: 'Running', conditions },
          }
        : object,
    );
    const { getOverview, context } = await open({ objects }, { incident: {} });
    expect(context.subject.diagnosis.starting).toMatchObject([{ object: { name: 'mailer' } }]);
    expect(await getOverview()).toMatchObject({
      'pod status': expect.stringContaining('not ready, ReadinessGatesNotReady'),
      'deployment/shop/mailer': expect.stringContaining('registry.example/shop/mailer'),
    });
  });

  test("has the alerting workload's spec and logs, however much else there is", async () => {
    const text = (word: string) => `${word} `.repeat(1000);
    const alertQueries = Array.from({ length: 40 }, (_, index) => {
      const rule = { origin: 'source' as const, measures: [{ query: text('up') }], labels: {}, windowSeconds: 60 };
      return { alert: `${index}`, title: text('Slow'), result: { source: 'metrics', rule, series: [] } };
    });
    const comments = Array.from({ length: 40 }, () => ({ by: 'ada', at, text: text('Look') }));
    const overview = await (await open()).getOverview({ alertQueries, comments, hint: text('DNS') });
    expect(Object.keys(overview)).toEqual(expect.arrayContaining(['deployment/shop/web', 'logs of pod/shop/web-*']));
    expect(Object.values(overview).join('').length).toBeLessThanOrEqual(maxEvidenceLength);
  });

  test('includes a workload on which something was observed, although no rule matches', async () => {
    const { context, getOverview } = await open();
    expect(await getOverview()).not.toHaveProperty(['deployment/shop/billing']);
    const resource = { kind: 'Deployment', namespace: 'shop', name: 'billing' };
    context.subject.diagnosis.observations = [{ type: 'check', resource, from: 'probe', message: 'it is slow' }];
    expect(await getOverview()).toHaveProperty(['deployment/shop/billing']);
  });

  test('lists an edit before newer changes of labels, and before the labels of its own release', async () => {
    const labels = [...'abcde'].map((key) => ({ path: ['metadata', 'labels', key], before: '1', after: '2' }));
    const update = (name: string, at: string, diff: Change['diff']): Change => {
      return { at, object: { kind: 'ConfigMap', namespace: 'shop', name }, type: 'updated', message: '', diff };
    };
    const edit = update('other', '2026-03-01T07:00:00.000Z', [...labels, { path: ['data', 'POOL'], after: '1' }]);
    const changes = [...Array.from({ length: 30 }, () => update('web', at, labels)), edit];
    const overview = await (await open({ signals: { changes } })).getOverview();
    expect(overview['recent changes']).toMatch(/^.*configmap\/shop\/other.*\n.*data\.POOL/);
  });

  test.each(['php://stderr', 'php://output', 'ext://sys.stdout', 'log://stderr'])(
    'does not take %s for a Service',
    async (target) => {
      const overview = await (await open({ settings: { LOG_TARGET: target } })).getOverview();
      expect(overview['dependency path']).not.toMatch(/std|output/);
    },
  );

  const earlier = 'warnings about pods that are healthy or gone';
  const minutesAgo = (minutes: number) => new Date(Date.parse(at) - minutes * 60_000).toISOString();
  const previousInstance = { involvedObject: { kind: 'Pod', name: 'web-7d9f-p0', uid: 'replaced' } };

  test.each([
    ['a pod that is not ready', 'mailer-7d9f-p0', 50, {}, 'warning events'],
    ['another kind', 'data', 50, { involvedObject: { kind: 'PersistentVolumeClaim', name: 'data' } }, 'warning events'],
    ['a healthy pod', 'web-7d9f-p0', 2, {}, earlier],
    ['a healthy pod', 'web-7d9f-p0', 20, {}, 'older warnings'],
    ['a healthy pod, which repeats,', 'web-7d9f-p0', 20, { series: { lastObservedTime: at } }, earlier],
    ["a replaced pod of the incident's workload", 'web-7d9f-gone', 50, {}, earlier],
    ["a replaced pod of the incident's workload", 'web-7d9f-gone', 90, {}, 'older warnings'],
    ['a replaced pod of the same name', 'web-7d9f-p0', 50, previousInstance, earlier],
    ['a replaced pod of another workload', 'billing-7d9f-gone', 20, {}, 'older warnings'],
  ])('places a warning about %s (%s) after %i minutes', async (_, pod, minutes, fields, expected) => {
    const mailer = buildApp('shop/mailer').map((object) =>
      object.kind === 'Pod' ? { ...object, status: { phase: 'Pending' } } : object,
    );
    const event = { ...buildEvent(`shop/${pod}`, 'it broke'), lastTimestamp: minutesAgo(minutes), ...fields };
    const overview = await (await open({ objects: [...mailer, event] })).getOverview();
    expect(Object.keys(overview).filter((from) => from.includes('warning'))).toEqual([expected]);
  });

  test('stays within its size if everything is long', async () => {
    const words = (seed: number) =>
      Array.from({ length: 3000 }, (_, i) => `error ${(i + seed).toString(26).replace(/\d/g, 'x')} failed`);
    const settings = Object.fromEntries([1, 2, 3, 4].map((seed) => [`file${seed}`, words(seed).join('\n')]));
    const objects = words(0)
      .slice(0, 200)
      .map((message, i) => buildEvent(`shop/job${i}-a`, message.repeat(30)));
    const { getOverview } = await open({ settings, objects, logs: { '': words(0).join('\n') } });
    expect(
      Object.entries(await getOverview())
        .flat()
        .join('').length,
    ).toBeLessThanOrEqual(maxEvidenceLength);
  });
});
