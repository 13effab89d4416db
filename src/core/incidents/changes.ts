import type { AwsEvidence } from '../../contracts/aws/evidence.ts';
import type { Change } from '../../contracts/changes/change.ts';
import type { ChangeReport } from '../../contracts/changes/report.ts';
import { removeCopies } from '../../contracts/common/json.ts';
import { type ClusterStateRecord, hasCluster, type RecordedQuery } from '../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { formatObjectRef } from '../../contracts/kubernetes/core.ts';
import { buildChangeReport, toChangeView } from '../../views/changes/report.ts';
import { formatKind } from '../../views/common/resource.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem, skipUnreadable } from '../platform/store/read.ts';
import { deleteItem, schemas, upsertItem } from '../platform/store/schemas.ts';

/** The report is read with the incident and for each notification. */
const limits = { items: 50, length: 40_000 };

type Found = { changes: Change[]; gaps: string[] };

/** Loads what changed before an incident's last diagnosis. Undefined if it has none, or its evidence has expired. */
export async function loadIncidentChanges(
  store: Pick<Store, 'get'>,
  { tenant, id }: Pick<Incident, 'tenant' | 'id'>,
): Promise<ChangeReport | undefined> {
  return (await loadItem(store, schemas.incidentChanges, keys.incidentChanges(tenant, id)).catch(skipUnreadable))
    ?.value;
}

/** Builds the write that keeps the changes in the evidence of a diagnosed incident. */
export async function buildChangeReportWrites(
  store: Store,
  incident: Incident,
  record: ClusterStateRecord,
): Promise<Write[]> {
  const key = keys.incidentChanges(incident.tenant, incident.id);
  const stored = await loadItem(store, schemas.incidentChanges, key);
  const report = buildIncidentChanges(incident, record);
  if (report === undefined) return stored ? [deleteItem(stored)] : [];
  return [upsertItem(schemas.incidentChanges, key, stored, report)];
}

/** Reports the changes in some evidence of an incident. Undefined if the evidence can have none. */
export function buildIncidentChanges(incident: Incident, record: ClusterStateRecord): ChangeReport | undefined {
  if (record.probes !== undefined || record.notExamined !== undefined || hasNoScope(incident)) return undefined;
  return reportChanges(incident, record);
}

/** Nothing links the changes of a cluster to an alert that names nothing in it. A user's report can be about all of it. */
function hasNoScope({
  isOutsideCluster,
  source,
  resource,
  located,
  namespace,
  workload,
  diagnosis,
}: Incident): boolean {
  const subject = diagnosis?.findings[0]?.object ?? located?.resource ?? resource ?? workload ?? namespace;
  return isOutsideCluster === true || (subject === undefined && source !== 'manual');
}

/** Lists the changes in some evidence, and why some may be missing. */
export function listRecordedChanges(record: ClusterStateRecord): Found {
  const { aws, reads } = record;
  const found = [
    ...(hasCluster(record) ? [findClusterChanges(reads)] : []),
    ...(aws && (!hasCluster(record) || aws.resources.length > 0) ? [findAwsChanges(aws)] : []),
  ];
  return { changes: found.flatMap((item) => item.changes), gaps: found.flatMap((item) => item.gaps) };
}

function reportChanges(incident: Incident, record: ClusterStateRecord): ChangeReport {
  const { commits } = record;
  const { changes, gaps } = listRecordedChanges(record);
  const named = new Set(
    (incident.diagnosis?.findings ?? []).flatMap(({ object, evidence }) => [
      formatObjectRef(object),
      // CI reports a deployment without the kind of its workload.
      formatObjectRef({ ...object, kind: 'Workload' }),
      ...evidence.flatMap(({ ref }) => (ref?.type === 'object' ? formatObjectRef(ref) : [])),
    ]),
  );
  // The rules name a custom resource without its API group.
  const isNamed = ({ object }: Change) =>
    [object.kind, formatKind(object.kind)].some((kind) => named.has(formatObjectRef({ ...object, kind })));
  const views = changes.map((change) => ({
    ...toChangeView(change),
    ...(isNamed(change) && { isInFinding: true as const }),
  }));
  return { ...buildChangeReport({ until: record.at, changes: views, gaps }, limits), ...(commits && { commits }) };
}

function findClusterChanges(reads: readonly RecordedQuery[]): Found {
  const results = reads.flatMap(({ query, result }) =>
    query.verb === 'signals' && query.of === 'changes' && result.is !== 'absent' ? [result] : [],
  );
  if (results.length === 0) return { changes: [], gaps: ['there is no change history for this cluster'] };
  const changes = results.flatMap((result) => (result.is === 'changes' ? result.items : []));
  return {
    // The read of each namespace also has the changes to cluster-scoped objects.
    changes: removeCopies(changes),
    gaps: results.flatMap((result) => {
      const reason = result.is === 'unknown' ? result.reason : result.is === 'changes' && result.incomplete;
      if (!reason) return [];
      return 'cause' in result && result.cause ? `a source could not be read (${reason})` : reason;
    }),
  };
}

function findAwsChanges({ resources, changeGaps = ['they were not searched'] }: AwsEvidence): Found {
  if (resources.length === 0) return { changes: [], gaps: ['the resource could not be read'] };
  const changes = resources.flatMap(({ ref, changes }) =>
    changes.map(({ object = ref, ...rest }) => ({ ...rest, object })),
  );
  // Several resources can use one role.
  return { changes: removeCopies(changes), gaps: changeGaps };
}
