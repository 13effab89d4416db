import type { ApprovalRequest } from '../../../src/contracts/remediation/remediation.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { indexes } from '../../../src/core/platform/store/keys.ts';
import { iterateIndex } from '../../../src/core/platform/store/read.ts';
import { parseItem, schemas } from '../../../src/core/platform/store/schemas.ts';

/** Lists a tenant's open approval requests. */
export async function listPendingApprovals(store: Store, tenant: string): Promise<ApprovalRequest[]> {
  const approvalRequests: ApprovalRequest[] = [];
  for await (const item of iterateIndex(store, { list: indexes.approvalRequests(tenant), limit: 200 }))
    approvalRequests.push(parseItem(schemas.approvalRequest, item).value);
  return approvalRequests;
}
