import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { type ErrorCode, errorCodes, MendgateError } from '../../../src/contracts/common/errors.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { closeIncident } from '../../../src/core/steps/close-incident.ts';
import { diagnoseIncident } from '../../../src/core/steps/diagnose-incident.ts';
import { defineStep } from '../../../src/core/steps/step.ts';
import { createStepHandler } from '../../../src/runtime/aws/handlers/steps.ts';
import { store as dynamo } from '../../../src/runtime/aws/ports/dynamodb.ts';
import { captureLogs } from '../../support/functions/helpers.ts';

const payload = {
  step: closeIncident.name,
  tenant: 'acme',
  incident: 'i',
  execution: 'e',
  now: '2026-11-24T11:50:36.000Z',
};
const createFailingStore = (failure: unknown): Store => {
  const fail = async () => Promise.reject(failure);
  return { get: fail, query: fail, queryIndex: fail, write: fail };
};
const lines: string[] = [];
beforeEach(() => {
  lines.length = 0;
  captureLogs(lines);
});
afterEach(() => {
  vi.restoreAllMocks();
});

describe('errors returned to Step Functions', () => {
  test.each(Object.keys(errorCodes) as ErrorCode[])('uses the code %s as the error name', async (code) => {
    const handler = createStepHandler([closeIncident], {
      store: () => createFailingStore(new MendgateError(code, 'what happened', 'do this')),
    });
    await expect(handler(payload)).rejects.toMatchObject({ name: code, message: 'what happened' });
    expect(JSON.parse(lines[0] ?? '')).toMatchObject({ level: 'ERROR', handler: 'close-incident', code });
  });

  test('reports unexpected errors as Internal and logs the stack trace', async () => {
    const handler = createStepHandler([closeIncident], {
      store: () => createFailingStore(new TypeError('of undefined')),
    });
    await expect(handler(payload, { awsRequestId: 'r-1' })).rejects.toMatchObject({ name: 'Internal' });
    expect(JSON.parse(lines[0] ?? '')).toMatchObject({
      function_request_id: 'r-1',
      stack: expect.stringContaining('TypeError'),
    });
  });

  test.each([undefined, null, {}, [], 'text', { ...payload, now: 'yesterday' }, { ...payload, more: 1 }])(
    'rejects the payload %j as InvalidInput',
    async (invalid) => {
      const handler = createStepHandler([closeIncident], {
        store: () => createFailingStore(new Error('unexpected store call')),
      });
      await expect(handler(invalid)).rejects.toMatchObject({ name: 'InvalidInput' });
    },
  );

  test('throws only MendgateError for arbitrary payloads', () =>
    fc.assert(
      fc.property(fc.anything(), async (invalid) => {
        const handler = createStepHandler([diagnoseIncident], {
          inventory: () => ({ clusters: [], isMultiTenant: false }),
          store: () => createFailingStore(new MendgateError('Unavailable', 'off', 'wait')),
          objects: () => ({ put: async () => '', get: async () => undefined, remove: async () => {} }),
          settings: () => ({
            read: async () => Promise.reject(new MendgateError('Unavailable', 'off', 'wait')),
            getDefault: () => expect.unreachable(),
          }),
        });
        const failure = await handler({ step: diagnoseIncident.name, tenant: invalid }).catch((error) => error);
        expect(failure).toBeInstanceOf(MendgateError);
        expect(failure.code).toBe('InvalidInput');
      }),
    ));
});

test.each([
  ['AWS', '2026-12-25T18:30:07.120Z', '2026-12-25T18:30:07.120Z'],
  ['AWS at a full second', '2026-12-25T18:30:07Z', '2026-12-25T18:30:07.000Z'],
  ['LocalStack', '2026-12-25T18:30:07.123456+00:00', '2026-12-25T18:30:07.123Z'],
  ['LocalStack at a full second', '2026-12-25T18:30:07+00:00', '2026-12-25T18:30:07.000Z'],
  ['another time zone', '2026-12-25t23:30:07.5-02:00', '2026-12-26T01:30:07.500Z'],
])('a step receives the entry time of %s as an instant', async (_, now, instant) => {
  const step = defineStep({ ...closeIncident, run: async (_ports, input) => input.now });
  const handler = createStepHandler([step], { store: () => createFailingStore(new Error('unexpected store call')) });
  expect(await handler({ ...payload, now })).toBe(instant);
});

test('the payload is never logged', async () => {
  const handler = createStepHandler([closeIncident], { store: dynamo }, {});
  await expect(handler({ ...payload, token: 'a-task-token' })).rejects.toThrow();
  expect(lines).toEqual([expect.not.stringContaining('a-task-token')]);
});

describe('cold starts', () => {
  test('creates ports on the first invocation and retries only after a failure', async () => {
    let factoryCalls = 0;
    const store = () => {
      factoryCalls += 1;
      if (factoryCalls === 1) throw new MendgateError('Unavailable', 'not yet', 'wait');
      return createFailingStore(new MendgateError('NotFound', 'nothing here', ''));
    };
    const handler = createStepHandler([closeIncident], { store });
    expect(factoryCalls).toBe(0);
    await expect(handler(payload)).rejects.toMatchObject({ name: 'Unavailable' });
    await expect(handler(payload)).rejects.toMatchObject({ name: 'NotFound' });
    await expect(handler(payload)).rejects.toMatchObject({ name: 'NotFound' });
    expect(factoryCalls).toBe(2);
  });

  test('reports a missing environment variable', async () => {
    const handler = createStepHandler([closeIncident], { store: dynamo }, {});
    await expect(handler(payload)).rejects.toMatchObject({
      name: 'Unprocessable',
      message: expect.stringContaining('INCIDENTS_TABLE'),
    });
  });
});

test('extra and missing ports are type errors', () => {
  const encryptor = () => ({ encrypt: async () => '', decrypt: async () => '' });
  // @ts-expect-error close-incident does not use the encryptor
  expect(createStepHandler([closeIncident], { store: dynamo, encryptor })).toBeTypeOf('function');
  // @ts-expect-error close-incident requires the store
  expect(createStepHandler([closeIncident], {})).toBeTypeOf('function');
});
