import { execFileSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { systemClock } from '../src/adapters/shared/system-clock.ts';
import type { AuditEntry } from '../src/contracts/incidents/audit-log.ts';
import { chainEntry } from '../src/core/platform/store/audit-chain.ts';
import { migrateDirectory } from '../src/runtime/local/migration.ts';
import { earlierFormats } from '../src/shared/store/data-format.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { withTempDir } from './support/process.ts';

const root = join(import.meta.dirname, '..');
const [few, many] = [10_000, 100_000];

/** Measures the migration of a data directory from each earlier format, at two sizes. */
export async function benchmarkMigration(): Promise<Measurement[]> {
  const measurements: Measurement[] = [];
  for (const format of earlierFormats) {
    const load = await sampleSystemLoad();
    const [small, large] = [await measure(format, few), await measure(format, many)];
    measurements.push(
      createMeasurement({
        id: `migration-${format}`,
        description: `migration of ${many} incidents from format ${format}`,
        unit: 'ms',
        values: [large.ms],
        baseline: { description: `${few} incidents`, values: [small.ms] },
        target: { maxRatio: (1.2 * many) / few },
        load,
        notes: [`The databases have ${small.megabytes} and ${large.megabytes} MB.`],
      }),
    );
  }
  return measurements;
}

const measure = (format: number, incidents: number) =>
  withTempDir(async (folder) => {
    execFileSync('tar', ['-xzf', join(root, `test/fixtures/releases/format-${format}.tar.gz`), '-C', folder]);
    const data = join(folder, 'data');
    const { fixed } = JSON.parse(readFileSync(join(folder, 'release.json'), 'utf8')).incidents;
    copyIncident(join(data, 'mendgate.db'), fixed, incidents);
    const megabytes = Math.round(statSync(join(data, 'mendgate.db')).size / 1e6);
    const startedAt = performance.now();
    await migrateDirectory(data, { clock: systemClock });
    return { ms: performance.now() - startedAt, megabytes };
  });

/** Copies all records of an incident under new IDs. Each copy of its audit log gets valid hashes, so that it is signed. */
function copyIncident(path: string, id: string, copies: number): void {
  using database = new DatabaseSync(path);
  database.exec('PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; BEGIN');
  const rows = database.prepare('SELECT * FROM records WHERE instr(pk, ?) ORDER BY pk, sk').all(id);
  const insert = database.prepare('INSERT INTO records VALUES (:pk, :sk, :type, :v, :rev, :list, :sort_order, :body)');
  const template = JSON.stringify(rows);
  for (let copy = 0; copy < copies; copy++) {
    const incident = id.slice(0, -7) + String(copy).padStart(7, '0');
    let last: AuditEntry | undefined;
    for (const row of JSON.parse(template.replaceAll(id, incident))) {
      if (row.type === 'LOG') {
        const { tenant, at, actor, event, subject, detail } = JSON.parse(row.body);
        last = chainEntry({ tenant, incident }, last, { at, actor, event, subject, detail });
        row.body = JSON.stringify(last);
      }
      if (row.type === 'LOGHEAD') row.body = JSON.stringify({ ...JSON.parse(row.body), hash: last?.hash });
      insert.run(row);
    }
  }
  database.exec('COMMIT');
}
