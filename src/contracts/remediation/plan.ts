import * as z from 'zod';
import { ReversedChange } from '../changes/revert.ts';
import { Json } from '../common/json.ts';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { ConnectionInfo } from '../connectors/request.ts';
import { EvidenceLine } from '../diagnosis/evidence.ts';
import { Probe } from '../probes/manifest.ts';
import { RequestAddress } from '../probes/own-requests.ts';
import { RunbookCheck, RunbookRef } from '../runbooks/definition.ts';
import { Overwrite } from './deployer.ts';
import { DryRunMethod } from './dry-run.ts';
import { SafetyWarning } from './safety.ts';
import { FinalStep, PlanStep } from './step.ts';
import { ValueSource, ValueSources } from './value-source.ts';

/** The risk level of an action, from lowest to highest. */
export const Risk = z.enum(['low', 'medium', 'high', 'critical']);
export type Risk = z.infer<typeof Risk>;
nameSchema({ Risk }, 'The risk level of an action.');
/** Returns a sortable number for a risk level: 0 for low to 3 for critical. */
export const getRiskRank = (risk: Risk): number => Risk.options.indexOf(risk);

/** What produced a finding or a plan. An `external` plan was submitted through the API. */
export const Origin = z.enum(['rules', 'llm', 'external']);
export type Origin = z.infer<typeof Origin>;
/** The `analyzer` of the analysis results and preconditions that come from an LLM. */
export const llmAnalyzerId = 'llm';
/** Returns the origin of an analysis result or a precondition. */
export const getOrigin = ({ analyzer }: { analyzer: string }): Origin => (analyzer === llmAnalyzerId ? 'llm' : 'rules');

/** An LLM's statement that a fix leaves the cause in place. Both fields are untrusted text. */
export const Stopgap = z.strictObject({ remainingCause: z.string(), lastingFix: z.string() });
export type Stopgap = z.infer<typeof Stopgap>;

/**
 * What an LLM said about a fix of the rules. `missing` means that it was asked and reached no decision. `reason` is
 * untrusted text.
 */
export const Opinion = z.strictObject({
  verdict: z.enum(['recommended', 'opposed', 'missing']),
  reason: z.string(),
  /** Set with `recommended`: the confidence of the LLM's finding. */
  confidence: z.number().min(0).max(1).optional(),
  stopgap: Stopgap.optional(),
});
export type Opinion = z.infer<typeof Opinion>;
nameSchema({ Opinion }, 'What an LLM said about a fix of the rules.');

export const Target = Resource;
export type Target = z.infer<typeof Target>;
nameSchema({ Target }, 'The object to change, such as the workload that owns a failing pod.');

/** An action parameter that only a human can supply. */
export const PlanInput = z.strictObject({
  /** The key in the action's parameters. */
  name: z.string(),
  /** What to enter, such as "An image that exists in the registry". */
  description: z.string(),
  /** How the entered text is read. Defaults to `string`. */
  type: z.enum(['string', 'integer', 'json']).optional(),
  /** Values that are offered to the approver. Other values are allowed. */
  suggestions: z.array(z.string()).optional(),
  /** Where a suggestion was found, such as `Service shop/cart`, by its value. */
  sources: z.record(z.string(), z.string()).optional(),
});
export type PlanInput = z.infer<typeof PlanInput>;

/** Lists a plan's steps and then its final steps. Operations refer to them by these positions. */
export const listAllSteps = ({ steps, finalSteps = [] }: Plan): PlanStep[] => [...steps, ...finalSteps];

/** A registered action and its validated parameters. It never contains command text. */
export const ActionCall = z.strictObject({
  id: z.string(),
  params: z.record(z.string(), Json),
  risk: Risk,
  /** The object to change, if it is not the finding's object. */
  target: Target.optional(),
  /** The evidence for the parameter values. */
  reason: z.string().optional(),
  /** The parameters that are still missing. */
  inputs: z.array(PlanInput).min(1).optional(),
});
export type ActionCall = z.infer<typeof ActionCall>;
nameSchema({ ActionCall }, 'An action from the catalog and its parameters.');

/** An action call that a plan can be built from. `source` is the least reliable source of its values. */
export const SourcedCall = ActionCall.extend({ source: ValueSource, stopgap: Stopgap.optional() });
export type SourcedCall = z.infer<typeof SourcedCall>;

/**
 * A finding that must still be true at execution time. It is revalidated by running the same analyzer on fresh
 * evidence.
 */
export const Precondition = z.strictObject({
  analyzer: z.string(),
  version: z.int(),
  object: Target,
  cause: z.string(),
  /** The facts that the plan depends on. If they change, the plan is invalidated. */
  facts: z.record(z.string(), Json),
});
export type Precondition = z.infer<typeof Precondition>;
nameSchema({ Precondition }, 'A finding that is revalidated before a plan is executed.');

const VerificationBase = z.strictObject({
  /** The longest observed interval between two crashes. Pods that stay up for less may be only between crashes. */
  longestGapSeconds: z.number().optional(),
  /** Service probes that must pass too. */
  probes: z.array(Probe).max(30).optional(),
});

/** Requires that the plan's findings are gone, and that their objects and the changed objects are healthy. */
const KubernetesVerification = VerificationBase.extend({
  type: z.literal('kubernetes'),
  /** Other objects that must become healthy, such as the workloads that a finding affects. */
  affected: z.array(Target).optional(),
  /** Set if the plan adds capacity to the consumer of a queue. The symptoms go on until it has caught up. */
  hasBacklog: z.literal(true).optional(),
});

/** Requires evidence that the cause on the plan's AWS resource is gone. */
const AwsVerification = VerificationBase.extend({ type: z.literal('aws') });

/** Requires that service probes pass. */
const ProbeVerification = VerificationBase.extend({
  type: z.literal('probe'),
  probes: z.array(Probe).min(1).max(30),
});

/** Requires a runbook's read-only checks to pass. */
export const RunbookVerification = VerificationBase.extend({
  type: z.literal('runbook'),
  /** `preview` is the command with the values that are known in advance. */
  checks: z.array(z.strictObject({ definition: RunbookCheck, connection: ConnectionInfo, preview: z.string() })),
});
export type RunbookVerification = z.infer<typeof RunbookVerification>;

/** The runbook version that a plan was compiled from, and what it was compiled with. */
export const PlanRunbook = RunbookRef.extend({
  /** Why it was selected. */
  reason: z.string(),
  /** The user who selected it, unless it matched an alert. */
  requestedBy: z.string().optional(),
  /** The parameters of the user who requested it. */
  given: z.record(z.string(), Json),
  /** `alert`, `resource` and `causes`, fixed when it was selected. */
  variables: z.record(z.string(), Json),
  /** Set if the user requested only a dry run. Such a plan is never executed. */
  isDryRun: z.boolean().optional(),
});
export type PlanRunbook = z.infer<typeof PlanRunbook>;

/** How recovery is checked after the last step. `type` selects what is measured. */
export const VerificationSpec = z.discriminatedUnion('type', [
  KubernetesVerification,
  AwsVerification,
  ProbeVerification,
  RunbookVerification,
  // Nothing that Mendgate can read is known to be at fault, so only the alerts and their queries show the result.
  VerificationBase.extend({ type: z.literal('alerts') }),
]);
export type VerificationSpec = z.infer<typeof VerificationSpec>;

export const DryRunResult = z.strictObject({
  at: Instant,
  ok: z.boolean(),
  /** How the steps were checked. */
  methods: z.array(DryRunMethod),
  forward: z.strictObject({ ok: z.boolean(), message: z.string() }),
  rollback: z.strictObject({ ok: z.boolean(), message: z.string() }),
  warnings: z.array(z.string()),
  /** What the dry run cannot verify. Shown to the approver. */
  limitations: z.array(z.string()),
  /** A sentence that says which grants would let Mendgate run the steps that it has no permission for. */
  missingGrants: z.string().optional(),
});
export type DryRunResult = z.infer<typeof DryRunResult>;
nameSchema({ DryRunResult }, 'The result of dry-running a plan and its rollback.');

/** The resources that a plan affects. Shown to the approver and used by policy conditions. */
export const BlastRadius = z.strictObject({ workloads: z.int(), replicas: z.int(), services: z.array(z.string()) });
export type BlastRadius = z.infer<typeof BlastRadius>;
nameSchema({ BlastRadius }, 'The workloads, replicas and services that a plan affects.');

/**
 * The strategy that a plan uses, and why it was selected. `remembered` repeats a fix from an earlier incident, and
 * `fallback` is a mitigation beside a plan that removes the cause.
 */
export const StrategyChoice = z.strictObject({
  name: z.string(),
  reason: z.enum(['default', 'highest_confidence_learned', 'reflection', 'remembered', 'fallback']),
});
export type StrategyChoice = z.infer<typeof StrategyChoice>;

/** A merged candidate, or an action that a runbook calls. A field that is absent has the value of the whole plan. */
const PlanPart = z.strictObject({
  action: z.string(),
  risk: Risk,
  cause: z.string().exactOptional(),
  confidence: z.number().min(0).max(1).exactOptional(),
});

/** What one step changes in one object, or in its files. */
export const DiffPart = z.strictObject({
  /** The position of the step, from 0. */
  step: z.int().min(0),
  /** The name of the object. Absent for the files in Git and for a container. */
  object: z.string().optional(),
  /** The lines of a unified diff. Those of an object have no header. */
  lines: z.array(z.string()),
});
export type DiffPart = z.infer<typeof DiffPart>;

/**
 * A remediation plan. Approvals refer to its hash: the SHA-256 of the canonical JSON of the fields that determine what
 * runs.
 */
export const Plan = z.strictObject({
  /** Absent means `rules`. Any other plan always requires approval. */
  origin: Origin.optional(),
  title: z.string(),
  rootCause: z.string(),
  /** The finding's evidence, with the same IDs as in the diagnosis. */
  evidence: z.array(EvidenceLine),
  /** What an approver needs to know besides the title and the diff. It can be empty. */
  solution: z.string(),
  basis: z.string(),
  /** Absent if Mendgate did not select the plan itself. */
  strategy: StrategyChoice.optional(),
  /** The probability that this plan restores the resource. It is at most the confidence of the diagnosis, until it has a record. */
  confidence: z.number().min(0).max(1),
  /** Set if it returns to a state that has worked. It then stays although the service still fails. */
  isRestore: z.literal(true).optional(),
  reverses: ReversedChange.optional(),
  /**
   * Set if no error links what the plan changes to the failure. It says what does: that the alerting workloads run on it
   * (`infrastructure`), when it changed (`time`), or that its change could have this `symptom`.
   */
  weakLink: z.enum(['infrastructure', 'time', 'symptom']).optional(),
  /** The objects that the plan changes, and that only an LLM links to the incident. */
  unlinked: z.array(Target).optional(),
  /** Set if the plan is a mitigation: a clause that says what stays wrong. */
  remainingCause: z.string().optional(),
  /** What removes that cause, according to an LLM. */
  lastingFix: z.string().optional(),
  /** A sentence for each fault that would keep the target failing after this plan has run. */
  otherFaults: z.array(z.string()).min(1).optional(),
  pattern: z.string(),
  action: ActionCall,
  /** The other candidate actions that would make exactly the same writes. Rules about them apply to this plan. */
  sameAs: z.array(z.string()).min(1).optional(),
  /** What the plan was merged or composed from. A rule that asks for approval of any part asks for the plan. */
  parts: z.array(PlanPart).min(1).optional(),
  /** Where each of the action's parameters comes from. */
  sources: ValueSources,
  runbook: PlanRunbook.optional(),
  target: Target,
  preconditions: z.array(Precondition),
  /** Values that an approver must supply. Such a plan has no steps and cannot be approved: it is rebuilt with them. */
  inputs: z.array(PlanInput).min(1).optional(),
  steps: z.array(PlanStep),
  verification: VerificationSpec,
  finalSteps: z.array(FinalStep).min(1).optional(),
  /** Set exactly if the plan changes a live object whose source does not have the change. One for each deployer. */
  overwrittenBy: z.array(Overwrite).min(1).optional(),
  /** The unified diff of the steps. It is rendered from them again whenever the plan is shown. */
  diff: z.string(),
  /** The same diff as data. It is never stored, and absent for a fix that a user has reported. */
  diffParts: z.array(DiffPart).optional(),
  /** Describes the rollback. Omitted if the plan has none. */
  rollback: z.string().optional(),
  blastRadius: BlastRadius,
  /** What the safety check found. A plan with a warning always requires approval. */
  warnings: z.array(SafetyWarning).min(1).optional(),
  /** The effects that are not known to be safe, with what each could lose. An approver confirms them besides approving. */
  toConfirm: z.array(z.string()).min(1).optional(),
  /** A sentence for each thing that the plan depends on, and that the safety check could not see. */
  notes: z.array(z.string()).min(1).optional(),
  opinion: Opinion.optional(),
  /** Where Mendgate sends its own requests, from the proposal until the verdict. The dry run sets it. */
  address: RequestAddress.optional(),
  /** What a user's commands name: the cluster's `context` in a kubeconfig, and the proposal. The dry run sets it. */
  location: z.strictObject({ context: z.string().optional(), proposal: z.string() }).optional(),
});
export type Plan = z.infer<typeof Plan>;
nameSchema({ Plan }, 'A remediation plan: cause, evidence, changes and rollback.');
