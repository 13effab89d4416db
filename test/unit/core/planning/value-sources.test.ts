import { describe, expect, test } from 'vitest';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { ValueSource } from '../../../../src/contracts/remediation/value-source.ts';
import { isEvidentTypo } from '../../../../src/core/evidence/cluster/configuration/typos.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../src/core/planning/build-plan.ts';
import { describeSources } from '../../../../src/views/remediation/value-source.ts';
import { app, deployment, guardrails, podTemplate, target, toState } from '../../../support/builders/actions.ts';
import { configMap, object } from '../../../support/builders/network.ts';
import { ago, container, crashLoopStatus, service, waiting } from '../../../support/builders/objects.ts';
import {
  cart,
  crashing,
  env,
  killedByProbe,
  newImage,
  type PodState,
  pending,
  released,
} from '../diagnosis/causes/examples/cart.ts';
import { diagnoseExample } from '../diagnosis/causes/examples/example.ts';
import { type Fixture, type UnknownRecord, workloadFixtures } from '../diagnosis/scenarios/fixtures.ts';

/** Diagnoses fixtures, and builds the first executable fix of the first finding. */
async function diagnose(...fixtures: (Fixture | Fixture[])[]) {
  const result = await diagnoseExample({ cause: '', evidence: fixtures.flat() });
  const fix = result.suggestions.find(({ executable }) => executable);
  return { ...result, plan: fix && (await result.plan(fix.id)) };
}

test.each([
  ['setings', 'settings', true],
  ['orders-db-credentails', 'orders-db-credentials', true],
  ['log_level', 'LOG-LEVEL', true],
  ['postgras', 'postgres', true],
  ['gatewa', 'gateway', true],
  ['DB_HOST', 'DB_PORT', false],
  ['berths-eu-db', 'berths-us-db', false],
  ['api-v1', 'api-v2', false],
  ['api', 'api-v2', false],
  ['shard-1-2', 'shard-12', false],
  ['db-primary', 'db-replica', false],
  ['db-reader', 'db-leader', false],
  ['mysql', 'mssql', false],
  ['http', 'https', false],
  ['zone-a', 'zone-b', false],
  ['config', 'config-old', false],
])('%s as an evident typo of %s: %s', (written, intended, expected) => {
  expect(isEvidentTypo(written, intended)).toBe(expected);
});

test('parameters are named only if their sources differ', () => {
  expect(describeSources({})).toBeUndefined();
  expect(describeSources({ container: 'history', image: 'history' })).toBe("from this resource's own history");
  expect(describeSources({ container: 'state', image: 'human' })).toBe(
    "container: from this resource's current state; image: entered by a user",
  );
});

describe('the check of images, Secrets and identities', () => {
  const secret = (name: string) => app({ envFrom: [{ secretRef: { name } }] });
  const own = deployment(podTemplate(secret('billnig-db'), { serviceAccountName: 'cart' }));
  const billing = {
    ...deployment(podTemplate(secret('billing-db'))),
    metadata: { name: 'billing', namespace: 'shop', uid: 'b' },
  };
  const replaceSecret = { kind: 'Secret', name: 'billnig-db', to: 'billing-db' };
  function getRefusal(id: string, params: Record<string, Json>, source: ValueSource, ...others: KubeObject[]) {
    const analysis = createEmptyAnalysis(target, { id: 'any', title: 'Any' });
    const action = { id, params, source, risk: 'low' } as const;
    const result = buildPlan({
      analysis,
      action,
      cluster: toState(own, ...others),
      guardrails,
      chosenBy: 'submitter',
    });
    return 'refused' in result ? result.refused : undefined;
  }

  describe.each<[string, Record<string, Json>]>([
    ['workload.set-image', { container: 'app', image: 'registry.exampel/cart:2' }],
    ['workload.set-pull-secret', { name: 'pull' }],
    ['workload.set-service-account', { name: 'admin' }],
    ['workload.set-reference', { ...replaceSecret, to: 'orders-db' }],
  ])('%s', (id, params) => {
    test.each(['state', 'linked', 'calculation', 'estimate', 'default', 'typo'] as const)(
      'is refused with a value from %s',
      (source) => {
        expect(getRefusal(id, params, source)).toContain('is not from the history of cart');
      },
    );
    test('is accepted with a value from a human', () => expect(getRefusal(id, params, 'human')).toBeUndefined());
  });

  test("the correction of a typo is refused only if it is another workload's own", () => {
    expect(getRefusal('workload.set-reference', replaceSecret, 'typo')).toBeUndefined();
    expect(getRefusal('workload.set-reference', replaceSecret, 'typo', billing)).toContain('belongs to billing');
  });
});

describe('a missing reference', () => {
  const missing = (kind: string, name: string) => pending('CreateContainerConfigError', `${kind} "${name}" not found`);
  const from = (field: string, name: string) => ({ container: { envFrom: [{ [field]: { name } }] } });
  const key = {
    container: { env: [{ name: 'HOST', valueFrom: { configMapKeyRef: { name: 'db', key: 'DB_HOST' } } }] },
  };
  const settings = configMap('settings', { a: 'b' });

  test('is corrected if it is an evident typo', async () => {
    const { plan } = await diagnose(cart(missing('configmap', 'setings'), from('configMapRef', 'setings')), settings);
    expect(plan).toMatchObject({ sources: { to: 'typo' }, action: { params: { to: 'settings' } } });
  });

  test.each<[string, Fixture[]]>([
    [
      "another region's Secret",
      [
        ...cart(missing('secret', 'cart-eu-db'), from('secretRef', 'cart-eu-db')),
        ...workloadFixtures('shop/cart-us', from('secretRef', 'cart-us-db')),
      ],
    ],
    [
      'the ConfigMap of a workload with nearly its name',
      [
        ...cart(missing('configmap', 'cart-config'), from('configMapRef', 'cart-config')),
        ...workloadFixtures('shop/carts', from('configMapRef', 'carts-config')),
        configMap('carts-config', { a: 'b' }),
      ],
    ],
    [
      'the key for the port',
      [
        ...cart(pending('CreateContainerConfigError', "couldn't find key DB_HOST in ConfigMap shop/db"), key),
        configMap('db', { DB_PORT: '5432' }),
      ],
    ],
    [
      'a similar name, if a replica runs with it',
      [
        ...cart(missing('configmap', 'setings'), { ...from('configMapRef', 'setings'), hasReadyReplica: true }),
        settings,
      ],
    ],
  ])('is not replaced by %s', async (_, fixtures) => {
    const { causes, plan } = await diagnose(fixtures);
    expect([causes[0], plan]).toEqual(['pod.reference-missing', undefined]);
  });
});

test.each([
  'registry.example/mailroom/worker:latest',
  'private.example/mailroom/worker:latest',
  'private.example/payrol/worker:latest',
])('the image %s of a neighbor is neither proposed nor suggested', async (other) => {
  const image = 'private.example/payroll/worker:latest';
  const error = `failed to pull and unpack image "${image}": failed to authorize: 401 Unauthorized`;
  const { suggestions, plan } = await diagnose(
    cart(pending('ErrImagePull', error), { container: { image } }),
    workloadFixtures('shop/sorter', { container: { image: other } }),
  );
  expect(plan).toBeUndefined();
  expect(suggestions[0]).toMatchObject({ id: 'workload.set-pull-secret', inputs: [{ name: 'name' }] });
  expect(JSON.stringify(suggestions)).not.toContain(other);
});

describe('the first image of a workload cannot be pulled', () => {
  const notFound = 'not found';
  const noHost = 'dial tcp: lookup imags.example: no such host';
  const release = (prefix: string, tag = '5.1') => [`${prefix}/wash:${tag}`, `${prefix}/dry:${tag}`];
  const laundry = release('images.example/laundry');

  async function ask(image: string, error: string, others: readonly string[]) {
    const result = await diagnose(
      cart(pending('ErrImagePull', `failed to pull and unpack image "${image}": ${error}`), { container: { image } }),
      ...others.map((other, index) => workloadFixtures(`shop/other-${index}`, { container: { image: other } })),
    );
    expect(result.plan).toBeUndefined();
    return result.suggestions.find(({ id }) => id === 'workload.set-image')?.inputs?.[0];
  }

  test.each<[string, image: string, error: string, others: string[], suggestions: string[]]>([
    ['a wrong tag', 'images.example/laundry/fold:5.1b', notFound, laundry, ['images.example/laundry/fold:5.1']],
    ['a missing tag', 'images.example/laundry/fold', notFound, laundry, ['images.example/laundry/fold:5.1']],
    ['a wrong host', 'imags.example/laundry/fold:5.1', noHost, laundry, ['images.example/laundry/fold:5.1']],
    [
      'a wrong host and another tag',
      'imags.example/laundry/fold:6',
      noHost,
      laundry,
      ['images.example/laundry/fold:6', 'images.example/laundry/fold:5.1'],
    ],
    [
      'a wrong port',
      'images.example:500/fold:5.1',
      'connection refused',
      release('images.example:5000'),
      ['images.example:5000/fold:5.1'],
    ],
    ['a missing host', 'laundry/fold:5.1', '401 Unauthorized', laundry, ['images.example/laundry/fold:5.1']],
    [
      'a wrong host and a digest',
      'imags.example/laundry/fold@sha256:0a',
      noHost,
      [laundry[0] ?? '', 'images.example/laundry/dry:8'],
      ['images.example/laundry/fold@sha256:0a'],
    ],
    [
      'two releases',
      'images.example/laundry/fold:5.1b',
      notFound,
      [...release('images.example/laundry', '4'), ...laundry, 'images.example/laundry/iron:5.1', 'redis:7'],
      ['images.example/laundry/fold:5.1', 'images.example/laundry/fold:4'],
    ],
    [
      'siblings that share no tag',
      'images.example/laundry/fold:5.1b',
      notFound,
      ['images.example/laundry/wash:1', 'images.example/laundry/dry:2'],
      [],
    ],
    ['siblings with the same tag', 'images.example/laundry/fold:5.1', notFound, laundry, []],
    [
      'one image in two workloads',
      'imags.example/laundry/fold:5.1',
      noHost,
      ['images.example/laundry/wash:5.1', 'images.example/laundry/wash:5.1'],
      [],
    ],
    ['the images of another team', 'imags.example/laundry/fold:5.1', noHost, release('images.example/payroll'), []],
    ['Docker Official Images', 'imags.example/fold:5.1', noHost, ['redis:7', 'mongo:7'], []],
    [
      'a copy of the images elsewhere',
      'images.example/laundry/fold:6',
      notFound,
      [...release('other.example/laundry'), 'images.example/tools/proxy:1'],
      [],
    ],
    ['no siblings', 'imags.example/laundry/fold:5.1', noHost, [], []],
  ])('asks for one, given %s', async (_, image, error, others, suggestions) => {
    expect((await ask(image, error, others))?.suggestions).toEqual(suggestions);
  });

  test('names the source of a suggestion', async () => {
    expect((await ask('imags.example/laundry/fold:5.1', noHost, laundry))?.description).toContain(
      'other ready pods in the namespace, such as images.example/laundry/dry:5.1 and images.example/laundry/wash:5.1',
    );
  });

  test('asks for none if the registry that other pods came from is down', async () => {
    expect(await ask('images.example/laundry/fold:6', 'i/o timeout', laundry)).toBeUndefined();
  });
});

describe('a similar name', () => {
  const old = { creationTimestamp: ago(9000) };
  const running = (name: string, serviceName = name) => [
    ...workloadFixtures(`shop/${name}`),
    service(serviceName, name),
  ];
  const route = (name: string) => {
    const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }];
    return object('Ingress', 'shop', { metadata: old, spec: { rules: [{ http: { paths } }] } });
  };
  const scaler = (name: string, target: string) =>
    object('HorizontalPodAutoscaler', name, {
      metadata: old,
      spec: { maxReplicas: 5, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: target } },
    });

  test.each<[string, Fixture[], string]>([
    ['a backend without its suffix', [route('ledger-api'), ...running('ledger')], 'ledger'],
    ['a backend with another suffix', [route('tiles-http'), ...running('tiles-server')], 'tiles-server'],
    ['the remaining Service of a workload', [route('vault'), ...running('vault', 'vault-admin')], 'vault-admin'],
    ['a workload named like the HPA', [scaler('mailer', 'sender'), ...running('mailer')], 'mailer'],
    ['a workload named like the HPA without its suffix', [scaler('etl-hpa', 'etl-v1'), ...running('etl')], 'etl'],
    [
      'a workload whose name starts with that of a Service',
      [
        service('billing', 'billing', { selector: { app: 'billing', team: 'pay' } }),
        ...workloadFixtures('shop/billing-worker', { labels: { team: 'pay' } }),
      ],
      'billing-worker',
    ],
  ])('is only suggested: %s', async (_, fixtures, name) => {
    const { plan, suggestions } = await diagnose(fixtures);
    expect(plan).toBeUndefined();
    const suggested = suggestions.flatMap(({ inputs = [] }) => inputs.flatMap((input) => input.suggestions ?? []));
    expect(suggested).toEqual([expect.stringContaining(name)]);
  });

  test.each<[string, Fixture[], object]>([
    ['a backend', [route('legder'), ...running('ledger')], { service: 'ledger' }],
    ['a scale target', [scaler('main', 'mialer'), ...running('mailer')], { workload: 'mailer' }],
  ])('is used if %s is an evident typo', async (_, fixtures, params) => {
    expect((await diagnose(fixtures)).plan?.action.params).toMatchObject(params);
  });
});

describe('if two sides disagree', () => {
  const port = (containerPort: number, name = 'tcp') => ({
    ports: [{ name, containerPort }],
    readinessProbe: undefined,
  });
  const db = (selected: string) => service('db', selected, { ports: [{ port: 5432, targetPort: 'sql' }] });

  test.each(['db', 'postgres'])('a Service that selects the wrong pods gets those of %s back', async (name) => {
    const { plan, suggestions } = await diagnose(
      workloadFixtures('shop/web'),
      service('web'),
      workloadFixtures(`shop/${name}`, { container: port(5432, 'sql') }),
      db('web'),
    );
    expect(plan?.action).toMatchObject({ id: 'service.set-selector', params: { selector: { app: name } } });
    expect(suggestions.map(({ id }) => id)).not.toContain('service.set-port');
  });

  test('a Service that selects the pods of another Service is not adapted to them', async () => {
    const { causes, plan } = await diagnose(workloadFixtures('shop/web'), service('web'), db('web'));
    expect([causes[0], plan]).toEqual(['service.target-port-not-served', undefined]);
  });

  test.each([
    ['a database', 80, port(5432, 'pg'), undefined],
    ['another database', 3306, port(6379, 'resp'), undefined],
    ['monitoring', 80, port(9102, 'metrics'), undefined],
    ['the application', 80, port(3000, 'app'), 'service.set-port'],
    ['its own database', 5432, port(5432, 'pg'), 'service.set-port'],
  ])('traffic goes to the only port of the pods, that of %s, only if it fits', async (_, number, container, id) => {
    const site = service('site', 'store', { ports: [{ port: number, targetPort: 'main' }] });
    const { causes, plan } = await diagnose(workloadFixtures('shop/store', { container }), site);
    expect([causes[0], plan?.action.id]).toEqual(['service.target-port-not-served', id]);
  });

  test.each([
    ['renamed', port(5432)],
    ['replaced', port(6432, 'pool')],
  ])('a release that %s a port is undone', async (_, container) => {
    const { plan } = await diagnose(released('db', port(5432, 'sql'), { container }), db('db'));
    expect(plan).toMatchObject({ action: { id: 'change.revert' }, target: { name: 'db' } });
  });

  test.each([
    [60, 'service.set-port'],
    [80_000, 'workload.set-env'],
  ])('a Service that changed %d s ago and a client of 20 minutes ago lead to %s', async (age, id) => {
    const ledger = service('ledger', 'ledger', { ports: [{ port: 6380, targetPort: 'http' }] });
    const managedFields = [
      { manager: 'kubectl', operation: 'Update', time: ago(age), fieldsV1: { 'f:spec': { 'f:ports': {} } } },
    ];
    const metadata = { ...ledger.metadata, creationTimestamp: ago(90_000), managedFields };
    const client = cart(crashing('dial tcp ledger:6379: connect: connection refused'), {
      container: env({ LEDGER_ADDR: 'ledger:6379' }),
    });
    expect((await diagnose(client, workloadFixtures('shop/ledger'), { ...ledger, metadata })).plan?.action.id).toBe(id);
  });

  test('an address is not pointed at a namesake in another namespace', async () => {
    const client = cart(crashing('dial tcp: lookup db on 10.96.0.10:53: no such host'), {
      container: env({ DB_ADDR: 'db:80' }),
    });
    const { causes, plan } = await diagnose(client, workloadFixtures('prod/db'), service('db', 'db', {}, 'prod'));
    expect([causes[0], plan]).toEqual(['address.service-not-found', undefined]);
  });
});

test.each([
  ['', 'pod.probe-never-passed', undefined],
  ['Starting httpd\nApache/2.4 configured -- resuming normal operations', 'pod.probe-never-passed', undefined],
  ['Starting\nListening on port 80', 'pod.listen-address-mismatch', undefined],
  ['Loading timetable 14 of 90', 'pod.probe-too-aggressive', 'workload.set-probe'],
])('a startup probe that kills a container with the log %j is reported as %s', async (logs, cause, action) => {
  const fields = { ports: undefined, readinessProbe: undefined, startupProbe: { httpGet: { port: 9000 } } };
  const { causes, plan } = await diagnose(cart(killedByProbe(logs), { container: fields }));
  expect([causes, plan?.action.id]).toEqual([[cause], action]);
});

describe('a container that is OOM-killed', () => {
  const oomKill = (name: string) => crashLoopStatus(name, 137, 'OOMKilled');
  const state = (...others: UnknownRecord[]): PodState => ({
    status: { containerStatuses: [oomKill('app'), ...others] },
  });

  test.each([
    ['a new image', newImage, 'change.revert'],
    ['a new setting', { container: env({ KEEP_RESULTS: 'yes' }) }, 'change.revert'],
    ['a new argument', { container: { args: ['--cache=all'] } }, 'change.revert'],
    [
      'a new image with a lower limit',
      { container: { ...newImage.container, resources: { limits: { memory: '128Mi' } } } },
      'change.revert',
    ],
    ['an unrelated change', { spec: { terminationGracePeriodSeconds: 5 } }, 'workload.set-resources'],
  ])('after %s gets the right fix first', async (_, change, id) => {
    expect((await diagnose(cart(state(), { change, isOldPodGone: true }))).plan?.action.id).toBe(id);
  });

  test('has a less confident plan if the limit is an estimate than if it has worked before', async () => {
    const change = { container: { resources: { limits: { memory: '128Mi' } } } };
    expect((await diagnose(cart(state(), { change }))).plan).toMatchObject({
      isRestore: true,
      confidence: 0.92,
    });
    expect((await diagnose(cart(state()))).plan).toMatchObject({
      sources: { memoryLimit: 'estimate' },
      confidence: 0.72,
    });
  });

  test.each([
    ['cannot be pulled', waiting('shipper', 'ImagePullBackOff', 'Back-off pulling image "shipper:1"')],
    ['crashes', crashLoopStatus('shipper', 1, 'Error')],
    ['is OOM-killed too', oomKill('shipper')],
  ])('has a plan that names a second container that %s', async (_, status) => {
    const containers = [
      container({ env: [] }),
      container({ name: 'shipper', image: 'shipper:1', env: [], ports: undefined, readinessProbe: undefined }),
    ];
    const { causes, plan } = await diagnose(cart(state(status), { spec: { containers } }));
    expect(causes).toHaveLength(2);
    expect(plan?.otherFaults?.join(' ')).toContain('Its pods stay unready until container shipper is fixed too');
    expect(plan?.confidence).toBeLessThan(0.3);
  });

  test('has a plan that names a dependency that is down', async () => {
    const db = workloadFixtures('shop/db', {
      unhealthy: { 0: waiting('app', 'ImagePullBackOff', 'Back-off pulling image') },
    });
    const { plan } = await diagnose(cart(state(), { container: env({ DB_ADDR: 'db:80' }) }), db, service('db'));
    expect(plan?.otherFaults?.join(' ')).toContain('It depends on Deployment db, which also fails');
  });
});
