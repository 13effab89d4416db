import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import type { AlertSelector } from '../../../../src/contracts/alerts/suppression.ts';
import { matchesSelector } from '../../../../src/core/alerts/matching.ts';
import { formatSelector, parseSelector } from '../../../../src/shared/alerts/matcher-syntax.ts';

const matches = (selector: AlertSelector, labels: Record<string, string>) =>
  matchesSelector(selector, { alert: { title: 'Disk is full', severity: 'high', labels } as Partial<Alert> as Alert });

const labels = { alertname: 'KubePodCrashLooping', severity: 'warning', team: 'db', path: 'C:\\data, "old"' };

test.for([
  ['severity=warning, team=db', true],
  ['severity=warning, team=web', false],
  ['team=db alertname=Kube*', true],
  ['{ team = "db", alertname =~ "Kube(Pod|Job).+", }', true],
  ['KubePodCrashLooping{team=“db”}', true],
  ["title=Disk is full\r\nteam='db'\r\n", true],
  ['alertname=~Kube', false],
  ['team!=db', false],
  ['team!=R&D', true],
  ['alertname!=Kube*', false],
  ['owner!=ada, owner="", owner!~".+"', true],
  ['owner=*', false],
  ['severity=high', true],
  ['severity!=warning', false],
  [String.raw`path="C:\\data, \"old\""`, true],
  [String.raw`alertname=~"\w{4}Pod.*"`, true],
] as const)('%s matches: %s', ([text, expected]) => expect(matches(parseSelector(text), labels)).toBe(expected));

test.for([
  ['severity=warning,info', 'severity="warning,info" if it is one value, and otherwise severity=~"warning|info"'],
  ['severity=warning|info', 'severity="warning|info" if it is one value, and otherwise severity=~"warning|info"'],
  [
    'title=Disk is full team=db',
    'title="Disk is full team=db" if it is one value, and otherwise title="Disk is full", team=db',
  ],
  ['severity=critical; team=db', 'if it is one value, and otherwise severity=critical, team=db'],
  ['severity=critical&team=db', 'if it is one value, and otherwise severity=critical,team=db'],
  ['team=db team=web', 'team=~"db|web"'],
  ['team=', 'team=""'],
  ['team==db', 'NAME=VALUE'],
  ['team="db', 'NAME=VALUE'],
  ['{team=db', 'NAME=VALUE'],
  ['team: db', 'NAME=VALUE'],
  ['{}', 'NAME=VALUE'],
] as const)('refuses %s, and says what to write', ([text, hint]) =>
  expect(() => parseSelector(text)).toThrow(expect.objectContaining({ hint: expect.stringContaining(hint) })),
);

test('a stored silence, as it is printed, selects the same alerts', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'ab* ,="\\|.'), minLength: 1, maxLength: 3 });
  const name = fc.constantFrom('team', 'a b');
  const matcher = fc.record({ name, operator: fc.constantFrom('=' as const, '!=' as const), value: text });
  const selector = fc.oneof(
    fc.dictionary(name, text, { minKeys: 1 }),
    fc.uniqueArray(matcher, { minLength: 1, selector: (item) => item.name }),
  );
  const property = fc.property(selector, fc.dictionary(name, text), (stored, values) => {
    expect(matches(parseSelector(formatSelector(stored)), values)).toBe(matches(stored, values));
  });
  await fc.assert(property, { numRuns: 500 });
});
