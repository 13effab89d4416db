import * as z from 'zod';

/** The result of connecting to an address in a workload's configuration. */
export const AddressCheck = z.strictObject({
  /** The namespace of the workload. */
  namespace: z.string(),
  host: z.string(),
  port: z.number().optional(),
  /** Where the check ran, such as `the Mendgate server`. */
  origin: z.string(),
  /** `inconclusive` if a check from another network than the pod's could have this result without any fault. */
  result: z.enum(['fails', 'works', 'inconclusive']),
  /** Where the check stopped. Absent if it works, or was refused by the outbound address check. */
  stage: z.enum(['dns', 'tcp', 'tls']).optional(),
  message: z.string(),
});
export type AddressCheck = z.infer<typeof AddressCheck>;
