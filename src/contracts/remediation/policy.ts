import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { TimeZone, WeeklyWindow } from '../common/weekly.ts';
import { Risk } from './plan.ts';
import { PlainGrounds, PolicyDoubt, PolicyGrounds } from './policy-grounds.ts';

/**
 * The behavior of a policy band; its name is only a label. `notification_required` notifies approvers of a plan that
 * runs without approval.
 */
export const BandFlags = z.strictObject({
  can_auto_apply: z.boolean(),
  requires_approval: z.boolean(),
  notification_required: z.boolean(),
  rollback_required: z.boolean(),
});
export type BandFlags = z.infer<typeof BandFlags>;
nameSchema({ BandFlags }, 'The behavior of a policy band.');

/** Whether a band's flags let a plan run without approval. */
export const isAutomatic = (flags: BandFlags | undefined): boolean =>
  flags?.can_auto_apply === true && !flags.requires_approval;

const Name = z.string().min(1).max(100);
const Condition = z.string(`must be a CEL expression, such as "plan.risk == 'low'"`).min(1).max(4096);

/** Selects a band for plans for which the CEL expression `when` is true. */
export const PolicyCondition = z.strictObject({
  id: Name,
  band: Name,
  when: Condition,
  /** Lets autonomy or an earlier rule approve a plan for which this rule asks. Without it, the rule always asks. */
  mayBeWaived: z.boolean().optional(),
});
export type PolicyCondition = z.infer<typeof PolicyCondition>;
nameSchema({ PolicyCondition }, 'Selects a band for plans that match a CEL expression.');

const LocalTime = z
  .string()
  .refine(
    (text) => z.iso.datetime({ precision: 0 }).safeParse(`${text}:00Z`).success,
    'must be a local time without an offset, such as 2027-11-26T18:00',
  );

/** A period in which plans do not start. All times are on the wall clock of `timeZone`, and ends are exclusive. */
export const Freeze = z
  .strictObject({
    name: Name,
    timeZone: TimeZone,
    start: LocalTime.optional(),
    end: LocalTime.optional(),
    weekly: WeeklyWindow.optional(),
    /** The plans that it applies to. Default: all. */
    when: Condition.optional(),
    /** Lets approved plans start, so that only auto-approval is suspended. */
    allowApproved: z.boolean().optional(),
  })
  .refine(({ start, end, weekly }) => weekly || (start && end), 'set start and end, or weekly')
  .refine(({ start, end }) => !start || !end || start < end, { path: ['end'], error: 'must be after start' });
export type Freeze = z.infer<typeof Freeze>;

/** What keeps an approved plan from starting: a freeze, an hourly limit, or that no maintenance window is open. */
export const Hold = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('freeze'), freeze: Freeze }),
  z.strictObject({ type: z.literal('limit'), name: z.string(), maxPerHour: z.int(), until: Instant }),
  z.strictObject({ type: z.literal('window'), opensAt: Instant }),
]);
export type Hold = z.infer<typeof Hold>;

/** Bounds the size of each matching plan, or how many of them start. No approval overrides it. */
const PolicyLimit = z
  .strictObject({
    name: Name,
    /** The plans that it applies to. Default: all. */
    when: Condition.optional(),
    maxExecutionsPerHour: z.int().min(1).max(1000).optional(),
    maxWorkloads: z.int().min(0).optional(),
    maxReplicas: z.int().min(0).optional(),
    maxNamespaces: z.int().min(0).optional(),
  })
  .refine(
    (limit) => Object.keys(limit).some((key) => key.startsWith('max')),
    'set maxExecutionsPerHour, maxWorkloads, maxReplicas or maxNamespaces',
  );

/** The plans that started under one limit in the last hour, oldest first. */
export const RecentExecutions = z.strictObject({
  starts: z.array(z.strictObject({ proposal: z.string(), at: Instant })),
});

const hasUniqueNames = (items: { name: string }[]) => new Set(items.map(({ name }) => name)).size === items.length;

/**
 * The approval policy. Conditions are evaluated in `order` and the first match selects the band. If none matches,
 * `defaultBand` applies. Any matching condition that always asks prevents an automatic approval.
 */
export const Policy = z
  .strictObject({
    bands: z.record(z.string(), BandFlags),
    conditions: z.array(PolicyCondition).max(200),
    order: z.array(z.string()).max(200),
    defaultBand: z.string(),
    /** Requires approval for every plan, regardless of its band. */
    resolution_requires_approval: z.boolean(),
    /** Plans at these risk levels are refused if they have no rollback, regardless of their band. */
    rollback_required_for: z.array(Risk),
    /** Actions whose irreversible steps are exempt from the rollback requirements. They always require approval. `runbook.*` names all runbooks, and `*` all actions, including those of later releases. */
    irreversible_actions: z.array(z.string()).max(500).optional(),
    /** Actions that are not exempt, although `irreversible_actions` covers them. */
    irreversible_actions_except: z.array(z.string()).max(500).optional(),
    freezes: z.array(Freeze).max(50).refine(hasUniqueNames, 'names must be unique').optional(),
    limits: z.array(PolicyLimit).max(20).refine(hasUniqueNames, 'names must be unique').optional(),
  })
  .superRefine((policy, context) => {
    const addIssue = (path: PropertyKey[], message: string) => context.addIssue({ code: 'custom', path, message });
    const ids = policy.conditions.map((condition) => condition.id);
    policy.conditions.forEach((condition, index) => {
      if (!Object.hasOwn(policy.bands, condition.band))
        addIssue(['conditions', index, 'band'], `unknown band ${condition.band}`);
      if (ids.indexOf(condition.id) !== index)
        addIssue(['conditions', index, 'id'], `duplicate condition id ${condition.id}`);
      if (!policy.order.includes(condition.id)) addIssue(['order'], `condition ${condition.id} is missing from order`);
    });
    policy.order.forEach((id, index) => {
      if (!ids.includes(id)) addIssue(['order', index], `unknown condition ${id}`);
      if (policy.order.indexOf(id) !== index) addIssue(['order', index], `${id} is listed more than once`);
    });
    if (!Object.hasOwn(policy.bands, policy.defaultBand))
      addIssue(['defaultBand'], `unknown band ${policy.defaultBand}`);
  });
export type Policy = z.infer<typeof Policy>;
nameSchema({ Policy }, 'The policy bands and the conditions that select them.');

/** Whether a band is one of those that the default policy has. */
export const isBuiltInBand = (band: string): boolean => ['AUTO', 'PROPOSE', 'REVIEW'].includes(band);

/** Whether a policy has bands of its own. Otherwise, a rule's band says no more than whether the rule asks. */
export function hasOwnBands({ bands }: Policy): boolean {
  const { AUTO, PROPOSE, REVIEW, ...others } = bands;
  if (!AUTO || !PROPOSE || !REVIEW || Object.keys(others).length > 0) return true;
  const asksAlike =
    !isAutomatic(PROPOSE) && !isAutomatic(REVIEW) && PROPOSE.rollback_required === REVIEW.rollback_required;
  return !isAutomatic(AUTO) || !asksAlike;
}

/** Whether a rule asks for an approval that nothing automatic can waive. */
export const alwaysAsks = ({ bands }: Policy, { band, mayBeWaived }: PolicyCondition): boolean =>
  !isAutomatic(bands[band]) && !mayBeWaived;

/** Identifies the exact version of a setting that a decision used. */
export const SettingRef = z.strictObject({ document: z.string(), version: z.int(), sha256: z.string() });
export type SettingRef = z.infer<typeof SettingRef>;
nameSchema({ SettingRef }, 'The version of a setting that a decision used.');

/** The result of evaluating the policy for a plan, including the matched condition and the policy version. */
export const PolicyRecord = z.strictObject({
  band: z.string(),
  flags: BandFlags,
  matched: z.string(),
  /** `suggest` means that a user runs the whole plan. */
  verdict: z.enum(['allow', 'needs_approval', 'suggest', 'refuse']),
  grounds: PolicyGrounds,
  /** The more lenient band that the plan would have had, and why its facts are not trusted. */
  overruled: z.strictObject({ band: z.string(), because: PlainGrounds }).exactOptional(),
  doubts: z.array(PolicyDoubt).min(1).exactOptional(),
  by: SettingRef,
  /** The version of the `autonomy` setting, if that determined the verdict. */
  autonomyVersion: z.int().exactOptional(),
  /** The user who selected the band. */
  overriddenBy: z.string().exactOptional(),
});
export type PolicyRecord = z.infer<typeof PolicyRecord>;

/** A decision of the policy with its sentences, which are never stored. */
export const PolicyDecision = PolicyRecord.extend({
  /** The `grounds` as a sentence. */
  reason: z.string(),
  /** The `doubts` as sentences. */
  warning: z.string().exactOptional(),
});
export type PolicyDecision = z.infer<typeof PolicyDecision>;
nameSchema({ PolicyDecision }, 'The result of evaluating the policy, and the policy version used.');
