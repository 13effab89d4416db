import { backup, DatabaseSync } from 'node:sqlite';
import { mapSqliteError } from './errors.ts';

/** A copy in several steps would restart whenever another process writes. */
const allPages = 2 ** 31 - 1;

/**
 * Copies databases while another process writes to them. All read transactions begin before the first copy, in the
 * given order. `VACUUM INTO` is not used, because it can renumber the rows that a search index refers to.
 */
export async function copyDatabases(files: readonly { from: string; to: string }[]): Promise<void> {
  const sources = new Map<string, DatabaseSync>();
  let current = '';
  try {
    for (const { from, to } of files) {
      current = from;
      const source = new DatabaseSync(from, { readOnly: true, timeout: 10_000 });
      sources.set(to, source);
      source.exec('BEGIN; SELECT count(*) FROM sqlite_schema');
    }
    for (const [to, source] of sources) {
      current = to;
      await backup(source, to, { rate: allPages });
    }
  } catch (error) {
    throw mapSqliteError(error, current);
  } finally {
    for (const source of sources.values()) source.close();
  }
}
