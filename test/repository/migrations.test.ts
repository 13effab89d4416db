import { expect, test } from 'vitest';
import type { Item } from '../../src/core/ports.ts';
import { parseItem, schemas } from '../../src/core/store/schemas.ts';
// Copied from the store of a server that wrote version 1, while each plan was waiting for approval.
import remediations from '../fixtures/remediations.v1.json' with { type: 'json' };

test.each([
  ['finding', { type: 'finding', finding: remediations.finding.body.finding }],
  ['submission', { type: 'submission' }],
  ['runbook', { type: 'runbook' }],
  ['probe_finding_runbook', { type: 'finding', finding: remediations.probe_finding_runbook.body.finding }],
  ['probe_review', { type: 'probe_review' }],
  ['probe_review_runbook', { type: 'probe_review' }],
] as const)('a remediation of version 1 gets its source: %s', (name, source) => {
  const item: Item = remediations[name];
  const { finding: _finding, ...unchanged } = item.body;
  expect(parseItem(schemas.remediation, item).value).toEqual({ ...unchanged, source });
});
