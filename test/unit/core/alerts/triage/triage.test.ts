import { readFileSync } from 'node:fs';
import canonicalize from 'canonicalize';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Alert, type AlertSource, Severity } from '../../../../../src/contracts/alerts/alert.ts';
import { TriageSettings } from '../../../../../src/contracts/config/settings.ts';
import { type IncidentCategory, Triage } from '../../../../../src/contracts/incidents/incident.ts';
import { triageAlerts } from '../../../../../src/core/alerts/triage/triage.ts';
import { buildAlert, parse, readPayload } from '../../../../support/builders/alert-payloads.ts';

const settings = TriageSettings.parse(
  JSON.parse(readFileSync(new URL('../../../../../layers/default-config/triage.json', import.meta.url), 'utf8')),
);
const firing = (labels: Record<string, string>, overrides: object = {}) =>
  buildAlert({ alertname: 'Example', ...labels }, overrides);
const triage = (...alerts: Alert[]) => triageAlerts(alerts, settings);
const resolved = (alert: Alert): Alert => ({ ...alert, status: 'resolved' });

describe('severity', () => {
  test.each<[string, string[], Severity]>([
    ['is the highest among firing alerts', ['info', 'critical', 'warning'], 'critical'],
    ['maps a single label', ['warning'], 'medium'],
    ['defaults to medium for an unknown label', ['sev-unknown'], 'medium'],
    ['ranks unknown above low', ['info', 'mystery'], 'medium'],
    ['ranks unknown below high', ['mystery', 'error'], 'high'],
  ])('%s', (_, severities, expected) => {
    expect(triage(...severities.map((severity) => firing({ severity, pod: severity }))).severity).toBe(expected);
  });

  test.each<[Severity, string[]]>([
    ['critical', ['critical', 'CRITICAL', 'page', 'P1', 'p-1', 'fatal']],
    ['high', ['error', 'high', 'major', 'P2']],
    ['medium', ['warning', 'Warn', 'P3', 'minor']],
    ['low', ['info', 'none', 'P4', 'P5', 'informational']],
  ])('recognizes the aliases of %s', (expected, severities) => {
    for (const severity of severities) expect(triage(firing({ severity })).severity, severity).toBe(expected);
  });

  test('ignores resolved alerts unless all are resolved', () => {
    const critical = resolved(firing({ severity: 'critical' }));
    expect(triage(critical, firing({ severity: 'info' })).severity).toBe('low');
    expect(triage(critical).severity).toBe('critical');
  });
});

describe('category with the default configuration', () => {
  test.each<[IncidentCategory, Record<string, string>]>([
    ['application', { alertname: 'KubePodCrashLooping' }],
    ['application', { alertname: 'ContainerOOMKilled' }],
    ['application', { alertname: 'KubeStatefulSetReplicasMismatch' }],
    ['application', { alertname: 'CPUThrottlingHigh' }],
    ['application', { alertname: 'SomethingIsWrong', deployment: 'cart' }],
    ['infrastructure', { alertname: 'KubeNodeNotReady', pod: 'x' }],
    ['infrastructure', { alertname: 'NodeFilesystemAlmostOutOfSpace' }],
    ['infrastructure', { alertname: 'DiskFull' }],
    ['network', { alertname: 'CoreDNSErrorsHigh' }],
    ['network', { alertname: 'HighLatency', pod: 'cart-7d9c6b5f4-x2x8k' }],
    ['network', { alertname: 'HTTP5xxErrors' }],
    ['network', { alertname: 'prod-web-5xx' }],
    ['database', { alertname: 'PostgreSQLDown' }],
    ['database', { alertname: 'MySQLReplicationLag' }],
    ['database', { alertname: 'prod-orders-load', metricNamespace: 'AWS/RDS' }],
    ['security', { alertname: 'CertificateExpiresSoon' }],
    ['security', { alertname: 'GuardDutyFinding' }],
    ['other', { alertname: 'QuarterlyNumbersOdd' }],
    ['other', { alertname: 'Podium' }],
  ])('%s: %o', (category, labels) => {
    expect(triage(firing(labels)).category).toBe(category);
  });

  test('uses the configured order if several keywords match', () => {
    const both = firing({ alertname: 'PodDiskFull' });
    const reversed = { ...settings, categories: settings.categories.toReversed() };
    expect([triageAlerts([both], settings).category, triageAlerts([both], reversed).category]).toEqual([
      'application',
      'infrastructure',
    ]);
  });

  test('ignores an unknown category', () => {
    const withUnknown = {
      ...settings,
      categories: [{ category: 'weather', keywords: ['disk'] }, ...settings.categories],
    };
    expect(triageAlerts([firing({ alertname: 'DiskFull' })], withUnknown).category).toBe('infrastructure');
  });
});

describe('actionability', () => {
  const watchdog = firing({ alertname: 'Watchdog', severity: 'none' });
  const crash = firing({ alertname: 'KubePodCrashLooping' });
  test.each<[string, Alert[], boolean, RegExp]>([
    ['one firing alert', [crash], true, /^1 alert firing$/],
    ['a watchdog', [watchdog], false, /ignored by the triage settings: Watchdog/],
    [
      'a watchdog with punctuation in its name',
      [firing({ alertname: "Dead Man's Switch" })],
      false,
      /Dead Man's Switch/,
    ],
    ['an inhibitor', [firing({ alertname: 'InfoInhibitor' })], false, /InfoInhibitor/],
    ['a watchdog and an actionable alert', [watchdog, crash], true, /^1 alert firing; ignored .*Watchdog$/],
    [
      'an alert whose name only contains an ignored name',
      [firing({ alertname: 'KernelWatchdogTimeout' })],
      true,
      /^1 alert firing$/,
    ],
    ['all resolved', [resolved(crash), resolved(crash)], false, /^all alerts have resolved$/],
    ['some resolved', [resolved(crash), crash], true, /^1 alert firing; 1 already resolved$/],
    [
      'a watchdog and a resolved alert',
      [watchdog, resolved(crash)],
      false,
      /ignored by the triage settings.*; 1 already resolved/,
    ],
    ['no alerts', [], true, /no alerts are recorded/],
  ])('%s', (_, alerts, actionable, reasons) => {
    const result = triageAlerts(alerts, settings);
    expect([result.actionable, result.reasons.join('; ')]).toEqual([actionable, expect.stringMatching(reasons)]);
  });
});

describe('confidence', () => {
  const steps: Record<string, string>[] = [
    { alertname: 'Example' },
    { severity: 'warning' },
    { namespace: 'shop' },
    { deployment: 'cart' },
    { alertname: 'KubePodCrashLooping' },
  ];
  test('increases with each known field and stays below 1', () => {
    let known = {};
    const scores = steps.map((step) => {
      known = { ...known, ...step };
      return triage(firing(known)).confidence;
    });
    expect(scores).toEqual([0.3, 0.45, 0.6, 0.85, 0.9]);
    expect(triage(firing(known, { annotations: { summary: 'because' } })).confidence).toBe(0.95);
    expect(triage().confidence).toBe(0);
  });
});

describe('summary and recommendations', () => {
  test('quote the most severe alert', () => {
    const mild = firing({ alertname: 'KubePodNotReady', severity: 'info' }, { annotations: { summary: 'not ready' } });
    const bad = firing({ alertname: 'DiskFull', severity: 'critical' }, { annotations: { summary: 'no space' } });
    const result = triage(mild, bad);
    expect(result.likelyCause).toBe('DiskFull reports: no space');
    expect(result.summary).toBe('2 alerts firing: DiskFull, KubePodNotReady. no space');
  });

  test('are truncated to the configured length without splitting a character', () => {
    const alert = firing({ alertname: 'DiskFull' }, { annotations: { summary: '🐢'.repeat(900) } });
    for (const maxLength of [0, 1, 2, 30, 31, 300, 500]) {
      const truncated = triageAlerts([alert], {
        ...settings,
        maxSummaryLength: maxLength,
        maxLikelyCauseLength: maxLength,
      });
      for (const text of [truncated.summary, truncated.likelyCause]) {
        expect(text.length).toBeLessThanOrEqual(maxLength);
        expect(text.isWellFormed()).toBe(true);
      }
      expect(truncated.summary.length).toBeGreaterThanOrEqual(maxLength - 1);
    }
  });

  test('name the affected workload and recommend only read-only steps', () => {
    const result = triage(firing({ alertname: 'KubePodCrashLooping', namespace: 'shop', deployment: "c$&'art" }));
    expect(result.recommendedActions).toContain("Read the previous container logs of shop/c$&'art");
    expect(result.recommendedActions.join(' ')).not.toMatch(/\b(restart|delete|scale|roll back)\b(?!s)/i);
    expect(result.affectedServices).toEqual(["c$&'art"]);
  });
});

test.each<[AlertSource, string, Partial<Triage>]>([
  [
    'alertmanager',
    'storm',
    { severity: 'critical', category: 'application', actionable: true, affectedServices: ['cart'] },
  ],
  ['alertmanager', 'resolved', { actionable: false }],
  ['alertmanager', 'watchdog', { severity: 'low', actionable: false, recommendedActions: [] }],
  ['alertmanager', 'minimal', { severity: 'medium', category: 'infrastructure', confidence: 0.45, actionable: true }],
  ['cloudwatch', 'database', { severity: 'critical', category: 'database', affectedServices: ['orders-prod'] }],
  ['cloudwatch', 'composite', { severity: 'medium', actionable: true, affectedServices: [] }],
  ['cloudwatch', 'ok', { actionable: false }],
])('%s/%s.json', (source, name, expected) => {
  expect(triageAlerts(parse(source, readPayload(source, name)).alerts, settings)).toMatchObject(expected);
});

describe('for arbitrary alerts', () => {
  const text = fc.string({ unit: 'binary', maxLength: 60 });
  const alert: fc.Arbitrary<Alert> = fc
    .record(
      {
        source: fc.constantFrom('alertmanager' as const, 'cloudwatch' as const),
        senderId: fc.constant('x'),
        status: fc.constantFrom('firing' as const, 'resolved' as const),
        title: fc.oneof(
          fc.constantFrom('Watchdog', 'KubePodCrashLooping'),
          fc.string({ minLength: 1, unit: 'binary' }),
        ),
        description: text,
        severity: fc.constantFrom(...Severity.options),
        namespace: text,
        workload: text,
        service: text,
        labels: fc.dictionary(fc.string(), text),
      },
      { requiredKeys: ['source', 'senderId', 'status', 'title', 'labels'] },
    )
    .map((input) => Alert.parse(input));

  test('the result matches the schema and length limits', async () => {
    await fc.assert(
      fc.property(fc.array(alert, { maxLength: 12 }), (alerts) => {
        const result = triageAlerts(alerts, settings);
        expect(Triage.parse(result)).toEqual(result);
        expect(result.summary.length).toBeLessThanOrEqual(500);
        expect(result.likelyCause.length).toBeLessThanOrEqual(300);
        expect(result.recommendedActions.length).toBeLessThanOrEqual(10);
        expect(result.reasons.length).toBeGreaterThan(0);
        expect(canonicalize(result)).toBeTypeOf('string');
      }),
      { numRuns: 300 },
    );
  });

  test('the result does not depend on alert order', async () => {
    await fc.assert(
      fc.property(fc.array(alert, { maxLength: 8 }), (alerts) => {
        const pick = ({ actionable, reasons, severity, category, confidence, affectedServices }: Triage) => ({
          actionable,
          reasons,
          severity,
          category,
          confidence,
          affectedServices,
        });
        expect(pick(triageAlerts(alerts.toReversed(), settings))).toEqual(pick(triageAlerts(alerts, settings)));
      }),
    );
  });

  test('long runs of capitals are processed in linear time', () => {
    const title = 'A'.repeat(500_000);
    const uppercaseAlerts = Array.from({ length: 20 }, () => ({ ...firing({}), title, description: title }));
    // Sized so that quadratic matching exceeds the test timeout.
    const short = uppercaseAlerts.map((alert) => ({ ...alert, title: 'AAA', description: 'AAA' }));
    expect(triageAlerts(uppercaseAlerts, settings).confidence).toBe(triageAlerts(short, settings).confidence);
  });
});
