import * as z from 'zod';

/** A numbered piece of evidence. `from` is the object, event or log it was read from. */
export const EvidenceLine = z.strictObject({ id: z.string(), from: z.string(), message: z.string() });
export type EvidenceLine = z.infer<typeof EvidenceLine>;
