import * as z from 'zod';
import { Json } from '../common/json.ts';
import { Kind } from '../kubernetes/core.ts';

const Pattern = z.string().min(1).max(500);
const Examples = z
  .array(z.union([z.string().max(2000), z.record(z.string(), Json)]))
  .min(1)
  .max(10);

/** In characters. */
export const maxAdviceLength = 1000;

/** A cause that a user has defined. It has exactly one of `log`, `event` and `condition`. */
export const UserRule = z.strictObject({
  /** A unique name, in lowercase letters, digits and hyphens. */
  id: z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'use up to 63 lowercase letters, digits and hyphens'),
  /** The title of the finding. */
  title: z.string().min(1).max(120),
  /** What to do about it. */
  advice: z.string().min(1).max(maxAdviceLength),
  runbook: z.string().min(1).max(300).optional().describe('The name of a runbook to propose, or a URL or title.'),
  namespaces: z.array(z.string().min(1).max(63)).min(1).max(50).optional().describe('Defaults to all.'),
  log: Pattern.optional().describe('An RE2 pattern for one line of a container log.'),
  event: Pattern.optional().describe('An RE2 pattern for "Reason: message" of an event.'),
  condition: z.string().min(1).max(1000).optional().describe('A CEL condition on `object`.'),
  kind: Kind.optional().describe('The kind of the objects that `condition` tests.'),
});
export type UserRule = z.infer<typeof UserRule>;

const TestedRule = UserRule.extend({
  examples: Examples.describe('Lines, or objects for a condition, that must match.'),
  counterexamples: Examples.describe('Lines or objects that must not match.'),
})
  .refine(
    ({ log, event, condition }) => [log, event, condition].filter((test) => test !== undefined).length === 1,
    'set exactly one of log, event and condition',
  )
  .refine(({ kind, condition }) => (kind === undefined) === (condition === undefined), {
    path: ['kind'],
    error: 'is required with a condition, and not allowed without one',
  });

/** The `rules` setting. */
export const RuleSettings = z.strictObject({
  /** Your own causes. Each has exactly one of `log`, `event` and `condition`. */
  rules: z
    .array(TestedRule)
    .max(50)
    .superRefine((rules, context) => {
      const duplicate = rules.find(({ id }, index) => rules.findIndex((other) => other.id === id) < index);
      if (duplicate)
        context.addIssue({ code: 'custom', message: `each id must be unique, but ${duplicate.id} is not` });
    }),
});
export type RuleSettings = z.infer<typeof RuleSettings>;

/** Returns the ID of the cause that a rule reports. */
export const getRuleCause = ({ id }: Pick<UserRule, 'id'>): string => `rule.${id}`;
/** Whether a cause ID belongs to a user's rule. */
export const isRuleCause = (cause: string): boolean => cause.startsWith('rule.');
