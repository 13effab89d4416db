import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { FieldDiff } from '../../src/contracts/changes/change.ts';
import { revertActionIds } from '../../src/contracts/changes/revert.ts';
import type { SuggestedAction } from '../../src/contracts/diagnosis/diagnosis.ts';
import type { Citation } from '../../src/contracts/knowledge/citation.ts';
import type { Solution } from '../../src/contracts/knowledge/graph.ts';
import type { Target } from '../../src/contracts/remediation/plan.ts';
import type { Proposal } from '../../src/contracts/remediation/remediation.ts';
import { recommendedActions } from '../../src/views/diagnosis/recommended-actions.ts';
import { getStatusName } from '../../src/views/incidents/lifecycle.ts';
import { safetyLevelLabels } from '../../src/views/remediation/safety.ts';
import { listPendingApprovals } from './approvals.ts';

/** One way to fix an incident. All of its text is untrusted. */
export interface Fix {
  title: string;
  /** What to know before choosing it. A plan has its status instead. */
  note?: string | undefined;
  /** The ID of its action, if that is known. */
  action?: string | undefined;
  proposal?: Proposal;
  /** How to get a plan for it: as an alternative of the request that it replaces, or by the ID of a control. */
  offer?: { id: string; replaces?: ApprovalDetails };
  /** Set if it is the advice of an LLM. */
  isFromLlm?: boolean;
  /** How its action has worked in earlier incidents. */
  record?: Solution | undefined;
}

/**
 * Lists each fix once: the plans, newest first, what can be planned instead, advice, and what worked before.
 * Fixes with the same title are the same to a reader, so they become one entry.
 */
export function listFixes(details: IncidentDetails, now: string): Fix[] {
  const fixes = listPlans(details);
  const isOver = ['recovered', 'looks_healthy', 'closed'].includes(getStatusName(details.incident));
  for (const fix of [...listOffers(details, now), ...(isOver ? [] : listAdvice(details))]) {
    const same = fixes.find(({ title }) => title === fix.title);
    if (same === undefined) fixes.push(fix);
    else if (fix.offer) same.offer ??= fix.offer;
  }
  for (const record of isOver ? [] : (details.reasoning?.solutions ?? [])) {
    const action = record.action.replace(/^llm:/, '');
    const same = fixes.find((fix) => fix.action === action || fix.proposal?.plan.strategy?.name === record.action);
    if (same !== undefined) same.record ??= record;
    else if (record.successes > 0) fixes.push({ title: nameAction(action), action, record });
  }
  return fixes;
}

/** Returns the passage of the team's document about an incident's problem, if there is one. */
export const findPage = ({ overview: { page }, reasoning }: IncidentDetails): Citation | undefined =>
  page && [reasoning?.page, ...(reasoning?.citations ?? [])].find((passage) => passage?.document.id === page.id);

/** A plan that never ran is left out once a newer one has its title. */
const listPlans = ({ proposals, remediations, operations }: IncidentDetails): Fix[] =>
  proposals
    .toSorted((a, b) => b.createdAt.localeCompare(a.createdAt) || b.attempt - a.attempt)
    .filter(
      ({ id, plan }, index, all) =>
        all.findIndex((other) => other.plan.title === plan.title) === index ||
        operations.some(({ proposal }) => proposal === id) ||
        remediations.some(({ proposal, status }) => proposal === id && status !== 'ended'),
    )
    .map((proposal) => ({ title: proposal.plan.title, action: proposal.plan.action.id, proposal }));

function listOffers(details: IncidentDetails, now: string): Fix[] {
  const { incident, proposals, controls = [] } = details;
  const pending = listPendingApprovals(details, now).filter(({ kind }) => kind !== 'confirmation');
  const alternatives = pending.flatMap((replaces) =>
    replaces.alternatives.map(({ id, title, action, solution, opinion, level }) => {
      const objection = opinion?.verdict === 'opposed' ? ` The LLM objects: ${opinion.reason}` : '';
      const rating = level ? ` It is rated ${safetyLevelLabels[level]}.` : '';
      const note = `${solution}${rating}${objection}`.trim();
      return { title, note, action: action.id, offer: { id, replaces } };
    }),
  );
  const rollbacks = pending
    .flatMap(({ plan, alternatives }) => [plan, ...alternatives].map(({ action }) => ({ action, plan })))
    .filter(({ action, plan }) =>
      [action.id, ...(action === plan.action ? (plan.sameAs ?? []) : [])].includes('workload.roll-back'),
    )
    .map(({ action, plan }) => action.target ?? plan.preconditions[0]?.object ?? plan.target);
  const isBusy = incident.status === 'open' || incident.status === 'running';
  const requestable = controls
    .filter(({ type }) => type === 'plan' && !isBusy)
    .flatMap(({ id, title, action }) => {
      if (action && rollbacks.some((workload) => isCoveredByRollback(action, workload))) return [];
      const note = action?.onRequest && 'Mendgate does not recommend this, but plans it if you ask.';
      // A plan that asks for a value has another title than its action, and would be listed twice.
      const asking = action?.inputs && proposals.find(({ plan }) => plan.inputs && plan.action.id === action.id);
      return { title: asking?.plan.title ?? title, note, action: action?.id, offer: { id } };
    });
  return [...alternatives, ...requestable];
}

/** Whether an action reverts nothing but the pod template of a workload, which rolling it back does too. */
function isCoveredByRollback({ id, target, params }: SuggestedAction, { kind, namespace, name }: Target): boolean {
  const { fields, others } = params;
  const isSame = target?.kind === kind && target.namespace === namespace && target.name === name;
  const paths = FieldDiff.array()
    .safeParse(fields)
    .data?.map(({ path }) => path);
  return id === revertActionIds.revert && isSame && !others && Boolean(paths?.every((path) => path[1] === 'template'));
}

function listAdvice({ incident }: IncidentDetails): Fix[] {
  const findings = incident.diagnosis?.findings ?? [];
  // An escalation with a refusal says what not to do. A fix that lacks a value becomes a plan.
  const unplanned = (findings[0]?.actions ?? []).filter(
    ({ id, executable, onRequest, inputs, refusal }) =>
      !executable && !onRequest && !inputs && !(id === 'escalate' && refusal),
  );
  const note = 'This is advice.';
  return [
    ...findings.flatMap(({ advice }) => (advice === undefined ? [] : { title: advice, note, isFromLlm: true })),
    ...unplanned.map(({ id, message }) => ({ title: message ?? nameAction(id), note, action: id })),
  ];
}

const nameAction = (id: string): string =>
  Object.entries(recommendedActions).find(([key]) => key === id)?.[1].title ??
  id.replace(/^runbook:(.+)@\d+$/, 'Run the runbook $1').replace(/^change\..+/, 'Revert the last change');
