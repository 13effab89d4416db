// @module-tag slow
import { expect, test } from 'vitest';
import { listFixes } from '../../../../console/view-models/fixes.ts';
import type { Solution } from '../../../../src/contracts/knowledge/graph.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { finishIncident, getDetails } from '../../../support/server/reasoning.ts';

test('lists each fix once, whichever sources offer it', async () => {
  const server = await startTestServer();
  await server.openApprovalRequest();
  const details = await getDetails(server);
  const [proposal] = details.proposals;
  const [finding] = details.incident.diagnosis?.findings ?? [];
  if (!proposal || !finding || !details.reasoning) throw new Error('The demo incident has no plan.');
  const { plan } = proposal;
  const revert = 'Revert the change to cart';
  const action = { id: 'change.revert', params: {}, risk: 'medium' } as const;
  const toRecord = (name: string, successes: number): Solution => ({
    title: name,
    cause: finding.cause.id,
    action: name,
    uses: 2,
    successes,
    looksHealthy: 0,
    successRate: successes / 2,
    recent: [],
  });
  proposal.alternatives = [{ id: action.id, action, title: revert, solution: 'Restore it.', confidence: 0.5 }];
  details.proposals.push({ ...proposal, id: 'replaced', attempt: 0, status: 'superseded' });
  details.controls = [
    { type: 'plan', id: 'same', title: revert },
    { type: 'plan', id: 'other', title: 'Revert the change to web' },
  ];
  finding.advice = 'Shrink the cache.';
  finding.actions = [
    { ...action, message: revert, executable: false },
    { ...action, id: 'escalate', message: 'Do not roll back', refusal: 'it is older', executable: false },
    { ...action, id: 'workload.set-env', message: 'Lower the heap size', executable: false },
  ];
  details.reasoning.solutions = [
    toRecord(`llm:${plan.action.id}`, 2),
    toRecord('runbook:flush-cache@3', 1),
    toRecord('workload.restart', 0),
  ];

  expect(listFixes(details, server.now())).toMatchObject([
    { title: plan.title, proposal: { id: proposal.id }, record: { successes: 2 } },
    { title: revert, offer: { id: action.id, replaces: { planHash: proposal.planHash } } },
    { title: 'Revert the change to web', offer: { id: 'other' } },
    { title: 'Shrink the cache.', isFromLlm: true },
    { title: 'Lower the heap size' },
    { title: 'Run the runbook flush-cache' },
  ]);

  const fields = [{ path: ['spec', 'template', 'spec', 'priorityClassName'], before: 'low' }];
  const params = { fields };
  finding.actions = [
    { ...action, target: finding.object, params, message: 'Undo', executable: false, onRequest: true },
  ];
  details.controls = [{ type: 'plan', id: 'undo', title: 'Undo', action: finding.actions[0] }];
  const listTitles = () => listFixes(details, server.now()).map(({ title }) => title);
  expect(listTitles()).toContain('Undo');
  for (const alternative of proposal.alternatives) alternative.action = { ...action, id: 'workload.roll-back' };
  expect(listTitles(), 'the rollback has the same effect').not.toContain('Undo');

  await finishIncident(server);
  expect(listFixes(await getDetails(server), server.now()).map(({ title }) => title)).toEqual([plan.title]);
});
