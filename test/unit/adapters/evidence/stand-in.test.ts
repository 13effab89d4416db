import { expect, test } from 'vitest';
import { loadDescription } from '../../../support/fakes/stand-in.ts';

const [aws, datadog] = [loadDescription('aws'), loadDescription('datadog')];
const start = { queryString: 'fields @message', startTime: 1, endTime: 2 };
const search = 'POST /api/v2/logs/events/search';

test('accepts what the vendors describe', () => {
  expect(aws('Logs_20140328.StartQuery', 'request', start)).toEqual([]);
  expect(datadog(search, 'request', { sort: '-timestamp', page: { limit: 1000 } })).toEqual([]);
});

test.each([
  ['a missing field', () => aws('Logs_20140328.StartQuery', 'request', { ...start, endTime: undefined })],
  ['a fraction for an integer', () => aws('Logs_20140328.StartQuery', 'request', { ...start, endTime: 2.5 })],
  ['an unknown status', () => aws('Logs_20140328.GetQueryResults', 200, { status: 'Done' })],
  ['a misspelled field', () => datadog(search, 'request', { filter: { querry: '*' } })],
  ['a value above its maximum', () => datadog(search, 'request', { page: { limit: 1001 } })],
  ['an unknown operation', () => datadog('POST /api/v1/events', 'request', {})],
])('refuses %s', (_, check) => expect(check()).toHaveLength(1));
