import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { MendgateError, Problem } from '../../../src/contracts/common/errors.ts';
import { incidentHandlers } from '../../../src/core/routes/incidents.ts';
import { killSwitchHandlers } from '../../../src/core/routes/kill-switch.ts';
import { healthHandlers } from '../../../src/core/routes/system.ts';
import { openIncident } from '../../../src/core/steps/open-incident.ts';
import { createRouteHandler, type HttpResult } from '../../../src/runtime/aws/handlers/http.ts';
import { createQueueHandler } from '../../../src/runtime/aws/handlers/queue.ts';
import { store as dynamo } from '../../../src/runtime/aws/ports/dynamodb.ts';
import { dynoxideSkipReason } from '../../support/fakes/dynoxide.ts';
import { captureLogs, httpEvent, sqsEvent } from '../../support/functions/helpers.ts';
import {
  createTestDeployment,
  issuer,
  readEventFixture,
  type TestDeployment,
  tenant,
} from '../../support/functions/test-deployment.ts';

const buildClaims = (sub: string, iss = issuer) => ({ iss, sub, aud: 'console', token_use: 'id' });
const parseProblem = (response: HttpResult) => {
  expect(response.headers['content-type']).toBe('application/problem+json');
  return Problem.parse(JSON.parse(response.body));
};

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'HTTP handler', () => {
  let deployment: TestDeployment;
  beforeAll(async () => {
    deployment = await createTestDeployment();
    await deployment.addUser('vera', 'viewer');
    await deployment.addUser('ada', 'approver');
    const delivery = {
      id: '01KAW0T0RE0000000000000042',
      tenant,
      webhook: 'prometheus',
      source: 'alertmanager',
      cluster: 'production',
      receivedAt: '2026-11-24T11:50:36.000Z',
      contentType: 'application/json',
      bytes: readEventFixture('alertmanager/unicode.json').toString('base64'),
    };
    await createQueueHandler(openIncident, deployment.factories)(sqsEvent(JSON.stringify(delivery)));
  });
  afterAll(() => deployment.close());
  const list = (claims?: Record<string, string>) =>
    createRouteHandler(
      [incidentHandlers],
      deployment.factories,
    )(httpEvent({ routeKey: 'GET /api/v1/incidents', ...(claims && { claims }), query: { limit: '10' } }));

  test('returns 401 without verified claims', async () => {
    const response = await list();
    expect(response.statusCode).toBe(401);
    expect(parseProblem(response).title).toBe('Unauthorized');
  });

  test.each([
    ['an unknown subject', buildClaims('mallory')],
    ['a known subject from another issuer', buildClaims('vera', 'https://login.example.org/pool')],
    ['a delimiter injected into the subject', buildClaims(`pool","${'vera'}`, 'https://login.example.com/')],
  ])('returns 403 for %s', async (_, claims) => {
    const response = await list(claims);
    expect(response.statusCode).toBe(403);
    expect(parseProblem(response).hint).toContain('owner');
  });

  test.each([
    ['no subject', { iss: issuer, sub: '' }],
    ['no issuer', { iss: '', sub: 'vera' }],
  ])('returns 401 for claims with %s', async (_, claims) => expect((await list(claims)).statusCode).toBe(401));

  test("returns the incidents of the user's tenant", async () => {
    const response = await list(buildClaims('vera'));
    expect(response.statusCode).toBe(200);
    expect(response.headers).toMatchObject({ 'content-type': 'application/json', 'cache-control': 'no-store' });
    expect(JSON.parse(response.body).items).toEqual([expect.objectContaining({ tenant })]);
  });

  test('enforces roles on writes', async () => {
    const put = (subject: string) =>
      createRouteHandler(
        [killSwitchHandlers],
        deployment.factories,
      )(
        httpEvent({
          routeKey: 'PUT /api/v1/kill-switch',
          claims: buildClaims(subject),
          // Header names are case-insensitive.
          headers: { 'Content-Type': 'application/json' },
          body: '{"stopped":true}',
        }),
      );
    const rejected = await put('vera');
    expect(rejected.statusCode).toBe(403);
    expect(parseProblem(rejected).detail).toContain('vera');
    const accepted = await put('ada');
    expect(accepted.statusCode).toBe(200);
    expect(JSON.parse(accepted.body)).toMatchObject({ stopped: true, by: 'ada' });
  });

  test('returns raw alert payloads unchanged', async () => {
    const [item] = JSON.parse((await list(buildClaims('vera'))).body).items;
    const get = async (routeKey: string, params: Record<string, string>) =>
      createRouteHandler(
        [incidentHandlers],
        deployment.factories,
      )(httpEvent({ routeKey, params, claims: buildClaims('vera') }));
    const details = await get('GET /api/v1/incidents/{incident}', { incident: item.id });
    expect(details.statusCode).toBe(200);
    expect(details.headers.etag).toBeDefined();
    const [alert] = JSON.parse(details.body).alerts;
    const raw = await get('GET /api/v1/incidents/{incident}/alerts/{alert}/raw', {
      incident: item.id,
      alert: alert.id,
    });
    expect(raw).toMatchObject({ statusCode: 200, isBase64Encoded: true });
    expect(Buffer.from(raw.body, 'base64').equals(readEventFixture('alertmanager/unicode.json'))).toBe(true);
    const missing = await get('GET /api/v1/incidents/{incident}', { incident: 'nonexistent' });
    expect(missing.statusCode).toBe(404);
  });

  test('returns 404 for unknown routes and routes of other groups', async () => {
    for (const routeKey of ['GET /api/v1/kill-switch', 'GET /unknown']) {
      const response = await createRouteHandler(
        [incidentHandlers],
        deployment.factories,
      )(httpEvent({ routeKey, claims: buildClaims('vera') }));
      expect(response.statusCode).toBe(404);
    }
  });

  test.each([
    [
      'is unavailable',
      new MendgateError('Unavailable', 'arn:aws:sts::123456789012:assumed-role/r is not authorized', 'h'),
      503,
    ],
    ['fails', new TypeError('of arn:aws:sts::123456789012:assumed-role/r'), 500],
  ])('logs the cause and returns only the request ID when the store %s', async (_, error, status) => {
    const lines: string[] = [];
    const log = captureLogs(lines);
    const failing = async () => Promise.reject(error);
    const store = () => ({ ...deployment.store, get: failing });
    const event = httpEvent({ routeKey: 'GET /api/v1/incidents', claims: buildClaims('vera') });
    const response = await createRouteHandler([incidentHandlers], { ...deployment.factories, store })(event);
    log.mockRestore();
    expect(response.statusCode).toBe(status);
    expect(response.body).not.toContain('arn:aws');
    expect(parseProblem(response)).toMatchObject({ request: event.requestContext.requestId });
    expect(lines.join()).toContain('arn:aws:sts');
    expect(lines.join()).toContain(event.requestContext.requestId);
  });

  test('a handler receives only the ports that its group declares', async () => {
    const handle = { 'list-incidents': async (ports: object) => ({ status: 200, body: Object.keys(ports) }) };
    const event = httpEvent({ routeKey: 'GET /api/v1/incidents', claims: buildClaims('vera') });
    const group = { ...incidentHandlers, uses: ['clock', 'store'], handle };
    const response = await createRouteHandler([group], deployment.factories)(event);
    expect(Object.keys(deployment.factories)).toContain('ids');
    expect(JSON.parse(response.body).toSorted()).toEqual(['clock', 'store']);
  });

  test('explains a response that Lambda cannot return', async () => {
    const handle = { 'list-incidents': async () => ({ status: 200, body: new Uint8Array(5_000_000) }) };
    const event = httpEvent({ routeKey: 'GET /api/v1/incidents', claims: buildClaims('vera') });
    const response = await createRouteHandler([{ ...incidentHandlers, handle }], deployment.factories)(event);
    expect(parseProblem(response).title).toBe('TooLarge');
  });

  test('returns 503 for missing configuration', async () => {
    const log = captureLogs();
    const unconfigured = { ...deployment.factories, store: dynamo };
    const event = httpEvent({ routeKey: 'GET /api/v1/incidents', claims: buildClaims('vera') });
    const response = await createRouteHandler([incidentHandlers], unconfigured, {})(event);
    log.mockRestore();
    expect(response.statusCode).toBe(503);
    expect(response.body).not.toContain('INCIDENTS_TABLE');
  });

  test('serves health checks without authentication', async () => {
    const response = await createRouteHandler(
      [healthHandlers],
      deployment.factories,
    )(httpEvent({ routeKey: 'GET /readyz' }));
    expect(response.statusCode).toBe(200);
    expect(JSON.parse(response.body)).toEqual({ ok: true, dependencies: { store: 'ok', llm: 'disabled' } });
  });
});
