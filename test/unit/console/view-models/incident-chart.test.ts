import { expect, test } from 'vitest';
import { buildIncidentChart } from '../../../../console/view-models/incident-chart.ts';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import type { AuditEntry } from '../../../../src/contracts/incidents/audit-log.ts';

const at = (seconds: number) => new Date(seconds * 1000).toISOString();
const alert = (source = 'alertmanager') => ({ id: 'a', alert: { source, startedAt: at(9000) }, receivedAt: at(9060) });
const change = (seconds: number, name: string) => ({ at: at(seconds), object: { kind: 'Deployment', name } });
const operation = (seconds: number, direction: string, outcome = 'done') => ({
  proposal: 'p',
  step: 0,
  direction,
  outcome,
  startedAt: at(seconds),
});

function build(records: object, log: object[] = []) {
  const empty = { incident: {}, evidence: [], findings: [], remediations: [], operations: [] };
  const details = {
    ...empty,
    alerts: [alert()],
    proposals: [{ id: 'p', plan: { title: 'Fix', steps: [{}] } }],
    ...records,
  };
  return buildIncidentChart(details as unknown as IncidentDetails, log as AuditEntry[], at(10_000));
}

test('marks each release once, and marks neither an attempt as a change nor a final step', () => {
  const items = [change(9300, 'own'), change(8900, 'cart'), change(8890, 'web'), change(100, 'old')];
  const operations = [
    operation(9300, 'forward'),
    operation(9500, 'rollback'),
    { ...operation(9700, 'forward'), step: 1 },
  ];
  const alerts = [{ ...alert(), resolvedAt: at(9800) }];
  expect(build({ alerts, changes: { items }, operations })?.marks.map(({ time, title }) => `${time} ${title}`)).toEqual(
    ['8900 Change to Deployment cart and 1 more', '9300 Attempt 1: Fix', '9500 Rolled back'],
  );
});

test('without a metric, shows the time in which an alert had resolved before it fired again', () => {
  const log = [
    { event: 'alert_resolved', at: at(9400), subject: 'other', detail: { otherAlerts: ['a'] } },
    { event: 'alert_refired', at: at(9600), subject: 'a', detail: {} },
  ];
  expect(build({}, log)?.chart.series[0]?.samples.join(' ')).toBe(
    '8800,0 9000,0 9000,1 9400,1 9400,0 9600,0 9600,1 10000,1',
  );
});

test("neither extends an alert's metric beyond its last sample, nor marks an attempt there", () => {
  const values = [8800, 9100].map((time) => [time, 4]);
  const result = { rule: { measures: [] }, series: [{ labels: {}, values }] };
  const operations = [operation(9300, 'forward')];
  expect(build({ reading: { query: { title: 'Slow', result } }, operations })).toMatchObject({
    chart: { title: 'Slow', series: [{ samples: values }] },
    marks: [{ type: 'fired', time: 9000 }],
  });
});

test.each([
  ['one alert that fires after a change', { changes: { items: [change(8900, 'cart')] } }],
  ['one alert that still fires after an attempt', { operations: [operation(9300, 'forward')] }],
  [
    'a plan that changed nothing',
    { alerts: [{ ...alert(), resolvedAt: at(9800) }], operations: [operation(9300, 'forward', 'refused')] },
  ],
  ['an alert that never resolves', { alerts: [alert('manual')], operations: [operation(9300, 'forward')] }],
])('shows nothing for %s', (_, records) => {
  expect(build(records)).toBeUndefined();
});
