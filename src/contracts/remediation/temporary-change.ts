// The record of a change that should not stay as it is.
import * as z from 'zod';
import { FieldDiff } from '../changes/change.ts';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Deployer } from './deployer.ts';

/** How a temporary change ended. */
export const TemporaryEnd = z.strictObject({
  /**
   * - `deployed`: a deployment has brought or kept the same values.
   * - `accepted`, `undone`: a user has decided to keep it, or has taken it back.
   * - `reverted`: it was overwritten with the values from before the fix.
   * - `changed`: it was overwritten with other values.
   * - `deleted`: its resource is gone.
   */
  type: z.enum(['deployed', 'accepted', 'undone', 'reverted', 'changed', 'deleted']),
  /** When Mendgate learned of it. */
  at: Instant,
  /** The user, field manager or AWS identity, if it is known. */
  by: z.string().optional(),
  /** The Helm, Argo CD or Flux revision. */
  revision: z.string().optional(),
  note: z.string().optional(),
});
export type TemporaryEnd = z.infer<typeof TemporaryEnd>;

/** What one fix has changed in one resource. It has `stopgap`, `deployer` or both. Its texts are untrusted. */
export const TemporaryChange = z.strictObject({
  id: z.string(),
  tenant: z.string(),
  project: z.string().optional(),
  incident: z.string(),
  proposal: z.string(),
  /** The positions of its steps in the plan. */
  steps: z.array(z.int().min(0)).min(1),
  /** The title of the plan or, for a runbook, of its steps. */
  title: z.string(),
  cluster: z.string().optional(),
  resource: Resource,
  /** Secret values are masked. Empty for a command, and for an object that was created or deleted. */
  fields: z.array(FieldDiff),
  /** Set if it is a stopgap: the cause that remains, or what its runbook says about taking it back. */
  stopgap: z.string().optional(),
  /** Set if the source of this tool does not have it. */
  deployer: Deployer.optional(),
  /** False if only a user can take it back, as with a command. */
  isUndoable: z.boolean(),
  since: Instant,
  /** Without one, all approvers are reminded. */
  owner: z.string().optional(),
  /** How many reminders have been sent. */
  reminders: z.int(),
  /** Absent once it has ended. */
  remindAt: Instant.optional(),
  /** When its resource was last read, and the version that the change history then had. */
  checked: z.strictObject({ at: Instant, version: z.string().optional() }).optional(),
  end: TemporaryEnd.optional(),
});
export type TemporaryChange = z.infer<typeof TemporaryChange>;
nameSchema({ TemporaryChange }, 'A stopgap, or a change that its source does not have.');
