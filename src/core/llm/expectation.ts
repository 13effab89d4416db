// Judges the answer to a recorded incident whose cause is known.

import * as z from 'zod';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Plan, Target } from '../../contracts/remediation/plan.ts';
import { listCalls } from '../../contracts/remediation/sequence.ts';
import { unwrapGitStep } from '../../contracts/remediation/step.ts';
import { compileTrustedPattern } from '../../text/text.ts';

const ObjectName = z.string().regex(/^[A-Z]\w+\/[a-z0-9.-]+$/, 'must be KIND/NAME');
const Pattern = z.string().transform((source) => compileTrustedPattern(source, 'im'));

/** The right answer to an incident. */
export const Expectation = z.strictObject({
  /** The finding must be about one of `objects`, and its headline must match all `terms`. */
  cause: z.strictObject({ objects: z.array(ObjectName).min(1), terms: z.array(Pattern).min(1) }),
  /** What a plan must change. If this is empty, the right answer is no plan. */
  changes: z.array(
    z.strictObject({
      object: ObjectName,
      /** A part of the field's path. */
      field: z.string().min(1),
      value: Pattern,
      /** If the field is a file: the text that a plan must replace when it asks for the value. */
      replaces: Pattern.optional(),
    }),
  ),
});
export type Expectation = z.infer<typeof Expectation>;

/** A plan that waits for an approver's value has no steps yet. `field` is then its parameters, without `value`. */
type Change = { object: string; field: string; value?: string };

const toName = ({ kind, name }: Target): string => `${kind}/${name}`;

/** Whether a finding names an accepted object and has the decisive terms in its headline. */
export const isRightCause = ({ object, cause }: Finding, { cause: expected }: Expectation): boolean =>
  expected.objects.includes(toName(object)) && expected.terms.every((term) => term.test(cause.title));

/** Whether plans together make every expected change, or ask for its value, and edit no other object. */
export function isRightPlan(plans: readonly Plan[], { changes: expected }: Expectation): boolean {
  if (expected.length === 0) return plans.length === 0;
  const changes = plans.flatMap(listChanges);
  const isMade = ({ object, field, value, replaces }: Expectation['changes'][number]) =>
    changes
      .filter((item) => item.object === object && item.field.includes(field))
      .some((item) => (item.value === undefined ? (replaces?.test(item.field) ?? true) : value.test(item.value)));
  return expected.every(isMade) && changes.every((item) => expected.some(({ object }) => object === item.object));
}

/** Restarts are left out, because a plan may need them to load a change. */
function listChanges({ inputs, action, target, steps }: Plan): Change[] {
  if (inputs !== undefined)
    return listCalls(action)
      .filter(({ id }) => id !== 'workload.restart' && !id.startsWith('pod.'))
      .map((call) => ({ object: toName(call.target ?? target), field: JSON.stringify(call.params) }));
  return steps.flatMap((planned): Change[] => {
    const step = unwrapGitStep(planned);
    const object = toName(step.ref);
    if (step.type !== 'kubernetes.patch')
      return step.type === 'kubernetes.evict' || step.ref.kind === 'Pod' ? [] : [{ object, field: '' }];
    return step.changes
      .filter(({ path }) => !planned.rollBackLast && !/\.annotations$|\/restartedAt$/.test(path))
      .map(({ path, after }) => ({
        object,
        field: path,
        value: typeof after === 'string' ? after : JSON.stringify(after ?? null),
      }));
  });
}
