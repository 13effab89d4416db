import * as z from 'zod';
import { Json } from '../common/json.ts';

const Name = z.string().regex(/^\w[\w.:/@+=-]{0,252}$/, 'must be a name of at most 253 characters');

/** A change that a script or an AI agent proposes. Mendgate derives its steps, risk and rollback. */
export const ProposedAction = z.strictObject(
  {
    action: Name.describe('The ID of an action in the catalog, such as workload.scale'),
    target: z
      .strictObject({
        kind: Name,
        namespace: Name.optional(),
        name: Name,
        container: Name.optional(),
        region: Name.optional(),
        account: Name.optional(),
      })
      .describe('The Kubernetes object or AWS resource to change'),
    params: z.record(z.string().max(100), Json).default({}),
    reason: z.string().trim().min(1).max(1000).describe('Why the change is needed. Approvers read this.'),
    cause: Name.optional().describe(
      'The cause ID of a finding on the target. It must still be diagnosed before the change, and be gone afterwards.',
    ),
    confidence: z.number().min(0).max(1).optional().describe('Shown to approvers. Policy ignores it.'),
  },
  {
    error: (issue) =>
      issue.code === 'unrecognized_keys'
        ? `remove ${issue.keys.slice(0, 5).join(', ')}: Mendgate derives commands, risk and rollback from the action`
        : undefined,
  },
);
export type ProposedAction = z.infer<typeof ProposedAction>;

/** Who submitted a plan, and what they asked for. It is kept so that the plan can be rebuilt. */
export const Submitted = z.strictObject({
  by: z.string(),
  /** The name of the token that the request was made with, such as that of an AI agent. */
  token: z.string().optional(),
  /** The other users who could have been holding the submitter's credential. */
  countsAs: z.array(z.string()).optional(),
  request: ProposedAction,
});
export type Submitted = z.infer<typeof Submitted>;

/** Lists the users who could have submitted a plan, and therefore cannot approve it. */
export const listSubmitters = (submission: Submitted | undefined): string[] =>
  submission === undefined ? [] : [submission.by, ...(submission.countsAs ?? [])];
