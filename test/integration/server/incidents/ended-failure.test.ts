// @module-tag slow
// The requests to the demo's `web` go on failing after a right fix, so the fix is "Still failing" and the model is asked again.
import { expect, test } from 'vitest';
import { resolvePayload } from '../../../../src/adapters/demo/alerts.ts';
import { addSeconds, toMillis } from '../../../../src/contracts/common/time.ts';
import type { ProposedFinding } from '../../../../src/contracts/llm/investigation.ts';
import { getStatusName } from '../../../../src/views/incidents/lifecycle.ts';
import { countSeconds, createRequestCounter } from '../../../support/builders/request-counter.ts';
import { setMemory, startWithModel } from '../../../support/llm/model-server.ts';

const noFix = { plan: [], advice: 'The fix has worked, so wait for the alert to resolve.' };
const noAction = { ...noFix, needsNoAction: true };

interface Situation {
  answer: Partial<ProposedFinding>;
  /** For how long after the approval requests fail. */
  failSeconds: number;
  resolveSeconds: number;
  /** Each makes the second investigation 90 seconds longer. */
  slowReads?: number;
}

/** Returns the status of the incident ten minutes after its alerts have resolved, and whether it was ever escalated. */
async function run({ answer, failSeconds, resolveSeconds, slowReads = 0 }: Situation) {
  const outage = { from: 0, to: Infinity };
  const countRequests = createRequestCounter((from, to, workload) =>
    workload === 'web'
      ? countSeconds(from, to, (second) => [2, Number(second >= outage.from && second < outage.to)])
      : undefined,
  );
  const server = await startWithModel({
    answers: [setMemory('128Mi'), answer],
    sources: [{ name: 'metrics', type: 'prometheus', countRequests }],
    slowReads,
    quickAnswers: 1,
    configure: (config) => Object.assign(config.recovery, { watchSeconds: 1800, alertResolveSeconds: 900 }),
  });
  const alert = server.alertPayload();
  outage.from = toMillis(server.now()) / 1000 - 600;
  await server.decideNext('approved');
  const approvedAt = server.now();
  outage.to = toMillis(approvedAt) / 1000 + failSeconds;
  const reach = (seconds: number) =>
    server.until('a later time', async () => server.now() >= addSeconds(approvedAt, seconds) || undefined);
  await reach(resolveSeconds);
  await server.deliver(resolvePayload(alert, server.now()));
  await reach(resolveSeconds + 600);
  const incident = await server.incident();
  const events = (await server.log(incident.id)).map(({ event }) => event);
  expect(server.countAnswers()).toBe(2);
  return [
    getStatusName(incident),
    events.includes('incident_escalated') || events.includes('incident_needs_no_action'),
  ];
}

test.for<[string, Situation, status: string, wasEscalated: boolean]>([
  ['the failure ends', { answer: noAction, failSeconds: 120, resolveSeconds: 20 }, 'looks_healthy', false],
  ['it ends, and the alerts lag', { answer: noAction, failSeconds: 120, resolveSeconds: 500 }, 'closed', false],
  [
    'it ends while the model reads',
    { answer: noFix, failSeconds: 120, resolveSeconds: 20, slowReads: 2 },
    'closed',
    false,
  ],
  ['it ends after the escalation', { answer: noFix, failSeconds: 200, resolveSeconds: 20 }, 'looks_healthy', true],
  ['it goes on', { answer: noAction, failSeconds: Infinity, resolveSeconds: 20 }, 'escalated', true],
])('the model has no further plan, and %s', async ([, situation, status, wasEscalated]) => {
  expect(await run(situation)).toEqual([status, wasEscalated]);
});
