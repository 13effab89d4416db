import { getRollbackId } from '../../contracts/remediation/verification.ts';

/** Returns the title of what the verification with this ID has measured. */
export function getMeasuredTitle(id: string, proposals: readonly { id: string; plan: { title: string } }[]): string {
  const proposal = proposals.find((item) => item.id === id || getRollbackId(item.id) === id);
  return proposal === undefined ? id : `${proposal.id === id ? '' : 'Rollback: '}${proposal.plan.title}`;
}
