// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import type { RouteId } from '../../../src/contracts/api/routes/registry.ts';
import { isJobFinished, KnowledgeJob } from '../../../src/contracts/knowledge/ingestion.ts';
import { openParser } from '../../../src/runtime/parser/open.ts';
import {
  createWorstCases,
  createWorstFiles,
  getCasePath,
  routesWithBody,
  specificCases,
  worstWebhooks,
} from '../../support/builders/worst-case-inputs.ts';
import { startTestServer } from '../../support/server/http.ts';

/** Starts a server with the real parser processes and their limits. */
async function setUp() {
  const parser = openParser();
  onTestFinished(parser.close);
  return startTestServer({ wrapPorts: (ports) => ({ ...ports, parser }) });
}

test('a route that accepts more than the default size has its own worst cases', () => {
  // The text of the first two is parsed as a file, and the others have no language inside their JSON.
  const exempt = [
    'upload-knowledge-part',
    'add-knowledge-document',
    'submit-service-fix',
    'activate-runbook',
    'draft-runbook',
  ];
  const large = routesWithBody.filter(({ id, maxBodyBytes }) => maxBodyBytes > 64 * 1024 && !exempt.includes(id));
  expect(large.map(({ id }) => id).sort()).toEqual(Object.keys(specificCases).sort());
});

test.each(routesWithBody)('$method $path answers worst-case input', { timeout: 300_000 }, async (route) => {
  const server = await setUp();
  const secrets = new Map<string | undefined, unknown>();
  for (const body of (route.id as RouteId) === 'receive-webhook' ? worstWebhooks : [])
    secrets.set(body.id, (await server.send('POST', '/api/v1/webhooks', { as: 'owner', body })).body.secret);
  for (const input of createWorstCases(route)) {
    const path = getCasePath(route, input);
    const secret = secrets.get(input.params?.webhook);
    const etag = route.ifMatch && (await server.send('GET', path, { as: 'owner' })).headers.etag;
    const headers = {
      ...input.headers,
      ...(etag && { 'if-match': etag }),
      ...(secret !== undefined && { authorization: `Bearer ${secret}` }),
    };
    const { status, bytes } = await server.send(route.method, path, { as: 'owner', body: input.body, headers });
    const description = `${input.name}: ${bytes.subarray(0, 300)}`;
    if (input.status === undefined) expect.soft(status, description).toBeLessThan(500);
    else expect.soft(status, description).toBe(input.status);
    expect.soft(bytes.length, description).toBeLessThan(1024 * 1024);
  }
  expect(server.errors).toEqual([]);
});

test('a file over the limits gets an error once, and the other files of its job are added', {
  timeout: 300_000,
}, async () => {
  const server = await setUp();
  const call = async (method: string, path: string, body?: unknown) =>
    (await server.send(method, `/api/v1/knowledge/${path}`, { as: 'ada', body })).body;
  const files = [];
  for (const [path, body] of Object.entries({ ...createWorstFiles(), 'disk.md': '# Disk full\nEnlarge the volume.' }))
    files.push({ path, parts: [(await call('POST', 'uploads', body)).id] });
  const { id } = await call('POST', 'jobs', { files });
  const job = await server.until('the job', async () => {
    const current = KnowledgeJob.parse(await call('GET', `jobs/${id}`));
    return isJobFinished(current) ? current : undefined;
  });
  const refused = { status: 'error', errors: [expect.stringMatching(/^parsing it .* Split it/)] };
  expect(job).toMatchObject({
    status: 'completed',
    files: [refused, refused, { status: 'error' }, { status: 'added' }],
  });
  expect(server.errors).toEqual([]);
});
