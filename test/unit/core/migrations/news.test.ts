import { expect, test } from 'vitest';
import { OutboxRow } from '../../../../src/contracts/store/items.ts';
import { migrateNews } from '../../../../src/core/migrations/format-6/news.ts';

const row = {
  kind: 'announce',
  id: 'row',
  tenant: 'default',
  incident: 'incident',
  at: '2026-01-01T00:00:00.000Z',
  audience: 'approvers',
  sent: [],
  refused: [],
  attempts: 0,
};

test.each([
  [
    { event: 'action_required', message: 'Merge it.' },
    { type: 'recorded', text: 'Merge it.' },
  ],
  [{ event: 'closed', message: '' }, undefined],
  [{ event: 'reminder', message: 'It has 0 of 2 approvals.', approvalRequest: 'request' }, undefined],
])('converts the pending announcement %j', async (fields, news) => {
  const record = { pk: 'pk', sk: 'sk', type: 'OUTBOX', body: { ...row, ...fields } };
  const [converted] = (await migrateNews.OUTBOX?.(record as never, {} as never)) ?? [];
  const parsed = OutboxRow.parse(converted?.body);
  expect(parsed.kind === 'announce' && parsed.news).toEqual(news);
});
