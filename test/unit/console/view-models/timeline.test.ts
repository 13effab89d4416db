// @module-tag slow
import { expect, test } from 'vitest';
import { listPendingApprovals } from '../../../../console/view-models/approvals.ts';
import { buildTimeline, listNextSteps } from '../../../../console/view-models/timeline.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { finishIncident, getDetails } from '../../../support/server/reasoning.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

test('the timeline has the steps to come, and then the result of the attempt', async () => {
  const server = await startLifecycleServer();
  await server.open(cart);
  const listSteps = async () => listNextSteps(await getDetails(server)).map(({ status }) => status);
  expect(await listSteps()).toEqual(['in-progress', 'not-started', 'not-started', 'not-started']);

  const { incident, expiresAt } = await server.until('a plan', () => findPendingApproval(server));
  expect(await listSteps()).toEqual(['pending', 'not-started', 'not-started']);
  expect(listPendingApprovals(await getDetails(server), server.now())).toHaveLength(1);
  expect(listPendingApprovals(await getDetails(server), expiresAt)).toEqual([]);

  await finishIncident(server);
  expect(await listSteps()).toEqual([]);
  const [details, log] = [await getDetails(server), await server.log(incident)];
  expect(buildTimeline(log, details, true).map(({ raw }) => raw)).toEqual(log);
  const titles = buildTimeline(log, details, false).map(({ title }) => title);
  expect(titles.length).toBeLessThan(12);
  expect(titles).toContain('Approved by ada');
  expect(titles).toContain(`Attempt 1, recovered: ${details.proposals[0]?.plan.title}`);
  const texts = buildTimeline(log, details, false).flatMap((entry) => entry.details);
  expect(texts).toEqual([...new Set(texts)]);

  const actor = { kind: 'user', id: `ada${String.fromCharCode(0x202e)}` } as const;
  const forged = log.slice(0, 1).map((entry) => ({ ...entry, actor }));
  expect(buildTimeline(forged, details, false)[0]?.title).toBe('Incident opened by ada');

  const delayed = log.slice(0, 1).map((entry) => ({ ...entry, event: 'notification_delayed' as const }));
  expect(buildTimeline(delayed, details, false)).toMatchObject([{ title: 'Notification delayed', tone: 'warning' }]);
});
