// @module-tag slow

import { expect, test } from 'vitest';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { getProposalFacts } from '../../../../src/core/policy/facts.ts';
import { startRunbookServer } from '../../../support/server/executions.ts';

test('a restart that did not help is not repeated, and the next plan follows', async () => {
  const server = await startRunbookServer({ usersWithEmail: ['ada'] });
  const target = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
  const steps = [{ name: 'Restart', uses: 'workload.restart', target }];
  const match = { alerts: ['KubePodCrashLooping'] };
  await server.activate(JSON.stringify({ name: 'restart', title: 'Restart', risk: 'low', match, steps }));
  await server.alert('KubePodCrashLooping', { namespace: 'shop', deployment: 'cart' });
  await server.answer(await server.nextRequest());
  await server.drain();
  const { id } = await server.incident();
  const load = async () => IncidentDetails.parse(await server.call('GET', `incidents/${id}`));
  const running = await load();
  expect(running.controls).toMatchObject([{ type: 'keep' }]);
  expect(running.proposals).toMatchObject([{ plan: { action: { risk: 'low' }, steps: [{ effect: 'restart' }] } }]);
  const proposal = running.proposals[0] ?? expect.unreachable();
  expect(getProposalFacts({ incident: { value: running.incident }, proposal: { value: proposal } })).toMatchObject({
    irreversible: false,
    hasRollback: true,
  });

  const next = await server.nextRequest();
  const { proposals, overview, controls, episodes } = await load();
  expect(proposals.find((item) => item.id === next.proposal)?.plan.action.id).toBe('workload.set-resources');
  expect(server.appliedCount()).toBe(1);
  expect(controls).toEqual([]);
  expect(episodes).toMatchObject([{ outcome: 'failure' }]);
  const events = (await server.log(id)).map(({ event }) => event);
  const texts = [...overview.done, ...server.mailbox.map(({ text }) => text), ...events];
  expect(texts.join('\n')).not.toMatch(/rolled.back|in effect/i);
});
