import { applyPatch } from 'rfc6902';
import type { Guardrails } from '../../contracts/config/settings.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import { Deployment, Kind, type KubeObject, type ObjectRef } from '../../contracts/kubernetes/core.ts';
import {
  type ActionCall,
  getOrigin,
  type Operation,
  type Plan,
  type Target,
} from '../../contracts/remediation/plan.ts';
import { hasPlaceholder } from '../policy/redaction.ts';
import type { ActionRefusal } from './actions/action.ts';
import { findAction, isActionApplicable } from './actions/registry.ts';
import { findResourceManager, type ResourceManager } from './actions/resource-manager.ts';
import { findPatchableWorkload } from './actions/workload.ts';
import { renderOperationDiff } from './diff.ts';
import { checkGuardrails } from './guardrails.ts';
import { computeBlastRadius, getDowngradeWarning, getDowntimeWarning } from './impact.ts';
import { buildOperation } from './operation.ts';

/** The analysis result, selected action and live objects that a plan is built from. */
export interface BuildPlanOptions {
  analysis: AnalysisResult;
  action: ActionCall;
  /** The workload, its ReplicaSets, and the Services and Pods of the namespace. */
  objects: readonly KubeObject[];
  guardrails: Guardrails;
  demo: boolean;
}

/**
 * Builds a plan from live objects and checks it against the guardrails.
 *
 * @returns The plan, or the reason that the action cannot be applied.
 */
export function buildPlan(options: BuildPlanOptions): { plan: Plan } | ActionRefusal {
  const { analysis, guardrails, objects } = options;
  const target = analysis.object;
  const action = findAction(options.action.id);
  if (action === undefined)
    return {
      refused: `unknown action ${options.action.id}: run "mendgate catalog actions" to list the supported actions`,
    };
  if (!isActionApplicable(action, analysis))
    return { refused: `${action.id} does not apply to the cause ${analysis.cause.id}: choose another action` };
  // Parameters are the only part of a patch that comes from redacted evidence.
  if (hasPlaceholder(options.action.params))
    return { refused: `a value for ${action.id} was redacted because it looks like a secret: fix it manually` };
  const params = action.params.safeParse(options.action.params);
  if (!params.success) return { refused: `the parameters for ${action.id} are invalid` };
  if (target.namespace !== undefined && guardrails.protectedNamespaces.includes(target.namespace))
    return { refused: `namespace ${target.namespace} is protected: fix it manually` };
  const found = findPatchableWorkload(target, objects);
  if ('refused' in found) return found;
  const computed = action.computeChanges(params.data, target, objects);
  if ('refused' in computed) return computed;
  if (found.workload.metadata.uid === undefined)
    return { refused: `${target.kind} ${target.name} has no uid, so it cannot be patched safely` };

  const operation = buildOperation(toObjectRef(target), found.workload, computed.computeChanges, 0);
  const description = action.describe(params.data, target, found.workload);
  const manager = findResourceManager(found.workload);
  const after = structuredClone(found.workload);
  applyPatch(after, operation.patch);
  const origin = getOrigin(analysis);
  const plan: Plan = {
    origin,
    title: description.title,
    rootCause: analysis.cause.title,
    evidence: analysis.evidence.map(({ from, message }, index) => ({ id: `e${index + 1}`, from, message })),
    solution: [
      // An action's own text can state what only rules establish, such as that a revision was healthy.
      origin === 'llm'
        ? `${description.title}. An LLM chose this change: check the evidence and the diff.`
        : description.solution,
      getDowntimeWarning(found.workload),
      getDowngradeWarning(found.workload, computed.computeChanges, analysis.cause.id),
      manager && describeManager(manager),
    ]
      .filter((item) => item !== undefined)
      .join(' '),
    basis: describeBasis(analysis, manager, options.demo),
    confidence: analysis.confidence,
    pattern: analysis.cause.id,
    // Use the registry's risk level, never the caller's.
    action: { id: action.id, params: options.action.params, risk: action.risk },
    target,
    preconditions: [
      {
        analyzer: analysis.analyzer,
        version: analysis.version,
        object: target,
        cause: analysis.cause.id,
        facts: analysis.facts,
      },
    ],
    operations: [operation],
    diff: renderOperationDiff(found.workload, operation),
    preview: description.preview,
    rollback: describeRollback(target, operation),
    blastRadius: computeBlastRadius(
      found.workload,
      [found.workload.spec.template, Deployment.parse(after).spec.template],
      objects,
    ),
  };
  const check = checkGuardrails(plan, guardrails);
  return check.ok ? { plan } : { refused: check.message };
}

function describeBasis(analysis: AnalysisResult, manager: ResourceManager | undefined, demo: boolean): string {
  const notes = [
    ...(getOrigin(analysis) === 'llm'
      ? ['LLM-generated', `confidence ${analysis.confidence.toFixed(2)} is the model's own estimate`]
      : [
          `rule-based: ${analysis.analyzer}, version ${analysis.version}`,
          `confidence ${analysis.confidence.toFixed(2)} comes from the diagnosis`,
        ]),
    ...(demo ? ['demo cluster'] : []),
    ...(manager === undefined ? [] : [`managed by ${manager.name}: make the change there`]),
  ];
  return notes.join('; ');
}

const describeManager = (manager: ResourceManager): string =>
  `The workload is managed by ${manager.name}. Make the change there too, or the next release will revert it.`;

function describeRollback(target: Target, operation: Operation): string {
  const fields =
    operation.changes.length === 1 ? 'the changed field' : `the ${operation.changes.length} changed fields`;
  return `One patch restores ${fields} of ${target.kind} ${target.name}, unless another client has made a conflicting edit. The pods are replaced again.`;
}

function toObjectRef(target: Target): ObjectRef {
  const kind = Kind.parse(target.kind);
  return target.namespace === undefined
    ? { kind, name: target.name }
    : { kind, namespace: target.namespace, name: target.name };
}
