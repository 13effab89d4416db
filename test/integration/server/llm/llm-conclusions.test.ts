// @module-tag slow
// What the model is told about earlier plans, and what follows if it concludes something other than a fix.

import { describe, expect, test } from 'vitest';
import type { ProposedFinding } from '../../../../src/contracts/llm/investigation.ts';
import { loadOverview } from '../../../../src/core/incidents/details.ts';
import { describePlans } from '../../../../src/core/llm/plan-history.ts';
import { getStatusName } from '../../../../src/views/incidents/lifecycle.ts';
import { buildStatement, buildStep, commandStep, patchStep } from '../../../support/llm/agent-script.ts';
import { formatNotices, type ModelOptions, setMemory, startWithModel } from '../../../support/llm/model-server.ts';
import { addChannel, startReceiver } from '../../../support/server/channels.ts';
import { getDetails } from '../../../support/server/reasoning.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

type Server = Awaited<ReturnType<typeof startWithModel>>;

const noPlan = { plan: [], advice: 'Ask the vendor of the arena planner.' };

/** Delivers a further alert about the namespace of cart, and waits until it has been investigated. */
async function raiseAlert(server: Server, labels: Record<string, string> = {}) {
  const own = { alertname: 'ReplicasMismatch', cluster: 'demo', namespace: 'shop', deployment: 'cart', ...labels };
  await server.deliver({ version: '4', alerts: [{ status: 'firing', labels: own, startsAt: server.now() }] });
  return server.until('another investigation', async () =>
    (await server.incidents()).find(({ investigation, status }) => investigation && status === 'escalated'),
  );
}

describe('a further alert', () => {
  test('for the fault that the model has found costs no request, and the finding stays', async () => {
    const server = await startWithModel({ answers: [noPlan] });
    await server.finish();
    const { alerts, diagnosis } = await raiseAlert(server);
    expect([alerts, diagnosis?.findings[0]?.origin, server.countRequests()]).toEqual([3, 'llm', 1]);
  });

  test('is investigated if the model had concluded that nothing needs doing', async () => {
    const server = await startWithModel({ answers: [{ ...noPlan, needsNoAction: true }, noPlan] });
    await server.finish();
    expect([getStatusName(await raiseAlert(server)), server.countAnswers()]).toEqual(['escalated', 2]);
  });
});

test('the model is told whether a plan is pending, withdrawn or applied, and its verdict', async () => {
  const server = await startWithModel({ answers: [setMemory('96Mi'), setMemory('128Mi')] });
  const readHistory = async () => describePlans(await getDetails(server), true).map(({ text }) => text);
  const { incident } = await server.waitForRequest();
  expect(await readHistory()).toEqual([expect.stringMatching(/96Mi.*\nIt is pending/)]);

  server.advance(1);
  await server.post(`incidents/${incident}/feedback`, { triage: { likelyCause: 'The catalog has grown' } });
  await server.decideNext('approved');
  expect(server.getLastPrompt()).toMatch(/96Mi.*It was withdrawn before it ran: being investigated again/);
  await server.finish();
  expect((await readHistory())[1]).toMatch(/\(by Mendgate\): succeeded\.\nIt ran, and the symptoms ended/);
});

test('the API gives the arguments of a command only to a user who has acknowledged the objections to it', async () => {
  const command = { program: 'kubectl', args: ['exec', 'deploy/cart', '--', 'empty-cache'] };
  const server = await startWithModel({
    answers: [{ plan: [commandStep('Deployment/cart', command)] }],
    configure(config) {
      config.policy.freezes = [{ name: 'launch', timeZone: 'UTC', start: '2000-01-01T00:00', end: '2099-01-01T00:00' }];
    },
  });
  const { name, incident, planHash, objections, steps } = await server.waitForRequest();
  const findCommand = (as: 'ada' | 'bob') =>
    Promise.all(
      ['approvals', `approvals/${name}`, `incidents/${incident}`].map(
        async (path) =>
          JSON.stringify((await server.send('GET', `/api/v1/${path}`, { as })).body).match(/.{80}empty-cache/)?.[0],
      ),
    );
  expect(steps).toMatchObject([{ withheld: 'objections' }]);
  await server.post(`approvals/${name}/take`, { planHash, acknowledged: objections });
  expect(await findCommand('bob')).toEqual([undefined, undefined, undefined]);
  expect(await findCommand('ada')).not.toContain(undefined);
});

describe('a stopgap', () => {
  const advice = 'Make the arena smaller.';
  const smallArena = patchStep('Deployment/cart', { path: 'containers[app].env[ARENA].value', value: 'small' });

  test('is shown as one, ends as mitigated, and leaves the lasting fix to ask for, which gets a verdict', async () => {
    const lastingFix = { advice, plan: [smallArena] };
    const server = await startWithModel({ answers: [{ ...setMemory('128Mi'), lastingFix }] });
    const resolved = JSON.parse(JSON.stringify(server.alertPayload()).replaceAll('firing', 'resolved'));
    const request = await server.decideNext('approved');
    expect(formatNotices(request)).toContain(`Only a stopgap: The cause remains. Lasting fix: ${advice}`);

    const incident = await server.finish();
    expect(getStatusName(incident)).toBe('mitigated');
    for (const readers of ['users', 'channel'] as const) {
      const { label, next } = await loadOverview(server.ports, incident, readers);
      expect([label, next.text]).toEqual(['Mitigated', expect.stringContaining(advice)]);
      expect(next.text).not.toContain('manifests');
    }

    await server.deliver(resolved);
    await server.drain();
    const id = (await getDetails(server)).overview.next.commands[0]?.split(' ').at(-1);
    expect((await server.post(`proposals/incidents/${incident.id}`, { type: 'plan', id })).status).toBe(202);
    const { plan } = await server.until('its request', () => findPendingApproval(server)).then(server.waitForRequest);
    expect([plan.diff, plan.lastingFix]).toEqual([expect.stringContaining('ARENA'), undefined]);
    await server.decideNext('approved', undefined, { confirm: true });
    await server.until('the second write', async () => server.appliedCount() === 2 || undefined);
    const ended = await server.finish();
    expect([getStatusName(ended), server.errors]).toEqual(['looks_healthy', []]);
  });
});

describe('if the model says that nothing needs doing', () => {
  const advice = 'The alert ends with the load test.';

  /** Starts an incident for which the rules have a plan, with a team's channel and a pager. */
  async function startLeftAlone(severity: string) {
    const receiver = await startReceiver();
    const server = await startWithModel({
      isKnown: true,
      answers: [{ plan: [], advice, needsNoAction: true }],
      async prepare(started) {
        for (const [name, routing] of Object.entries({ team: {}, pager: { events: ['escalated'] } }))
          await addChannel(started, name, `whsec_${'a'.repeat(32)}`, {
            type: 'webhook',
            url: `${receiver.url}/${name}`,
            ...routing,
          });
        return JSON.parse(JSON.stringify(started.alertPayload()).replaceAll('critical', severity));
      },
    });
    const incident = await server.finish();
    await server.drain();
    return { server, incident, listEvents: (path: string) => receiver.bodies(path).map(({ type }) => type) };
  }

  test('the incident says so without an escalation, and the plan of the rules can be asked for', async () => {
    const { server, incident, listEvents } = await startLeftAlone('warning');
    const { overview, approvalRequests } = await getDetails(server);
    expect([getStatusName(incident), approvalRequests, listEvents('/pager')]).toEqual(['no_action', [], []]);
    expect(overview).toMatchObject({
      label: 'No action needed',
      evidence: expect.arrayContaining([expect.objectContaining({ lines: [expect.stringContaining('OOMKilled')] })]),
      next: { text: expect.stringContaining(advice) },
    });
    expect(listEvents('/team')).toEqual(['no_action']);
    expect((await server.log(incident.id)).map(({ event }) => event)).not.toContain('incident_escalated');

    const id = overview.next.commands[0]?.split(' ').at(-1);
    expect((await server.post(`proposals/incidents/${incident.id}`, { type: 'plan', id })).status).toBe(202);
    expect(formatNotices(await server.waitForRequest())).toContainEqual(expect.stringContaining('The LLM objects'));
  });

  test('a critical incident stays active and pages once, however often it is investigated', async () => {
    const { server, incident, listEvents } = await startLeftAlone('critical');
    await raiseAlert(server, { severity: 'critical' });
    await server.drain();
    const { body } = await server.send('GET', '/api/v1/incidents?status=active', { as: 'ada' });
    expect([body.items, listEvents('/pager')]).toMatchObject([
      [{ id: incident.id, needsNoAction: true }],
      ['no_action'],
    ]);
  });
});

describe('two commands of the model', () => {
  const toStep = (title: string) =>
    commandStep('Deployment/cart', { program: 'kubectl', args: ['exec', 'deployment/cart', '--', title] }, { title });
  const answers = [{ plan: [toStep('pause'), toStep('compact')] }, setMemory('128Mi')];

  test('go back to it with the output of each if one has failed', async () => {
    const server = await startWithModel({ answers });
    const { name, planHash } = await server.waitForRequest();
    const output = 'paused\n[mendgate: step 1 exit status 0]\nfile not found\n[mendgate: step 2 exit status 127]';
    await server.post(`approvals/${name}/report`, { planHash, output });
    server.advance(1);
    expect((await server.waitForRequest()).plan.title).toContain('128Mi');
    const observations = server.listInputs().at(-1)?.observations;
    expect(observations).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ from: 'untrusted output of "pause", pasted by a user', text: 'paused' }),
        expect.objectContaining({ from: 'untrusted output of "compact", pasted by a user', text: 'file not found' }),
        expect.objectContaining({ text: expect.stringMatching(/Step 1.*succeeded.*Step 2.*exit status 127/s) }),
      ]),
    );
  });

  test('are both named above an output that cannot be split', async () => {
    const server = await startWithModel({ answers });
    const { name, planHash } = await server.waitForRequest();
    await server.post(`approvals/${name}/report`, { planHash, output: 'both', steps: [{ number: 2, exitStatus: 1 }] });
    server.advance(1);
    await server.waitForRequest();
    expect(server.listInputs().at(-1)?.observations).toContainEqual(
      expect.objectContaining({ from: expect.stringContaining('"pause" and "compact"'), text: 'both' }),
    );
  });
});

describe('a read that the model asks for', () => {
  const read = (file: string): Partial<ProposedFinding> => ({
    plan: [
      buildStep('command.run', 'Deployment/cart', {
        title: 'Show a file of the arena planner',
        command: { program: 'kubectl', args: ['exec', 'deployment/cart', '--', 'ls', '-l', `/var/arena/${file}`] },
      }),
    ],
  });
  const oneAttempt: ModelOptions['configure'] = ({ workflow }) => Object.assign(workflow, { maxAttempts: 1 });

  async function report(server: Server, output: string) {
    const { name, planHash, kind } = await server.waitForRequest();
    expect([kind, (await server.post(`approvals/${name}/report`, { planHash, output })).status]).toEqual([
      'suggestion',
      200,
    ]);
    server.advance(1);
  }

  test('gives it the masked output as evidence, and uses up no attempt', async () => {
    const quote = 'slabs.db needs 100 MiB';
    const server = await startWithModel({
      configure: oneAttempt,
      answers: [
        read('slabs'),
        (input) => ({ ...setMemory('128Mi'), statements: [buildStatement(input, 'The file is large.', quote)] }),
      ],
    });
    await report(server, `${quote}\npassword=hunter2hunter2`);
    const { plan } = await server.decideNext('approved');
    expect(plan.evidence).toMatchObject([{ from: expect.stringMatching(/^untrusted output.*pasted/), message: quote }]);
    expect(server.getLastPrompt()).not.toContain('hunter2');

    expect(await server.finish()).toMatchObject({ status: 'recovered' });
    const { episodes = [], verifications = {}, overview } = await getDetails(server);
    expect(episodes.map(({ outcome }) => outcome)).toEqual(['success']);
    expect(Object.values(verifications).filter(({ checks }) => checks > 0)).toHaveLength(1);
    expect([overview.done[0], server.errors]).toEqual([expect.stringMatching(/^Ran .* for the LLM/), []]);
  });

  test.each<[string, number, ModelOptions]>([
    ['limit of 3 reads', 3, { answers: ['a', 'b', 'c', 'd'].map(read) }],
    ['has already been run', 1, { answers: [read('a')] }],
  ])('cannot go on for ever: %s', async (reason, reads, options) => {
    const server = await startWithModel(options);
    for (let count = 0; count < reads; count++)
      await report(server, `Ask for another read.\n[mendgate: step 1 exit status ${count}]`);
    expect(await server.finish()).toMatchObject({ status: 'escalated', reason: expect.stringContaining(reason) });
  });
});
