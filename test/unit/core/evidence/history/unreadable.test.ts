import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import { loadBacklog } from '../../../../../src/core/incidents/backlog.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import { createRecorder, ref, start } from '../../../../support/change-recorder.ts';

function setUp() {
  const recorder = createRecorder();
  return {
    ...recorder,
    listUnreadable: async () =>
      (await loadBacklog(recorder.ports.store, ref.tenant, recorder.state.now)).unreadableTargets,
    async recordMinutes(count: number) {
      for (let minute = 0; minute < count; minute++) await recorder.record();
    },
  };
}
const deny = () => Promise.reject(new MendgateError('Forbidden', 'cannot assume the role', 'Deploy the access stack.'));

test.each(['Unauthorized', 'Forbidden', 'Unavailable'] as const)(
  'a cluster that answers %s is reported after three minutes, and until it can be read',
  async (code) => {
    const { state, config, recordMinutes, listUnreadable } = setUp();
    config.history.intervalSeconds = 3600;
    state.failing.set('*', code);
    await recordMinutes(3);
    expect(await listUnreadable()).toEqual([]);
    await recordMinutes(1);
    expect(await listUnreadable()).toEqual([
      { target: 'cluster prod', since: addSeconds(start, 60), reason: expect.stringMatching(/^list \w+ failed/) },
    ]);
    state.failing.clear();
    await recordMinutes(1);
    expect(await listUnreadable()).toEqual([]);
  },
);

test('one kind that may not be listed is only a gap', async () => {
  const { state, recordMinutes, listUnreadable } = setUp();
  state.failing.set('ConfigMap', 'Forbidden');
  await recordMinutes(4);
  expect(await listUnreadable()).toEqual([]);
});

test('a cluster or Region that cannot be opened is reported with the remedy, and forgotten once it is removed', async () => {
  const { ports, advance, recordMinutes, listUnreadable } = setUp();
  ports.clusters.open = deny;
  ports.aws = { ...ports.aws, regions: ['us-east-1'], getRedactionKey: async () => 'key', open: deny };
  await recordMinutes(4);
  const reason = 'cannot assume the role. Deploy the access stack.';
  expect(await listUnreadable()).toMatchObject([
    { target: 'Region us-east-1', reason },
    { target: 'cluster prod', reason },
  ]);
  advance(601);
  expect(await listUnreadable()).toEqual([]);
});

test('a read that never ends is reported, and the other clusters are recorded meanwhile', async () => {
  const { ports, client, put, record, list, listUnreadable } = setUp();
  const hanging = { ...client, listByType: () => new Promise<never>(() => {}) };
  ports.inventory.clusters.unshift({ id: 'hangs', namespaces: undefined });
  ports.clusters.open = async (id?: string) => (id === 'hangs' ? hanging : client);
  for (const value of ['1', '2', '3', '4']) {
    put('ConfigMap', 'shop/settings', { data: { value } });
    void record();
    const key = keys.recording(ref.tenant, ref.cluster);
    while ((await ports.store.get(key))?.body.readAt !== ports.clock.now()) await setImmediate();
  }
  expect((await list('shop')).changes).toHaveLength(3);
  expect(await listUnreadable()).toMatchObject([
    { target: 'cluster hangs', reason: expect.stringContaining('did not finish') },
  ]);
});
