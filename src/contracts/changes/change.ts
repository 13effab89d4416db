import * as z from 'zod';
import { Json } from '../common/json.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { KubeObject } from '../kubernetes/core.ts';
import { ChangeVerdict } from '../releases/verdict.ts';

const text = z.string();

/** Selects the list element whose field `key` has `value`. Unlike an index, it survives edits of other elements. */
const ElementKey = z.strictObject({ key: text, value: z.union([text, z.number()]) });

/** The way from the root of an object to a field. */
export const FieldPath = z
  .array(z.union([text, ElementKey]))
  .min(1)
  .max(32);
export type FieldPath = z.infer<typeof FieldPath>;

/** One difference between two versions of an object. An omitted value means that the field does not exist. */
export const FieldDiff = z.strictObject({
  path: FieldPath,
  before: Json.optional(),
  after: Json.optional(),
  /** The position that a removed list element had. */
  index: z.int().min(0).optional(),
  /**
   * Set if the field is a text of several lines. `before` and `after` are then only the lines that differ, with their
   * line breaks, and these are the lines around `after`. They are empty at the start and end of the text.
   */
  context: z
    .strictObject({
      above: text,
      below: text,
      /** Set if `after` also fits elsewhere in the text: the most lines of this context that such a place has. */
      sharedLines: z.int().min(0).optional(),
    })
    .optional(),
});
export type FieldDiff = z.infer<typeof FieldDiff>;
nameSchema({ FieldDiff }, 'A field, or some lines of a text, before and after a change. Secret values are redacted.');

/** The code that a pipeline says it has deployed. `repository` is a name, or a host and path, and grants no access. */
export const DeployedCode = z.strictObject({ repository: text.optional(), revision: text });

/** A change to a resource's desired state. Only `diff` and `manifest` can supply a value for a plan. */
export const Change = z.looseObject({
  /** When it was made or, if `notBefore` is set, when it was noticed. */
  at: Instant,
  /** Set if the exact time is unknown: the last time that the resource was seen without the change. */
  notBefore: Instant.optional(),
  /** AWS dates only the last of several edits. The other fields can have changed at any time since this one. */
  editedSince: Instant.optional(),
  /** The field manager, user or pipeline. */
  by: text.optional(),
  object: z.looseObject({ kind: text, namespace: text.optional(), name: text }),
  message: text,
  /** The changed paths, if the source reports them without values. */
  fields: z.array(text).optional(),
  /** Absent if the source does not compare objects. */
  type: z.enum(['created', 'updated', 'deleted']).optional(),
  /** What an update changed. */
  diff: z.array(FieldDiff).optional(),
  /** The last desired state of a deleted object, unless it was too large to keep. */
  manifest: KubeObject.optional(),
  /** The Helm, Argo CD or Flux revision that made the change, such as `Helm release shop, revision 12`. */
  revision: text.optional(),
  /** The Git commit that Argo CD or Flux applied. */
  commit: text.optional(),
  /** Set if a deployment report names a repository or a commit. */
  deployed: DeployedCode.optional(),
  /** Whether the workload, or the workloads that use the object, were healthy before. Absent if that is unknown. */
  wasHealthy: z.boolean().optional(),
  /** One for each release that it is part of. A ConfigMap can be read by several workloads. */
  verdicts: z.array(ChangeVerdict).optional(),
});
export type Change = z.infer<typeof Change>;
nameSchema({ Change }, "A change to a resource's desired state.");

/** Returns the field manager with which Mendgate runs a proposal and its rollback. */
export const formatOwnManager = (proposal: string): string => `mendgate-${proposal}`;

/** Tells an object that a plan created from one of the same name that someone else did. Its value is the proposal's ID. */
export const proposalAnnotation = 'mendgate.io/proposal';

/** Whether a name is from `formatOwnManager`. Other tools can have the same prefix, such as `mendgate-ci`. */
export const isOwnManager = (name = ''): boolean => /^mendgate-[\da-f]{20}$/.test(name);
