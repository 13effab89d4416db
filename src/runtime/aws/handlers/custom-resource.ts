import * as z from 'zod';

/** The fields used from a CloudFormation custom resource request. */
export const CustomResourceEvent = z.object({
  RequestType: z.enum(['Create', 'Update', 'Delete']),
  ResponseURL: z.url(),
  StackId: z.string(),
  RequestId: z.string(),
  LogicalResourceId: z.string(),
  PhysicalResourceId: z.string().optional(),
});
export type CustomResourceEvent = z.infer<typeof CustomResourceEvent>;

/** CloudFormation rejects a response above 4,096 bytes. */
const maxReasonLength = 1000;

/**
 * Tells CloudFormation that a request has succeeded, or why it has failed.
 *
 * @param outcome - `result` becomes the resource's attribute `Result`.
 */
export async function sendResponse(
  event: CustomResourceEvent,
  resourceId: string,
  { failure, result }: { failure?: string | undefined; result?: string } = {},
): Promise<void> {
  const { StackId, RequestId, LogicalResourceId, ResponseURL } = event;
  // After a creation that timed out, CloudFormation deletes the resource under an ID of its own, which must not change.
  const deletedId = event.RequestType === 'Delete' ? event.PhysicalResourceId : undefined;
  const response = await fetch(ResponseURL, {
    method: 'PUT',
    // The presigned URL was signed with an empty content type.
    headers: { 'content-type': '' },
    body: JSON.stringify({
      Status: failure === undefined ? 'SUCCESS' : 'FAILED',
      Reason: failure?.slice(0, maxReasonLength),
      Data: result === undefined ? undefined : { Result: result.slice(0, maxReasonLength) },
      StackId,
      RequestId,
      LogicalResourceId,
      PhysicalResourceId: deletedId ?? resourceId,
    }),
  });
  if (!response.ok)
    throw new Error(`CloudFormation rejected the custom resource response with status ${response.status}`);
}
