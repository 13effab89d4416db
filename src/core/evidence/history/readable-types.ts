// Which further kinds the reader may list, and where. Each gets a history, so an owner names a kind only in its grant.

import pMap from 'p-map';
import { toMillis } from '../../../contracts/common/time.ts';
import { formatGrantName, matchesGrantName } from '../../../contracts/deployment/clusters.ts';
import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import { kinds } from '../../../contracts/kubernetes/core.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { ReadContext } from './record-objects.ts';
import { type RecordedType, selectOtherTypes } from './recorded-types.ts';

/** Each costs a request in every read. */
export const maxOtherTypes = 60;
/** One read looks for new grants in this many namespaces. In a larger cluster, they take turns. */
const namespacesPerRead = 50;
const concurrency = 8;
const knownNames: ReadonlySet<string> = new Set(Object.values(kinds).map(formatGrantName));

/** A type, with the namespaces in which it may be listed. Undefined stands for the whole cluster. */
interface ReadableType {
  type: RecordedType;
  namespaces: readonly string[] | undefined;
}

/**
 * Asks the API server which kinds the reader may list besides the built-in ones. Those that a role names come first.
 *
 * @param scope - The namespaces of the read, if not all.
 * @returns `isCut` is set if there are more than {@link maxOtherTypes}.
 * @throws MendgateError if the server does not answer.
 */
export async function findReadableTypes(
  { listReadableResources, findResourceTypes }: Cluster,
  context: ReadContext,
  { scope, intervalSeconds }: { scope: readonly string[] | undefined; intervalSeconds: number },
): Promise<{ items: ReadableType[]; isCut: boolean }> {
  if (listReadableResources === undefined || findResourceTypes === undefined) return { items: [], isCut: false };
  const everywhere = await listReadableResources(undefined);
  const findTypes = async (names: readonly string[]) =>
    selectOtherTypes(await findResourceTypes(names.filter((name) => !knownNames.has(name))));
  const clusterWide = await findTypes(everywhere);
  const ask = async (namespace: string) => ({ namespace, names: await listReadableResources(namespace) });
  const local = await pMap(scope ?? (await selectNamespaces(context, clusterWide, intervalSeconds)), ask, {
    concurrency,
  });
  const localNames = [...new Set(local.flatMap(({ names }) => names))].filter((name) => !everywhere.includes(name));
  const further = (await findTypes(localNames)).filter(
    (type) => type.namespaced && !clusterWide.some(({ id }) => id === type.id),
  );
  const listNamespaces = (type: RecordedType) =>
    local.filter(({ names }) => names.some((name) => matchesGrantName(name, type))).map(({ namespace }) => namespace);
  const isNamed = ({ type }: ReadableType) => Number([...everywhere, ...localNames].includes(formatGrantName(type)));
  const items = [
    ...further.map((type) => ({ type, namespaces: listNamespaces(type) })),
    ...clusterWide.map((type) => ({ type, namespaces: undefined })),
  ].sort((a, b) => isNamed(b) - isNamed(a));
  return { items: items.slice(0, maxOtherTypes), isCut: items.length > maxOtherTypes };
}

/** Selects the namespaces in which a kind is recorded that only a RoleBinding can have granted, and the next few of all. */
async function selectNamespaces(
  { client, previous, startedAt }: ReadContext,
  clusterWide: readonly RecordedType[],
  intervalSeconds: number,
) {
  // The history records the failure of this list as a gap.
  const listed = await client
    .listByType({ kind: 'Namespace', ...kinds.Namespace }, { metadataOnly: true })
    .catch(() => []);
  const all = [...new Set([...listed.map(({ metadata }) => metadata.name), ...previous.keys()])].filter(Boolean).sort();
  const isGrantedLocally = (kind: string) => !isKnownKind(kind) && !clusterWide.some(({ id }) => id === kind);
  const recorded = all.filter((namespace) =>
    previous.get(namespace)?.some(({ value }) => isGrantedLocally(value.type)),
  );
  const turn = Math.floor(toMillis(startedAt) / 1000 / intervalSeconds) % Math.ceil(all.length / namespacesPerRead);
  return [...new Set([...recorded, ...all.slice(turn * namespacesPerRead, (turn + 1) * namespacesPerRead)])];
}
