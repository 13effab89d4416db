import { expect, test } from 'vitest';
import { PolicyRecord } from '../../../../src/contracts/remediation/policy.ts';
import { migratePolicy } from '../../../../src/core/migrations/format-6/policy.ts';
import type { ConversionContext } from '../../../../src/core/migrations/migration.ts';
import { describePolicy } from '../../../../src/views/remediation/approval-reasons.ts';

test('a decision of format 6 keeps its reason and its doubt, and no longer announces a freeze', async () => {
  const reason = 'Approval is required because an LLM wrote the plan.';
  const policy = {
    band: 'REVIEW',
    flags: { can_auto_apply: false, requires_approval: true, notification_required: true, rollback_required: true },
    matched: 'defaultBand',
    verdict: 'needs_approval',
    by: { document: 'policy', version: 1, sha256: '' },
    reason,
    warning:
      'The cluster is assumed. This plan cannot start while freeze "Sale" is in effect (UTC). You can approve it to run later.',
  };
  const record = { pk: 'incident', sk: 'PROPOSAL#p', type: 'PROPOSAL', body: { policy } as never };
  const [converted] = (await migratePolicy.PROPOSAL?.(record, {} as ConversionContext)) ?? [];
  const stored = PolicyRecord.parse((converted?.body as { policy: unknown } | undefined)?.policy);
  expect(describePolicy(stored)).toMatchObject({ reason, warning: 'The cluster is assumed.' });
});
