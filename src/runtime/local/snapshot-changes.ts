import { loadSnapshot } from '../../adapters/snapshot/reader.ts';
import { signalFiles } from '../../adapters/snapshot/signals.ts';
import type { ChangeReport } from '../../contracts/changes/report.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { runSingleQuery } from '../../core/diagnosis/collect/run-queries.ts';
import { buildChangeReport, toChangeView } from '../../views/changes/report.ts';
import { loadConfig } from './offline-diagnosis.ts';

/**
 * Reads the changes in a snapshot, with secrets redacted. A missing or damaged file is a gap.
 *
 * @param getPeriod - Returns the period to select, given the time of the snapshot.
 * @throws MendgateError `InvalidInput` if the snapshot does not exist.
 */
export async function readSnapshotChanges(
  source: string,
  { namespace, limit }: { namespace?: string | undefined; limit: number },
  getPeriod: (at: Instant) => { from: Instant | undefined; to: Instant | undefined },
): Promise<ChangeReport> {
  const { cluster, at, unreadable } = await loadSnapshot(source);
  const { from, to } = getPeriod(at);
  const result = await runSingleQuery(
    { cluster, at, settings: loadConfig(undefined).diagnosis },
    { verb: 'signals', of: 'changes', ...(namespace !== undefined && { namespace }) },
  );
  const file = signalFiles.changes;
  const { items = [], incomplete } =
    result.is === 'changes' ? result : { incomplete: `the snapshot has no readable ${file}` };
  const changes = items.filter((change) => change.at >= (from ?? change.at) && change.at <= (to ?? change.at));
  const damaged = unreadable
    .filter(({ ref }) => ref?.type === 'file' && ref.path?.endsWith(file))
    .map((gap) => `${gap.source}: ${gap.reason}`);
  return buildChangeReport(
    { until: to ?? at, changes: changes.map((change) => toChangeView(change)), gaps: damaged.concat(incomplete ?? []) },
    { items: limit, length: Infinity },
  );
}
