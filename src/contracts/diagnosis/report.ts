import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Kind } from '../kubernetes/core.ts';
import { Diagnosis } from './diagnosis.ts';

const name = z.string().min(1).max(253);

/** The scope of an on-demand diagnosis: a cluster, a namespace, or one object and its related objects. */
export const DiagnosisRequest = z.strictObject({
  cluster: name,
  namespace: name.optional(),
  object: z.strictObject({ kind: Kind, name }).optional(),
});
nameSchema({ DiagnosisRequest }, 'The cluster, namespace or object to diagnose.');

/** A saved on-demand diagnosis. It does not open an incident or change the cluster. */
export const Report = z.strictObject({
  id: z.string(),
  at: Instant,
  by: z.string(),
  request: DiagnosisRequest,
  diagnosis: Diagnosis,
  /** The number of findings dropped to limit the report's size. */
  omittedFindings: z.int().min(0),
});
export type Report = z.infer<typeof Report>;
nameSchema({ Report }, 'A stored on-demand diagnosis.');

/** A report as persisted in the store. */
export const StoredReport = z.strictObject({ tenant: z.string(), project: z.string().optional(), ...Report.shape });
