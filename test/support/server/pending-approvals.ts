import type { ApprovalRequest } from '../../../src/contracts/remediation/remediation.ts';
import type { Store } from '../../../src/core/ports.ts';
import { indexes } from '../../../src/core/store/keys.ts';
import { iterateIndex } from '../../../src/core/store/read.ts';
import { parseItem, schemas } from '../../../src/core/store/schemas.ts';

/** Lists a tenant's open approval requests. */
export async function listPendingApprovals(store: Store, tenant: string): Promise<ApprovalRequest[]> {
  const approvalRequests: ApprovalRequest[] = [];
  for await (const item of iterateIndex(store, { list: indexes.approvalRequests(tenant), limit: 200 }))
    approvalRequests.push(parseItem(schemas.approvalRequest, item).value);
  return approvalRequests;
}
