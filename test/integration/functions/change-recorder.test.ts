// @module-tag slow
import { expect, onTestFinished, test, vi } from 'vitest';
import { createCheckedStore, requireMarker } from '../../../src/adapters/store/dynamodb/table-format.ts';
import { listChanges } from '../../../src/core/evidence/history/list-changes.ts';
import { pruneHistory } from '../../../src/core/evidence/history/retention.ts';
import { recordChanges } from '../../../src/core/steps/record-changes.ts';
import { createRecorderHandler } from '../../../src/runtime/aws/handlers/recorder.ts';
import { createRecorder, start } from '../../support/change-recorder.ts';
import { dynoxideSkipReason, startDynoxide } from '../../support/fakes/dynoxide.ts';
import { startFakeServer } from '../../support/fakes/fake-api-server.ts';
import { captureLogs } from '../../support/functions/helpers.ts';
import { createTestDeployment, tenant } from '../../support/functions/test-deployment.ts';

test.skipIf(dynoxideSkipReason)('overlapping invocations store each change once in DynamoDB', async () => {
  captureLogs();
  const { factories, store, close } = await createTestDeployment();
  onTestFinished(close);
  const { ports, put, advance, state } = createRecorder();
  const handler = createRecorderHandler(
    recordChanges,
    {
      ...factories,
      clock: () => ports.clock,
      inventory: () => ports.inventory,
      clusters: () => ports.clusters,
      aws: () => ports.aws,
      evidence: () => ports.evidence,
    },
    { MENDGATE_TENANT: tenant },
  );
  // Together these are more than one transaction and one page of results.
  for (const value of ['1', '2', '3']) {
    for (let index = 0; index < 60; index++) put('ConfigMap', `shop/c${index}`, { data: { value } });
    advance(60);
    await Promise.all([handler({ tenant, only: 'prod' }), handler({ tenant, only: 'prod' })]);
  }

  const count = async (namespace?: string) =>
    (await listChanges(store, { tenant, cluster: 'prod', namespace, from: start, to: state.now })).changes.length;
  expect([await count('shop'), await count('other'), await count()]).toEqual([120, 0, 120]);
  advance(15 * 86_400);
  await pruneHistory({ store, settings: factories.settings() }, tenant, state.now);
  expect(await count('shop')).toBe(0);
});

test('each cluster and Region gets its own invocation, so one that hangs delays no other', async () => {
  captureLogs();
  const lambda = await startFakeServer(() => ({ status: 202 }));
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('AWS_ENDPOINT_URL_LAMBDA', `http://127.0.0.1:${lambda.port}`);
  for (const name of ['AWS_REGION', 'AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) vi.stubEnv(name, 'test');
  const { ports, client } = createRecorder();
  const ids = Array.from({ length: 50 }, (_, index) => `c${index}`);
  const hanging = { ...client, listByType: () => new Promise<never>(() => {}) };
  const targets = {
    ...ports,
    inventory: { ...ports.inventory, clusters: ids.map((id) => ({ id })) },
    clusters: { open: async (id: string) => (id === 'c0' ? hanging : client) },
    aws: { ...ports.aws, regions: ['eu-west-1'] },
  };
  const factories = Object.fromEntries(Object.entries(targets).map(([name, port]) => [name, () => port]));
  const handler = createRecorderHandler(recordChanges, factories as never, {
    MENDGATE_TENANT: 'default',
    AWS_LAMBDA_FUNCTION_NAME: 'f',
  });

  expect(await handler({ tenant: 'default' })).toEqual({ started: 52 });
  const calls = lambda.requests.map(({ url, headers }) => `${url.pathname} ${headers['x-amz-invocation-type']}`);
  expect(new Set(calls)).toEqual(new Set(['/2015-03-31/functions/f/invocations Event']));
  const events = lambda.requests.map(({ body }) => JSON.parse(body));
  expect(events.map(({ only }) => only).toSorted()).toEqual([...ids, 'aws:eu-west-1', 'aws:us-east-1'].toSorted());
  const [_hanging, ...others] = ids.map((id) => handler(events.find(({ only }) => only === id)));
  expect(await Promise.all(others)).toEqual(Array(49).fill({ read: 1 }));
});

test.skipIf(dynoxideSkipReason)('the schedule does not fail before a new table is marked', async () => {
  captureLogs();
  const dynamo = await startDynoxide();
  onTestFinished(dynamo.close);
  const ports = { ...createRecorder().ports, store: createCheckedStore(dynamo, requireMarker) };
  const factories = Object.fromEntries(Object.entries(ports).map(([name, port]) => [name, () => port]));
  const handler = createRecorderHandler(recordChanges, factories as never, { MENDGATE_TENANT: tenant });
  expect(await handler({ tenant })).toEqual({ started: 0 });
});
