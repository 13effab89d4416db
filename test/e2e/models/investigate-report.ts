// Run by tools/score/aws-report/main.ts. It prints the result, and does not judge it.
import { test } from 'vitest';
import { formatIncident } from '../../../src/cli/output/incident.ts';
import type { LlmCallList } from '../../../src/contracts/api/llm.ts';
import { defaultLogGroups } from '../../../src/shared/aws/permissions.ts';
import { readReport } from '../../support/aws-reports.ts';
import { startReportServer } from '../../support/server/aws-report.ts';

test('investigates the report', async () => {
  const server = await startReportServer(readReport(process.env.AWS_REPORT ?? ''), {
    env: process.env,
    access: { logGroups: defaultLogGroups },
    config(config) {
      // Relayed replies are slow.
      for (const [name, task] of Object.entries(config.llm.tasks))
        Object.assign(task, { enabled: name === 'investigation', timeoutSeconds: 300, deadlineSeconds: 900 });
      config.llm.agent.timeLimitSeconds = 3600;
      return config;
    },
  });
  const details = await server.investigate();
  const { body } = await server.send('GET', `/api/v1/incidents/${details.incident.id}/llm-calls`, { as: 'owner' });
  const { total } = (body as LlmCallList).usage;
  console.log(formatIncident(details, 'mendgate'));
  console.log(`\nRequests to the model: ${total.calls}. Estimated cost: $${total.costUsd.toFixed(4)}.`);
  console.log(`Paid AWS reads: $${(details.scanUsage?.costUsd ?? 0).toFixed(4)}.`);
});
