// After "Still failing", the next plan also undoes the earlier fix, so that useless changes do not pile up.

import { undoActionId } from '../../../contracts/changes/revert.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { getRiskRank, type Plan } from '../../../contracts/remediation/plan.ts';
import { isUserStep, type PlanStep } from '../../../contracts/remediation/step.ts';
import { joinSentences } from '../../../text/text.ts';
import { versionPath } from '../../actions/patch.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { checkLivePlan } from '../../planning/live-state.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { loadControlRecords } from '../controls/list.ts';
import { listUselessFixes } from '../useless-fixes.ts';
import { buildUndoPlan } from './sources/undo.ts';

/**
 * Appends the undo of the incident's latest useless fix to a plan. The plan matters more than the undo, so it is
 * returned unchanged if the undo would delay it, interfere with it or need a confirmation.
 */
export async function addUndoOfUselessFix(
  ports: Pick<Ports, 'store' | 'clusters' | 'aws' | 'settings'>,
  plan: Plan,
  incident: Incident,
  now: Instant,
): Promise<Plan> {
  const isFirstPlan = (incident.investigation?.number ?? 1) === 1;
  if (isFirstPlan || plan.steps.length === 0 || !plan.steps.every(isDirectChange)) return plan;
  const records = await loadControlRecords(ports.store, incident);
  const [fix] = listUselessFixes(records);
  // A submitted plan is somebody else's change.
  if (fix === undefined || fix.submission) return plan;
  const undo = await buildUndoPlan(ports, { fix, operations: records.operations, incident, now });
  if ('refused' in undo || !undo.steps.every((step) => isIndependent(step, plan))) return plan;

  const { risk } = undo.action;
  const combined: Plan = {
    ...plan,
    solution: joinSentences(plan.solution, `The plan also undoes "${fix.plan.title}", which did not help.`),
    action: getRiskRank(risk) > getRiskRank(plan.action.risk) ? { ...plan.action, risk } : plan.action,
    parts: [...(plan.parts ?? []), { action: undoActionId, risk }],
    steps: [...plan.steps, ...undo.steps.map((step) => ({ ...step, undoes: fix.id }))],
    diff: plan.diff + undo.diff,
    rollback: [`Apply "${fix.plan.title}" again.`, plan.rollback].filter(Boolean).join(' '),
  };
  const checked = await checkLivePlan(ports, { plan: combined, cluster: incident.cluster }, incident, now);
  if ('refused' in checked) return plan;
  return (checked.plan.toConfirm?.length ?? 0) > (plan.toConfirm?.length ?? 0) ? plan : checked.plan;
}

/** A commit, a command and a step of a user can each take hours. */
const isDirectChange = (step: PlanStep): boolean =>
  !isUserStep(step) && !['git.change', 'runbook.step', 'command'].includes(step.type);

/** Whether a step of the undo still applies after a plan has run. The plan may need an object that the undo deletes. */
function isIndependent(step: PlanStep, plan: Plan): boolean {
  if (!isDirectChange(step) || step.type === 'kubernetes.delete') return false;
  return plan.steps
    .filter(({ ref }) => toTargetKey(ref) === toTargetKey(step.ref))
    .every((other) => {
      if (step.type !== 'kubernetes.patch' || other.type !== step.type) return false;
      // Every patch changes the version.
      const written = [...other.changes.map(({ path }) => getFieldGroup(path)), versionPath];
      return !step.patch.some(({ path }) => written.some((field) => isWithin(path, field) || isWithin(field, path)));
    });
}

/** Values that limit each other, such as requests and limits, count as one, and so do the elements of a list. */
const getFieldGroup = (path: string): string => path.replace(/(?<=\/resources)\/.*|\/(?:\d+|m(?:in|ax)Replicas)$/, '');

const isWithin = (path: string, parent: string): boolean => `${path}/`.startsWith(`${parent}/`);
