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
  type Origin,
  refuseIfErased,
  type Transition,
} from '../transitions.ts';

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
    reasons: [{ type: 'requested', request: reason }],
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
