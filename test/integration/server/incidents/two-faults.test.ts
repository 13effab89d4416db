// @module-tag slow

import { describe, expect, test } from 'vitest';
import { buildAppTemplate, type Scenario, scenarios } from '../../../../src/adapters/demo/scenarios.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { isHealthyAgain } from '../../../../src/contracts/remediation/remediation.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { getPlanLabel, getStatusName } from '../../../../src/views/incidents/lifecycle.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { listPendingApprovals } from '../../../support/server/pending-approvals.ts';
import { tenant } from '../../../support/server/test-server.ts';

const search = { alertname: 'KubeDeploymentRolloutStuck', namespace: 'shop', deployment: 'search' };

interface Surroundings {
  /** The age of the stuck rollouts. */
  secondsAgo?: number;
  isReadable?(): boolean;
  /** The labels of every pod. */
  labels?: Record<string, string>;
  /** Returns the line that a workload logs every five seconds, at an age in seconds. */
  log?(workload: string, age: number, isFixed: boolean): string | undefined;
}

/** The rollouts of `stuck` have an image that does not exist. By default, `cart` also runs out of memory. */
async function start(stuck = ['search'], base: Scenario = scenarios['demo-memory'], surroundings: Surroundings = {}) {
  const { secondsAgo = 900, labels, log } = surroundings;
  const observe = (cluster: Cluster): Cluster => ({
    ...cluster,
    async logs(query) {
      const { sinceSeconds = 1200, untilSeconds = 0 } = query.period ?? {};
      const lines: string[] = [];
      for (let age = Math.min(sinceSeconds, untilSeconds + 1200); age > untilSeconds; age -= 5) {
        const line = log?.(query.pod.split('-')[0] ?? '', age, server.appliedCount() > 0);
        if (line) lines.push(`${addSeconds(server.now(), -age).replace('Z', '000000Z')} ${line}\n`);
      }
      return lines.length > 0 ? lines.slice(-query.lines).join('') : cluster.logs(query);
    },
  });
  const server = await startLifecycleServer({
    wrapPorts: (ports) => ({
      ...ports,
      clusters: {
        ...ports.clusters,
        async open(...args) {
          if (surroundings.isReadable?.() === false) throw new Error('the cluster is unreachable');
          return observe(await ports.clusters.open(...args));
        },
      },
    }),
    config: (config) => ({
      ...config,
      recovery: { ...config.recovery, checkIntervalSeconds: 60, alertResolveSeconds: 900 },
    }),
  });
  const workloads = structuredClone(base.workloads).map((workload) => {
    const { name, revisions } = workload;
    for (const { template } of revisions) Object.assign(template.metadata?.labels ?? {}, labels);
    if (!stuck.includes(name)) return workload;
    const template = structuredClone(revisions[0]?.template ?? buildAppTemplate(name));
    for (const container of template.spec.containers) container.image = `registry.example/shop/${name}:9`;
    return { ...workload, revisions: [...revisions, { secondsAgo, template }] };
  });
  server.demo.seed({ namespace: 'shop', workloads });
  const read = async (id: string) => IncidentDetails.parse(await server.get(`incidents/${id}`));
  /** Approves the plan for a workload, and returns its incident once that plan has ended. */
  async function fix(name: string, alert?: Record<string, string>) {
    const request = await server.until(`a plan for ${name}`, async () => {
      for (const item of await listPendingApprovals(server.ports.store, tenant))
        if (
          (await read(item.incident)).proposals.some(
            ({ id, plan }) => id === item.proposal && plan.target.name === name,
          )
        )
          return item;
      return undefined;
    });
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.drain();
    if (alert) await server.resolve(alert);
    return server.until('its end', async () => {
      const details = await read(request.incident);
      return details.remediations.some(({ id, status }) => id === request.remediation && status === 'ended')
        ? details
        : undefined;
    });
  }
  async function expectRecovery(...labels: string[]) {
    const end = addSeconds(server.now(), 180);
    await server.until('the next checks', async () => server.now() >= end || undefined);
    const all = await Promise.all((await server.incidents()).map(({ id }) => read(id)));
    const open = all.filter(({ incident }) => !incident.mergedInto);
    expect(open.map(({ overview }) => overview.label)).toEqual(labels);
    expect(
      open.flatMap(({ remediations }) => remediations).filter(({ outcome }) => outcome !== 'withdrawn'),
    ).toMatchObject(Array(2).fill({ outcome: expect.toSatisfy(isHealthyAgain), recovery: 'fixed' }));
    const endings = server.announced().filter((event) => /Recovered|Looks healthy|Escalated/.test(event ?? ''));
    expect(endings.sort()).toEqual(labels.toSorted());
  }
  return { ...server, fix, expectRecovery };
}

test('with an incident for each fault, the first fix is a success and no incident recovers before the second', async () => {
  const server = await start();
  await server.fire(cart);
  await server.fire(search);
  const first = await server.fix('cart', cart);
  expect(first.overview).toMatchObject({ label: 'Another fault remains' });
  expect(first.remediations).toMatchObject([{ outcome: 'kept' }]);
  const learned = (await server.log(first.incident.id)).filter(({ event }) => event === 'outcome_observed');
  expect(learned).toMatchObject([{ detail: { outcome: 'success' } }]);
  await server.fix('search', search);
  await server.expectRecovery('Recovered', 'Looks healthy');
});

test.for(['its checks end', 'the other has ended'])(
  'an incident that only waits for another is escalated once %s',
  async (end) => {
    let isReadable = true;
    const server = await start(undefined, undefined, { isReadable: () => isReadable });
    // A user's report never resolves, so nothing else ends the wait.
    const body = { title: 'The cart is down', cluster: 'demo', namespace: 'shop', workload: 'cart' };
    await server.send('POST', '/api/v1/incidents', { as: 'bob', body });
    await server.fire(search);
    await server.pass(60);
    const { incident, remediations } = await server.fix('cart');
    const countEscalations = async () =>
      (await server.log(incident.id)).filter(({ event }) => event === 'incident_escalated').length;
    expect(remediations.map((item) => getPlanLabel(item).name)).toEqual(['symptoms ended']);
    expect([getStatusName(incident), await countEscalations()]).toEqual(['waiting', 0]);
    expect((await server.get('incidents?status=escalated')).items).toEqual([]);

    const isOtherOver = end === 'the other has ended';
    const countNotifications = () => server.announced().filter((event) => event?.includes('Escalated')).length;
    const notifications = countNotifications();
    // Otherwise, the incident would recover once the other has ended.
    isReadable = !isOtherOver;
    const other = (await server.incidents()).find(({ id }) => id !== incident.id);
    if (isOtherOver) await server.command(other?.id ?? '', 'close', { reason: 'It was fixed by hand.' });
    else server.advance(6 * 3600);
    await server.pass(120);
    await server.pass(900);
    expect(await countEscalations()).toBe(1);
    if (isOtherOver) expect(countNotifications()).toBe(notifications + 1);
  },
);

test('of two rollouts that one release left stuck, neither fix is called a mitigation', async () => {
  const server = await start(['checkout', 'web'], scenarios['demo-healthy']);
  const checkout = { ...search, deployment: 'checkout' };
  const web = { ...search, deployment: 'web' };
  for (const alert of [checkout, web]) await server.fire(alert);
  expect((await server.fix('checkout', checkout)).incident.status).not.toSatisfy(isHealthyAgain);
  await server.fix('web', web);
  await server.expectRecovery('Looks healthy', 'Looks healthy');
});

test('with both faults in one incident, the first fix does not wait for the alert of the second', async () => {
  const server = await start();
  await server.open(cart);
  await server.open(search);
  const [a, b] = await server.incidents();
  expect((await server.command(a?.id ?? '', 'merge', { into: b?.id })).status).toBeLessThan(300);
  await server.pass(120);
  const first = await server.fix('search', search);
  expect(first.incident.status).toBe('waiting');
  expect(first.remediations.map(({ outcome }) => outcome)).toContain('kept');
  await server.fix('cart', cart);
  await server.expectRecovery('Recovered');
});

test('a problem that is hours older does not hold back a recovery', async () => {
  const server = await start();
  await server.fire(search);
  await server.pass(7200);
  await server.fire(cart);
  expect((await server.fix('cart', cart)).incident.status).toBe('recovered');
});

describe('a second fault without an alert', () => {
  const memory = scenarios['demo-memory'];
  const chatter = 'INFO handled a message';

  test.each<[string, string, Surroundings]>([
    ['that the same caller needs', 'checkout', {}],
    ['with the label of the same application', 'search', { labels: { 'app.kubernetes.io/part-of': 'shop' } }],
  ])('holds back the recovery, and users are notified, if it is a stuck rollout %s', async (_, name, surroundings) => {
    const server = await start([name], memory, surroundings);
    await server.fire(cart);
    expect((await server.fix('cart', cart)).overview.label).toBe('Another fault remains');
    await server.pass(60);
    expect(server.mailbox.at(-1)?.text).toContain(`Deployment shop/${name} still fails`);
    expect(server.appliedCount()).toBe(1);
  });

  test.each(['a user', 'its alert'])('gets a plan in an investigation that %s starts', async (starter) => {
    const server = await start(['checkout'], memory);
    await server.fire(cart);
    const { incident } = await server.fix('cart', cart);
    if (starter === 'a user') await server.command(incident.id, 'investigate', {});
    else await server.fire(cart);
    await server.pass(300);
    await server.resolve(cart);
    await server.pass(600);
    const { id, status } = (await server.fix('checkout')).incident;
    expect([id, status]).toEqual([incident.id, expect.toSatisfy(isHealthyAgain)]);
  });

  test.each<[string, string, Surroundings]>([
    ['is not part of the application', 'search', {}],
    ['is hours older', 'checkout', { secondsAgo: 10_800 }],
  ])('does not hold back the recovery if it %s', async (_, name, surroundings) => {
    const server = await start([name], memory, surroundings);
    await server.fire(cart);
    expect((await server.fix('cart', cart)).incident.status).toBe('recovered');
  });

  test('does not hold back the recovery of the requests if it is only an error that a dependency logs', async () => {
    const log: Surroundings['log'] = (workload, age) => {
      if (workload !== 'checkout') return undefined;
      return age < 200 ? 'ERROR the ledger is out of balance' : chatter;
    };
    const server = await start([], memory, { log });
    const web = { alertname: 'HighErrorRate', namespace: 'shop', service: 'web' };
    await server.fire(web);
    expect((await server.fix('cart', web)).incident.status).toBe('recovered');
  });

  test('keeps a fix whose ready pods fail their requests, because the other fault can explain that', async () => {
    const log: Surroundings['log'] = (workload, _, isFixed) =>
      workload === 'cart' && isFixed ? '10.0.0.7 - - "GET /cart HTTP/1.1" 503 15' : undefined;
    const server = await start(['checkout'], memory, { log });
    await server.fire(cart);
    expect((await server.fix('cart')).remediations[0]).toMatchObject({ outcome: 'kept' });
    expect(server.appliedCount()).toBe(1);
  });
});

test('the revert of a stuck rollout is rolled back if requests that succeeded all along begin to fail', async () => {
  const log: Surroundings['log'] = (workload, _, isFixed) =>
    workload === 'search' ? `10.0.0.7 - - "GET /find HTTP/1.1" ${isFixed ? 504 : 200} 15` : undefined;
  const server = await start(['search'], scenarios['demo-healthy'], { log });
  await server.fire(search);
  expect((await server.fix('search')).operations).toContainEqual(
    expect.objectContaining({ direction: 'rollback', outcome: 'done' }),
  );
});

test('a revert that ends a stuck rollout is not counted as a failure if requests fail as before', async () => {
  const log: Surroundings['log'] = (workload) =>
    workload === 'cart' ? '10.0.0.7 - - "GET /cart HTTP/1.1" 503 15' : undefined;
  const server = await start(['cart'], scenarios['demo-healthy'], { log });
  await server.fire(cart);
  const { remediations, episodes } = await server.fix('cart');
  expect(remediations).toMatchObject([{ outcome: 'kept' }]);
  expect(episodes).toMatchObject([{ outcome: 'unknown' }]);
});
