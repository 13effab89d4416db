import { utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createFileUploadStore } from '../../../../src/adapters/filesystem/upload-store.ts';
import { createTempDir } from '../../../support/process/run-cli.ts';

test('abandoned uploads expire after three days', async () => {
  const data = createTempDir();
  const uploads = createFileUploadStore(data);
  for (const day of ['2026-03-01', '2026-03-03']) {
    await uploads.put(day, Buffer.from(day));
    utimesSync(join(data, 'uploads', day), new Date(day), new Date(day));
  }
  await uploads.removeExpired('2026-03-05T00:00:00.000Z');
  expect(await uploads.get('2026-03-01')).toBeUndefined();
  expect(await uploads.get('2026-03-03')).toEqual(Buffer.from('2026-03-03'));
});
