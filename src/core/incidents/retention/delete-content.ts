// Deletes what an incident has stored: records, objects and its document in the knowledge base. Each call can be repeated.

import { MendgateError } from '../../../contracts/common/errors.ts';
import type { EventName } from '../../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { getLockKey } from '../../execution/locks.ts';
import { listFileDocuments, requestRemoval } from '../../knowledge/documents.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Item, Key, Store, Write } from '../../platform/ports/storage.ts';
import {
  executionPartition,
  incidentPartition,
  indexes,
  keys,
  llmPartition,
  threadPartition,
} from '../../platform/store/keys.ts';
import { iterateIndex, loadItem, parseList } from '../../platform/store/read.ts';
import { type ItemSchema, schemas } from '../../platform/store/schemas.ts';
import { getDocumentPath } from '../past-incidents.ts';
import { isUnseenEscalation } from '../status.ts';
import { lifetimes, type Period } from './lifetimes.ts';

/** The ports that deletion needs. */
export type DeletionPorts = Pick<Ports, 'store' | 'objects' | 'knowledgeJobs'>;

/** LLM call records are large, and a DynamoDB transaction is limited to 4 MB. */
const batchSize = 10;
/** The fields of an audit entry that have the hashes of stored evidence. */
const objectFields: Partial<Record<EventName, readonly string[]>> = {
  evidence_collected: ['sha256', 'shared'],
  incident_diagnosed: ['input'],
  preconditions_revalidated: ['evidence'],
};
const evidenceTypes = new Set(
  Object.entries(lifetimes).flatMap(([name, lifetime]) =>
    'withIncident' in lifetime && lifetime.withIncident === 'evidence'
      ? schemas[name as keyof typeof schemas].type
      : [],
  ),
);
/** Erasure keeps these, and expiry deletes them last. */
const skeletonTypes = new Set([schemas.incident.type, schemas.log.type, schemas.logHead.type]);

/**
 * Deletes the part of an incident that lives for a period. With `incident`, only the incident record and its audit log remain.
 *
 * @param leaving - The incidents that are deleted at the same time, including this one.
 * @returns The records that remain in the incident's own partition.
 */
export async function deleteContent(
  ports: DeletionPorts,
  incident: Incident,
  period: Period,
  leaving: readonly Incident[] = [incident],
): Promise<Item[]> {
  const { store } = ports;
  const { tenant, id, project } = incident;
  const items = await readPartition(store, incidentPartition(tenant, id));
  // What the records refer to goes first, because nothing else leads to it.
  for (const sha256 of new Set(listObjects(items, period))) await releaseObject(ports, sha256, leaving);
  const linked = await readPartition(store, llmPartition(tenant, id));
  if (period === 'incident') {
    for (const stored of await listFileDocuments(store, tenant, { project, path: getDocumentPath(id) }))
      await requestRemoval(ports, tenant, stored);
    for (const pk of [executionPartition(tenant, id), threadPartition(tenant, id), keys.scanUsage(tenant, id).pk])
      linked.push(...(await readPartition(store, pk)));
    for (const key of listClaims(tenant, items)) {
      const claim = await store.get(key);
      if (claim?.body.incident === id) linked.push(claim);
    }
  }
  const isDue = ({ type }: Item) => (period === 'incident' ? !skeletonTypes.has(type) : evidenceTypes.has(type));
  await deleteItems(store, [...linked, ...items.filter(isDue)]);
  return items.filter((item) => !isDue(item));
}

/** Deletes what the questions of a private thread have stored, unless it has changed since it was listed. */
export async function deleteQuestions(store: Store, tenant: string, { pk, sk: id, rev }: Item): Promise<void> {
  if ((await store.get({ pk, sk: id }))?.rev !== rev) return;
  for (const partition of [llmPartition(tenant, id), incidentPartition(tenant, id), keys.scanUsage(tenant, id).pk])
    await deleteItems(store, await readPartition(store, partition));
}

/**
 * Deletes an object unless another incident needs it. Each incident needs the payloads of its alerts. Evidence is left
 * to an incident that expires later, which then deletes it. An erasure deletes evidence regardless, because it is how a
 * leaked secret is removed.
 */
export async function releaseObject(
  { store, objects }: DeletionPorts,
  sha256: string,
  leaving: readonly Incident[] = [],
): Promise<void> {
  const partitions = new Set(leaving.map(({ tenant, id }) => incidentPartition(tenant, id)));
  const isErasure = leaving.some(({ erasedAt }) => erasedAt !== undefined);
  const expiresLater = async (other: Incident) =>
    leaving.every(({ updatedAt }) => updatedAt < other.updatedAt) || (await isInUse(store, other));
  for await (const { pk, type } of iterateIndex(store, { list: indexes.objectReferences(sha256), limit: 100 })) {
    if (partitions.has(pk)) continue;
    partitions.add(pk);
    const other = (await loadItem(store, schemas.incident, { ...keys.incident('', ''), pk }))?.value;
    if (other === undefined || other.erasedAt !== undefined) continue;
    if (type === schemas.alert.type || (!isErasure && (await expiresLater(other)))) return;
  }
  await objects.remove(sha256);
}

/** Whether an incident keeps its evidence beyond the retention period. */
export const isInUse = async (store: Store, incident: Incident): Promise<boolean> =>
  isUnseenEscalation(incident) || (await store.get(keys.active(incident.tenant, incident.id))) !== undefined;

const select = <T>(schema: ItemSchema<T>, items: readonly Item[]): T[] =>
  parseList(
    schema,
    items.filter(({ type }) => type === schema.type),
  ).map(({ value }) => value);

const listObjects = (items: readonly Item[], period: Period): string[] => [
  ...select(schemas.rediagnosis, items).flatMap(({ evidence }) => evidence),
  ...select(schemas.log, items)
    .flatMap(({ event, detail }) => objectFields[event]?.map((field) => detail[field]) ?? [])
    .filter((sha256) => typeof sha256 === 'string'),
  ...(period === 'incident' ? select(schemas.alert, items).map(({ raw }) => raw) : []),
];

/** Lists the records in other partitions that name the incident, unless a later one has taken them over. */
function listClaims(tenant: string, items: readonly Item[]): Key[] {
  const claims = [
    ...select(schemas.alert, items).map(({ fingerprint }) => keys.fingerprint(tenant, fingerprint)),
    ...select(schemas.proposal, items).flatMap((proposal) =>
      proposal.plan.steps.map(({ ref }) => getLockKey(proposal, ref)),
    ),
  ];
  return [...new Map(claims.map((key) => [key.pk, key])).values()];
}

async function readPartition(store: Store, pk: string): Promise<Item[]> {
  const items: Item[] = [];
  for (;;) {
    const after = items.at(-1)?.sk;
    const page = await store.query({ pk, ...(after && { after }) });
    items.push(...page.items);
    if (page.cursor === undefined) return items;
  }
}

/**
 * Deletes items in their order.
 *
 * @throws MendgateError `Contended` if one has changed since it was read.
 */
export const deleteItems = (store: Store, items: readonly Item[]): Promise<void> =>
  writeInBatches(
    store,
    items.map(({ pk, sk, rev }) => ({ remove: { pk, sk }, when: rev })),
  );

/** Applies writes in their order, in several transactions. It throws like `deleteItems`. */
export async function writeInBatches(store: Store, writes: readonly Write[]): Promise<void> {
  for (let start = 0; start < writes.length; start += batchSize)
    if (!(await store.write(writes.slice(start, start + batchSize))).ok)
      throw new MendgateError(
        'Contended',
        'a record changed while it was being deleted',
        'The next sweep tries again.',
      );
}
