import { describe, expect, test } from 'vitest';
import { type ErrorCode, MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { OperationRecord } from '../../../../src/contracts/remediation/remediation.ts';
import { buildPatchStep } from '../../../../src/core/actions/kubernetes-steps.ts';
import { acceptAuthorizations } from '../../../../src/core/execution/acceptance.ts';
import type { ExecutionContext } from '../../../../src/core/execution/executors/executor.ts';
import { patchExecutor } from '../../../../src/core/execution/executors/kubernetes/patch.ts';
import { loadOperation } from '../../../../src/core/execution/operation-records.ts';
import { executeOperation, recordResult } from '../../../../src/core/execution/operations.ts';
import { executeNextStep } from '../../../../src/core/execution/run-steps.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { setupPendingApproval } from '../../../support/step-fixture.ts';

const memoryPath = '/spec/template/spec/containers/0/resources/limits/memory';

async function setup() {
  const fixture = await setupPendingApproval();
  await fixture.approve();
  const proposal = (await fixture.proposal()).value;
  await acceptAuthorizations(fixture.ports, proposal);
  const [operation] = proposal.plan.steps;
  if (operation?.type !== 'kubernetes.patch') throw new Error('expected the plan to have an operation');
  const real = fixture.server.demo.cluster('executor');
  const execute = (direction: 'forward' | 'rollback', cluster: Cluster = real): Promise<OperationRecord> =>
    executeOperation(
      { ...fixture.ports, clusters: { open: async () => cluster } },
      { proposal, index: 0, direction },
      fixture.server.now(),
    );
  return {
    fixture,
    proposal,
    real,
    execute,
    /** Returns the outcome, or the code of the thrown error. */
    tryExecute: (direction: 'forward' | 'rollback', cluster?: Cluster) =>
      execute(direction, cluster).then(
        ({ outcome }): string => outcome,
        (thrown: Error) => `throws ${thrown.name}`,
      ),
    record: (direction: 'forward' | 'rollback') =>
      loadOperation(fixture.ports.store, { proposal, index: 0, direction }),
    async memory(): Promise<unknown> {
      const object = await real.get(operation.ref);
      const spec = object?.spec as {
        template: { spec: { containers: { resources: { limits: { memory: string } } }[] } };
      };
      return spec.template.spec.containers[0]?.resources.limits.memory;
    },
    editExternally: (path: string, value: string | number) =>
      real.patch(operation.ref, [{ op: 'replace', path, value }], { dryRun: false, manager: 'other-client' }),
    async events(): Promise<string[]> {
      const log = await fixture.server.log(fixture.incident);
      return log.filter((entry) => entry.event.startsWith('operation_')).map((entry) => entry.event);
    },
    patchCount: () =>
      fixture.server.demo.calls().filter((call) => call.outcome === 'applied' && call.manager !== 'other-client')
        .length,
  };
}
const withPatchError = (cluster: Cluster, code: ErrorCode, when: 'before' | 'after'): Cluster => ({
  ...cluster,
  async patch(...args) {
    if (when === 'after') await cluster.patch(...args);
    throw new MendgateError(code, `injected error ${when} the patch`, 'Try again.');
  },
});

describe('executing an operation', () => {
  test('records intent and result, and returns the stored result on retry', async () => {
    const { execute, record, memory, events, patchCount } = await setup();
    expect(await memory()).toBe('64Mi');
    const first = await execute('forward');
    expect(first.outcome).toBe('done');
    expect(await memory()).toBe('128Mi');
    expect(await record('forward')).toMatchObject({ outcome: 'done' });
    expect(await execute('forward')).toMatchObject({ outcome: 'done', message: first.message });
    expect({ patchCount: patchCount(), events: await events() }).toEqual({
      patchCount: 1,
      events: ['operation_started', 'operation_completed'],
    });
  });

  test('does not overwrite a field that the diff shows as added', async () => {
    const { fixture, proposal, real } = await setup();
    const ref = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
    const live = (await real.get(ref)) ?? expect.unreachable();
    const claimed = { ...live, metadata: { ...live.metadata, annotations: undefined } };
    const step = buildPatchStep(claimed, [{ path: '/metadata/annotations', after: { a: 'b' } }], { source: 'state' });
    const context = { ports: fixture.ports, proposal, index: 0, attempt: 'first' } as unknown as ExecutionContext;
    expect(await patchExecutor.execute(step, context)).toMatchObject({ outcome: 'refused' });
    expect(await real.get(ref)).toEqual(live);
  });

  test('stores the intent before patching', async () => {
    const { execute, real, record } = await setup();
    let seen: OperationRecord | undefined;
    await execute('forward', {
      ...real,
      async patch(...args) {
        seen = await record('forward');
        return real.patch(...args);
      },
    });
    expect(seen).toMatchObject({ outcome: 'started', direction: 'forward' });
  });

  test.for(['Unavailable', 'Contended', 'Internal'] as const)(
    'applies the patch once on retry if the request was lost (%s)',
    async (code) => {
      const { tryExecute, real, record, patchCount, events, memory } = await setup();
      expect(await tryExecute('forward', withPatchError(real, code, 'before'))).toBe(`throws ${code}`);
      expect((await record('forward'))?.outcome).toBe('started');
      expect(await tryExecute('forward')).toBe('done');
      expect({ patchCount: patchCount(), memory: await memory() }).toEqual({ patchCount: 1, memory: '128Mi' });
      expect(await events()).toEqual(['operation_started', 'operation_completed']);
    },
  );

  test.for(['Unavailable', 'Contended', 'Internal'] as const)(
    'detects the applied patch on retry if the response was lost (%s)',
    async (code) => {
      const { tryExecute, real, record, patchCount, events } = await setup();
      expect(await tryExecute('forward', withPatchError(real, code, 'after'))).toBe(`throws ${code}`);
      expect((await record('forward'))?.outcome).toBe('started');
      expect(await tryExecute('forward')).toBe('already_done');
      expect(await tryExecute('forward')).toBe('already_done');
      expect({ patchCount: patchCount(), events: await events() }).toEqual({
        patchCount: 1,
        events: ['operation_started', 'operation_completed'],
      });
    },
  );

  test('refuses if another client changed the field', async () => {
    const { execute, record, memory, editExternally, patchCount } = await setup();
    await editExternally(memoryPath, '99Mi');
    const result = await execute('forward');
    expect(result.outcome).toBe('refused');
    expect(result.message).toContain('was edited after the plan was created');
    expect(await execute('forward')).toEqual(result);
    expect({ memory: await memory(), patchCount: patchCount() }).toEqual({ memory: '99Mi', patchCount: 0 });
    expect((await record('forward'))?.outcome).toBe('refused');
  });

  test('keeps an external edit to a different field', async () => {
    const { tryExecute, memory, editExternally, real } = await setup();
    await editExternally('/spec/replicas', 5);
    expect(await tryExecute('forward')).toBe('done');
    expect(await memory()).toBe('128Mi');
    expect((await real.get({ kind: 'Deployment', namespace: 'shop', name: 'cart' }))?.spec).toMatchObject({
      replicas: 5,
    });
  });

  test('refuses if the object was deleted', async () => {
    const { execute, real, patchCount } = await setup();
    const result = await execute('forward', { ...real, get: async () => undefined });
    expect(result).toMatchObject({ outcome: 'refused', message: 'Deployment cart no longer exists' });
    expect(patchCount()).toBe(0);
  });

  test('refuses if the object was recreated', async () => {
    const { tryExecute, fixture, patchCount } = await setup();
    fixture.server.demo.seed('demo-memory');
    expect(await tryExecute('forward')).toBe('refused');
    expect(patchCount()).toBe(0);
  });

  test.for(['Forbidden', 'Unprocessable', 'NotFound'] as const)('treats %s as a final refusal', async (code) => {
    const { execute, real, record, patchCount } = await setup();
    const result = await execute('forward', withPatchError(real, code, 'before'));
    expect(result).toMatchObject({ outcome: 'refused', message: 'injected error before the patch' });
    // A refusal is final, even if the API server would now accept the patch.
    expect(await execute('forward')).toEqual(result);
    expect({ outcome: (await record('forward'))?.outcome, patchCount: patchCount() }).toEqual({
      outcome: 'refused',
      patchCount: 0,
    });
  });

  test.for([
    ['the first attempt', 'refused', 'refused'],
    ['a retry', 'failed', 'partial'],
    ['a poll', 'failed', 'partial'],
  ])('if %s is rejected, the step is %s and the execution is %s', async ([attempt, outcome, branch]) => {
    const { fixture, proposal, tryExecute, real, record } = await setup();
    const now = fixture.server.now();
    if (attempt !== 'the first attempt') await tryExecute('forward', withPatchError(real, 'Unavailable', 'after'));
    if (attempt === 'a poll') {
      const operation = { proposal, index: 0, direction: 'forward' } as const;
      await recordResult(fixture.ports.store, operation, { outcome: 'pending', message: 'in progress' }, now);
    }
    const get = () => Promise.reject(new MendgateError('Forbidden', 'access was revoked', 'Grant it again.'));
    const ports = { ...fixture.ports, clusters: { open: async () => ({ ...real, get }) } };
    const end = await executeNextStep(ports, proposal, now, { objection: undefined, lapse: undefined });
    expect(end).toMatchObject({ branch, message: expect.stringContaining('access was revoked') });
    expect(await record('forward')).toMatchObject({ outcome });
  });

  test('patches once when called concurrently', async () => {
    const { tryExecute, patchCount, events } = await setup();
    const outcomes = await Promise.all([tryExecute('forward'), tryExecute('forward'), tryExecute('forward')]);
    for (const outcome of outcomes) expect(['done', 'already_done']).toContain(outcome);
    expect({ patchCount: patchCount(), events: await events() }).toEqual({
      patchCount: 1,
      events: ['operation_started', 'operation_completed'],
    });
  });

  test('does not mistake a concurrent attempt for an external edit', async () => {
    const { execute, real, patchCount, memory } = await setup();
    let hasRead = false;
    const result = await execute('forward', {
      ...real,
      async get(ref) {
        const object = await real.get(ref);
        if (!hasRead) {
          hasRead = true;
          await execute('forward');
        }
        return object;
      },
    });
    expect(['done', 'already_done']).toContain(result.outcome);
    expect({ patchCount: patchCount(), memory: await memory() }).toEqual({ patchCount: 1, memory: '128Mi' });
  });
});

describe('rolling back an operation', () => {
  test('reverts only the patched field', async () => {
    const { tryExecute, memory, editExternally, patchCount, real } = await setup();
    await tryExecute('forward');
    await editExternally('/spec/replicas', 5);
    expect(await tryExecute('rollback')).toBe('done');
    expect(await tryExecute('rollback')).toBe('done');
    expect({ memory: await memory(), patchCount: patchCount() }).toEqual({ memory: '64Mi', patchCount: 2 });
    expect((await real.get({ kind: 'Deployment', namespace: 'shop', name: 'cart' }))?.spec).toMatchObject({
      replicas: 5,
    });
  });

  test('keeps an external edit to the patched field and reports a conflict', async () => {
    const { execute, memory, editExternally, record, patchCount } = await setup();
    await execute('forward');
    await editExternally(memoryPath, '99Mi');
    const result = await execute('rollback');
    expect(result.outcome).toBe('refused');
    expect(result.message).toContain('that edit was kept');
    expect(await execute('rollback')).toEqual(result);
    expect({ memory: await memory(), patchCount: patchCount() }).toEqual({ memory: '99Mi', patchCount: 1 });
    expect((await record('rollback'))?.outcome).toBe('refused');
  });

  test('keeps an external edit made between the read and the patch', async () => {
    const { execute, real, memory, editExternally } = await setup();
    await execute('forward');
    const result = await execute('rollback', {
      ...real,
      async patch(...args) {
        await editExternally(memoryPath, '99Mi');
        return real.patch(...args);
      },
    });
    expect(result.outcome).toBe('refused');
    expect(await memory()).toBe('99Mi');
  });

  test('does nothing if the original patch was never applied', async () => {
    const { tryExecute, real, patchCount, memory } = await setup();
    await tryExecute('forward', withPatchError(real, 'Unavailable', 'before'));
    expect(await tryExecute('rollback')).toBe('already_done');
    expect({ memory: await memory(), patchCount: patchCount() }).toEqual({ memory: '64Mi', patchCount: 0 });
  });

  test('reverts once on retry if the response was lost', async () => {
    const { tryExecute, real, patchCount, memory } = await setup();
    await tryExecute('forward');
    expect(await tryExecute('rollback', withPatchError(real, 'Unavailable', 'after'))).toBe('throws Unavailable');
    expect(await tryExecute('rollback')).toBe('already_done');
    expect({ memory: await memory(), patchCount: patchCount() }).toEqual({ memory: '64Mi', patchCount: 2 });
  });

  test('refuses if the object was deleted', async () => {
    const { execute, real } = await setup();
    await execute('forward');
    expect(await execute('rollback', { ...real, get: async () => undefined })).toMatchObject({
      outcome: 'refused',
    });
  });
});
