import { expect, test } from 'vitest';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import { createChangeItem } from '../../../../../src/core/evidence/history/list-changes.ts';
import { readReleases } from '../../../../../src/core/execution/verification/readers/releases.ts';
import type { Round } from '../../../../../src/core/execution/verification/readers/round.ts';
import { createModelStore } from '../../../../support/port-contracts/store/model.ts';

test('only recent changes of the affected workloads count as releases, oldest first', async () => {
  const now = '2026-03-01T08:00:00.000Z';
  const subject = { tenant: 'default', cluster: 'prod' };
  const toObject = (name: string) => ({ kind: 'Deployment', namespace: 'shop', name });
  const change = (name: string, seconds: number) =>
    createChangeItem(subject, name, { at: addSeconds(now, seconds), object: toObject(name), message: 'updated' });
  const store = createModelStore();
  await store.write([change('cart', -30), change('cart', -200), change('cart', -3000), change('search', -100)]);
  const workloads = [
    { object: toObject('cart'), relation: 'affected' },
    { object: toObject('search'), relation: 'control' },
  ];
  const round = { ports: { store }, subject, now, startedAt: now, elapsedSeconds: 0, workloads } as unknown as Round;
  expect(await readReleases(round)).toEqual([-200, -30]);
});
