import { expect, test } from 'vitest';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import { migrateAlerts } from '../../../../src/core/migrations/format-6/alerts.ts';
import type { ConversionContext } from '../../../../src/core/migrations/migration.ts';
import { describeAlert } from '../../../../src/views/incidents/alert-description.ts';

test.for([
  'The alert names no cluster, so the default cluster prod is used.',
  'The alert names arn:aws:eks:eu-west-1:111122223333:cluster/prod. Cluster prod has that name, but its AWS account and Region are not known.',
])('an alert of format 6 keeps only the description of its sender, and reads the same: %s', async (note) => {
  const description = `${note}\nErrors are high.`;
  const body = { alert: { cluster: 'prod', isClusterAssumed: true, description } } as never;
  const records = await migrateAlerts.ALERT?.({ pk: 'i', sk: 'a', type: 'ALERT', body }, {} as ConversionContext);
  const alerts = records?.map((record) => (record.body as { alert: Alert }).alert);
  expect(alerts).toMatchObject([{ description: 'Errors are high.' }]);
  expect(alerts?.map(describeAlert)).toEqual([description]);
});
