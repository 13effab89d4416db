// Compares the state before a user's fix with the present one.

import { isOwnManager } from '../../../contracts/changes/change.ts';
import type { ChangeView } from '../../../contracts/changes/report.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { compareByTime, type Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Precondition } from '../../../contracts/remediation/plan.ts';
import { type FieldChange, listPatches, type PatchStep } from '../../../contracts/remediation/step.ts';
import { normalizeLine, truncateText } from '../../../text/text.ts';
import { listDiffLines } from '../../../views/changes/report.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { diffFields, findTarget } from '../../actions/edit.ts';
import { hasFieldValue } from '../../actions/patch.ts';
import { loadClusterState } from '../../diagnosis/collect/load.ts';
import { revalidatePrecondition } from '../../diagnosis/revalidate.ts';
import { createRefresh, type Refresh } from '../../evidence/history/evidence.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { listAppliedSteps } from '../../execution/applied-steps.ts';
import { isSameObject } from '../../execution/executors/kubernetes/client.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { buildIncidentChanges } from '../changes.ts';
import { openResource } from '../collect/readers.ts';
import type { ControlRecords } from '../controls/list.ts';

/** The ports that the comparison needs. */
export type ComparisonPorts = Parameters<typeof openResource>[0] &
  Parameters<typeof createRefresh>[0] &
  Pick<Ports, 'objects'>;

/** What a user has changed on the object of one finding. */
export interface Edit {
  finding: Precondition;
  changes: FieldChange[];
}

/** What is known about a fix that was made without a plan. */
export interface FixEvidence {
  /** The newest evidence that still shows the problem. */
  before: ClusterStateRecord | undefined;
  /** The present state, if it can be read. */
  after: ClusterStateRecord | undefined;
  edit: Edit | undefined;
  /** The changes since the incident began that Mendgate did not make. */
  diff: string;
}

/** The newest evidence may already show the fix, if the incident was investigated again. */
const maxEvidence = 5;
/** These keep the plan within the size limit of a stored item. */
const limits = { changes: 10, diffLength: 4000, editLength: 6000 };

/**
 * Reads the present state, and compares it with the incident's evidence. What cannot be read is left out.
 *
 * @param findings - What the fix must have ended, most relevant first.
 */
export async function loadFixEvidence(
  ports: ComparisonPorts,
  records: ControlRecords,
  findings: readonly Precondition[],
  now: Instant,
): Promise<FixEvidence> {
  const { incident } = records;
  const before = await loadStateBefore(ports, incident, findings[0]);
  const after = await readPresentState(ports, incident, now).catch(ignoreUnreadable);
  if (after === undefined) return { before, after, edit: undefined, diff: '' };

  const own = records.proposals
    .toSorted((a, b) => compareByTime({ at: a.createdAt }, { at: b.createdAt }))
    .flatMap((proposal) =>
      listPatches({ steps: listAppliedSteps(proposal, records.operations).map(({ step }) => step) }),
    );
  const edit = findings
    .map((finding) => ({ finding, changes: before ? listEditedFields(finding.object, before, after, own) : [] }))
    .find(({ changes }) => changes.length > 0 && JSON.stringify(changes).length <= limits.editLength);
  const recorded = buildIncidentChanges(incident, after)?.items ?? [];
  const since = recorded.filter(({ at, notBefore = at, by }) => notBefore >= incident.openedAt && !isOwnManager(by));
  return { before, after, edit, diff: formatChanges(since, edit) };
}

/** Whether the rules still see a finding in a state. */
export const showsFinding = (state: ClusterStateRecord, finding: Precondition): boolean =>
  revalidatePrecondition(finding, createClusterState(state)).is === 'valid';

/** Returns undefined for an error that is not a bug. A fix is verified even if nothing shows what it changed. */
export function ignoreUnreadable(error: unknown): undefined {
  if (toMendgateError(error).code === 'Internal') throw error;
  return undefined;
}

/** If no evidence confirms a finding, only the alerts say when the problem was there. */
async function loadStateBefore(
  { store, objects }: ComparisonPorts,
  { tenant, id }: Incident,
  finding: Precondition | undefined,
): Promise<ClusterStateRecord | undefined> {
  const partition = incidentPartition(tenant, id);
  const alerts = await loadItems(store, schemas.alert, partition, prefixes.alert);
  const evidence = (await loadItems(store, schemas.evidence, partition, prefixes.evidence)).map(({ value }) => value);
  let whileFiring: ClusterStateRecord | undefined;
  for (const { sha256, at } of evidence.sort((a, b) => compareByTime(b, a)).slice(0, maxEvidence)) {
    const state = await loadClusterState(objects, sha256).catch(ignoreUnreadable);
    if (state && finding && showsFinding(state, finding)) return state;
    if (alerts.some(({ value: { resolvedAt = at } }) => resolvedAt >= at)) whileFiring ??= state;
  }
  return whileFiring;
}

async function readPresentState(ports: ComparisonPorts, incident: Incident, now: Instant) {
  const { tenant, id, source, namespace } = incident;
  // Probed services have no objects to compare.
  if (source === 'probe') return undefined;
  const refresh = (client: Cluster): Refresh =>
    createRefresh(ports, { tenant, cluster: requireCluster(incident), client }, now);
  const reader = await openResource(ports, incident, {
    session: id,
    at: now,
    clock: ports.clock,
    createRefresh: refresh,
  });
  return reader.collect(namespace === undefined ? {} : { namespace });
}

/** @param own - The patches of Mendgate's plans that are still in effect, oldest first. */
function listEditedFields(
  target: Resource,
  before: ClusterStateRecord,
  after: ClusterStateRecord,
  own: readonly PatchStep[],
): FieldChange[] {
  const older = findTarget({ target, cluster: createClusterState(before) });
  const newer = findTarget({ target, cluster: createClusterState(after) });
  if ('refused' in older || 'refused' in newer) return [];
  const ownChanges = own.flatMap(({ ref, changes }) => (isSameObject(ref, target) ? changes : []));
  // The next outage starts from the value that a field had before Mendgate's attempts, so the edit must too.
  const fromOriginal = (change: FieldChange): FieldChange => ({
    ...(ownChanges.find(({ path }) => path === change.path) ?? change),
    after: change.after,
  });
  const ownPaths = ownChanges
    .filter(({ path, after: value }) => hasFieldValue(newer.object, path, value))
    .map(({ path }) => `${path}/`);
  const isOwn = (path: string) => ownPaths.some((other) => other.startsWith(path) || path.startsWith(other));
  // Deployment tools stamp the template's metadata, and an autoscaler changes the replicas of a running workload.
  return ['spec', 'data']
    .flatMap((field) => diffFields([field], older.object[field], newer.object[field]))
    .filter(({ path }) => !path.includes('/template/metadata/') && !isOwn(`${path}/`))
    .filter((change) => change.path !== '/spec/replicas' || change.before === 0)
    .map(fromOriginal)
    .filter((change) => !isJsonEqual(change.before ?? null, change.after ?? null));
}

/** Without the change history, a change has no values. The edit from the evidence then takes its place. */
function formatChanges(recorded: readonly ChangeView[], edit: Edit | undefined): string {
  const isEdited = ({ object }: ChangeView) => edit !== undefined && isSameObject(object, edit.finding.object);
  const hasValues = ({ fields }: ChangeView) => fields.some(({ before, after }) => (before ?? after) !== undefined);
  const isRecorded = edit === undefined || recorded.some((change) => isEdited(change) && hasValues(change));
  const lines = (isRecorded ? recorded : [toChange(edit), ...recorded.filter((change) => !isEdited(change))])
    .slice(0, limits.changes)
    .flatMap(({ object, message, fields }) => [
      ` ${formatResource(object)}: ${normalizeLine(message, 200)}`,
      ...listDiffLines({ fields }),
    ]);
  return truncateText(lines.join('\n'), limits.diffLength);
}

const formatValue = (value: unknown): string | undefined => (typeof value === 'string' ? value : JSON.stringify(value));

const toChange = ({ finding, changes }: Edit): Pick<ChangeView, 'object' | 'message' | 'fields'> => ({
  object: finding.object,
  message: 'edited',
  fields: changes.map(({ path, before, after }) => ({
    name: path,
    before: formatValue(before),
    after: formatValue(after),
  })),
});
