import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import type { Credentials } from '../../../../src/adapters/aws/assume-role.ts';

export const credentials: Credentials = { accessKeyId: 'ASIA1', secretAccessKey: 's', sessionToken: 't' };

/** Starts a fake CloudWatch and CloudTrail endpoint that passes each request to `handler`. */
export async function startFakeCloudWatch(
  handler: (operation: string, body: Record<string, unknown>) => { status?: number; body: unknown },
) {
  const requests: { operation: string; signed: boolean; body: Record<string, unknown> }[] = [];
  const server = createServer(async (request, response) => {
    let text = '';
    for await (const chunk of request) text += chunk;
    const operation = String(request.headers['x-amz-target']);
    const body = JSON.parse(text) as Record<string, unknown>;
    requests.push({ operation, signed: /Credential=ASIA1\//.test(String(request.headers.authorization)), body });
    const result = handler(operation.split('.')[1] ?? '', body);
    response.writeHead(result.status ?? 200).end(JSON.stringify(result.body));
  });
  await new Promise<void>((done) => void server.listen(0, '127.0.0.1', done));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return { endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

const seconds = Date.parse('2026-03-03T09:30:00Z') / 1000;
/** Returns two pages with one metric per namespace, and one page with one cluster change. */
export function defaultHandler(operation: string, body: Record<string, unknown>): { body: unknown } {
  const isFirst = body.NextToken === undefined;
  if (operation === 'GetMetricData') {
    const namespace = isFirst ? 'shop' : 'other';
    const result = { Id: 's1', Label: `${namespace}|cart`, Timestamps: [seconds + 60, seconds], Values: [250, 120] };
    return { body: { MetricDataResults: [result], ...(isFirst && { NextToken: 'more' }) } };
  }
  const Events = [
    buildTrailEvent('UpdateClusterVersion'),
    buildTrailEvent('DescribeCluster', { readOnly: true }),
    buildTrailEvent('DeleteCluster', { errorCode: 'AccessDenied' }),
  ];
  return { body: { Events } };
}

/** Builds the CloudTrail event of a call to the cluster `prod`. */
export const buildTrailEvent = (name: string, record = {}) => ({
  EventId: randomUUID(),
  EventName: name,
  EventTime: seconds,
  Username: 'ada',
  CloudTrailEvent: JSON.stringify({
    eventSource: 'eks.amazonaws.com',
    readOnly: false,
    requestParameters: { name: 'prod' },
    ...record,
  }),
});
