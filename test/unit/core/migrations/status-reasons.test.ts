import { expect, test } from 'vitest';
import { migrateStatusReasons } from '../../../../src/core/migrations/format-6/status-reasons.ts';
import type { ConversionContext } from '../../../../src/core/migrations/migration.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';

const result = 'the plan was rejected';
const planKey = keys.remediation('t', 'i', 'r');
const context = {
  read: async ({ sk }: { sk: string }) => (sk === planKey.sk ? { reason: result } : undefined),
} as unknown as ConversionContext;

async function convert(type: 'INC' | 'REMEDIATION', body: object) {
  const converted = await migrateStatusReasons[type]?.({ pk: '', sk: '', type, body: body as never }, context);
  return converted?.[0]?.body;
}

test.for<[string, object[], string]>([
  ['closed by ada', [{ type: 'recorded', text: 'closed by ada' }], 'recorded'],
  [result, [{ type: 'plan_ended', remediation: 'r', result }], 'recorded'],
  [`the alert is firing; ${result}`, [{ type: 'recorded', text: `the alert is firing; ${result}` }], 'recorded'],
  ['nothing needs doing', [{ type: 'no_action' }], 'no_action'],
])('an incident of format 6 keeps the reason "%s"', async ([reason, reasons, topic]) => {
  const incident = { tenant: 't', id: 'i', remediations: ['r'] };
  expect(await convert('INC', { ...incident, reason, notified: { reason, severity: 'high' } })).toEqual({
    ...incident,
    reasons,
    notified: { topic, severity: 'high' },
  });
});

test('an undo keeps the ending to which its incident can return', async () => {
  const source = { type: 'undo', previous: { status: 'closed', reason: 'closed by ada', remediations: [] } };
  expect(await convert('REMEDIATION', { tenant: 't', incident: 'i', source })).toHaveProperty('source.previous', {
    status: 'closed',
    reasons: [{ type: 'recorded', text: 'closed by ada' }],
    remediations: [],
  });
});
