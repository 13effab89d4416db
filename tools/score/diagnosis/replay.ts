import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import type { SignalItem, SignalType } from '../../../src/contracts/diagnosis/signals.ts';
import { selectNamespace } from '../../../src/contracts/kubernetes/any-kind.ts';
import type { Kind } from '../../../src/contracts/kubernetes/core.ts';
import { type KubeObject, Pod } from '../../../src/contracts/kubernetes/core.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { SignalSource } from '../../../src/core/platform/ports/evidence-sources.ts';
import { formatObjectRef } from './object-ref.ts';
import { Evidence, ExpectedDiagnosis, ForbiddenFinding, HealthyCluster, type RecordedIncident } from './schemas.ts';

/** A recorded incident, exposed through the same interface as a live cluster. */
export interface IncidentReplay {
  incident: RecordedIncident;
  cluster: Cluster;
  signals: RecordedSignals;
}
type RecordedSignals = { [S in Exclude<SignalType, 'changes'>]: SignalItem<S>[] };

const readJson = (...path: string[]): unknown => JSON.parse(readFileSync(join(...path), 'utf8'));
const clusters = new Map<string, HealthyCluster>();
/** Loads an application's baseline. Cached because many incidents share it. */
function loadHealthyCluster(incidents: string, application: string): HealthyCluster {
  const path = join(incidents, 'applications', `${application}.json`);
  const found = clusters.get(path) ?? HealthyCluster.parse(readJson(path));
  clusters.set(path, found);
  return found;
}

/** Loads the incident `name` from the directory `incidents` and applies it to its healthy baseline. */
export const loadIncident = (incidents: string, name: string): IncidentReplay =>
  createReplay(readRecording(incidents, name));

/** An incident with its baseline. */
export interface Recording extends RecordedIncident {
  base: HealthyCluster;
  /** The logs that the replay treats as not collected. */
  withheldLogs?: 'previous' | 'all';
}

/** Reads the files of an incident. The baseline is shared and must not be modified. */
export function readRecording(incidents: string, name: string): Recording {
  const evidence = Evidence.parse(readJson(incidents, name, 'evidence.json'));
  const answer = ExpectedDiagnosis.parse(readJson(incidents, name, 'answer.json'));
  const forbidden = z.array(ForbiddenFinding).parse(readJson(incidents, name, 'forbidden.json'));
  return { base: loadHealthyCluster(incidents, evidence.application), evidence, answer, forbidden };
}

/** Applies an incident to its baseline. */
export function createReplay(recording: Recording): IncidentReplay {
  const { base, evidence, answer, forbidden } = recording;
  const signals = {
    metrics: mergeByKey(
      base.metrics,
      evidence.metrics,
      ({ name: metric, labels }) => `${metric} ${JSON.stringify(labels)}`,
    ),
    calls: mergeByKey(base.calls, evidence.calls, ({ namespace, from, to }) => `${namespace} ${from} ${to}`),
    checks: mergeByKey(base.checks, evidence.checks, ({ type, from, target }) => JSON.stringify([type, from, target])),
  };
  const cluster = { ...createReplayCluster(recording), signals: createSignalSource(signals) };
  return { incident: { evidence, answer, forbidden }, cluster, signals };
}

const createSignalSource = (signals: RecordedSignals): SignalSource => ({
  async read<S extends SignalType>(signal: S) {
    const items: readonly unknown[] = signal === 'changes' ? [] : signals[signal as keyof RecordedSignals];
    // Undefined means that the application has no source for this signal.
    return items.length === 0 ? undefined : (items as readonly SignalItem<S>[]);
  },
});

function mergeByKey<T>(baseline: readonly T[] = [], overrides: readonly T[] = [], key: (item: T) => string): T[] {
  const overriddenKeys = new Set(overrides.map(key));
  return [...baseline.filter((item) => !overriddenKeys.has(key(item))), ...overrides];
}

function createReplayCluster({ base, evidence, withheldLogs }: Recording): Cluster {
  const objects = new Map(base.objects.map((item) => [formatObjectRef(item), item]));
  for (const item of evidence.removed) objects.delete(item);
  for (const item of findSupersededObjects(base, evidence)) objects.delete(formatObjectRef(item));
  for (const item of evidence.objects) objects.set(formatObjectRef(item), item);
  for (const [key, item] of objects)
    if (item.kind === 'EndpointSlice') objects.set(key, alignEndpointNodes(item, objects));
  const all = [...objects.values()];
  const getReadError = ({ kind }: { kind: string }): MendgateError | undefined => {
    const reason = evidence.refused?.[kind as Kind];
    if (reason === 'forbidden')
      return new MendgateError('Forbidden', `Not authorized to list ${kind}`, 'Grant the list permission.');
    return reason && notInSnapshot(kind);
  };
  const rejectWrite = async (): Promise<never> => {
    throw new MendgateError(
      'Unprocessable',
      'Recorded incidents are read-only',
      'Run the scenario on a live control plane. See tools/score/diagnosis/README.md.',
    );
  };
  return {
    async list(kind, namespace) {
      const error = getReadError({ kind });
      if (error) throw error;
      const scope = selectNamespace(kind, namespace);
      return all.filter((item) => item.kind === kind && (scope === undefined || item.metadata.namespace === scope));
    },
    async get(ref) {
      const error = getReadError(ref);
      if (error) throw error;
      return objects.get(
        `${ref.kind} ${selectNamespace(ref.kind, ref.namespace) ? `${ref.namespace}/` : ''}${ref.name}`,
      );
    },
    async logs({ namespace, pod, container, previous, lines }) {
      const key = `${namespace}/${pod}/${container}${previous ? '.previous' : ''}`;
      if (withheldLogs === 'all' || (withheldLogs === 'previous' && previous)) throw notInSnapshot(`logs of ${key}`);
      const text =
        evidence.logs[key] ??
        base.logs[key] ??
        getDefaultLog(objects.get(`Pod ${namespace}/${pod}`), container, previous, base);
      return text === undefined || lines === 0
        ? text && ''
        : `${text.trimEnd().split('\n').slice(-lines).join('\n')}\n`;
    },
    patch: rejectWrite,
    create: rejectWrite,
    delete: rejectWrite,
    evict: rejectWrite,
  };
}

/**
 * Finds the ReplicaSets and pods of baseline rollouts whose workload the incident changes. Incidents are recorded
 * without background noise, so these objects would be inconsistent.
 */
function findSupersededObjects({ at, objects }: HealthyCluster, evidence: Evidence): KubeObject[] {
  const changed = new Set(evidence.objects.map((object) => object.metadata.uid));
  const isNew = ({ metadata }: KubeObject): boolean =>
    Date.parse(metadata.creationTimestamp ?? at) > Date.parse(at) - 3_600_000;
  const ownedBy = (owners: ReadonlySet<string | undefined>) =>
    objects.filter(
      (object) => isNew(object) && object.metadata.ownerReferences?.some((owner) => owners.has(owner.uid)),
    );
  const owned = ownedBy(changed);
  return [...owned, ...ownedBy(new Set(owned.map((object) => object.metadata.uid)))];
}

/** Returns the default log if the container has run. */
function getDefaultLog(object: KubeObject | undefined, container: string, previous: boolean, base: HealthyCluster) {
  const status = Pod.safeParse(object).data?.status;
  const found = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].find(
    (item) => item.name === container,
  );
  const ran = previous ? (found?.restartCount ?? 0) > 0 : found?.state?.waiting === undefined || found.restartCount > 0;
  return found !== undefined && ran ? base.defaultLog : undefined;
}

/** Sets each endpoint's node to that of its pod, because scheduling differs between recordings. */
function alignEndpointNodes(slice: KubeObject, objects: ReadonlyMap<string, KubeObject>): KubeObject {
  const { endpoints } = slice as {
    endpoints?: { targetRef?: { kind?: string; name?: string }; nodeName?: string }[] | null;
  };
  if (!endpoints) return slice;
  const getNodeName = (name: string | undefined): string | undefined =>
    (objects.get(`Pod ${slice.metadata.namespace}/${name}`) as { spec?: { nodeName?: string } } | undefined)?.spec
      ?.nodeName;
  return {
    ...slice,
    endpoints: endpoints.map((endpoint) => {
      const nodeName = getNodeName(endpoint.targetRef?.name) ?? endpoint.nodeName;
      return nodeName === undefined ? endpoint : { ...endpoint, nodeName };
    }),
  };
}

const notInSnapshot = (source: string): MendgateError =>
  new MendgateError('Unavailable', `${source}: not in the snapshot`, 'Take a new snapshot.', {
    absentFrom: 'snapshot',
  });
