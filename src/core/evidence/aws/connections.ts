// The connections of a DB instance, and their limit.

import type { AwsStateOf } from '../../../contracts/aws/resources.ts';
import { type AwsView, getLatest } from './view.ts';

type Database = AwsStateOf<'database'>;

const gibibyte = 2 ** 30;
const largeInstanceGiB: Record<string, number> = { t: 8, m: 8, r: 16 };
const sizeFactors: Record<string, number> = { micro: 1 / 8, small: 1 / 4, medium: 1 / 2, large: 1, xlarge: 2 };
/** Connections come and go, so a server at its limit can have some free ones in each minute. */
const fullShare = 0.9;

/**
 * Estimates the default `max_connections`. It depends on the memory that RDS leaves to the engine, which no API reports.
 *
 * @see Amazon RDS User Guide, "Maximum number of database connections".
 */
function estimateLimit({ engine, instanceClass }: Database): number | undefined {
  const [, family = '', multiple, size = ''] = /^db\.([tmr])\w+\.(\d*)([a-z]+)$/.exec(instanceClass) ?? [];
  const memoryGiB = (largeInstanceGiB[family] ?? 0) * (sizeFactors[size] ?? 0) * Number(multiple || 1);
  if (memoryGiB === 0) return undefined;
  const bytes = (memoryGiB * 0.95 - 0.25) * gibibyte;
  if (engine === 'postgres' || engine === 'aurora-postgresql') return Math.min(5000, Math.round(bytes / 9_531_392));
  return engine === 'mysql' ? Math.round(bytes / 12_582_880) : undefined;
}

/** Returns the connections in use and their limit. Either is undefined if it is not known. */
export function measureConnections(view: AwsView<Database>) {
  const isEstimate = view.state.maxConnections === 'default';
  const max = isEstimate ? estimateLimit(view.state) : Number(view.state.maxConnections) || undefined;
  const used = getLatest(view, 'DatabaseConnections');
  return { used, max, isEstimate, isFull: max !== undefined && (used ?? 0) >= fullShare * max };
}
