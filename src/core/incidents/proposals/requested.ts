import type { Json } from '../../../contracts/common/json.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { type Stored, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { queueRemediation } from '../planned-incident.ts';
import {
  buildCancellation,
  buildEntry,
  combine,
  loadRemediations,
  type Origin,
  refuseIfErased,
  type Transition,
} from '../transitions.ts';

/** Returns why the incident cannot take a plan that a user asks for. A request never displaces a plan that was approved. */
export async function findRequestObstacle(
  store: Store,
  incident: Incident,
  replacesPlan: boolean,
): Promise<string | undefined> {
  const { tenant, id, status, review } = incident;
  if (status === 'open') return 'the incident is being investigated. Wait for the result, then ask again.';
  if (review !== undefined) return 'the triage is waiting for a review. Review it, then ask again.';
  const unfinished = (await loadRemediations(store, incident)).filter(({ value }) => value.status !== 'ended');
  for (const { value } of unfinished) {
    const proposal = await loadItem(store, schemas.proposal, keys.proposal(tenant, id, value.proposal));
    if (value.status !== 'waiting' || proposal?.value.status !== 'waiting')
      return 'another plan is in progress. Wait for its result, then ask again.';
  }
  if (unfinished.length === 0 || replacesPlan) return undefined;
  return 'another plan is waiting for approval. Reject it, or ask again and choose to replace it.';
}

interface RequestedStart {
  remediation: string;
  execution: string;
  by: string;
  reason: string;
  /** Added to the input of the workflow. */
  input?: Record<string, Json>;
  /** Set if the user has made the fix, so that only its verification is left. */
  isAlreadyMade?: boolean;
}

/**
 * Makes a remediation the incident's only one, and starts it. It counts as an investigation, so that earlier ones can
 * change nothing more. Commit it with `openRemediation`.
 */
export async function buildRequestedStart(
  store: Store,
  stored: Stored<Incident>,
  request: RequestedStart,
  origin: Origin,
): Promise<Transition> {
  const { remediation, execution, by, reason, input, isAlreadyMade } = request;
  refuseIfErased(stored.value);
  const { tenant, id, status, investigation, openedAt } = stored.value;
  const { at } = origin;
  // A fix that has been made answers the investigation that is under way.
  const startedAt = isAlreadyMade ? (investigation?.startedAt ?? openedAt) : at;
  const incident: Incident = {
    ...stored.value,
    status: isAlreadyMade ? 'running' : 'open',
    reason,
    investigation: { number: (investigation?.number ?? 1) + 1, execution, startedAt },
    review: undefined,
    remediations: [remediation],
    updatedAt: at,
    closedAt: undefined,
    closedAs: undefined,
  };
  const activeKey = keys.active(tenant, id);
  const active = await loadItem(store, schemas.active, activeKey);
  const withdrawal = isAlreadyMade ? reason : `replaced by the fix that ${by} asked for`;
  return combine(await buildCancellation(store, stored.value, withdrawal, origin), {
    writes: [
      updateItem(schemas.incident, stored, incident),
      upsertItem(schemas.active, activeKey, active, { tenant, incident: id, since: at }),
      queueRemediation(incident, remediation, at, input),
    ],
    log: hasEnded(status) ? [buildEntry(origin, 'incident_reopened', id, { reason })] : [],
  });
}
