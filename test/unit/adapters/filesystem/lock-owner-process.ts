// Locks a data directory and writes records until killed: `node lock-owner-process.ts DIR`.

import { openDataDirectory } from '../../../../src/adapters/filesystem/data-directory.ts';
import { openDatabase } from '../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../src/adapters/store/sqlite/store.ts';

const directory = openDataDirectory(process.argv[2] ?? '');
const store = createSqliteStore(openDatabase(directory.databasePath));
directory.writeServerInfo({ address: 'http://127.0.0.1:4650', startedAt: '2026-01-01T00:00:00.000Z' });
for (let n = 0; ; n += 1) {
  await store.write([{ put: { pk: 'p', sk: `${n}`, type: 't', v: 1, rev: 1, body: {} }, when: 'absent' }]);
  // Report a write only after it has committed.
  process.stdout.write(`${n}\n`);
  if (n % 10 === 9) await new Promise(setImmediate);
}
