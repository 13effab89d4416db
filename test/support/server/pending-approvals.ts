import type { ApprovalRequestView } from '../../../src/contracts/api/incidents.ts';
import { toRequestFields } from '../../../src/core/approvals/views.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { indexes } from '../../../src/core/platform/store/keys.ts';
import { iterateIndex } from '../../../src/core/platform/store/read.ts';
import { anyRequest, parseItem } from '../../../src/core/platform/store/schemas.ts';
import type { AnyRequest } from '../../../src/shared/remediation/request.ts';

/** A request of either type as the API shows it, with its task token. */
export type PendingRequest = ApprovalRequestView & Pick<AnyRequest, 'encryptedToken'>;

/** Lists a tenant's open requests. */
export async function listPendingApprovals(store: Store, tenant: string): Promise<PendingRequest[]> {
  const requests: PendingRequest[] = [];
  for await (const item of iterateIndex(store, { list: indexes.approvalRequests(tenant), limit: 200 })) {
    const { value } = parseItem(anyRequest, item);
    requests.push({ ...toRequestFields(value), encryptedToken: value.encryptedToken });
  }
  return requests;
}
