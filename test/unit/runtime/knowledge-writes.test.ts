import { expect, test } from 'vitest';
import { createMemoryUploadStore } from '../../../src/adapters/filesystem/upload-store.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { limitKnowledgeWrites } from '../../../src/runtime/local/knowledge-writes.ts';
import { expectProblem, startTestServer } from '../../support/server/http.ts';

test('on a nearly full disk, uploads are refused and alerts are accepted', async () => {
  const assertRoom = () => {
    throw new MendgateError('Unavailable', 'the disk is nearly full', 'Free up space.');
  };
  const server = await startTestServer({
    wrapPorts: (ports) => ({
      ...ports,
      ...limitKnowledgeWrites({ ...ports, uploads: createMemoryUploadStore() }, assertRoom),
    }),
  });
  expectProblem(await server.send('POST', '/api/v1/knowledge/uploads', { as: 'ada', body: 'a' }), 503, 'Unavailable');
  await expect(server.ports.knowledge.upsert('default', [])).rejects.toThrow('nearly full');
  expect((await server.deliver(server.alertPayload())).status).toBe(202);
});
