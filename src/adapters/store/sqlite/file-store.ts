import type { FileStore } from '../../../core/platform/ports/storage.ts';
import type { Database } from './database.ts';

/** Stores probe reports and screenshots in SQLite, apart from the evidence of incidents. */
export function createSqliteFileStore(db: Database): FileStore {
  return {
    async put(key, bytes) {
      db.run('INSERT OR REPLACE INTO report_files (key, bytes) VALUES (?, ?)', key, bytes);
    },
    async get(key) {
      return db.first<{ bytes: Uint8Array }>('SELECT bytes FROM report_files WHERE key = ?', key)?.bytes;
    },
    async remove(key) {
      db.run('DELETE FROM report_files WHERE key = ?', key);
    },
  };
}
