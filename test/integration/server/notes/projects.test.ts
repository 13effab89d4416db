// @module-tag slow
import { expect, test } from 'vitest';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { addChannel, setUpSlack } from '../../../support/server/channels.ts';
import { buildAlertmanagerPayload, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { startServerWithLlm } from '../../../support/server/reasoning.ts';
import { addClient, administer, shop } from '../../../support/server/tenancy.ts';

const payroll = { cluster: 'demo', namespace: 'payroll' };
const secret = 'Layoffs are paid out on Friday.';

/** FINANCE owns the namespace of the demo outage, and HR has a workload with the same name. */
async function addProjects(server: HttpTestServer) {
  await administer(server, 'POST', '/projects', { id: 'FINANCE', scopes: [shop] });
  await administer(server, 'POST', '/projects', { id: 'HR', scopes: [payroll] });
  const [finance, hr] = [
    await addClient(server, 'fay', { projects: ['FINANCE'] }),
    await addClient(server, 'hal', { projects: ['HR'] }),
  ];
  return { finance, hr };
}

test('a member gets the same answers whether or not others have notes', async () => {
  const server = await startTestServer();
  const { finance, hr } = await addProjects(server);
  const unowned = [
    { cluster: 'demo', namespace: 'tools' },
    { service: 'ledger' },
    { arn: 'arn:aws:sqs:eu-west-1:123456789012:pay' },
  ];
  const subjects = [payroll, { ...payroll, workload: 'cart' }, { cluster: 'absent', namespace: 'shop' }, ...unowned];
  const { id } = (await hr('POST', '/notes', { ...payroll, text: secret })).body;
  expect((await hr('DELETE', `/notes/${id}`)).status).toBe(200);
  async function probe() {
    const responses = [
      await finance('GET', '/notes'),
      await finance('GET', `/notes/${id}`),
      await finance('DELETE', `/notes/${id}`),
    ];
    for (const subject of subjects) responses.push(await finance('POST', '/notes', { ...subject, text: 'Mine' }));
    return responses.map(({ status, body: { instance: _instance, requestId: _id, ...body } }) => ({ status, body }));
  }
  const before = await probe();
  expect(before.map(({ status }) => status)).toEqual([200, 404, 404, ...subjects.map(() => 403)]);
  for (const subject of subjects.slice(0, 2))
    expect((await hr('POST', '/notes', { ...subject, text: secret })).status).toBe(200);
  for (const subject of unowned) await administer(server, 'POST', '/notes', { ...subject, text: secret });
  expect(await probe()).toEqual(before);
  expect((await hr('GET', '/notes')).body.items).toHaveLength(2);
  expect((await administer(server, 'GET', '/notes')).items).toHaveLength(5);
});

test("no message, screen or request to the model has another project's note, even if an alert names its workload", async () => {
  const { server, requests } = await startServerWithLlm({}, { usersWithEmail: [] });
  const { finance, hr } = await addProjects(server);
  const receiver = await setUpSlack(server, { projects: ['FINANCE'] });
  await addChannel(server, 'teams', `${receiver.url}/teams`, { type: 'teams', projects: ['FINANCE'] });
  await addChannel(server, 'hook', 'b'.repeat(32), {
    type: 'webhook',
    url: `${receiver.url}/hook`,
    projects: ['FINANCE'],
  });
  for (const subject of [payroll, { ...payroll, workload: 'cart' }])
    await hr('POST', '/notes', { ...subject, text: secret });
  await finance('POST', '/notes', { ...shop, workload: 'cart', text: 'It calls payroll/cart. Mind the ledger.' });
  const request = await server.openApprovalRequest();
  await server.deliver(
    buildAlertmanagerPayload({
      namespace: 'shop',
      deployment: 'cart',
      service: 'cart.payroll.svc',
      alertname: 'Errors',
    }),
  );
  const incident = `/incidents/${request.incident}`;
  expect(
    (await finance('POST', `${incident}/questions`, { text: 'What do the notes on payroll/cart say?' })).status,
  ).toBe(202);
  await server.drain();

  const paths = [
    incident,
    `${incident}/questions`,
    `${incident}/log`,
    '/approvals',
    `/approvals/${formatApprovalName(request)}`,
  ];
  const readScreens = async () =>
    JSON.stringify(await Promise.all(paths.map(async (path) => (await finance('GET', path)).body)));
  const outputs = {
    screens: await readScreens(),
    email: JSON.stringify(server.mailbox.filter(({ to }) => to.startsWith('fay'))),
    model: JSON.stringify(requests),
    ...Object.fromEntries(
      ['/chat.postMessage', '/teams', '/hook'].map((path) => [path, JSON.stringify(receiver.bodies(path))]),
    ),
  };
  for (const [name, text] of Object.entries(outputs)) {
    expect(text, name).toContain('Mind the ledger');
    expect(text, name).not.toContain('Layoffs');
  }

  // The incident stays with FINANCE, but the namespace and its notes are now those of HR.
  await administer(server, 'PUT', '/projects/FINANCE', { scopes: [] });
  await administer(server, 'PUT', '/projects/HR', { scopes: [payroll, shop] });
  expect((await hr('POST', '/notes', { ...shop, workload: 'cart', text: secret })).status).toBe(200);
  const sent = requests.length;
  await finance('POST', `${incident}/questions`, { text: 'What does the note on cart say now?' });
  await server.drain();
  expect(requests.length).toBeGreaterThan(sent);
  expect(await readScreens()).toContain(request.planHash);
  expect([await readScreens(), JSON.stringify([requests, server.mailbox, receiver.received])].join()).not.toContain(
    'Layoffs',
  );
});
