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
    expect(text).not.toMatch(/is unhealthy|for its alert/);
    expect(fixes).toEqual(name === deadLetters ? [expect.stringMatching(/^sqs\.redrive/)] : []);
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

const setLog =
  (group: string, message: string, ...secondsAgo: number[]): Edit =>
  ({ account }) => {
    const events = secondsAgo.map((seconds) => ({
      group,
      message,
      timestamp: Date.parse(account.at) - 1000 * seconds,
    }));
    account.operations.FilterLogEvents.events = events;
  };

describe('a new error of a service whose tasks fail their health check', () => {
  const group = '/ecs/mail-app-prod';
  const missing = /HOOK_ENCRYPTION_KEY is missing/;

  test.each<[string, RegExp, ...Edit[]]>([
    ['after a release', missing],
    ['if it was logged only once', /signing key/, setLog(group, 'FATAL no signing key was configured', 200)],
    [
      'among more frequent errors',
      /relation "hooks" does not exist/,
      setLog(group, 'ERROR: relation "hooks" does not exist', 30, 60, 90, 120, 150),
      addErrors(group, ...noise),
      ['Task failed ELB health checks', 'Task failed container health checks'],
    ],
    ['without a recent release', missing, ['1772351220', '1771951220']],
  ])('is shown %s, and the health check takes one place', async (_, error, ...edits) => {
    const { text, fixes } = await show('release-needs-a-new-secret', ...edits);
    expect(text).toMatch(error);
    expect(text.match(/^(?:Why|Evidence|Seen): .*health check.*/gim)).toEqual([expect.stringContaining('[500]')]);
    expect(text).toMatch(/mail-app-prod:40 still serves/);
    expect(fixes.filter((fix) => !fix.startsWith('change.revert'))).toEqual([]);
  });

  test('blames the release, because its tasks fail while the earlier one runs', async () => {
    const { result } = await show('release-needs-a-new-secret');
    expect(result.findings[0]?.analysis.suspects).toMatchObject([{ reason: 'failing' }]);
  });
});

describe('a long error', () => {
  const role = 'arn:aws:sts::111122223333:assumed-role/shop-production-auditor-ServiceRole-1X9QK2LM7TB4Z/shop-auditor';
  const words = (count: number) => 'while the nightly export of the audit trail was running, '.repeat(count);

  test.each([
    [
      'not authorized to perform: s3:GetObject on resource: "arn:aws:s3:::shop-private-config',
      `ERROR could not load the settings: AccessDenied: User: ${role} is not authorized to perform: s3:GetObject on resource: "arn:aws:s3:::shop-private-config/auditor/settings.json" because no identity-based policy allows it (Service: Amazon S3; Status Code: 403; Request ID: 4442587FB7D0A2F9)`,
    ],
    [
      'not authorized to perform: kms:Decrypt',
      `ERROR Invoke Error ${JSON.stringify({ errorType: 'Error', errorMessage: `${words(1)}user ${role} is not authorized to perform: kms:Decrypt on the key, ${words(4)}` })}`,
    ],
    ['no space left on device', `ERROR ${words(4)}write /var/work/export.csv: no space left on device, ${words(3)}`],
    [
      'password authentication failed for user "audit"',
      `ERROR ${words(12)}password authentication failed for user "audit"`,
    ],
  ])('keeps "%s"', async (decisive, line) => {
    expect((await show(deadLetters, addErrors('/aws/lambda/auditor', line))).text).toContain(decisive);
  });
});

describe('errors that have ended', () => {
  const outage = 'dead-letters-after-an-outage';
  const group = '/aws/lambda/webhook-handler';
  const moveBack = (minutes: number): Edit[] => [
    ['"minutesAgo":[65,10]', `"minutesAgo":[${65 + minutes},${10 + minutes}]`],
    ({ account }) => {
      for (const line of account.operations.FilterLogEvents.events) line.timestamp -= 60_000 * minutes;
    },
  ];

  test.each<[string, RegExp, string, ...Edit[]]>([
    ['ten minutes ago', /503 Service Unavailable/, '07:51'],
    ['35 minutes ago', /503 Service Unavailable/, '07:26', ...moveBack(25)],
    [
      'after timeouts, more than an hour ago',
      /ETIMEDOUT/,
      '06:51',
      setLog(group, 'ERROR connect ETIMEDOUT crm.example.org:443', 610, 640, 700, 2000),
      ...moveBack(60),
    ],
    [
      'and name no dependency',
      /TypeError/,
      '07:51',
      setLog(group, 'ERROR TypeError: slot is undefined', 610, 640, 700),
    ],
    ['although no metric counts them', /503 Service Unavailable/, '07:50', setLevel('Errors', 0)],
  ])('%s are quoted with their end', async (_, error, end, ...edits) => {
    const { text, fixes } = await show(outage, ...edits);
    expect(text).toMatch(error);
    expect(text).toContain(`ended at ${end} UTC`);
    expect(text).not.toMatch(/is failing|does not answer|logged (?:\d+ times )?since/);
    expect(fixes.filter((fix) => !fix.startsWith('sqs.redrive'))).toEqual([]);
  });

  test('are not assumed from a quiet log while the metric still counts errors', async () => {
    const { overview } = await show(outage, ['"minutesAgo":[65,10]', '"minutesAgo":[65,0]']);
    expect(overview.why).toContain('appointments.example.net is failing');
  });
});

test.each<[string, ...Edit[]]>([
  ['has not run for hours', ({ account }) => account.series.splice(0)],
  ['does not say whether its last run failed', setLevel('Errors', { before: null, last15Minutes: null })],
  ['works, and has an alert with data', ['No Data', 'Triggered'], ['No data on', 'Triggered on']],
])('a function that %s is not called unhealthy', async (_, ...edits) => {
  const { text, fixes } = await show('no-data-from-an-idle-function', ...edits);
  expect(text).not.toContain('unhealthy');
  expect(fixes).toEqual([]);
});

test('the error of a last run that failed long before the alert is shown', async () => {
  const { text } = await show(
    'no-data-from-an-idle-function',
    setLevel('Errors', step(null, 1, 50, 49)),
    ({ account }) =>
      account.operations.FilterLogEvents.events.push({
        group: '/aws/lambda/claims-import-prod',
        message: 'ERROR NoSuchKey: claims/today.csv does not exist',
        timestamp: Date.parse(account.at) - 49.5 * 60_000,
      }),
  );
  expect(text).toContain('claims/today.csv does not exist');
});

test('a flood is said to need more than the tasks that the plan adds', async () => {
  expect((await show('flood-behind-a-vpc-link')).text).toContain('may have to be blocked');
});

test.each<[string, ...Edit[]]>([
  ['States.DataLimitExceeded'],
  ['States.Timeout', ['States.DataLimitExceeded', 'States.Timeout']],
  ['QuotaError', ['States.DataLimitExceeded', 'QuotaError']],
])('the error %s that a service reports is not called an unknown reason', async (name, ...edits) => {
  const { overview, text } = await show('state-output-too-large', ...edits);
  expect(overview.why).toContain(name);
  expect(text).toContain("'Parse'");
  expect(text).not.toMatch(/unknown reason|what this log line means/);
});

test.each<[RegExp, ...Edit[]]>([
  [/alarm vouchers-failed: .* per 5 min\).* 1 at 07:55Z/],
  [
    /alarm vouchers-failed: .* ms\).* 9000 at 06:\d\dZ/,
    ['"MetricName":"Errors"', '"MetricName":"Duration"'],
    ['"Statistic":"Sum"', '"Statistic":"Maximum"'],
    setFunction('vouchers', 'Duration', step(200, 9000, 101, 96)),
  ],
])("an alarm's series keeps its peak and has a unit: %s", async (series, ...edits) => {
  expect((await show('one-vendor-error', ...edits)).text).toMatch(series);
});
