import * as z from 'zod';
import type { AwsStateOf } from '../../../../contracts/aws/resources.ts';
import { secondsBetween } from '../../../../contracts/common/time.ts';
import { measureConnections } from '../../../evidence/aws/connections.ts';
import { formatDataEnd } from '../../../evidence/aws/metrics.ts';
import { type AwsView, findRecent, formatEvent, getLatest } from '../../../evidence/aws/view.ts';
import type { FixContext, FixValues } from '../fix.ts';
import { defineAwsCause, defineInterruption } from './define.ts';

type Database = AwsStateOf<'database'>;

const gibibyte = 2 ** 30;
/** The threshold of RDS storage autoscaling. */
const minFreeShare = 0.1;

function getFreeShare(view: AwsView<Database>): number | undefined {
  const free = getLatest(view, 'FreeStorageSpace');
  // Aurora has no allocated storage and reports 1 GiB.
  if (free === undefined || view.state.engine.startsWith('aurora')) return undefined;
  return free / (view.state.storageGiB * gibibyte);
}

function describeStorage(view: AwsView<Database>) {
  const { status, storageGiB } = view.state;
  const share = getFreeShare(view);
  const free =
    share === undefined
      ? ''
      : `, ${(share * storageGiB).toFixed(1)} GiB free${formatDataEnd(view, 'FreeStorageSpace')}`;
  return {
    evidence: [`status ${status}, ${storageGiB} GiB allocated${free}`],
    advice: 'Find what uses the space (tables, logs, temporary files, replication slots), then free it or add storage',
    facts: { storageGiB },
  };
}

/** Storage optimization can take hours, during which the instance is fully usable. */
const hasFreeStorage = (view: AwsView<Database>): boolean =>
  ['available', 'storage-optimization', 'backing-up'].includes(view.state.status) &&
  (getFreeShare(view) ?? 0) >= minFreeShare;

const storageFull = defineAwsCause('database', {
  id: 'rds.storage-full',
  title: 'RDS storage is full',
  summary: 'has no storage left',
  failsClients: true,
  facts: { storageGiB: z.number() },
  fix: { action: 'rds.grow-storage', derive: sizeStorage },
  detect: (view) =>
    view.state.status === 'storage-full' ? { confidence: 'confirmed', ...describeStorage(view) } : undefined,
  isRecovered: hasFreeStorage,
});

const storageLow = defineAwsCause('database', {
  id: 'rds.storage-low',
  title: 'RDS storage is almost full',
  summary: 'is about to run out of storage',
  levels: ['FreeStorageSpace', 'DiskUsage'],
  facts: { storageGiB: z.number() },
  fix: { action: 'rds.grow-storage', derive: sizeStorage },
  detect: (view) =>
    (getFreeShare(view) ?? 1) < minFreeShare ? { confidence: 'confirmed', ...describeStorage(view) } : undefined,
  isRecovered: hasFreeStorage,
});

const unavailable = defineAwsCause('database', {
  id: 'rds.unavailable',
  title: 'RDS instance is stopped or cannot start',
  summary: 'is stopped or cannot start',
  failsClients: true,
  detect({ state: { status }, events }) {
    if (!/^(stopp|failed|inaccessible-|incompatible-|insufficient-capacity|restore-error)/.test(status))
      return undefined;
    return {
      confidence: 'confirmed',
      evidence: [`status ${status}`, ...events.slice(0, 2).map(formatEvent)],
      advice: status.startsWith('stopp')
        ? 'Start the instance, unless it was stopped on purpose'
        : `Correct what the RDS events give as the reason for ${status}`,
    };
  },
});

const connectionsExhausted = defineAwsCause('database', {
  id: 'rds.connections-exhausted',
  title: 'RDS connections are exhausted',
  summary: 'has no free connections',
  levels: ['DatabaseConnections'],
  failsClients: true,
  detect(view) {
    const [refusal] = findRecent(view, 'logs', /too many (connections|clients)|remaining connection slots/i);
    const { used: connections, max: limit, isEstimate, isFull: isAtLimit } = measureConnections(view);
    if (refusal === undefined && !isAtLimit) return undefined;
    const use = `${connections} connections${formatDataEnd(view, 'DatabaseConnections')}`;
    return {
      confidence: refusal === undefined && isEstimate ? 'possible' : 'confirmed',
      evidence: [
        ...(isAtLimit ? [`${use}; max_connections is ${isEstimate ? 'estimated at ' : ''}${limit}`] : []),
        ...(refusal ? [formatEvent(refusal)] : []),
      ],
      advice: 'Find the clients that hold the connections, then reduce their pool sizes or add RDS Proxy',
    };
  },
});

const restarted = defineInterruption('database', {
  id: 'rds.restarted',
  title: 'RDS instance restarted or failed over',
  summary: 'has restarted or failed over',
  pattern: /\b(restart(ed|ing)|shutdown|failover (started|completed|to)|recovery of the DB instance)/i,
});

/** The causes for DB instances. */
export const rdsCauses = [storageFull, unavailable, storageLow, connectionsExhausted, restarted];

/** Leaves a quarter free after another day of growth, because storage cannot be increased again soon. */
function sizeStorage(view: AwsView<Database>, { guardrails }: FixContext): FixValues | undefined {
  const current = view.state.storageGiB;
  const history = view.metrics.FreeStorageSpace ?? [];
  const [first, last] = [history[0], history.at(-1)];
  const days = first && last ? secondsBetween(first.at, last.at) / 86_400 : 0;
  const dailyGiB = first && last && days > 0 ? Math.max(0, first.value - last.value) / gibibyte / days : 0;
  const storageGiB = Math.ceil(Math.min((current + dailyGiB) / 0.75, current * guardrails.aws.maxGrowthFactor));
  const hours = Math.round((24 * (storageGiB - current)) / dailyGiB);
  const reason =
    dailyGiB < 0.1
      ? 'No growth was measured in the last hours.'
      : `Usage grows by ${dailyGiB.toFixed(1)} GiB a day, at which rate the added space lasts ${hours} hours.`;
  return { params: { storageGiB }, source: 'calculation', reason };
}
