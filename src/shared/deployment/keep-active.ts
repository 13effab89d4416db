/**
 * The event that is sent daily to each function in a VPC. Lambda removes the network interfaces of a function that was
 * idle for 14 days, and its invocations then fail for several minutes.
 *
 * @see AWS Lambda Developer Guide, "Giving Lambda functions access to resources in an Amazon VPC".
 */
export const keepActiveEvent = { source: 'mendgate.keep-active' } as const;
