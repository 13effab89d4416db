import { MendgateError } from '../../contracts/common/errors.ts';
import { type Instant, toInstant } from '../../contracts/common/time.ts';
import { formatQuery } from '../../contracts/diagnosis/cluster-state.ts';
import type { DatabaseRead } from '../../contracts/diagnosis/databases.ts';
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { fromApiObject, isKnownKind } from '../../contracts/kubernetes/any-kind.ts';
import {
  formatObjectRef,
  Kind,
  type KubeObject,
  kinds,
  type ObjectRef,
  type OtherKind,
  Pod,
} from '../../contracts/kubernetes/core.ts';
import type { Cluster, ResourceType } from '../../core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../core/platform/ports/evidence-sources.ts';
import { splitKubeletTimestamps } from '../../shared/kubernetes/log-timestamps.ts';
import { decodeLeniently, decodeText, detectEncoding } from '../../text/decode.ts';
import { citeFile, citeQuery, toEvidenceGap } from '../../views/diagnosis/provenance.ts';
import { expandArchives } from './archives.ts';
import { createCoverage, parseCollectionErrors } from './coverage.ts';
import { hasObjects } from './documents.ts';
import {
  byCodePoint,
  createMemoryFile,
  describeReadError,
  listSnapshotFiles,
  maxTotalBytes,
  type SnapshotFile,
} from './files.ts';
import { createLogIndex, type LogRequest } from './logs.ts';
import { inProgressFile, manifestFile, SnapshotManifest } from './manifest.ts';
import { parseSnapshotFile } from './parser.ts';
import { createSignalIndex } from './signals.ts';
import { advanceByLogs, createTimestampTracker } from './timestamps.ts';

const maxFileBytes = 64 * 1024 * 1024;
const headBytes = 4096;

/** A loaded snapshot directory. */
export interface Snapshot {
  cluster: Cluster;
  /**
   * The time in the manifest, otherwise the newest timestamp in objects and logs, or the epoch. Never a file time.
   */
  at: Instant;
  source: string;
  unreadable: EvidenceGap[];
  namespaces: string[];
}

/**
 * Loads a read-only cluster from the output of `kubectl cluster-info dump` or `mendgate snapshot`, or any tree of JSON
 * and YAML files. Unreadable files are reported, not thrown. Requests for data that was not collected throw
 * `Unavailable`.
 *
 * @param source - A directory, a file, an archive, or `-` for standard input.
 * @throws MendgateError `InvalidInput` if the source does not exist, or is an exported incident.
 */
export async function loadSnapshot(source: string): Promise<Snapshot> {
  const opened = await openSnapshot(source);
  if ('cluster' in opened) return opened;
  throw new MendgateError(
    'InvalidInput',
    `snapshot ${source} is an exported incident`,
    'Only `diagnose` can read it. Specify a snapshot of a cluster.',
  );
}

/** Like `loadSnapshot`, but returns the unparsed file if the source is one exported incident. */
export async function openSnapshot(source: string): Promise<Snapshot | { exported: SnapshotFile }> {
  const { files: listed, unreadable } = await listSnapshotFiles(source);
  const files = await expandArchives(listed, unreadable);
  const [file] = files;
  return file && files.length === 1 && (await isExportedIncident(file))
    ? { exported: file }
    : readCluster(files, unreadable);
}

/** `schema` is the first key of an export, or the last if a tool has sorted them. */
async function isExportedIncident(file: SnapshotFile): Promise<boolean> {
  const read = async (from: number) =>
    decodeLeniently(await file.read(from, from + headBytes).catch(() => Buffer.alloc(0)));
  return (
    /^\s*\{\s*"schema"\s*:\s*"mendgate\.incident-snapshot\//.test(await read(0)) ||
    /"schema"\s*:\s*"mendgate\.incident-snapshot\/\d+"\s*\}\s*$/.test(await read(Math.max(0, file.bytes - headBytes)))
  );
}

async function readCluster(files: readonly SnapshotFile[], unreadable: EvidenceGap[]): Promise<Snapshot> {
  const coverage = createCoverage();
  const logs = createLogIndex();
  const signals = createSignalIndex();
  const objects = new Map<string, KubeObject>();
  const customResources: KubeObject[] = [];
  const otherObjects: KubeObject[] = [];
  const namespaces = new Set<string>();
  const noLogs = new Set<string>();
  const timestamps = createTimestampTracker();
  let takenAt: Instant | undefined;
  let evidenceSources: EvidenceClient[] | undefined;
  let total = 0;

  for (const file of files) {
    const reject = (reason: string): void => void unreadable.push(toEvidenceGap(citeFile(file.path), reason));
    if (!logs.add(file)) await readFile(file, reject).catch((error) => reject(describeReadError(error)));
  }
  for (const name of coverage.namespaces()) if (name !== '') namespaces.add(name);
  if (!Kind.options.some((kind) => coverage.has(kind, undefined)))
    unreadable.push({
      source: 'the whole snapshot',
      ref: { type: 'file' },
      reason: 'no Kubernetes object or List was found in it',
    });
  const unlisted = coverage.findGaps([...namespaces].sort(byCodePoint));
  // A namespace with no data at all was excluded deliberately.
  const coveredNamespaces = new Set(coverage.namespaces());
  for (const { kind, namespace, ...failure } of unlisted)
    if (coveredNamespaces.has(namespace) || coverage.getError(kind, namespace) !== undefined)
      unreadable.push(toEvidenceGap(citeQuery({ verb: 'list', kind, namespace }), failure));
  const sorted = [...objects].sort(([a], [b]) => byCodePoint(a, b)).map(([, object]) => object);

  return {
    cluster: createReadOnlyCluster(),
    at: takenAt ?? (await advanceByLogs(createReadOnlyCluster(), timestamps.newest() ?? toInstant(0))),
    source: 'snapshot',
    unreadable,
    namespaces: [...namespaces].sort(byCodePoint),
  };

  async function readFile(stored: SnapshotFile, reject: (reason: string) => void): Promise<void> {
    const head = await stored.read(0, headBytes);
    if (!/\.(json|ya?ml)$/i.test(stored.path) && !hasObjects(head)) return;
    if (stored.path === inProgressFile) {
      unreadable.push({
        source: 'the whole snapshot',
        ref: { type: 'file' },
        reason: 'incomplete: run the snapshot again with the same directory',
      });
      return;
    }
    const isUtf16 = detectEncoding(head)?.startsWith('utf-16') && stored.bytes <= maxFileBytes;
    const file = isUtf16 ? createMemoryFile(stored.path, Buffer.from(decodeLeniently(await stored.read()))) : stored;
    const ranges = await logs.addEmbedded(file);
    const size = ranges.reduce((sum, { from, to }) => sum + to - from, 0);
    if (size > maxFileBytes) return reject('larger than 64 MB');
    if (total + size > maxTotalBytes) return reject('the snapshot is larger than 512 MB: not read');
    total += size;
    const parts: Buffer[] = [];
    for (const { from, to } of ranges) parts.push(await file.read(from, to));
    const content = createMemoryFile(file.path, Buffer.concat(parts));
    if (file.path === manifestFile && !hasObjects(head)) await readManifest(content, reject);
    else if (!(await signals.add(content, reject))) await readObjects(content, reject);
  }

  async function readObjects(file: SnapshotFile, reject: (reason: string) => void): Promise<void> {
    const bytes = await file.read();
    const collectionErrors = parseCollectionErrors(file.path, bytes);
    for (const { kind, namespace, reason } of collectionErrors ?? []) coverage.addError(kind, namespace, reason);
    if (collectionErrors !== undefined) return;
    const parsed = parseSnapshotFile(file.path, bytes, timestamps);
    parsed.problems.forEach(reject);
    for (const namespace of parsed.namespaces) namespaces.add(namespace);
    for (const object of parsed.customResources) customResources.push(object);
    for (const object of parsed.otherObjects) otherObjects.push(object);
    for (const group of parsed.groups) {
      coverage.addGroup(file.path, group);
      for (const object of group.objects) {
        if (object.metadata.namespace !== undefined) namespaces.add(object.metadata.namespace);
        const key = toObjectKey(group.kind, object.metadata.namespace, object.metadata.name);
        // Bundles can contain an object several times, also as a manifest. Keep the first that has a status.
        if (!objects.has(key) || (object.status && !objects.get(key)?.status)) objects.set(key, object);
      }
    }
  }

  async function readManifest(file: SnapshotFile, reject: (reason: string) => void): Promise<void> {
    try {
      const manifest = SnapshotManifest.parse(JSON.parse(decodeText(await file.read())));
      takenAt = manifest.at;
      evidenceSources = manifest.databases?.map(toDatabaseSource);
      unreadable.push(...manifest.unreadable);
      for (const item of manifest.noLogs) noLogs.add(item);
      for (const [kind, scope] of Object.entries(manifest.asked) as [Kind, string[] | '*'][])
        if (scope === '*') coverage.addClusterWide(kind);
        else for (const namespace of scope) coverage.addNamespace(kind, namespace);
    } catch {
      reject('invalid snapshot manifest');
    }
  }

  function createReadOnlyCluster(): Cluster {
    const reject = async (): Promise<never> => {
      const hint = 'Use --context to select a live cluster.';
      throw new MendgateError('Unprocessable', 'a snapshot cannot be changed', hint);
    };
    return {
      hasLocalLogs: true,
      missingLists: unlisted,
      ...(signals.hasSignals() && { signals }),
      ...(evidenceSources && { evidenceSources }),
      async list(kind, namespace) {
        if (!isKnownKind(kind)) return listOtherKind(kind, { namespace });
        const scope = kinds[kind].namespaced ? namespace : undefined;
        if (!coverage.has(kind, scope))
          throw notCollectedError(
            formatQuery({ verb: 'list', kind, ...(namespace !== undefined && { namespace }) }),
            coverage.getError(kind, scope),
          );
        return sorted.filter(
          (item) => item.kind === kind && (scope === undefined || item.metadata.namespace === scope),
        );
      },
      listCustomResources: async (namespace) =>
        customResources.filter(
          ({ metadata }) => namespace === undefined || (metadata.namespace ?? namespace) === namespace,
        ),
      listResourceTypes: async () => [
        ...new Map(
          otherObjects.map((object) => [`${object.apiVersion} ${object.kind}`, toResourceType(object)]),
        ).values(),
      ],
      async get(ref) {
        if (!isKnownKind(ref.kind)) return listOtherKind(ref.kind, ref)[0];
        const scope = kinds[ref.kind].namespaced ? ref.namespace : undefined;
        const found = objects.get(toObjectKey(ref.kind, scope, ref.name));
        if (found === undefined && !coverage.has(ref.kind, scope)) throw notCollectedError(formatObjectRef(ref));
        return found;
      },
      logs: readLogs,
      patch: reject,
      create: reject,
      delete: reject,
      evict: reject,
    };
  }

  /** Nothing says whether a snapshot has all objects of such a kind, so one that it lacks is unknown and not absent. */
  function listOtherKind(kind: OtherKind, { namespace, name }: Partial<ObjectRef>): KubeObject[] {
    const found = otherObjects
      .map(fromApiObject)
      .filter((object) => object.kind === kind && object.metadata.name === (name ?? object.metadata.name))
      .filter(({ metadata }) => namespace === undefined || (metadata.namespace ?? namespace) === namespace);
    if (found.length === 0) throw notCollectedError(`${kind} ${name ?? 'objects'}`);
    return found;
  }

  async function readLogs(request: LogRequest): Promise<string | undefined> {
    const log = await logs.read(request);
    if (log !== 'unknown') return log === undefined || request.timestamps ? log : splitKubeletTimestamps(log).text;
    const { namespace, pod, container, previous } = request;
    if (noLogs.has(`${namespace}/${pod}/${container}${previous ? '.previous' : ''}`)) return undefined;
    const found = objects.get(toObjectKey('Pod', namespace, pod));
    if (found === undefined && coverage.has('Pod', namespace)) return undefined;
    if (found !== undefined && hasNeverRun(found, container, previous)) return undefined;
    throw notCollectedError(formatQuery({ verb: 'logs', namespace, pod, container, previous }));
  }
}

/** Returns a source that repeats a recorded read. */
const toDatabaseSource = ({ result, catalog, ...database }: DatabaseRead): EvidenceClient => ({
  name: database.engine,
  type: database.engine,
  database,
  ...(catalog && { readCatalog: async () => catalog }),
  async readDatabase() {
    if (result.is !== 'unknown') return result;
    const extra = { evidenceSource: database.engine, isRecorded: true };
    throw new MendgateError('Unavailable', result.reason, 'That was when the snapshot was taken.', extra);
  },
});

function toResourceType({ apiVersion, kind, metadata }: KubeObject): ResourceType {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return { kind, group, version, plural: `${kind.toLowerCase()}s`, namespaced: metadata.namespace !== undefined };
}

const toObjectKey = (kind: Kind, namespace: string | undefined, name: string): string =>
  `${kinds[kind].namespaced ? (namespace ?? '') : ''}/${name}\0${kind}`;

/** Whether the pod status shows that this container instance never ran, and so has no log. */
function hasNeverRun(object: KubeObject, container: string, previous: boolean): boolean {
  const status = Pod.safeParse(object).data?.status;
  const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  const found = statuses.find((item) => item.name === container);
  if (found === undefined || found.restartCount > 0 || found.lastState?.terminated !== undefined) return false;
  return previous || found.state?.waiting !== undefined;
}

const notCollectedError = (source: string, collectionError?: string): MendgateError =>
  collectionError === undefined
    ? new MendgateError(
        'Unavailable',
        `${source}: not in the snapshot`,
        'Use `mendgate snapshot DIR` to collect a complete snapshot.',
        { absentFrom: 'snapshot' },
      )
    : new MendgateError(
        collectionError === 'forbidden' ? 'Forbidden' : 'Unavailable',
        `${source}: ${collectionError}`,
        'The request failed when the snapshot was taken. Take it again with more permissions.',
      );
