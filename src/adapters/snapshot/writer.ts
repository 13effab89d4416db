import { access, mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import pMap from 'p-map';
import { listChangedOtherKinds } from '../../contracts/changes/history.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { type EvidenceQuery, formatQuery } from '../../contracts/diagnosis/cluster-state.ts';
import type { DatabaseRead } from '../../contracts/diagnosis/databases.ts';
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { SignalType } from '../../contracts/diagnosis/signals.ts';
import { nameKindOf, toApiObject } from '../../contracts/kubernetes/any-kind.ts';
import {
  formatObjectRef,
  getApiVersion,
  highVolumeKinds,
  Kind,
  type KubeObject,
  kinds,
  type ObjectRef,
  Pod,
} from '../../contracts/kubernetes/core.ts';
import type { Cluster, RecordedHistory } from '../../core/platform/ports/cluster.ts';
import type { EvidenceRedactor } from '../../core/platform/ports/evidence-sources.ts';
import { splitKubeletTimestamps } from '../../shared/kubernetes/log-timestamps.ts';
import { citeQuery, toEvidenceGap } from '../../views/diagnosis/provenance.ts';
import { getListFileName } from './kinds.ts';
import { beginSnapshot, finishSnapshot, manifestFile, type SnapshotManifest } from './manifest.ts';
import { signalFiles } from './signals.ts';

/** The objects of one kind and the namespaces in which they were listed. */
export interface KindListing {
  objects: KubeObject[];
  /** `*` means all namespaces. */
  namespaces: '*' | string[];
}
/** Runs a request. If it fails, records the error and returns undefined. */
export type Attempt = <T>(query: EvidenceQuery, fn: () => Promise<T>) => Promise<T | undefined>;

/** Lists every readable kind. `namespaceFilter` applies only to namespaced kinds. */
async function listAllKinds(
  cluster: Cluster,
  namespaceFilter: readonly string[] | undefined,
  attempt: Attempt,
  onListed: (kind: Kind) => void,
): Promise<Map<Kind, KindListing>> {
  const listings = new Map<Kind, KindListing>();
  const listKind = async (kind: Kind): Promise<void> => {
    const options = { omitManagedFields: highVolumeKinds.has(kind) };
    if (namespaceFilter === undefined || !kinds[kind].namespaced) {
      const objects = await attempt({ verb: 'list', kind }, () => cluster.list(kind, undefined, options));
      if (objects !== undefined) listings.set(kind, { objects, namespaces: '*' });
      return;
    }
    const listedNamespaces: string[] = [];
    const objects: KubeObject[] = [];
    for (const namespace of namespaceFilter) {
      const items = await attempt({ verb: 'list', kind, namespace }, () => cluster.list(kind, namespace, options));
      if (items === undefined) continue;
      listedNamespaces.push(namespace);
      objects.push(...items);
    }
    if (listedNamespaces.length > 0) listings.set(kind, { objects, namespaces: listedNamespaces });
  };
  await Promise.all(Kind.options.map((kind) => listKind(kind).then(() => onListed(kind))));
  return listings;
}

const logLines = 1000;
const maxLogs = 1000;
const logConcurrency = 8;
const signalBudget = { calls: 100, bytes: 64_000_000, seconds: 60 };

/** Progress of one phase of {@link writeSnapshot}. */
export interface SnapshotProgress {
  phase: 'lists' | 'logs';
  done: number;
  total: number;
}
interface SnapshotOptions {
  namespaces?: readonly string[];
  at: Instant;
  redactor: EvidenceRedactor;
  /** The recorded changes of these namespaces. */
  history?: RecordedHistory | undefined;
  /** Not yet redacted. */
  databases?: DatabaseRead[];
  onProgress?: (progress: SnapshotProgress) => void;
  /** Selects additional logs to include. Calls to `list` are served from memory. */
  selectLogs?: (cluster: Pick<Cluster, 'list' | 'get' | 'logs'>) => Promise<readonly LogRef[]>;
}
type LogRef = Omit<Parameters<Cluster['logs']>[0], 'lines'>;

/**
 * Writes a snapshot for `diagnose --snapshot`: every readable kind, logs of restarted or unready containers, available
 * signals and failed requests. Secrets are replaced with pseudonyms. Resuming an incomplete snapshot keeps its logs and
 * fetches everything else again.
 *
 * @throws MendgateError `Conflict` if the directory contains anything else.
 */
export async function writeSnapshot(
  cluster: Cluster,
  dir: string,
  options: SnapshotOptions,
): Promise<{ objects: number; logs: number; unreadable: EvidenceGap[] }> {
  const { redactor } = options;
  const namespaceFilter = options.namespaces?.filter(isSafeName);
  const { run } = await beginSnapshot(dir, namespaceFilter);
  const manifest: SnapshotManifest = {
    schema: 'mendgate.snapshot/1',
    at: options.at,
    asked: {},
    noLogs: [],
    unreadable: [],
  };
  const attempt: Attempt = async (query, fn) => {
    try {
      return await fn();
    } catch (error) {
      const failure = toMendgateError(error);
      if (failure.code === 'Internal') throw failure;
      manifest.unreadable.push(toEvidenceGap(citeQuery(query), redactor.text(failure.message)));
      return undefined;
    }
  };
  let listed = 0;
  const lists = await listAllKinds(cluster, namespaceFilter, attempt, () => {
    listed += 1;
    options.onProgress?.({ phase: 'lists', done: listed, total: Kind.options.length });
  });

  const folders = new Set<string>();
  // Collect all secrets before writing, so that a password from one Pod is redacted in every log.
  for (const listing of Kind.options.flatMap((kind) => lists.get(kind) ?? []))
    listing.objects = redactor.json(listing.objects);
  const namespaces = namespaceFilter ?? listNamespaces([...lists.values()].flatMap(({ objects }) => objects));
  let objects = 0;
  for (const kind of Kind.options) {
    const found = lists.get(kind);
    if (found === undefined) continue;
    manifest.asked[kind] = found.namespaces;
    if (!kinds[kind].namespaced) await writeList('.', kind, found.objects);
    else {
      const byNamespace = Map.groupBy(found.objects, ({ metadata }) => metadata.namespace ?? '');
      for (const name of namespaces)
        if (found.namespaces === '*' || found.namespaces.includes(name))
          await writeList(name, kind, byNamespace.get(name) ?? []);
    }
  }
  await writeCustomResources();
  const logCache = new Map<string, string | undefined>();
  const logs = await writeLogs();
  for (const signal of SignalType.options) await writeSignals(signal);
  if (options.databases?.length) manifest.databases = redactor.json(options.databases);
  manifest.unreadable.sort((a, b) => (a.source < b.source ? -1 : 1));
  manifest.noLogs.sort();
  manifest.at = cluster.toClusterTime?.(options.at) ?? options.at;
  await writeAtomically(manifestFile, `${JSON.stringify(manifest, null, 1)}\n`);
  await finishSnapshot(dir);
  return { objects, logs, unreadable: manifest.unreadable };

  /** Writes one object per line, so that snapshots are easy to diff. */
  async function writeList(folder: string, kind: Kind, items: readonly KubeObject[]): Promise<void> {
    objects += items.length;
    const rows = items.map((item) => JSON.stringify(redactor.repeats(item))).join(',\n');
    const head = `{"apiVersion":"${getApiVersion(kind)}","kind":"${kind}List","items":[`;
    await writeAtomically(join(folder, getListFileName(kind)), `${head}\n${rows}\n]}\n`);
  }

  async function writeCustomResources(): Promise<void> {
    const skip = (source: string, error: unknown): undefined => {
      const reason = error instanceof MendgateError ? error.code.toLowerCase() : 'failed';
      manifest.unreadable.push({
        source,
        ref: { type: 'custom-resources' },
        ...((reason === 'forbidden' || reason === 'unauthorized') && { cause: reason }),
        reason,
      });
    };
    const list = async (namespace?: string) =>
      (await cluster.listCustomResources?.(namespace, skip).catch((error) => skip('custom resources', error))) ?? [];
    const summaries = (await pMap(namespaceFilter ?? [undefined], list, { concurrency: 1 })).flat();
    // The revert of a change needs the whole object.
    const read = async (ref: ObjectRef) => (await attempt({ verb: 'get', ...ref }, () => cluster.get(ref))) ?? [];
    const changed = (await pMap(listChangedOtherKinds(options.history?.items ?? []), read, { concurrency: 4 })).flat();
    const toKey = (item: KubeObject) => formatObjectRef({ ...item.metadata, kind: nameKindOf(item) });
    const items = [...new Map([...summaries, ...changed].map((item) => [toKey(item), toApiObject(item)])).values()];
    if (items.length > 0)
      await writeAtomically('custom-resources.json', JSON.stringify(redactor.repeats(redactor.json(items))));
  }

  async function writeLogs(): Promise<number> {
    const additional =
      (await options.selectLogs?.({ list: listCached, get: (ref) => cluster.get(ref), logs: fetchAndCacheLog })) ?? [];
    const unhealthy = (lists.get('Pod')?.objects ?? []).flatMap(selectUnhealthyLogs);
    const valid = [...unhealthy, ...additional].filter((item) =>
      [item.namespace, item.pod, item.container].every(isSafeName),
    );
    const all = [...new Map(valid.map((item) => [formatQuery({ verb: 'logs', ...item }), item])).values()];
    const selected = all.slice(0, maxLogs);
    if (all.length > maxLogs)
      manifest.unreadable.push({
        source: `${all.length - maxLogs} more logs`,
        reason: `a snapshot is limited to ${maxLogs} logs`,
      });
    let [done, written] = [0, 0];
    await pMap(
      selected,
      async (request) => {
        if (await writeLog(request)) written += 1;
        done += 1;
        options.onProgress?.({ phase: 'logs', done, total: selected.length });
      },
      { concurrency: logConcurrency },
    );
    return written;
  }

  async function listCached(kind: Kind, namespace?: string): Promise<KubeObject[]> {
    const found = lists.get(kind);
    if (found === undefined)
      throw new MendgateError('Forbidden', `${kind} could not be listed`, 'See the snapshot manifest for the reason.');
    return namespace === undefined
      ? found.objects
      : found.objects.filter((item) => item.metadata.namespace === namespace);
  }

  /** Caches the logs that `selectLogs` reads, to avoid fetching them twice. */
  async function fetchAndCacheLog(request: Parameters<Cluster['logs']>[0]): Promise<string | undefined> {
    const text = await cluster.logs({ ...request, lines: Math.max(logLines, request.lines), timestamps: true });
    const source = formatQuery({ verb: 'logs', ...request });
    // A log can be read again by time. Its file holds the longest read that reaches the end.
    if (request.period?.untilSeconds === undefined && (text?.length ?? 0) >= (logCache.get(source)?.length ?? 0))
      logCache.set(source, text);
    return text;
  }

  async function writeLog(request: LogRef): Promise<boolean> {
    const name = `${request.container}${request.previous ? '.previous' : ''}`;
    const path = join(request.namespace, request.pod, `${name}.log`);
    if (run > 1 && (await fileExists(join(dir, path)))) return true;
    const source = formatQuery({ verb: 'logs', ...request });
    const found = logCache.has(source)
      ? { text: logCache.get(source) }
      : await attempt({ verb: 'logs', ...request }, async () => ({
          text: await cluster.logs({ ...request, lines: logLines, timestamps: true }),
        }));
    if (found === undefined) return false;
    if (found.text === undefined) manifest.noLogs.push(`${request.namespace}/${request.pod}/${name}`);
    else await writeAtomically(path, redactLog(found.text));
    return found.text !== undefined;
  }

  /** The timestamps are set aside, because they would hide a secret that spans lines. */
  function redactLog(log: string): string {
    const { text, timestamps } = splitKubeletTimestamps(log, (lines) => redactor.text(lines));
    if (timestamps === undefined) return text;
    const lines = text.split('\n');
    return timestamps.map((timestamp, index) => `${timestamp} ${lines[index]}\n`).join('');
  }

  /** Includes all namespaces, because calls cross namespace boundaries. */
  async function writeSignals(signal: SignalType): Promise<void> {
    const found = await attempt({ verb: 'signals', of: signal }, async () => ({
      items: await cluster.signals?.read(signal, { at: options.at, budget: signalBudget }),
    }));
    const history = signal === 'changes' ? options.history : undefined;
    const items = history ? [...history.items, ...(found?.items ?? [])] : found?.items;
    const rows = items?.map((item) => JSON.stringify(redactor.repeats(redactor.json(item)))).join(',\n');
    if (history !== undefined) {
      const coverage = JSON.stringify({ incomplete: history.incomplete, namespaces: namespaceFilter, changes: [] });
      await writeAtomically(signalFiles.changes, `${coverage.slice(0, -']}'.length)}\n${rows}\n]}\n`);
    } else if (rows !== undefined)
      await writeAtomically(signalFiles[signal], signal === 'calls' ? `{"edges": [\n${rows}\n]}\n` : `[\n${rows}\n]\n`);
  }

  /** A resumed snapshot treats every existing file as complete. */
  async function writeAtomically(path: string, text: string): Promise<void> {
    const fullPath = join(dir, path);
    const folder = dirname(fullPath);
    if (!folders.has(folder)) await mkdir(folder, { recursive: true, mode: 0o700 });
    folders.add(folder);
    await writeFile(`${fullPath}.part`, text, { mode: 0o600 });
    await rename(`${fullPath}.part`, fullPath);
  }
}

const fileExists = (fullPath: string): Promise<boolean> =>
  access(fullPath).then(
    () => true,
    () => false,
  );
// Names are used in file paths, and a malicious server could return unsafe ones.
const isSafeName = (name: string): boolean => /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(name);
const listNamespaces = (all: readonly KubeObject[]): string[] =>
  [...new Set(all.map((item) => item.metadata.namespace ?? ''))].filter(isSafeName).sort();

/** Selects the logs of containers that restarted, or that are not ready and did not exit successfully. */
function selectUnhealthyLogs(object: KubeObject) {
  const { namespace = '', name: pod } = object.metadata;
  const status = Pod.safeParse(object).data?.status;
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return all
    .filter((item) => item.restartCount > 0 || (!item.ready && item.state?.terminated?.exitCode !== 0))
    .flatMap(({ name: container, restartCount }) =>
      (restartCount > 0 ? [false, true] : [false]).map((previous) => ({ namespace, pod, container, previous })),
    );
}
