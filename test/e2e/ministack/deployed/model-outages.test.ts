// The stack has its default models. `models.ts` reads from the name of a namespace how they fail for its incident.
import { beforeAll, expect, inject, test } from 'vitest';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import type { LlmCallList } from '../../../../src/contracts/api/llm.ts';
import { secondsBetween } from '../../../../src/contracts/common/time.ts';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import { converseErrors } from '../../../support/llm/bedrock-errors.ts';
import { createDeploymentClient } from './client.ts';
import { buildFaultAlert, nameSite, serviceFault } from './llm-faults.ts';
import { totalOutage } from './models.ts';

const stack = createDeploymentClient(inject('deployed'));
let token: string;
let sendAlert: (payload: object) => Promise<unknown>;
beforeAll(async () => {
  token = await stack.createUser('model-outages', 'approver');
  sendAlert = await stack.createWebhook('model-outages');
});

/** Gives each run of a test its own site, so that a retry starts afresh. */
let siteCount = 0;

/** Reports a fault that only a model can fix, and expects its plan. Returns the calls of the investigation. */
async function investigate(outage: string) {
  const name = nameSite(serviceFault, 'fix', `${outage.toLowerCase()}${++siteCount}`);
  await serviceFault.create({ name, admin: stack.admin, aws: stack.config });
  await sendAlert(buildFaultAlert(serviceFault, name, true));
  const findIncident = async () => {
    const { items } = await stack.get<{ items: Incident[] }>('/api/v1/incidents?limit=100', token);
    return items.find(({ resource, status }) => resource?.namespace === name && status !== 'open');
  };
  const { id } = await pollUntil('the investigation', findIncident, { timeoutMs: 360_000, intervalMs: 2000 });
  const { proposals, reasoning } = await stack.get<IncidentDetails>(`/api/v1/incidents/${id}`, token);
  expect(proposals, JSON.stringify(reasoning?.notes)).toMatchObject([{ plan: { origin: 'llm' } }]);

  const calls: LlmCallList['items'] = [];
  for (let query: string | undefined = ''; query !== undefined;) {
    const page: LlmCallList = await stack.get(`/api/v1/incidents/${id}/llm-calls${query}`, token);
    calls.push(...page.items);
    query = page.cursor ? `?cursor=${page.cursor}` : undefined;
  }
  return calls;
}

test.for(converseErrors)('an investigation finishes while the first model fails with $type', async (error) => {
  const [failed, ...others] = (await investigate(error.type)).filter(({ task }) => task === 'investigation');
  expect(failed?.failure?.message).toContain(`HTTP ${error.status}`);
  expect(others.at(-1)).toMatchObject({ status: 'succeeded' });
  expect(others.filter(({ model }) => model === failed?.model)).toEqual([]);
});

test('an investigation resumes after all models have failed for two minutes', { timeout: 420_000 }, async () => {
  const calls = await investigate(totalOutage.name);
  const firstReply = calls.find(({ status }) => status === 'succeeded') ?? expect.unreachable();
  expect(secondsBetween(calls[0]?.at ?? firstReply.at, firstReply.at)).toBeGreaterThan(totalOutage.seconds - 5);
  // An investigation asks only the two models of the strong tier.
  expect(new Set(calls.flatMap(({ failure, model }) => (failure ? model : []))).size).toBe(2);
});
