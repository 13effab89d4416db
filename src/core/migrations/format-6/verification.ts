// A verification stores its phase. Format 6 derived that from the verdict and from the workflow's position.
// It also left the verdict and the incident's document as they were when a problem had returned.

import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { defaultWatchSeconds } from '../../../contracts/config/settings.ts';
import {
  hasLostRecovery,
  isHealthyAgain,
  type Proposal,
  type Remediation,
} from '../../../contracts/remediation/remediation.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { toSentence } from '../../../text/text.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import type { Conversion, ConversionContext, Migration } from '../migration.ts';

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
  return secondsBetween(checkedAt, now) < (settings.watchSeconds ?? defaultWatchSeconds) ? 'watching' : 'ended';
}

/** Returns the verification of a proposal with its phase, and without a recovery that its remediation has lost. */
async function convertVerdict(body: Earlier, pk: string, proposal: string, { read, now }: ConversionContext) {
  const id = (await read<Proposal>({ pk, sk: `PROPOSAL#${proposal}` }))?.remediation;
  const remediation = await read<Remediation>({ pk, sk: `REMEDIATION#${id}` });
  if (remediation?.outcome !== 'recurred' || !isHealthyAgain(body.verdict))
    return { ...body, phase: getPhase(body, now) };
  return {
    ...body,
    phase: 'ended',
    verdict: 'still_failing',
    reason: 'relapse',
    message: toSentence(remediation.reason),
  };
}

/** The measurements of a watch are kept only while it goes on, and now say when it began. */
const convertVerification: Conversion<Earlier> = async (record, context) => {
  const { pk, sk, body } = record;
  const proposal = sk.slice(sk.indexOf('#') + 1);
  if (!sk.startsWith(watchPrefix)) return [{ ...record, body: await convertVerdict(body, pk, proposal, context) }];
  const recovered = await context.read<Earlier>({ pk, sk: `VERIFICATION#${proposal}` });
  if (recovered === undefined || (await convertVerdict(recovered, pk, proposal, context)).phase !== 'watching')
    return [];
  return [{ ...record, body: { ...body, phase: 'watching', watchedFrom: recovered.elapsedSeconds } }];
};

/** The knowledge base may still offer a fix that did not last as a recovery. */
const indexAgain: Conversion<Remediation> = (record, { now: at }) => {
  if (!hasLostRecovery(record.body)) return [record];
  const { tenant, incident } = record.body;
  const id = deriveId(record.body.id, 'index');
  return [
    record,
    { ...keys.outbox(tenant, incident, id), type: 'OUTBOX', body: { id, tenant, incident, at, kind: 'index' } },
  ];
};

export const migrateVerifications: Migration = { VERIFICATION: convertVerification, REMEDIATION: indexAgain };
