import { expect, test } from 'vitest';
import { buildAlert, encodeJson, parse } from '../../../support/builders/alert-payloads.ts';

const url = 'https://wiki.example/cart';
const quotedJson = JSON.stringify({ runbook_url: url, labels: { runbook: url } });

test('an annotation or a label supplies the runbook link', () => {
  expect(buildAlert({ alertname: 'Down' }, { annotations: { runbook_url: url } }).runbookUrl).toBe(url);
  expect(buildAlert({ alertname: 'Down', runbook: url }).runbookUrl).toBe(url);
});

test.each([
  ['a description', { title: 'Down', description: `Login failed for "Runbook: ${url}"` }],
  ['JSON in a nested text', { title: 'Down', context: { line: quotedJson } }],
  ['JSON in a description of an unknown format', { check: { name: 'Cart', state: 'down', description: quotedJson } }],
])('%s does not supply the runbook link', (_, payload) => {
  const { alerts } = parse('generic', encodeJson(payload));
  expect(alerts.map(({ runbookUrl }) => runbookUrl)).toEqual([undefined]);
});
