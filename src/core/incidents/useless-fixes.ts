// A fix that ended as "Still failing" stays in effect. These are the ones that should not stay for good.

import { secondsBetween } from '../../contracts/common/time.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { isUseless } from '../../contracts/remediation/verification.ts';
import { type ControlRecords, isUndoable } from './controls/list.ts';

/** Lists the fixes of an incident that nothing speaks for, and that Mendgate can undo. The latest is first. */
export const listUselessFixes = (records: ControlRecords): Proposal[] =>
  records.proposals
    .filter((proposal) => isUseless(proposal.plan, records.verifications.get(proposal.id)))
    .filter((proposal) => isUndoable(records, proposal))
    .sort((a, b) => secondsBetween(a.createdAt, b.createdAt));
