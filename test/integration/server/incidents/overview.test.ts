// @module-tag slow
import { expect, test } from 'vitest';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { setUpSlack } from '../../../support/server/channels.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { cart, startLifecycleServer, unexplained } from '../../../support/server/lifecycle.ts';
import { getDetails, submitAlert } from '../../../support/server/reasoning.ts';

async function start() {
  const server = await startLifecycleServer({
    config: (config) => ({ ...config, recovery: { ...config.recovery, alertResolveSeconds: 900 } }),
  });
  const readOverview = async (id: string) => IncidentDetails.parse(await server.get(`incidents/${id}`)).overview;
  return { ...server, readOverview };
}

test('follows a fix from its approval to the recovery', async () => {
  const server = await start();
  await server.fire(cart);
  const { id } = await server.reach('waiting');
  const request = await server.approvalRequest();
  expect(await server.readOverview(id)).toMatchObject({
    state: 'pending',
    title: 'cart: OOMKilled: memory limit exceeded',
    where: 'Deployment shop/cart in demo',
    done: [],
    next: {
      text: expect.stringMatching(/^Approve or reject "/),
      commands: [`mendgate approvals show ${request.code}`],
    },
  });
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  const verifying = await server.until('stable checks', async () => {
    const overview = await server.readOverview(id);
    return overview.next.text.includes('No verdict yet: the alert') ? overview : undefined;
  });
  expect(verifying).toMatchObject({ state: 'verifying', done: [expect.stringMatching(/^Applied .*approved by ada/)] });
  await server.resolve(cart);
  await server.reach('recovered');
  expect(await server.readOverview(id)).toMatchObject({
    state: 'recovered',
    done: [
      expect.stringMatching(/^Recovered after ".*", approved by ada, at .* UTC\.$/),
      expect.stringMatching(/^Before the fix, /),
    ],
    next: { text: 'No action is needed.' },
  });
});

test('without a cause, claims only what was checked, and trusts neither names nor links', async () => {
  const server = await start();
  const annotations = { dashboard_url: 'https://grafana.test/d/1', runbook_url: 'javascript:alert(1)' };
  const overviews = [];
  for (const labels of [unexplained, { ...unexplained, namespace: '--kubeconfig=x;$(id)', deployment: "a'b" }]) {
    await server.deliver({ version: '4', alerts: [{ status: 'firing', labels, annotations, startsAt: server.now() }] });
    const { id } = await server.until('the escalation', async () =>
      (await server.incidents()).find(
        ({ status, workload }) => status === 'escalated' && workload === labels.deployment,
      ),
    );
    overviews.push(await server.readOverview(id));
  }
  const [missing, hostile] = overviews;
  expect(missing).toMatchObject({
    state: 'unexplained',
    why: expect.stringContaining('was not examined'),
    links: [{ label: 'Dashboard', url: annotations.dashboard_url }],
  });
  expect(missing).not.toHaveProperty('confidence');
  expect(missing?.ruledOut.join()).not.toMatch(/pods|rules/);
  expect(missing?.next.commands).toContain('kubectl --context demo -n payments get pods -o wide');
  expect(hostile?.next.commands).toEqual([expect.stringMatching(/^mendgate incidents evidence \w+$/)]);
});

test('a scan of a healthy namespace says so, and how to end it', async () => {
  const server = await startLifecycleServer({ scenario: 'demo-healthy' });
  const { body } = await server.send('POST', '/api/v1/investigations', { as: 'ada', body: { namespace: 'shop' } });
  await server.reach('escalated');
  const { overview } = IncidentDetails.parse(await server.get(`incidents/${body.id}`));
  expect(overview.next.text).toMatch(/^Nothing .* is unhealthy.* close the incident/);
});

test('a scan does not call a missing namespace healthy', async () => {
  const server = await start();
  const { body } = await server.send('POST', '/api/v1/investigations', { as: 'ada', body: { namespace: 'absent' } });
  await server.reach('escalated');
  expect(await server.readOverview(String(body.id))).toMatchObject({
    why: expect.stringContaining('check that it exists'),
    ruledOut: [],
  });
});

test("says what the sender reported, and not Mendgate's note about the cluster", async () => {
  const server = await startTestServer();
  await submitAlert(server, { cluster: undefined, title: 'Cart is down' });
  await server.deliver(server.alertPayload());
  await server.drain();
  expect((await getDetails(server)).overview.what).toMatch(/From KubePodCrashLooping: Pod is crash looping/);
});

test('does not claim to verify a fix that is still failing', async () => {
  const server = await startTestServer({ scenario: 'demo-leak' });
  const request = await server.openApprovalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  const overview = await server.until('the verdict', async () => {
    const { overview } = await getDetails(server);
    return overview.done[0]?.includes('still failing') ? overview : undefined;
  });
  expect(overview.state).toBe('investigating');
});

test('the request for a second attempt says that the first one failed', async () => {
  const server = await startTestServer({ scenario: 'demo-leak', usersWithEmail: ['ada'] });
  const slack = await setUpSlack(server);
  const request = await server.openApprovalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  const listRequests = () => server.mailbox.filter(({ text }) => text.includes('/decide#'));
  const email = await server.until('the second request', async () => listRequests()[1]);
  expect(listRequests()[0]?.text).not.toContain('Earlier');
  await server.drain();
  const { body } = await server.send('GET', '/api/v1/approvals', { as: 'ada' });
  const { done } = (await getDetails(server)).overview;
  expect(body.items).toMatchObject([{ earlierAttempts: done }]);
  for (const text of [email.text, slack.bodies('/chat.postMessage').at(-1)?.blocks]) {
    expect(text).toMatch(/Earlier.*still failing/s);
    expect(text?.match(/\d+% confidence|Routine/g)).toHaveLength(1);
  }
});

test('rules out no change, and nothing from before the last alert', async () => {
  const server = await startLifecycleServer({ scenario: 'demo-healthy' });
  const escalate = async (alertname: string) => {
    await server.fire({ ...cart, alertname });
    return IncidentDetails.parse(await server.get(`incidents/${(await server.reach('escalated')).id}`)).overview;
  };
  expect((await escalate('First')).ruledOut).toEqual([expect.stringContaining('No pod')]);
  const { objects } = server.ports;
  objects.get = () => Promise.reject(new MendgateError('Forbidden', 'denied', 'Allow the read.'));
  expect((await escalate('Second')).ruledOut).toEqual([]);
  server.errors.length = 0;
});

test("the next commands name the cluster's configured context", async () => {
  const server = await startLifecycleServer({
    wrapPorts: (ports) => ({ ...ports, inventory: { ...ports.inventory, clusters: [{ id: 'demo', context: 'eu' }] } }),
  });
  await server.fire(unexplained);
  const { id } = await server.reach('escalated');
  const { overview } = IncidentDetails.parse(await server.get(`incidents/${id}`));
  expect(overview.next.commands).toContainEqual(expect.stringMatching(/^kubectl --context eu /));
});
