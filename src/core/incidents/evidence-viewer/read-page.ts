import { MendgateError } from '../../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../../contracts/common/json.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import { compareByTime } from '../../../contracts/common/time.ts';
import { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { EvidenceItem, EvidenceItemQuery, EvidencePage } from '../../../contracts/incidents/evidence.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { getProjectLimit, type Principal } from '../../../contracts/tenancy/project.ts';
import { sanitizeLine, sanitizeText } from '../../../text/text.ts';
import { selectLines } from '../../../views/incidents/evidence.ts';
import { limitReads } from '../../llm/investigation/reads/reader.ts';
import { resolveReadScope } from '../../llm/investigation/reads/scope.ts';
import { listProjects } from '../../platform/access/tenancy/projects.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { ObjectStore, Store } from '../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { type LazyItem, listEvidenceItems } from './items.ts';

/** In characters. Escaped twice, a page stays below Lambda's limit of 6 MB for a response. */
const maxPageLength = 500_000;
const maxItemLength = 250_000;
/** Bounds the time of a search that has few matches. */
const maxScannedLength = 3_000_000;

/**
 * Reads a page of what was collected for an incident. The content was redacted before it was stored.
 *
 * @throws MendgateError `NotFound` if nothing was collected, or the evidence has expired.
 */
export async function readEvidencePage(
  { store, objects }: Pick<Ports, 'store' | 'objects'>,
  { incident, user }: { incident: Incident; user: Principal },
  query: EvidenceItemQuery,
): Promise<EvidencePage> {
  const stored = await loadItems(
    store,
    schemas.evidence,
    incidentPartition(incident.tenant, incident.id),
    prefixes.evidence,
  );
  const collection = stored
    .map(({ value }) => value)
    .sort(compareByTime)
    .findLast(({ id }) => id === (query.collection ?? id));
  if (collection === undefined)
    throw new MendgateError(
      'NotFound',
      `incident ${incident.id} has no evidence${query.collection ? ` ${query.collection}` : ''}`,
      'Evidence is collected when an incident is investigated.',
    );
  const bytes = await readEvidenceObject(objects, incident.id, collection.sha256);
  const record = ClusterStateRecord.parse(parseTrustedJson(new TextDecoder().decode(bytes)));
  const visible = getProjectLimit(user) ? await limitToProject(store, incident, user, record) : record;
  const items = listEvidenceItems(visible, incident);
  const counts = { logs: 0, events: 0, objects: 0, signals: 0 };
  for (const { type } of items) counts[type]++;
  return { collection: collection.id, at: collection.at, counts, ...selectPage(items, query) };
}

/**
 * Reads an object that was stored for an incident.
 *
 * @throws MendgateError `NotFound` if it has expired.
 */
export async function readEvidenceObject(objects: ObjectStore, incident: string, sha256: string): Promise<Uint8Array> {
  const bytes = await objects.get(sha256);
  if (bytes !== undefined) return bytes;
  throw new MendgateError(
    'NotFound',
    `the evidence of incident ${incident} has expired`,
    'It is deleted after `retentionDays` of the workflow settings. The findings and the timeline are kept.',
  );
}

/** Evidence can cover the whole cluster. Members of a project see only that project's part. */
async function limitToProject(
  store: Store,
  incident: Incident,
  user: Principal,
  { aws, probes, ...record }: ClusterStateRecord,
): Promise<ClusterStateRecord> {
  const { tenant, cluster, project, resource, workload } = incident;
  const scope = resolveReadScope(incident, record, {
    projects: await listProjects(store, tenant),
    cluster,
    project,
    user,
  });
  return {
    ...record,
    reads: limitReads(scope, record.reads),
    // The AWS resources behind a cluster may serve the workloads of any project.
    ...(aws && resource && isAwsResource(resource) && { aws }),
    ...(probes && { probes: { ...probes, services: probes.services.filter(({ name }) => name === workload) } }),
  };
}

function selectPage(
  all: readonly LazyItem[],
  { type, q, limit, cursor = '0' }: EvidenceItemQuery,
): Pick<EvidencePage, 'items' | 'cursor'> {
  const items: EvidenceItem[] = [];
  let [length, scanned] = [0, 0];
  for (const [index, candidate] of all.entries()) {
    if (index < Number(cursor) || candidate.type !== (type ?? candidate.type)) continue;
    const item = renderItem(candidate);
    const size = item.name.length + item.text.length;
    if (items.length === limit || length + size > maxPageLength || scanned > maxScannedLength)
      return { items, cursor: String(index) };
    scanned += size;
    if (selectLines(item, q).length === 0) continue;
    items.push(item);
    length += size;
  }
  return { items, cursor: null };
}

function renderItem({ type, name, render }: LazyItem): EvidenceItem {
  const text = sanitizeText(render()).trimEnd();
  return {
    type,
    name: sanitizeLine(name).slice(0, 1000),
    text: text.slice(0, maxItemLength),
    ...(text.length > maxItemLength && { omitted: text.length - maxItemLength }),
  };
}
