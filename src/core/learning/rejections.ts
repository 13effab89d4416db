// A rejection stands for as long as its incident does, and follows the alerts through a merge or a split.

import { compareByTime } from '../../contracts/common/time.ts';
import { copyComments, type Rejection } from '../../contracts/incidents/comments.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { Decision, Proposal } from '../../contracts/remediation/remediation.ts';
import { deriveApprovalId } from '../approvals/requests.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { listItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import type { SpentFix } from './spent-fixes.ts';

/** A rejection with its plan, and the plans that it was edited from. The approver did not want those either. */
export interface RejectedFix {
  rejection: Rejection;
  plans: Plan[];
}

/** Bounds the reads of one screen. The latest are kept. */
const maxSources = 20;

/**
 * Loads the rejections of an incident and of those that its alerts came from, oldest first.
 *
 * @param decisions - The incident's own decisions, if the caller has read them.
 */
export async function loadRejectedFixes(
  store: Store,
  { tenant, id, rejectionsFrom = [] }: Incident,
  decisions?: readonly Decision[],
): Promise<RejectedFix[]> {
  const others = await Promise.all(rejectionsFrom.map((source) => loadOwn(store, tenant, source)));
  const carried = others.flatMap((fixes, index) =>
    fixes.map(({ rejection, plans }) => ({ rejection: { ...rejection, incident: rejectionsFrom[index] }, plans })),
  );
  return [...carried, ...(await loadOwn(store, tenant, id, decisions))].sort((a, b) =>
    compareByTime(a.rejection, b.rejection),
  );
}

/** Like `loadRejectedFixes`, without the plans. */
export const loadRejections = async (
  store: Store,
  incident: Incident,
  decisions?: readonly Decision[],
): Promise<Rejection[]> => (await loadRejectedFixes(store, incident, decisions)).map(({ rejection }) => rejection);

/** Lists the plans that a rejection keeps from being proposed again. */
export const toSpentFixes = ({ rejection, plans }: RejectedFix): SpentFix[] =>
  plans.map((plan) => ({ plan, result: 'rejected', rejectedAt: rejection.at }));

/** Returns the comments and rejections of an incident that takes over alerts from `source`. */
export async function carryRemarks(
  store: Store,
  source: Incident,
  target: Pick<Incident, 'id' | 'comments' | 'rejectionsFrom'>,
): Promise<Pick<Incident, 'comments' | 'rejectionsFrom'>> {
  const added = (await loadRejections(store, source)).map(({ incident = source.id }) => incident);
  const all = [...new Set([...(target.rejectionsFrom ?? []), ...added])].filter((id) => id !== target.id);
  const sources = all.slice(-maxSources);
  const carried = await Promise.all(sources.map((id) => loadOwn(store, source.tenant, id)));
  return {
    comments: copyComments(source, target.comments, carried.flat().length),
    rejectionsFrom: sources.length > 0 ? sources : undefined,
  };
}

async function loadOwn(
  store: Store,
  tenant: string,
  incident: string,
  known?: readonly Decision[],
): Promise<RejectedFix[]> {
  const pk = incidentPartition(tenant, incident);
  const decisions =
    known ?? (await listItems(store, schemas.decision, pk, prefixes.decision)).map(({ value }) => value);
  const votes = decisions.filter(({ verdict }) => verdict === 'rejected');
  if (votes.length === 0) return [];
  const proposals = (await listItems(store, schemas.proposal, pk, prefixes.proposal)).map(({ value }) => value);
  return votes.flatMap(({ approvalRequest, by, at, reason }) => {
    // Any other vote has answered the question of a running plan.
    const proposal = proposals.find(({ id }) => deriveApprovalId(id) === approvalRequest);
    if (proposal === undefined) return [];
    const { title, action, target } = proposal.plan;
    const rejection = { proposal: proposal.id, title: redactText(title), action: action.id, target, by, at, reason };
    return { rejection, plans: listVersions(proposal, proposals) };
  });
}

/** Lists a proposal's plan and the plans that it was edited from, oldest first. */
function listVersions({ plan, edit }: Proposal, proposals: readonly Proposal[]): Plan[] {
  const original = proposals.find(({ id }) => id === edit?.proposal);
  return [...(original ? listVersions(original, proposals) : []), plan];
}
