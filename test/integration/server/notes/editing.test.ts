import { expect, test } from 'vitest';
import { maxNoteLength } from '../../../../src/contracts/notes/note.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { administer, shop } from '../../../support/server/tenancy.ts';

const note = { ...shop, workload: 'search', text: 'Ask Billing first.' };

test('a note has an author and a version, and is replaced only by someone who has read the latest', async () => {
  const server = await startTestServer();
  const save = (as: 'ada' | 'bob', text: string, headers = {}) =>
    server.send('POST', '/api/v1/notes', { as, body: { ...note, text }, headers });
  const first = await save('ada', ' The key is DB_PASSWORD=hunter-of-old\u0007 ');
  expect(first.body).toMatchObject({
    version: 1,
    by: 'ada',
    warnings: [expect.stringContaining('check the spelling')],
  });
  expect(first.body.text).toMatch(/^The key is DB_PASSWORD=(?!hunter)/);
  const read = await server.send('GET', `/api/v1/notes/${first.body.id}`, { as: 'vera' });
  expect(read.headers.etag).toBe(first.headers.etag);
  const ifMatch = { 'if-match': String(read.headers.etag) };

  expect(expectProblem(await save('bob', 'Mine', { 'if-none-match': '*' }), 412, 'PreconditionFailed').reason).toBe(
    'exists',
  );
  expect((await save('bob', 'Mine', ifMatch)).body).toMatchObject({ version: 2, by: 'bob' });
  expect((await save('ada', 'Mine')).body).toMatchObject({ version: 2, by: 'bob' });
  expect(expectProblem(await save('ada', 'Late', ifMatch), 412, 'PreconditionFailed').changedBy).toBe('bob');
  await administer(server, 'DELETE', `/notes/${first.body.id}`);
  expect(await administer(server, 'GET', '/notes')).toEqual({ items: [] });
  const log = (await server.log('tenant')).filter(({ event }) => event.startsWith('note_'));
  expect(log.map(({ event, actor }) => `${event} ${actor.id}`)).toEqual([
    'note_saved ada',
    'note_saved bob',
    'note_deleted owner',
  ]);
  expect(JSON.stringify(log)).not.toContain('hunter');
});

test('a note that could never be shown is refused, and so is one of a service token', async () => {
  const server = await startTestServer();
  const save = (body: object, headers = {}) => server.send('POST', '/api/v1/notes', { as: 'ada', body, headers });
  for (const body of [
    { text: 'No subject' },
    { ...note, namespace: undefined },
    { ...note, service: 'search' },
    { ...note, workload: "a' || true || '" },
    { arn: 'arn:aws:s3:::bucket', text: 'Unsupported' },
    { ...note, text: ' ' },
    { ...note, text: 'a'.repeat(maxNoteLength + 1) },
  ])
    expectProblem(await save(body), 400, 'InvalidInput');
  expectProblem(await save({ ...note, cluster: 'dmeo' }), 404, 'NotFound');
  const { token } = await administer(server, 'POST', '/tokens', { name: 'ci', scopes: ['settings', 'knowledge'] });
  expectProblem(await save(note, { authorization: `Bearer ${token}` }), 403, 'Forbidden');
});
