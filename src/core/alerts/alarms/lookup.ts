import type { CloudWatchAlarm } from '../../../contracts/alerts/alert.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { AlarmCheck } from '../../../contracts/store/items.ts';
import { normalizeText } from '../../../text/text.ts';
import { isPrimaryTenant } from '../../platform/access/tenancy/tenants.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { AwsAccount } from '../../platform/ports/aws.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { alertLimits, omitUndefined } from '../normalize.ts';
import { explainQuietAlarm } from './attention.ts';

/** Asks CloudWatch about the alarms of one delivery or sweep. No failure of AWS makes it throw. */
export interface AlarmLookup {
  /** Returns `unknown` if the alarm cannot be read. Each alarm is read once, unless a result is already known. */
  check(alarm: CloudWatchAlarm, options?: CheckOptions): Promise<AlarmCheck | 'absent' | 'unknown'>;
  listContributors(alarm: CloudWatchAlarm): ReturnType<AwsAccount['listAlarmContributors']>;
}

interface CheckOptions {
  /** Whether to read the alarm's mute rules. By default, its event decides. */
  mayBeMuted?: boolean;
  /** A result that is recent enough to use instead. */
  known?: AlarmCheck | undefined;
}

/** Every event of an alarm in a window names its mute rule. AWS does not promise that for the events of contributors. */
const canBeMuted = ({ actions, contributor }: CloudWatchAlarm): boolean =>
  actions?.mute !== undefined || contributor !== undefined;

/** Creates a lookup. Only the primary tenant may read the AWS account. */
export function createAlarmLookup(ports: Pick<Ports, 'store' | 'aws'>, tenant: string, now: Instant): AlarmLookup {
  const checks = new Map<string, ReturnType<AlarmLookup['check']>>();

  async function read<T>({ account, region }: CloudWatchAlarm, request: (account: AwsAccount) => Promise<T>) {
    if (!ports.aws.regions.includes(region ?? '') || !(await isPrimaryTenant(ports.store, tenant))) return 'unknown';
    return ports.aws
      .open({ account, region }, 'reader', { session: 'alarm-status' })
      .then(request)
      .catch(() => 'unknown' as const);
  }

  async function check(alarm: CloudWatchAlarm, mayBeMuted: boolean): ReturnType<AlarmLookup['check']> {
    const status = await read(alarm, (account) => account.readAlarmStatus(alarm.name, { mayBeMuted }));
    if (typeof status !== 'object') return status ?? 'absent';
    const reason = explainQuietAlarm(status);
    if (status.isFiring && !reason && status.areMuteRulesUnknown && alarm.actions?.mute) return 'unknown';
    return omitUndefined<AlarmCheck>({
      at: now,
      isFiring: status.isFiring,
      query: status.query && redactText(normalizeText(status.query, alertLimits.query)),
      reason,
    });
  }

  return {
    check(alarm, { mayBeMuted = canBeMuted(alarm), known } = {}) {
      const key = JSON.stringify([alarm.account, alarm.region, alarm.name]);
      const result = checks.get(key) ?? (known ? Promise.resolve(known) : check(alarm, mayBeMuted));
      checks.set(key, result);
      return result;
    },
    async listContributors(alarm) {
      const contributors = await read(alarm, (account) => account.listAlarmContributors(alarm.name));
      return contributors === 'unknown' ? [] : contributors;
    },
  };
}
