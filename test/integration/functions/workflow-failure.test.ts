import { SFNClient } from '@aws-sdk/client-sfn';
import { describe, expect, onTestFinished, test } from 'vitest';
import { describeWorkflowFailure } from '../../../src/core/incidents/workflow-state.ts';
import { deleteItem, parseItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { handleFailedExecution } from '../../../src/core/steps/handle-failed-execution.ts';
import { openIncident } from '../../../src/core/steps/open-incident.ts';
import { createQueueHandler } from '../../../src/runtime/aws/handlers/queue.ts';
import { createFailureHandler } from '../../../src/runtime/aws/handlers/workflow-failure.ts';
import { dynoxideSkipReason } from '../../support/fakes/dynoxide.ts';
import { account, region, startFakeAws } from '../../support/fakes/fake-aws.ts';
import { captureLogs, executionStatusEvent, sqsEvent } from '../../support/functions/helpers.ts';
import { createTestDeployment, readEventFixture, tenant } from '../../support/functions/test-deployment.ts';

const executionArn = `arn:aws:states:${region}:${account}:execution:mendgate-investigation:e`;
const lambdaCause = JSON.stringify({ errorType: 'Internal', errorMessage: 'of undefined', trace: ['at run'] });

/** Opens an incident whose execution has started. Without `execution`, DescribeExecution is denied. */
async function setUp(execution?: object) {
  captureLogs();
  const deployment = await createTestDeployment();
  onTestFinished(() => deployment.close());
  const alarm = String(readEventFixture('cloudwatch/alarm.json'));
  await createQueueHandler(openIncident, deployment.factories, { MENDGATE_TENANT: tenant })(sqsEvent(alarm));
  const getIncident = async () => (await deployment.incidents())[0]?.body;
  const incident = String((await getIncident())?.id);
  const rows = await deployment.outbox(incident);
  await deployment.store.write(rows.map((row) => deleteItem(parseItem(schemas.outbox, row))));
  const input = JSON.stringify({ tenant, incident, groupWaitSeconds: 20 });
  const { calls, connection } = await startFakeAws({
    operations: execution ? { DescribeExecution: () => ({ executionArn, input, ...execution }) } : {},
    metric: () => undefined,
  });
  const client = new SFNClient({ ...connection, region });
  return { calls, getIncident, handle: createFailureHandler(handleFailedExecution, deployment.factories, client) };
}

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'failed executions', () => {
  test.each([
    ['FAILED', { error: 'States.Runtime', cause: 'Invalid path' }, 'States.Runtime: Invalid path'],
    ['FAILED', { error: 'Internal', cause: lambdaCause }, 'Internal: of undefined'],
    ['TIMED_OUT', {}, 'TIMED_OUT'],
    ['ABORTED', { error: '', cause: 'stopped by hand' }, 'ABORTED: stopped by hand'],
  ])('escalates for a %s event without input, error or cause: %j', async (status, execution, reason) => {
    const { handle, calls, getIncident } = await setUp(execution);
    expect(await handle(executionStatusEvent(executionArn, status))).toEqual({ escalated: true });
    expect(calls).toEqual([{ operation: 'DescribeExecution', input: { executionArn } }]);
    expect(await getIncident()).toMatchObject({
      status: 'escalated',
      reasons: [{ type: 'workflow_failed', error: reason }],
    });
    expect(await handle(executionStatusEvent(executionArn, status)), 'once').toEqual({ escalated: false });
  });

  test.each([
    ['the execution succeeded', 'SUCCEEDED', {}, 'InvalidInput'],
    ['the input names no incident', 'FAILED', { input: '{}' }, 'InvalidInput'],
    ['the execution cannot be read', 'FAILED', undefined, 'Unavailable'],
  ])('fails and changes nothing if %s', async (_, status, execution, name) => {
    const { handle, getIncident } = await setUp(execution);
    await expect(handle(executionStatusEvent(executionArn, status))).rejects.toMatchObject({ name });
    expect(await getIncident()).toMatchObject({ status: 'open' });
  });
});

test.each([
  [{ Error: 'Internal', Cause: lambdaCause }, 'Internal: of undefined'],
  [{ Error: 'Lambda.Unknown', Cause: 'Returned payload: {}' }, 'Lambda.Unknown: Returned payload: {}'],
  [{ Error: 'States.Timeout', Cause: '' }, 'States.Timeout'],
  [{ Error: 'States.Timeout', Cause: null }, 'States.Timeout'],
  [{ Error: 'States.Timeout' }, 'States.Timeout'],
  [{ Error: null, Cause: null }, 'Unknown error'],
])('reads the caught error %j', (failure, description) => {
  expect(describeWorkflowFailure({ failure })).toBe(description);
});
