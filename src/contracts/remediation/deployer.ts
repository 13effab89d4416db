// What deploys the objects that a plan changes live, and would therefore undo the change.
import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { SourceChange } from '../gitops/source.ts';
import { HelmChange } from './helm.ts';

/** A tool that sets an object to what its source declares. The names come from the object, and are untrusted. */
export const Deployer = z.discriminatedUnion('tool', [
  /** Both fields are absent if the object only has Helm's label, as after `helm template`. */
  z.strictObject({ tool: z.literal('helm'), release: z.string().optional(), namespace: z.string().optional() }),
  /** `kubectl apply` or another server-side apply, of plain manifests or of what Kustomize builds. */
  z.strictObject({ tool: z.literal('kubectl') }),
  z.strictObject({ tool: z.literal('cloudformation'), stack: z.string() }),
  z.strictObject({ tool: z.literal('terraform') }),
  /** `name` is such as `Argo CD (shop)`. */
  z.strictObject({ tool: z.literal('gitops'), name: z.string() }),
]);
export type Deployer = z.infer<typeof Deployer>;

/** A step whose change the source does not have. The step has the object and the values. */
export const UndeclaredStep = z.strictObject({
  /** Its position in the plan. */
  position: z.int().min(0),
  /** The fields to change in the source. Empty for a command, and if the step creates or deletes the object. */
  fields: z.array(SourceChange.shape.path),
});
export type UndeclaredStep = z.infer<typeof UndeclaredStep>;

/** The live changes of a plan that the source of one deployer does not have. */
export const Overwrite = z.strictObject({
  deployer: Deployer,
  steps: z.array(UndeclaredStep).min(1),
  /**
   * Set if a final step opens the pull request that keeps the change: its position among all steps of the plan. The
   * output of its operation has the address as `pullRequest`, and the state that it was left in as `pullRequestState`.
   */
  keptBy: z.int().min(0).optional(),
  /** Why no pull request keeps the change although its source is in a connected repository, as a clause. */
  editProblem: z.string().optional(),
  /** What a user can do to the release instead. `implied` has the other steps whose effect it has, such as a restart. */
  helm: z.strictObject({ change: HelmChange, implied: z.array(z.int().min(0)) }).optional(),
});
export type Overwrite = z.infer<typeof Overwrite>;
nameSchema(
  { Overwrite },
  'The live changes of a plan that the next deployment can undo, and the tool that deploys them.',
);
