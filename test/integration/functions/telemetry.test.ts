import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { closeIncident } from '../../../src/core/steps/close-incident.ts';
import { createStepHandler } from '../../../src/runtime/aws/handlers/steps.ts';
import { store } from '../../../src/runtime/aws/ports/dynamodb.ts';
import { telemetry } from '../../../src/runtime/aws/telemetry.ts';
import { recordStoredState } from '../../../src/runtime/telemetry/store.ts';
import { dataFormat, dataFormatKey } from '../../../src/shared/store/data-format.ts';
import { createRecorder, ref } from '../../support/change-recorder.ts';
import { captureLogs } from '../../support/functions/helpers.ts';

/** Starts a DynamoDB endpoint that throttles twice and then has no items. */
async function startThrottledTable(): Promise<void> {
  let throttles = 2;
  const server = createServer(async (request, response) => {
    const marker = { Item: { body: { S: JSON.stringify({ format: dataFormat }) } } };
    if ((await text(request)).includes(dataFormatKey.pk)) response.end(JSON.stringify(marker));
    else if (throttles-- > 0) response.writeHead(400).end('{"__type":"ThrottlingException","message":"slow down"}');
    else response.end('{}');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  vi.stubEnv('AWS_ENDPOINT_URL', `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  vi.stubEnv('AWS_REGION', 'eu-west-1');
  vi.stubEnv('AWS_PROFILE', undefined);
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'test');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'test');
}

test('a step logs each throttled attempt with its incident, and prints embedded metrics', async () => {
  await startThrottledTable();
  vi.stubEnv('POWERTOOLS_METRICS_NAMESPACE', 'Mendgate/test');
  const lines: string[] = [];
  captureLogs(lines);
  const stdout = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const handler = createStepHandler([closeIncident], { store }, { INCIDENTS_TABLE: 'incidents' });
  const scope = { tenant: 'acme', incident: 'missing' };

  const result = handler({ step: closeIncident.name, ...scope, execution: 'e', now: '2026-11-24T11:50:36.000Z' });

  await expect(result).rejects.toMatchObject({ code: 'NotFound' });
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { level: 'WARN', source: 'store', attempt: 1, ...scope },
    { level: 'WARN', source: 'store', attempt: 2, ...scope },
    { level: 'ERROR', step: 'close-incident', ...scope },
  ]);
  const samples = stdout.mock.calls.map(([line]) => JSON.parse(String(line)));
  const withDimensions = (...names: string[]) => ({
    service: 'mendgate',
    _aws: { CloudWatchMetrics: [{ Namespace: 'Mendgate/test', Dimensions: [['service', ...names]] }] },
  });
  expect(samples[0]).toMatchObject({ errors_total: 1, source: 'store', ...withDimensions('source') });
  expect(samples.find((sample) => 'step_duration_seconds' in sample)).toMatchObject({
    step: 'close-incident',
    ...withDimensions(),
  });
});

test('lost access is published even if metrics are off, and costs nothing until then', async () => {
  vi.stubEnv('POWERTOOLS_METRICS_NAMESPACE', undefined);
  vi.stubEnv('ALARM_METRICS_NAMESPACE', 'Mendgate/test');
  const stdout = vi.spyOn(process.stdout, 'write').mockReturnValue(true).mockClear();
  const { ports, state, record } = createRecorder();
  state.failing.set('*', 'Unauthorized');
  for (let minute = 0; minute < 4; minute++) {
    await record();
    await recordStoredState(telemetry, ports.store, ref.tenant, state.now);
  }
  expect(stdout.mock.calls.map(([line]) => JSON.parse(String(line)))).toMatchObject([
    { targets_unreadable: 1, _aws: { CloudWatchMetrics: [{ Namespace: 'Mendgate/test', Dimensions: [['service']] }] } },
  ]);
});
