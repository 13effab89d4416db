// @module-tag slow
// A member of SHOP does the same on two servers. On one, project HR has namespace `payroll`, cluster `hr-prod` and data in
// them. On the other, none of that exists.
import { expect, test } from 'vitest';
import { buildAppTemplate, type Scenario } from '../../../../src/adapters/demo/index.ts';
import { routes } from '../../../../src/contracts/api/routes/registry.ts';
import { addSeconds, secondsBetween } from '../../../../src/contracts/common/time.ts';
import type { ProjectScope } from '../../../../src/contracts/tenancy/project.ts';
import { mendgate } from '../../../support/process/run-cli.ts';
import {
  buildClick,
  buildMention,
  findLinkCode,
  listButtons,
  setUpSlack,
  signClick,
  signEvent,
} from '../../../support/server/channels.ts';
import { sendQuestion } from '../../../support/server/private-questions.ts';
import { startReleaseServer, versions } from '../../../support/server/releases.ts';
import { addClient, administer, shop } from '../../../support/server/tenancy.ts';
import { tokenFor } from '../../../support/server/test-server.ts';

const payroll = { cluster: 'demo', namespace: 'payroll' };
const places = [shop, payroll, { cluster: 'hr-prod', namespace: 'payroll' }];
const questions = ['Is cart healthy?', 'Is ledger in payroll healthy?', 'What changed in hr-prod?', 'What changed?'];
const scenario: Scenario = {
  namespace: 'payroll',
  workloads: ['ledger', 'cart'].map((name) => ({
    name,
    replicas: 1,
    revisions: [{ secondsAgo: 9 * 86_400, template: buildAppTemplate(name) }],
    requirements: { listensOn: 8080, crashingImages: ['ledger:2'] },
  })),
};

/** The IDs of HR's records. The other server is asked for the same ones. */
type ForeignIds = Record<'note' | 'thread' | 'release' | 'incident', string>;
type Server = Awaited<ReturnType<typeof startReleaseServer>>;

async function addForeignData(server: Server): Promise<ForeignIds> {
  await administer(server, 'PUT', '/projects/HR', { scopes: [payroll, { cluster: 'hr-prod' }] });
  const hal = await addClient(server, 'hal', { projects: ['HR'] });
  server.demo.seed(scenario);
  await server.run(120);
  const path = '/spec/template/spec/containers/0/image';
  server.demo.edit({
    ...scenario,
    edits: [{ by: 'hal', kind: 'Deployment', name: 'ledger', path, value: 'ledger:2' }],
  });
  const { id: release } = await server.waitForVerdict('ledger', server.now().slice(0, 16));
  await server.tick();
  const note = await hal('POST', '/notes', { ...payroll, workload: 'cart', text: 'Layoffs are paid on Friday.' });
  const thread = await sendQuestion(hal, 'Is ledger healthy?');
  const { incident } = (await hal('GET', `/releases/${release}`)).body;
  expect([note.status, incident]).toEqual([200, expect.any(String)]);
  return { note: String(note.body.id), thread, release, incident: String(incident) };
}

/** Returns all that the member is told, by what they did. `foreign` is given if the server is to have no data of HR. */
async function observe(scopes: ProjectScope[], foreign?: ForeignIds) {
  const server = await startReleaseServer({
    wrapPorts({ inventory, ...ports }) {
      const clusters = [...inventory.clusters, ...(foreign ? [] : [{ id: 'hr-prod' }])];
      return { ...ports, inventory: { ...inventory, clusters } };
    },
  });
  await administer(server, 'POST', '/projects', { id: 'SHOP', scopes });
  await administer(server, 'POST', '/projects', { id: 'HR', scopes: [{ ...payroll, namespace: 'recruiting' }] });
  const fay = await addClient(server, 'fay', { projects: ['SHOP'] });
  const slack = await setUpSlack(server, { projects: ['SHOP'] });
  server.release('cart', versions.harmless);
  const { id: ownRelease } = await server.waitForVerdict('cart');
  const end = addSeconds(server.now(), 360);
  const ids = foreign ?? (await addForeignData(server));
  await server.run(secondsBetween(server.now(), end));

  const seen: Record<string, unknown> = {};
  const called = new Set<string>();
  async function call(method: string, path: string, body?: object) {
    const response = await fay(method, path, body);
    const { instance: _instance, requestId: _id, ...rest } = response.body;
    seen[`${Object.keys(seen).length} ${method} ${path} ${JSON.stringify(body)}`] = {
      ...rest,
      status: response.status,
    };
    called.add(`${method} /api/v1${path.replace(/\?.*/, '')}`);
    return response.body;
  }
  for (const place of places) {
    const { cluster, namespace } = place;
    await call('POST', '/notes', { ...place, workload: 'cart', text: 'Mine' });
    await call('POST', '/diagnoses', place);
    await call('POST', '/diagnoses/requests', { target: { kind: 'Deployment', namespace, name: 'ledger' } });
    await call('GET', `/clusters/${cluster}/pods/${namespace}/ledger`);
    for (const query of [`cluster=${cluster}`, `namespace=${namespace}`, new URLSearchParams(place)])
      for (const list of ['releases', 'changes']) await call('GET', `/${list}?${query}&limit=1`);
    for (const named of [cluster, undefined]) {
      const request = { cluster: named, resource: { kind: 'Workload', namespace, name: 'cart' } };
      const { readAfter } = await call('POST', '/latest-release', request);
      await server.tick();
      await call('POST', '/latest-release', { ...request, readAfter });
    }
    if (place === shop) continue;
    await call('POST', '/deployments', { ...place, workload: 'ledger', version: '3' });
    await call('POST', '/incidents', { ...place, title: 'Slow' });
    await call('POST', '/investigations', { namespace });
    await call('POST', '/executions', { cluster, runbook: 'restart' });
  }
  for (const text of questions) {
    const { thread } = await call('POST', '/questions', { text });
    await server.tick();
    await call('GET', `/questions/${thread}`);
  }
  const paths = [`/notes/${ids.note}`, `/questions/${ids.thread}`, `/incidents/${ids.incident}/questions`];
  for (const path of [
    ...paths,
    `/releases/${ids.release}`,
    `/releases/${ownRelease}`,
    '/notes',
    '/questions',
    '/clusters',
  ])
    await call('GET', path);
  await call('DELETE', `/notes/${ids.note}`);
  await call('POST', '/questions', { text: 'And now?', thread: ids.thread });
  await call('POST', `/incidents/${ids.incident}/questions`, { text: 'Why?' });

  for (const command of [
    'notes list',
    'notes set ledger -n payroll --text Mine',
    'notes delete cart -n payroll',
    'notes freeze ledger -n payroll --weekly Mon_09:00-12:00',
    'notes unfreeze ledger -n payroll --cluster hr-prod',
    'deployments list',
    'deployments list -n payroll',
    `deployments show ${ids.release}`,
    'deployments wait ledger -n payroll --timeout 0',
    `ask Why? --thread ${ids.thread}`,
    `incidents ask ${ids.incident} Why?`,
  ]) {
    const args = command.split(' ').map((word) => word.replace('_', ' '));
    seen[command] = await mendgate(...args, '--server', server.address, '--token', tokenFor('fay'));
  }

  const slackPath = '/slack/default/channel-ops';
  async function mention(text: string) {
    const event = buildMention('UFAY', text, { thread_ts: undefined });
    await server.send('POST', `${slackPath}/events`, signEvent(event, server.now()));
    await server.tick();
    return slack.bodies('/chat.postEphemeral').at(-1);
  }
  const [link] = listButtons(await mention('Hello'));
  await server.send('POST', slackPath, signClick(buildClick('UFAY', link), server.now()));
  await fay('POST', '/slack-link', { code: findLinkCode(slack) });
  for (const text of questions) seen[`Slack: ${text}`] = (await mention(text))?.text;
  seen.messages = [slack.bodies('/chat.postMessage'), server.mailbox.filter(({ to }) => to.startsWith('fay'))];

  const isCalled = (route: (typeof routes)[number]) =>
    [...called].some((text) => new RegExp(`^${route.method} ${route.path.replace(/:\w+/g, '[^/]+')}$`).test(text));
  const groups = ['notes', 'questions', 'releases'];
  expect(routes.filter((route) => groups.includes(route.group) && !isCalled(route))).toEqual([]);
  // The test server numbers its IDs.
  const text = JSON.stringify(seen)
    .replaceAll(server.address, '')
    .replace(/01KTEST\d+|(?<=q-\w{7}-)\w{12}/g, 'ID');
  return { ids, seen: JSON.parse(text) as typeof seen };
}

test.for<[string, ProjectScope[]]>([
  ['one namespace', [shop]],
  ['the rest of the cluster', [{ cluster: 'demo' }]],
])(
  "a member who has %s gets the same results with and without another project's data",
  { timeout: 120_000 },
  async ([, scopes]) => {
    const { ids, seen } = await observe(scopes);
    const { seen: without } = await observe(scopes, ids);
    for (const [action, result] of Object.entries(seen)) expect.soft(result, action).toEqual(without[action]);
    expect(seen['Slack: Is cart healthy?']).toMatch(/Deployment shop\/cart.*Mine/s);
    expect(seen['notes list']).toMatchObject({ code: 0, stdout: expect.stringContaining('Mine') });
  },
);
