// @module-tag slow

import { describe, expect, test } from 'vitest';
import { addSeries, type Edit, editReport } from '../../../support/aws-report-edits.ts';
import { collectReport, type Report } from '../../../support/aws-reports.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';

async function show(name: string, ...edits: Edit[]) {
  const { record, alerts } = await collectReport(editReport(name, ...edits));
  return showFirstScreen(record, { alerts });
}

type Series = Report['account']['series'][number];
const setLevel =
  (name: string, value: Series['value']): Edit =>
  ({ account }) => {
    for (const series of account.series) if (series.name === name) series.value = value;
  };
const setFunction = (FunctionName: string, name: string, value: Series['value']) =>
  addSeries({ namespace: 'AWS/Lambda', name, dimensions: { FunctionName }, value });
const step = (before: number | null, during: number, from: number, to = 0): Series['value'] => ({
  before,
  during,
  minutesAgo: [from, to],
});
const addErrors =
  (group: string, ...messages: string[]): Edit =>
  ({ account }) => {
    for (const message of messages)
      for (const seconds of [20, 80, 140])
        account.operations.FilterLogEvents.events.push({
          group,
          message,
          timestamp: Date.parse(account.at) - 1000 * seconds,
        });
  };
const noise = ['ERROR avatar is too large', 'ERROR locale is unknown', 'ERROR coupon has expired'];

const deadLetters = 'throttles-become-dead-letters';
const purge = 'purge-job-throttles-a-table';
const spot = 'spot-interruption-after-a-release';

describe('what moved on another resource', () => {
  test.each<[string, string, RegExp, ...Edit[]]>([
    ['a throttled consumer', deadLetters, /auditor: Throttles rose/],
    ['a job that has just started', purge, /nightly-purge: Invocations rose from 0/],
    [
      'a consumer that failed for a while',
      deadLetters,
      /auditor: Errors rose/,
      setLevel('Throttles', 0),
      setLevel('Errors', step(0, 7, 10, 7)),
    ],
    [
      'a client with more requests',
      purge,
      /visits-api: Invocations rose/,
      setFunction('visits-api', 'Invocations', step(100, 900, 13)),
    ],
    [
      'a job among unrelated errors',
      purge,
      /nightly-purge: Invocations/,
      addErrors('/aws/lambda/visits-api', ...noise),
    ],
  ])('is shown for %s', async (_, name, decisive, ...edits) => {
    const { text, fixes } = await show(name, ...edits);
    expect(text).toMatch(decisive);
    expect(fixes.join()).not.toMatch(/revert|roll-back|restart/);
  });

  test('is shown beside a known cause', async () => {
    const { text } = await show(
      spot,
      ['1772351460', '1771574460'],
      ['SpotInterruption', 'UserInitiated'],
      setLevel('CPUUtilization', step(22, 97, 12)),
      setLevel('RequestCount', step(1200, 4800, 13)),
    );
    expect(text).toMatch(/Why: .*CPU.*RequestCount rose from 1,?200/s);
  });

  test('does not include a job that has always run', async () => {
    expect((await show(purge, setFunction('nightly-purge', 'Invocations', 1))).text).not.toContain('nightly-purge');
  });
});

describe('an event of the platform', () => {
  const events = ['has reached a steady state.', 'has started 1 tasks.', 'registered 1 targets.'].map((text) => ({
    createdAt: Date.parse('2026-03-01T07:58:00Z') / 1000,
    message: `(service rates) ${text}`,
  }));

  test.each<[string, string, RegExp, ...Edit[]]>([
    ['an interruption', spot, /Spot Task was interrupted/],
    ['a refused pull', 'sidecar-image-cannot-be-pulled', /CannotPullContainerError/],
    [
      'a retired task',
      spot,
      /ECS is performing maintenance/,
      ['SpotInterruption', 'TerminationNotice'],
      ['Your Spot Task was interrupted', 'ECS is performing maintenance'],
    ],
    [
      'an interruption among routine events',
      spot,
      /(Why|Evidence|Seen): .*Spot Task/,
      ['"desiredCount"', `"events":${JSON.stringify(events)},"desiredCount"`],
    ],
    ['an interruption while requests still fail', spot, /Spot Task/, ['"minutesAgo":[4,2]', '"minutesAgo":[4,0]']],
  ])('is shown after a release, for %s', async (_, name, decisive, ...edits) => {
    expect((await show(name, ...edits)).text).toMatch(decisive);
  });
});

describe('the headline without a cause', () => {
  const vendor = 'one-vendor-error';
  const withoutLogs: Edit = ({ account }) => account.operations.FilterLogEvents.events.splice(0);

  test.each<[string, string, RegExp, hasEnded: boolean, ...Edit[]]>([
    ['an error', vendor, /^vouchers: ERROR .*status code 500/, true],
    ['the limit behind a symptom', deadLetters, /^auditor: ConcurrentExecutions .* audits-dlq holds/, false],
    ['the line that an alarm counts', 'lockouts-after-release', /^signin: account locked/, false],
    ['an interruption', spot, /^rates: .*Spot Task/, true, ['1772351460', '1771574460']],
    [
      'an interruption after which requests still fail',
      spot,
      /^rates: .*Spot Task/,
      false,
      ['1772351460', '1771574460'],
      ['"minutesAgo":[4,2]', '"minutesAgo":[4,0]'],
    ],
    [
      'the metric of the alarm, if nothing else moved',
      vendor,
      /^vouchers: Errors rose/,
      false,
      withoutLogs,
      setLevel('Errors', step(0, 9, 6)),
    ],
  ])('is %s', async (_, name, headline, hasEnded, ...edits) => {
    const { overview, text, fixes } = await show(name, ...edits);
    expect(overview.why).toMatch(headline);
    expect(overview.why.includes('seems to have ended')).toBe(hasEnded);
    expect(text).not.toMatch(/is unhealthy|has fired for it/);
    expect(fixes).toEqual([]);
  });
});

test.each([
  [
    'Python',
    `Traceback (most recent call last):${'\n  File "a.py", line 7, in send\n    return send(batch)'.repeat(60)}\n`,
  ],
  [
    'Python that is stored whole',
    `Traceback (most recent call last):${'\n  File "a.py", line 7, in send\n    return send(batch)'.repeat(8)}\n`,
  ],
  [
    'Java',
    `${'Caused by: app.SendException: could not send\n\tat app.Mail.send(Mail.java:7)\n'.repeat(20)}Caused by: `,
  ],
])('a long stack trace of %s keeps its reason', async (_, trace) => {
  const reason = 'app.LimitError: the payload is too large';
  const edit = addErrors('/aws/lambda/auditor', `ERROR Unhandled exception\n${trace}${reason}`);
  expect((await show(deadLetters, edit)).text).toContain(reason);
});

test.each([
  ['"Statistic":"Sum","Unit":"Milliseconds"', '12 ms'],
  ['"Statistic":"SampleCount","Unit":"Milliseconds"', '12'],
  ['"Statistic":"Sum","Unit":"None"', '12'],
])('a custom metric whose alarm has %s is shown as %s', async (fields, value) => {
  const { text } = await show('lockouts-after-release', ['"Statistic":"Sum"', fields]);
  expect(text).toMatch(new RegExp(`Lockouts.* to ${value} at`));
});
