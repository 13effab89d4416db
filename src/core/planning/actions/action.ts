import { join } from 'shlex';
import type * as z from 'zod';
import type { Guardrails } from '../../../contracts/config/settings.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { type CauseFacts, type CauseId, causeFactSchemas } from '../../../contracts/diagnosis/facts.ts';
import type { Deployment, Kind, KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { FieldChange, Risk, Target } from '../../../contracts/remediation/plan.ts';

/** The reason that an action does not apply, as a message for the user. */
export interface ActionRefusal {
  refused: string;
}

/**
 * A typed remediation. An action computes field changes from validated parameters and live objects, and never runs a
 * command. The patch, rollback and diff are derived from those changes.
 */
export interface Action<P = unknown> {
  readonly id: string;
  readonly title: string;
  readonly risk: Risk;
  /** The kinds that it patches. The executor's RBAC rules are generated from this list. */
  readonly writes: readonly Kind[];
  /** The causes that it remediates. */
  readonly causes: readonly CauseId[];
  readonly params: z.ZodType<P>;
  /** Proposes parameters for an analysis result, within the guardrails. */
  propose(analysis: AnalysisResult, guardrails: Guardrails): { params: P } | ActionRefusal;
  /**
   * Computes the fields to change, as JSON Pointers. `objects` contains the workload and its ReplicaSets. Refuses a
   * workload that another controller or a GitOps tool would revert.
   */
  computeChanges(
    params: P,
    target: Target,
    objects: readonly KubeObject[],
  ): { computeChanges: FieldChange[] } | ActionRefusal;
  /** Describes the action for display only. `workload` is the state before the change. */
  describe(params: P, target: Target, workload: Deployment): ActionDescription;
}

/** The text that approvers see for an action. */
export interface ActionDescription {
  title: string;
  solution: string;
  /** The equivalent kubectl command. */
  preview: string;
}

/**
 * Validates an analysis result's facts against the cause's schema. Facts from an LLM or an old record may not match.
 */
export function parseCauseFacts<C extends CauseId>(
  analysis: AnalysisResult,
  cause: C,
): { facts: CauseFacts<C> } | ActionRefusal {
  if (analysis.cause.id !== cause) return { refused: `the cause is ${analysis.cause.id}, not ${cause}` };
  const parsed = causeFactSchemas[cause].safeParse(analysis.facts);
  if (!parsed.success) return { refused: `the facts for ${cause} are invalid: diagnose again` };
  return { facts: parsed.data as CauseFacts<C> };
}

/** Builds a kubectl command line that is safe to paste into a shell, quoting arguments where needed. */
export const formatKubectl = (target: { namespace?: string | undefined }, ...args: string[]): string =>
  join(['kubectl', ...(target.namespace === undefined ? [] : ['-n', target.namespace]), ...args]);
