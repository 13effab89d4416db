import { describe, expect, test } from 'vitest';
import { checkDiagnosis } from '../../../../src/core/steps/check-diagnosis.ts';
import { checkTemporaryChange } from '../../../../src/core/steps/check-temporary-change.ts';
import { deliverOutbox } from '../../../../src/core/steps/deliver-outbox.ts';
import { handleFailedExecution } from '../../../../src/core/steps/handle-failed-execution.ts';
import { openIncident } from '../../../../src/core/steps/open-incident.ts';
import { workflowSteps } from '../../../../src/core/steps/registry.ts';
import { sweep } from '../../../../src/core/steps/sweep.ts';

/** A valid value for every step input field. */
const fields: Record<string, unknown> = {
  tenant: 'default',
  incident: '01KTEST',
  execution: 'e',
  now: '2026-03-01T08:00:00.000Z',
  remediation: 'r',
  question: 'q',
  clusterState: 'w',
  token: 't',
  state: {},
  review: { execution: 'e' },
  incidents: ['01KTEST'],
  since: '2026-03-01T08:00:00.000Z',
  id: 'i',
  error: 'E',
  cause: 'c',
  delivery: {
    id: 'd',
    tenant: 'default',
    webhook: 'alertmanager',
    source: 'alertmanager',
    cluster: 'demo',
    receivedAt: '2026-03-01T08:00:00.000Z',
    contentType: 'application/json',
    bytes: 'e30=',
  },
};
interface InvokableStep {
  name: string;
  input: { safeParse(value: unknown): { success: boolean } };
  invoke(ports: never, payload: unknown): Promise<unknown>;
}
const steps: readonly InvokableStep[] = [
  ...workflowSteps,
  checkDiagnosis,
  checkTemporaryChange,
  openIncident,
  deliverOutbox,
  handleFailedExecution,
  sweep,
];

/** Fails the test if a step uses a port before validating its payload. */
const forbiddenPorts = new Proxy({}, { get: (_, port) => expect.fail(`port ${String(port)} was accessed`) }) as never;
/** Builds a payload from the fields that the step accepts. */
function buildValidPayload(step: InvokableStep): Record<string, unknown> {
  const allowed = Object.entries(fields).filter(([name]) => {
    const issues = step.input.safeParse({ [name]: fields[name] }) as {
      error?: { issues: { code: string; keys?: string[] }[] };
    };
    return !issues.error?.issues.some((issue) => issue.code === 'unrecognized_keys' && issue.keys?.includes(name));
  });
  return Object.fromEntries(allowed);
}

describe.for(steps.map((step) => [step.name, step] as const))('%s', ([name, step]) => {
  const valid = buildValidPayload(step);
  const expectRejected = async (payload: unknown) => {
    const thrown: unknown = await step.invoke(forbiddenPorts, payload).catch((error: unknown) => error);
    expect(thrown).toMatchObject({ name: 'InvalidInput', message: expect.stringContaining(name) });
  };

  test('accepts a valid payload', () => {
    expect(step.input.safeParse(valid).success).toBe(true);
  });

  test.for<[string, unknown]>([
    ['nothing', undefined],
    ['null', null],
    ['a string', 'default'],
    ['an array', [valid]],
    ['an empty object', {}],
    ['an unknown field', { ...valid, verdict: 'approved' }],
    ['a numeric tenant', { ...valid, tenant: 7 }],
    ['an array as the tenant', { ...valid, tenant: ['default'] }],
  ])('rejects %s before using any port', ([, payload]) => expectRejected(payload));

  test.for(Object.keys(valid).filter((field) => field !== 'state'))('requires %s', (field) =>
    expectRejected(Object.fromEntries(Object.entries(valid).filter(([name]) => name !== field))),
  );

  if ('now' in valid)
    test.for(['yesterday', '2026-03-01T08:00:00Z', '2026-03-01 08:00:00.000', 1772352000000, ''])(
      'rejects the timestamp %s',
      (now) => expectRejected({ ...valid, now }),
    );
});
