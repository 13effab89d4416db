import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Triage } from '../incidents/incident.ts';
import { AutonomySettings } from '../learning/settings.ts';
import { Risk } from '../remediation/plan.ts';
import { Policy, PolicyDecision } from '../remediation/policy.ts';
import { CreateIncidentRequest } from './incidents.ts';

/** What happens to a plan. `frozen` needs approval and cannot start before a freeze ends. */
export const PolicyOutcome = PolicyDecision.pick({ band: true, matched: true, reason: true }).extend({
  verdict: z.enum(['allow', 'needs_approval', 'suggest', 'frozen', 'refuse']),
});
export type PolicyOutcome = z.infer<typeof PolicyOutcome>;
nameSchema({ PolicyOutcome }, 'What a policy would do with a plan.');

const Count = z.int().min(0).max(1_000_000);
const AssumedPlan = z.strictObject({
  action: z.string().max(200),
  cause: z.string().max(200),
  risk: Risk,
  confidence: z.number().min(0).max(1),
  workloads: Count,
  replicas: Count,
  steps: Count,
  irreversible: z.boolean(),
});

/** The settings to try in place of the saved ones. */
export const RulesDraft = z.strictObject({ policy: Policy.optional(), autonomy: AutonomySettings.optional() });
export type RulesDraft = z.infer<typeof RulesDraft>;

/** An alert from a monitor, and what to assume about its plan. The defaults are the saved policy and the current time. */
export const SimulationRequest = RulesDraft.extend({
  alert: CreateIncidentRequest.omit({ triageOnly: true, project: true }).partial({ cluster: true }),
  plan: AssumedPlan.partial().optional(),
  at: z.iso.datetime({ offset: true }).regex(/^2/, 'must be in the year 2000 or later').optional(),
});
export type SimulationRequest = z.infer<typeof SimulationRequest>;
nameSchema({ PolicySimulationRequest: SimulationRequest }, 'An alert and assumptions about its plan.');

/** The triage, and an outcome for each risk that the plan can have. An alert that is not actionable has none. */
export const Simulation = z.strictObject({
  at: Instant,
  triage: Triage,
  outcomes: z.array(
    PolicyOutcome.extend({
      plan: AssumedPlan,
      requiredApprovals: z.int(),
      notBefore: Instant,
      hourlyLimits: z.array(z.string()),
    }),
  ),
});
export type Simulation = z.infer<typeof Simulation>;
nameSchema({ PolicySimulation: Simulation }, 'The triage of an alert and the outcomes of its assumed plan.');

/** The most incidents that one request replays. */
export const replayPageSize = 250;

/** A draft and the page of incidents, newest first, to evaluate it on. */
export const ReplayRequest = RulesDraft.extend({
  limit: z.int().min(1).max(replayPageSize).default(replayPageSize),
  cursor: z.string().min(1).max(2048).optional(),
});
export type ReplayRequest = z.infer<typeof ReplayRequest>;
nameSchema({ PolicyReplayRequest: ReplayRequest }, 'A draft and the page of incidents to evaluate it on.');

/** How a draft differs from the saved policy on one page of incidents. */
export const ReplayPage = z.strictObject({
  incidents: z.int(),
  plans: z.int(),
  /** The plans whose verdict or band differs. */
  changes: z.array(
    z.strictObject({
      incident: z.string(),
      title: z.string(),
      at: Instant,
      before: PolicyOutcome,
      after: PolicyOutcome,
    }),
  ),
  /** The draft's conditions that decided at least one plan. */
  matched: z.array(z.string()),
  /** The draft's rules that approve automatically, each with why a plan that it matches would not run by itself. */
  overruled: z.array(z.strictObject({ rule: z.string(), reason: z.string() })),
  /** An entry for each hourly limit of the draft that each plan would count toward. */
  starts: z.array(z.strictObject({ limit: z.string(), at: Instant })),
  /** The likely mistakes in the draft. Only the first page has them. */
  warnings: z.array(z.string()),
  cursor: z.string().nullable(),
});
export type ReplayPage = z.infer<typeof ReplayPage>;
nameSchema({ PolicyReplayPage: ReplayPage }, 'How a draft policy differs from the saved one on a page of incidents.');
