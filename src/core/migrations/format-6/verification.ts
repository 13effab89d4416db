// A verification stores its phase. Format 6 derived that from the verdict and from the workflow's position.

import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import { defaultWatchSeconds } from '../../../contracts/config/settings.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import type { Conversion, Migration } from '../migration.ts';

type Earlier = Pick<
  Verification,
  'verdict' | 'reason' | 'isRollback' | 'recheckUntil' | 'checkedAt' | 'elapsedSeconds' | 'settings'
>;

const watchPrefix = 'RECOVERY_WATCH#';

function getPhase(verification: Earlier, now: Instant): Verification['phase'] {
  const { verdict, reason, isRollback, recheckUntil, checkedAt, settings } = verification;
  if (recheckUntil !== undefined) return now < recheckUntil ? 'watching' : 'ended';
  if (verdict === 'pending') return 'verifying';
  if (isRollback || (verdict !== 'recovered' && verdict !== 'looks_healthy')) return 'ended';
  if (reason === 'confirming') return 'verifying';
  return now < addSeconds(checkedAt, settings.watchSeconds ?? defaultWatchSeconds) ? 'watching' : 'ended';
}

/** The measurements of a watch are kept only while it goes on, and now say when it began. */
const addPhase: Conversion<Earlier> = async (record, { read, now }) => {
  const { pk, sk, body } = record;
  if (!sk.startsWith(watchPrefix)) return [{ ...record, body: { ...body, phase: getPhase(body, now) } }];
  const recovered = await read<Earlier>({ pk, sk: `VERIFICATION#${sk.slice(watchPrefix.length)}` });
  if (recovered === undefined || getPhase(recovered, now) !== 'watching') return [];
  return [{ ...record, body: { ...body, phase: 'watching', watchedFrom: recovered.elapsedSeconds } }];
};

export const migrateVerifications: Migration = { VERIFICATION: addPhase };
