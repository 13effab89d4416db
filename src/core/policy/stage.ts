import type { Alert } from '../../contracts/alerts/alert.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Declarations } from '../../contracts/config/declarations.ts';
import type { WorkflowSettings } from '../../contracts/config/settings.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { AutonomySettings } from '../../contracts/learning/settings.ts';
import type { Policy, PolicyRecord, SettingRef } from '../../contracts/remediation/policy.ts';
import type { PolicyGrounds } from '../../contracts/remediation/policy-grounds.ts';
import type { Settings } from '../platform/ports/configuration.ts';
import type { PolicyFacts } from './facts.ts';

/** The settings that decide on a plan, and their versions. */
export interface ApprovalRules {
  policy: Policy;
  by: SettingRef;
  autonomy: AutonomySettings;
  autonomyVersion: number;
  workflow: WorkflowSettings;
  declarations: Declarations;
}

/** Reads a tenant's current rules. */
export async function loadRules(settings: Settings, tenant: string): Promise<ApprovalRules> {
  const { value: policy, stamp: by } = await settings.read(tenant, 'policy');
  const { value: autonomy, stamp } = await settings.read(tenant, 'autonomy');
  const { value: workflow } = await settings.read(tenant, 'workflow');
  const { value: declarations } = await settings.read(tenant, 'declarations');
  return { policy, by, autonomy, autonomyVersion: stamp.version, workflow, declarations };
}

/** Where a fix acts, and how it has done before. No setting affects this. */
export interface TrackRecord {
  cluster: string;
  failing: Resource;
  target: Resource;
  changed: Resource[];
  confidence: number;
  canEarnAutonomy: boolean;
  /** In this cluster and namespace, or account and Region. */
  successes: number;
  grant?: PolicyGrounds | undefined;
  /** Why a user should decide, even if a rule approves the plan. */
  doubt?: PolicyGrounds | undefined;
  /** Why autonomy does not cover the fix at present. */
  setback?: PolicyGrounds | undefined;
  /** A connection on which the runbook has not worked yet. */
  newConnection?: string | undefined;
}

/** How a plan came about. */
interface Circumstances {
  incident: Incident;
  alerts: readonly Alert[];
  hasFailedFix: boolean;
  /** Set if it has the alert about a release, and no other alert fires. */
  isReleaseOnly: boolean;
  /** Why an earlier approval of the plan no longer counts. */
  lapse: string | undefined;
  /** Something that a requested runbook changes although no project owns it. */
  unownedTarget: string | undefined;
}

/** Everything that a decision reads besides the settings. */
export interface DecisionInput {
  facts: PolicyFacts;
  record: TrackRecord;
  now: Instant;
  /** Only the first decision on a plan has them. Its result stays in force when the plan is checked again. */
  circumstances?: Circumstances;
  /** Whether the plan changes something with a note that asks for caution. */
  hasNote?: boolean;
  /** Set between the steps of a plan, when neither a freeze nor a note withdraws an auto-approval any longer. */
  isRunning?: boolean;
}

/** One stage of a decision. It never receives a refusal. */
export type Stage = (decision: PolicyRecord, rules: ApprovalRules, input: DecisionInput) => PolicyRecord;

/** Gives a decision another verdict, or other grounds for the same. */
export const conclude = (
  { overruled: _overruled, ...decision }: PolicyRecord,
  verdict: PolicyRecord['verdict'],
  grounds: PolicyGrounds,
): PolicyRecord => ({ ...decision, verdict, grounds });
