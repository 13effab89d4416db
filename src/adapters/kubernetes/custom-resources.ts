import pMap from 'p-map';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { formatGrantName, matchesGrantName } from '../../contracts/deployment/clusters.ts';
import type { Capabilities } from '../../contracts/gitops/rendering.ts';
import { getKindGroup, getShortKind, isKnownKind, nameKind } from '../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { type AnyKind, formatGroup, kinds, type OtherKind } from '../../contracts/kubernetes/core.ts';
import type { ResourceType } from '../../core/platform/ports/cluster.ts';
import { customResources, summarizeCustomResource } from '../../shared/kubernetes/custom-resources.ts';
import { getCollectionPath, validateSegment } from './api-paths.ts';
import type { CallerInfo, RequestLimits } from './connection.ts';
import { listCollection, parseResponse } from './list.ts';
import { mapApiError } from './response.ts';
import type { Transport } from './transport.ts';

const maxDiscoveryBytes = 4 * 1024 * 1024;
const concurrency = 4;
/** Each group costs one request. */
const maxGroups = 300;
const Version = z.object({ version: z.string() });
const GroupList = z.object({
  groups: z
    .array(z.object({ name: z.string(), preferredVersion: Version, versions: z.array(Version).default([]) }))
    .default([]),
});
const Group = z.object({ versions: z.array(Version) });
/** Each version of a group costs one request. */
const maxVersions = 10;
/** An upgrade of an operator can remove the version in which a kind was found. */
const typeLifetimeMs = 60_000;
const ResourceList = z.object({
  resources: z.array(
    z.object({ name: z.string(), kind: z.string(), namespaced: z.boolean(), verbs: z.array(z.string()).nullish() }),
  ),
});

/**
 * Lists the installed {@link customResources} in their preferred versions. A resource that cannot be read is passed to
 * `onUnreadable`, so that a missing permission or a broken conversion webhook does not hide the others.
 */
export async function listCustomResources(
  transport: Transport,
  caller: CallerInfo,
  limits: RequestLimits,
  namespace?: string,
  onUnreadable?: (source: string, error: Error) => void,
): Promise<KubeObject[]> {
  function skip(name: string, error: unknown, isOutOfScope = false): never[] {
    if (!(error instanceof MendgateError)) throw error;
    if (!isOutOfScope) onUnreadable?.(`custom resources ${name}`, error);
    return [];
  }

  function read(type: ResourceType): Promise<KubeObject[]> {
    const { kind, group, version } = type;
    const collection = { apiVersion: `${group}/${version}`, kind, namespace, path: getCollectionPath(type, namespace) };
    // A user who is limited to a namespace is not expected to read cluster-scoped kinds.
    const isOutOfScope = namespace !== undefined && !type.namespaced;
    return listCollection(transport, caller, limits, collection, { omitManagedFields: true }).catch((error) =>
      skip(`${collection.apiVersion} ${kind}`, error, isOutOfScope),
    );
  }

  const names = Object.entries(customResources).flatMap(([group, plurals]) =>
    plurals.map((plural) => formatGrantName({ group, plural })),
  );
  const lists = await pMap(await findResourceTypes(transport, caller, names, skip), read, { concurrency });
  return lists.flat().flatMap((object) => summarizeCustomResource(object) ?? []);
}

/**
 * Looks up the installed types with some names, each in the best version that has it.
 *
 * @param names - As `PLURAL.GROUP`. Either part can be `*`.
 * @param skip - Handles the error of one group. By default, a group whose server does not answer is left out.
 */
export async function findResourceTypes(
  transport: Transport,
  caller: CallerInfo,
  names: readonly string[],
  skip: (group: string, error: unknown) => never[] = skipGroup,
): Promise<ResourceType[]> {
  if (names.length === 0) return [];
  const { groups } = await discover(transport, caller, '/apis', GroupList);
  // Each group and type is taken once, so that the server cannot choose the number of requests.
  const all = new Map([coreGroup, ...groups].map((group) => [group.name, group]));
  const findInGroup = async ({ name: group, preferredVersion, versions }: (typeof groups)[number]) => {
    const own = names.filter((name) => name.slice(name.indexOf('.') + 1) === formatGroup(group));
    const found = new Map<string, ResourceType>();
    for (const version of new Set([preferredVersion, ...versions.slice(0, maxVersions)].map((item) => item.version))) {
      for (const type of await listGroupTypes(transport, caller, group, version))
        if (!found.has(formatGrantName(type))) found.set(formatGrantName(type), type);
      // The preferred version need not have every kind of its group.
      if (!names.includes('*.*') && own.every((name) => found.has(name))) break;
    }
    return [...found.values()].filter((type) => names.some((name) => matchesGrantName(name, type)));
  };
  const wanted = [...all.values()].filter(({ name: group }) =>
    names.some((name) => matchesGrantName(name, { group, plural: name.slice(0, name.indexOf('.')) })),
  );
  const find = (group: (typeof groups)[number]) => findInGroup(group).catch((error) => skip(group.name, error));
  return (await pMap(wanted.slice(0, maxGroups), find, { concurrency: 2 * concurrency })).flat();
}

const coreGroup = { name: '', preferredVersion: { version: 'v1' }, versions: [] };

function skipGroup(_group: string, error: unknown): never[] {
  if (error instanceof MendgateError) return [];
  throw error;
}

/**
 * Returns a function that finds the API path of a kind. It asks the server about any that Mendgate does not know.
 *
 * The function throws MendgateError `Forbidden` for Secrets, `Unsupported` for a kind that is not served, and
 * `Unavailable` if the server of its group does not answer.
 */
export function createTypeFinder(transport: Transport, caller: CallerInfo): (kind: AnyKind) => Promise<ResourceType> {
  const found = new Map<AnyKind, { type: ResourceType; expiresAt: number }>();
  return async (kind) => {
    if (isKnownKind(kind)) return { kind, ...kinds[kind] };
    const cached = found.get(kind);
    if (cached !== undefined && cached.expiresAt > performance.now()) return cached.type;
    const type = await discoverType(transport, caller, kind);
    found.set(kind, { type, expiresAt: performance.now() + typeLifetimeMs });
    return type;
  };
}

async function discoverType(transport: Transport, caller: CallerInfo, kind: OtherKind): Promise<ResourceType> {
  const group = getKindGroup(kind);
  if (group === '' && getShortKind(kind) === 'Secret')
    throw new MendgateError('Forbidden', 'Mendgate never reads or writes Secrets', 'Use kubectl for that.');
  for (const version of await listVersions(transport, caller, group)) {
    const type = (await listGroupTypes(transport, caller, group, version)).find((item) => nameKind(item) === kind);
    if (type !== undefined) return type;
  }
  throw new MendgateError(
    'Unsupported',
    `the cluster has no kind ${kind}`,
    'Check its name with kubectl api-resources.',
  );
}

/** The preferred version comes first, but need not have every kind of its group. */
async function listVersions(transport: Transport, caller: CallerInfo, group: string): Promise<string[]> {
  if (group === '') return ['v1'];
  try {
    const { versions } = await discover(transport, caller, `/apis/${validateSegment(group)}`, Group);
    return versions.slice(0, maxVersions).map(({ version }) => version);
  } catch (error) {
    if (error instanceof MendgateError && error.extra.status === 404) return [];
    throw error;
  }
}

/** Lists all types that can be listed, built-in groups first. A group whose server does not answer is left out. */
export const listResourceTypes = (
  transport: Transport,
  caller: CallerInfo,
  onUnreadable?: (group: string, error: Error) => void,
): Promise<ResourceType[]> =>
  findResourceTypes(transport, caller, ['*.*'], (group, error) => {
    if (error instanceof MendgateError) onUnreadable?.(group, error);
    return skipGroup(group, error);
  });

/** Reads the server's version, and every served version of each group and kind. */
export async function readCapabilities(transport: Transport, caller: CallerInfo): Promise<Capabilities> {
  const { gitVersion } = await discover(transport, caller, '/version', z.object({ gitVersion: z.string().max(100) }));
  const { groups } = await discover(transport, caller, '/apis', GroupList);
  const served = [coreGroup, ...groups.slice(0, maxGroups)].flatMap(({ name: group, preferredVersion, versions }) =>
    (versions.length > 0 ? versions.slice(0, maxVersions) : [preferredVersion]).map(({ version }) => ({
      group,
      version,
    })),
  );
  const list = async ({ group, version }: (typeof served)[number]) => {
    const api = group ? `${group}/${version}` : version;
    const types = await listGroupTypes(transport, caller, group, version).catch((error) => skipGroup(group, error));
    return [api, ...types.map(({ kind }) => `${api}/${kind}`)];
  };
  return { kubeVersion: gitVersion, apiVersions: (await pMap(served, list, { concurrency: 2 * concurrency })).flat() };
}

async function listGroupTypes(
  transport: Transport,
  caller: CallerInfo,
  group: string,
  version: string,
): Promise<ResourceType[]> {
  const base = group === '' ? '/api' : `/apis/${validateSegment(group)}`;
  const { resources } = await discover(transport, caller, `${base}/${validateSegment(version)}`, ResourceList);
  return (
    resources
      // The name becomes part of a path, and that of a subresource contains a slash.
      .filter(({ name, verbs }) => /^[a-z\d-]+$/.test(name) && (verbs?.includes('list') ?? true))
      .map(({ name, kind, namespaced }) => ({ kind, group, version, plural: name, namespaced }))
  );
}

async function discover<T>(transport: Transport, caller: CallerInfo, path: string, schema: z.ZodType<T>): Promise<T> {
  const response = await transport.read({ method: 'GET', path, maxBytes: maxDiscoveryBytes });
  if (response.status !== 200) throw mapApiError(response, { verb: 'get', resource: path, caller });
  return parseResponse(schema, response, path);
}
