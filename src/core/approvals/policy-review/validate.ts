import editDistance from 'damerau-levenshtein';
import { Severity } from '../../../contracts/alerts/alert.ts';
import { fieldActions } from '../../../contracts/aws/changes.ts';
import { undoActionId } from '../../../contracts/changes/revert.ts';
import { toFieldError } from '../../../contracts/common/errors.ts';
import {
  type Guardrails,
  type SettingName,
  settingSchemas,
  type WorkflowSettings,
} from '../../../contracts/config/settings.ts';
import type { AutonomySettings } from '../../../contracts/learning/settings.ts';
import { ServiceFix } from '../../../contracts/probes/report.ts';
import { commandActionId } from '../../../contracts/remediation/command.ts';
import { Origin, Risk } from '../../../contracts/remediation/plan.ts';
import type { Policy } from '../../../contracts/remediation/policy.ts';
import { sequenceActionId } from '../../../contracts/remediation/sequence.ts';
import { canAccessProject, type Principal } from '../../../contracts/tenancy/project.ts';
import { actions } from '../../actions/registry.ts';
import { repeatChange } from '../../actions/workloads/repeat-change.ts';
import { retiredCauses } from '../../diagnosis/causes/requests/registry.ts';
import { probeCauses } from '../../diagnosis/causes/services/causes.ts';
import { listKnownCauses } from '../../planning/cause-catalog.ts';
import type { InventoryPorts } from '../../platform/access/tenancy/clusters.ts';
import { createPatternBudget } from '../../platform/common/patterns.ts';
import { compileCondition, conditionVariables, estimatePolicyCost, maxPolicyCost } from '../../policy/conditions.ts';
import { evaluatePolicy } from '../../policy/evaluate.ts';
import { findUnknownNames, listAutonomyNames, listPolicyNames, warnOfUnknownWorkloads } from './unknown-names.ts';

/** Every action that a plan can call or amount to, apart from runbooks. */
const actionIds = [
  ...actions.map(({ id }) => id),
  repeatChange.id,
  sequenceActionId,
  commandActionId,
  undoActionId,
  ...fieldActions,
  ...ServiceFix.shape.action.options,
];

/** The values of fields that have a fixed set. `open` matches those that are only known at run time. */
const vocabularies: Readonly<Record<string, { values: readonly string[]; open?: RegExp }>> = {
  'incident.severity': { values: Severity.options },
  'plan.risk': { values: Risk.options },
  'plan.origin': { values: [...Origin.options, 'requested'] },
  'plan.action': { values: actionIds, open: /^runbook\./ },
  'plan.cause': {
    values: [
      ...listKnownCauses().map(({ id }) => id),
      ...retiredCauses,
      ...Object.keys(probeCauses),
      'llm.other',
      'external',
    ],
    open: /^runbook\./,
  },
};

/** Explains why a field can never have a value, or returns undefined if it can. */
export function findUnknownValue(field: string, value: string): string | undefined {
  const shown = value.slice(0, 60);
  // The console's form has the same words as labels, and does not show CEL.
  const noun = field.split('.').at(-1);
  if (value.includes('*')) return `"${shown}" is compared literally, so test what the ${noun} starts with instead`;
  const { values, open } = vocabularies[field] ?? {};
  if (values === undefined || values.includes(value) || open?.test(value)) return undefined;
  if (values.length <= 5) return `the ${noun} is never "${shown}" (use ${values.join(', ')})`;
  return `the ${noun} is never "${shown}" (the closest is "${sortByDistance(values, shown)[0]}")`;
}

function sortByDistance(values: readonly string[], text: string): string[] {
  const ranked = values.map((known) => ({ known, steps: editDistance(text, known).steps }));
  return ranked.sort((a, b) => a.steps - b.steps).map(({ known }) => known);
}

/**
 * Checks that each disabled action exists, because a misspelled one would disable nothing. The schema does not check
 * this, so that a stored setting still loads after an action is removed.
 *
 * @throws MendgateError `InvalidInput` for the first unknown action.
 */
export function assertValidGuardrails({ disabledActions }: Guardrails): void {
  const index = disabledActions.findIndex((id) => findUnknownValue('plan.action', id) !== undefined);
  const shown = disabledActions[index]?.slice(0, 60);
  if (shown === undefined) return;
  const closest = sortByDistance(actionIds, shown).slice(0, 3);
  throw toFieldError(
    ['disabledActions', index],
    `there is no action "${shown}" (the closest are ${closest.join(', ')})`,
    'Nothing was changed. Write each ID in full, as `mendgate catalog actions` lists it.',
  );
}

const readableFields = Object.entries(conditionVariables).flatMap(([name, types]) =>
  Object.keys(types).map((field) => `${name}.${field}`),
);

function* checkCondition(source: string, countPatterns: (patterns: string[]) => void): Generator<string | undefined> {
  try {
    const { comparisons, patterns } = compileCondition(source);
    countPatterns(patterns);
    for (const { field, value } of comparisons) yield findUnknownValue(field, value);
  } catch (error) {
    yield `${(error as Error).message} (conditions can read ${readableFields.join(', ')})`;
  }
}

function* findProblems(policy: Policy): Generator<[path: (string | number)[], message: string]> {
  const countPatterns = createPatternBudget();
  for (const list of ['conditions', 'freezes', 'limits'] as const)
    for (const [index, { when = 'true' }] of (policy[list] ?? []).entries())
      for (const problem of checkCondition(when, countPatterns)) if (problem) yield [[list, index, 'when'], problem];
  if (estimatePolicyCost(policy) > maxPolicyCost)
    yield [[], 'the conditions are too complex together; use "in" instead of a loop, and shorter patterns'];
  for (const list of ['irreversible_actions', 'irreversible_actions_except'] as const)
    for (const [index, action] of (policy[list] ?? []).entries()) {
      const problem = !['*', 'runbook.*'].includes(action) && findUnknownValue('plan.action', action);
      if (problem) yield [[list, index], problem];
    }
}

/**
 * Checks what the schema cannot: the types in each condition, and the values that it compares with.
 *
 * @throws MendgateError `InvalidInput` for the first problem.
 */
export function assertValidPolicy(policy: Policy): void {
  const [problem] = findProblems(policy);
  if (problem === undefined) return;
  throw toFieldError(...problem, 'Correct the policy.');
}

/** Lists the likely mistakes in valid rules. What a rule names may be created later, so an unknown name is no error. */
export async function reviewDraft(
  ports: InventoryPorts,
  tenant: string,
  { policy, autonomy }: { policy: Policy; autonomy: AutonomySettings },
): Promise<string[]> {
  const names = [listPolicyNames(policy), listAutonomyNames(autonomy)];
  const unknown = await Promise.all(names.map((item) => findUnknownNames(ports, tenant, item)));
  return [...new Set([...warnOfBroadApproval(policy), ...unknown.flatMap(({ mistakes }) => mistakes)])];
}

/** Lists what to check in a setting that has been saved, including the names that Mendgate only cannot confirm. */
export async function reviewSetting(
  ports: InventoryPorts,
  tenant: string,
  name: SettingName,
  document: unknown,
): Promise<string[]> {
  if (name === 'declarations') return warnOfUnknownWorkloads(ports, tenant, settingSchemas[name].parse(document));
  if (name !== 'policy' && name !== 'autonomy') return [];
  const policy = name === 'policy' ? settingSchemas.policy.parse(document) : undefined;
  const names = policy ? listPolicyNames(policy) : listAutonomyNames(settingSchemas.autonomy.parse(document));
  const { mistakes, unseen } = await findUnknownNames(ports, tenant, names);
  return [...(policy ? warnOfBroadApproval(policy) : []), ...mistakes, ...unseen];
}

/** Warns if a policy approves plans whose action, cause, cluster and namespace none of its conditions can have named. */
export function warnOfBroadApproval(policy: Policy): string[] {
  const names = { action: '?', cause: '?', cluster: '?', namespace: '?', name: '?' };
  const usual = { ...names, workloads: 1, replicas: 2, hasRollback: true, dryRunPassed: true };
  const samples = Severity.options.flatMap((severity) =>
    [0.85, 1].map((confidence) => ({ ...usual, severity, confidence })),
  );
  const by = { document: 'policy', version: 0, sha256: '' };
  const risks = Risk.options.filter((risk) =>
    samples.some((plan) => evaluatePolicy(policy, { ...plan, risk }, by).verdict === 'allow'),
  );
  if (risks.length === 0) return [];
  const plans = risks.length === Risk.options.length ? 'plans of every risk' : `${risks.join(' and ')} risk plans`;
  return [`These rules can approve ${plans} automatically, whatever they do and wherever they run.`];
}

/**
 * Checks the quorums that a change raises. Otherwise the default quorum would keep a single owner from saving anything.
 *
 * @throws MendgateError `InvalidInput` if plans would need more approvals than there are users who can give one, or
 * if single-approver mode is turned on while there are several.
 */
export function assertReachableQuorum(
  approvers: readonly Principal[],
  { approvals, singleApprover }: WorkflowSettings,
  previous: WorkflowSettings | undefined,
): void {
  if (singleApprover && !previous?.singleApprover && approvers.length > 1)
    throw toFieldError(
      ['singleApprover'],
      `${approvers.length} users have the approver or owner role`,
      'Single-approver mode applies only while there is one. Find the others with `mendgate access users list`.',
    );
  // Users who are limited to different projects cannot approve the same plan.
  const countIn = (project: string) => approvers.filter((user) => canAccessProject(user, project)).length;
  const projects = new Set(approvers.flatMap((user) => user.projects ?? []));
  const available = Math.max(1, ...['', ...projects].map(countIn));
  for (const [risk, required] of Object.entries(approvals ?? {}))
    if (required > Math.max(available, previous?.approvals?.[Risk.parse(risk)] ?? 1))
      throw toFieldError(
        ['approvals', risk],
        `${required} approvals are required, but at most ${available} can be given`,
        'Lower the number, or first add approvers with `mendgate access users add`.',
      );
}
