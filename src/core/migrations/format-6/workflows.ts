// The remediation workflow has other states, so each of its executions is stopped, and a new one takes over.

import { secondsBetween } from '../../../contracts/common/time.ts';
import type { Remediation } from '../../../contracts/remediation/remediation.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { keys } from '../../platform/store/keys.ts';
import type { Conversion, ConversionContext, Migration } from '../migration.ts';

/** No setting lets a fix be measured for this long after its remediation has ended. */
const maxWatchSeconds = 3 * 86_400;

async function hasExecution(remediation: Remediation, { read, now }: ConversionContext): Promise<boolean> {
  const { tenant, incident, proposal, status, openedAt, endedAt = openedAt } = remediation;
  if (status !== 'ended') return true;
  if (secondsBetween(endedAt, now) > maxWatchSeconds) return false;
  const verification = await read<Verification>(keys.verification(tenant, incident, proposal));
  return verification !== undefined && verification.phase !== 'ended';
}

const queueResumption: Conversion<Remediation> = async (record, context) => {
  if (!(await hasExecution(record.body, context))) return [record];
  const { tenant, incident, id: remediation } = record.body;
  const id = `resume-${remediation}`;
  const body = { kind: 'resume', id, tenant, incident, at: context.now, remediation };
  return [record, { ...keys.outbox(tenant, incident, id), type: 'OUTBOX', body }];
};

export const migrateWorkflows: Migration = { REMEDIATION: queueResumption };
