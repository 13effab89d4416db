import { expect, test } from 'vitest';
import type { LlmUsageReport } from '../../../src/contracts/api/llm.ts';
import type { StrategyCounts } from '../../../src/contracts/learning/strategy.ts';
import { formatCounts, listCostMetrics } from '../../../src/views/learning/format.ts';

test('a mitigation counts as help in the record of a fix, as it does among incidents', () => {
  const counts = { successes: 0, looksHealthy: 0, mitigations: 1, failures: 0 } as StrategyCounts;
  expect(formatCounts(counts)).toBe('1 of 1 (100%), of which 1 mitigated');
});

test.each([
  [{ costUsd: 12.5, unpricedTokens: 0 }, '$12.50'],
  [{ costUsd: 0.002_004, unpricedTokens: 0 }, '$0.002'],
  [{ costUsd: 0.0567, unpricedTokens: 5 }, 'at least $0.0567'],
  [{ costUsd: 0, unpricedTokens: 5 }, 'no price set'],
])('the key figures have the cost of the LLM: %o', (charge, text) => {
  const report = { usage: { total: { calls: 2, ...charge } }, days: [{}] } as LlmUsageReport;
  expect(listCostMetrics(report)).toEqual([['LLM cost', text, expect.stringContaining('2 calls in 1 day')]]);
});
