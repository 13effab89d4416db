// @module-tag slow
// An alert on missing data, without a model.
import { expect, test } from 'vitest';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { getStatusName } from '../../../../src/views/incidents/lifecycle.ts';
import { addSeries, type Edit, editReport } from '../../../support/aws-report-edits.ts';
import { collectReport, readReport } from '../../../support/aws-reports.ts';
import { startReportServer } from '../../../support/server/aws-report.ts';

const name = 'no-data-from-an-idle-function';

test('the incident of an idle function shows its last run, says what ends the alert, and needs no action', async () => {
  const server = await startReportServer(readReport(name), { env: {} });
  const { incident, overview } = await server.investigate();
  expect(getStatusName(incident)).toBe('no_action');
  expect(overview).toMatchObject({
    evidence: [{ caption: expect.stringMatching(/last ran at .*07:11 UTC.*without an error/) }],
    next: { text: expect.stringContaining('ends with the next run') },
  });
  expect(JSON.stringify(overview)).not.toContain('unhealthy');
});

const setMetric = (metric: string, during: number | null, fromMinutesAgo = 50): Edit =>
  addSeries({
    namespace: 'AWS/Lambda',
    name: metric,
    dimensions: { FunctionName: 'claims-import-prod' },
    value: { before: null, during, minutesAgo: [fromMinutesAgo, 49] },
  });

test.each<[string, ...Edit[]]>([
  ['its last run failed', setMetric('Errors', 1)],
  ['nothing says whether its last run failed', setMetric('Errors', null)],
  ['it ran all the time until it stopped', setMetric('Invocations', 5, 180), setMetric('Errors', 0, 180)],
  ['its alert has data', ['No Data', 'Triggered'], ['No data on', 'Triggered on']],
])('a function is not idle if %s', async (_, ...edits) => {
  const { record, alerts } = await collectReport(editReport(name, ...edits));
  const { healthy, idle } = diagnose(record, { alerts });
  expect([healthy, idle]).toEqual([false, undefined]);
});
