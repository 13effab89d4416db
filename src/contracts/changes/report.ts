import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Change } from './change.ts';
import { CommitRange } from './commits.ts';

/** A field's values as text. One is absent if the field did not exist, and both if the source reports no values. */
export const ShownField = z.strictObject({
  /** The path of the field. */
  name: z.string(),
  /** Its name in a sentence, such as `the memory limit`. */
  label: z.string().optional(),
  /** The container that it is in, if the label does not say. */
  container: z.string().optional(),
  before: z.string().optional(),
  after: z.string().optional(),
  /** Set if the values are only the lines of a longer text that differ. */
  isExcerpt: z.literal(true).optional(),
});
export type ShownField = z.infer<typeof ShownField>;

/** A change as users see it. Long values are cut, so it is never the source of a value in a plan. */
export const ChangeView = z.strictObject({
  /** When it was made or, if `notBefore` is set, when it was noticed. */
  at: Instant,
  notBefore: Instant.optional(),
  object: z.strictObject({ kind: z.string(), namespace: z.string().optional(), name: z.string() }),
  message: z.string(),
  type: Change.shape.type,
  fields: z.array(ShownField),
  omittedFields: z.int().optional(),
  by: z.string().optional(),
  revision: z.string().optional(),
  wasHealthy: z.boolean().optional(),
  verdicts: Change.shape.verdicts,
  /** Set if a finding of the incident names the object. */
  isInFinding: z.literal(true).optional(),
});
export type ChangeView = z.infer<typeof ChangeView>;
nameSchema({ ChangeView }, 'A change with its fields before and after. Secrets are redacted and long values are cut.');

/** The answer to "What changed?". Even without gaps, it has only the kinds of change that are recorded. */
export const ChangeReport = z.strictObject({
  /** The end of the period that was read. */
  until: Instant,
  items: z.array(ChangeView),
  /** How many more changes were found. */
  omitted: z.int(),
  /** Why changes may be missing. */
  gaps: z.array(z.string()),
  /** For an incident, the commits in its workloads' releases. */
  commits: z.array(CommitRange).optional(),
});
export type ChangeReport = z.infer<typeof ChangeReport>;
nameSchema({ ChangeReport }, 'Changes and the gaps in their history. With a gap, other changes may have been made.');

/** Whether a field is a label or an annotation. */
export const isMetadata = ({ name }: ShownField): boolean => /^(?:spec\.template\.)?metadata\./.test(name);

export const Variable = z.strictObject({ name: z.string(), value: z.string() });
