import { Kind, type KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { addNoise } from './noise.ts';
import { formatObjectRef } from './object-ref.ts';
import type { Recording } from './replay.ts';

const dumpedKinds: readonly Kind[] = ['Node', 'Event', 'Service', 'DaemonSet', 'Deployment', 'ReplicaSet', 'Pod'];
const earlyCaptureMillis = 15_000;
/** A timestamp that an incident adds within this period before the capture belongs to the fault. */
const faultWindowMillis = 6 * 3_600_000;
const timestamp = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;

/** The ways in which evidence from a real cluster differs from a complete recording. */
export const degradations = {
  'no-previous-logs': (recording) => ({ ...recording, withheldLogs: 'previous' }),
  'no-logs': (recording) => ({ ...recording, withheldLogs: 'all' }),
  'no-events': (recording) => removeObjects(recording, ({ kind }) => kind === 'Event'),
  'no-earlier-revision': removeEarlierRevisions,
  'cluster-info-dump': keepDumpedEvidence,
  'after-15s': captureEarly,
  renamed: renameObjects,
  noise: addNoise,
} satisfies Record<string, (recording: Recording) => Recording>;
/** The name of a degradation. */
export type Degradation = keyof typeof degradations;

const listObjects = ({ base, evidence }: Recording): KubeObject[] => [...base.objects, ...evidence.objects];

function removeObjects(recording: Recording, isRemoved: (object: KubeObject) => boolean): Recording {
  const removed = new Set(listObjects(recording).filter(isRemoved).map(formatObjectRef));
  const { evidence } = recording;
  const objects = evidence.objects.filter((object) => !removed.has(formatObjectRef(object)));
  return { ...recording, evidence: { ...evidence, objects, removed: [...evidence.removed, ...removed] } };
}

/** Removes earlier revisions and their pods, as if each workload had been created with its current template. */
function removeEarlierRevisions(recording: Recording): Recording {
  const byUid = new Map(listObjects(recording).map((object) => [object.metadata.uid, object]));
  const getRevision = (object: KubeObject) => object.metadata.annotations?.['deployment.kubernetes.io/revision'];
  const isEarlier = (object: KubeObject): boolean => {
    const owner = byUid.get(object.metadata.ownerReferences?.[0]?.uid ?? '');
    if (owner === undefined) return false;
    return object.kind === 'ReplicaSet' ? Number(getRevision(object)) < Number(getRevision(owner)) : isEarlier(owner);
  };
  return removeObjects(recording, (object) => object.kind === 'ControllerRevision' || isEarlier(object));
}

function keepDumpedEvidence({ base, evidence, ...rest }: Recording): Recording {
  const noSignals = { metrics: [], calls: [], checks: [] };
  const refused = { ...evidence.refused };
  for (const kind of Kind.options) if (!dumpedKinds.includes(kind)) refused[kind] = 'not collected';
  return {
    ...rest,
    base: { ...base, ...noSignals },
    evidence: { ...evidence, ...noSignals, refused },
    withheldLogs: 'previous',
  };
}

/**
 * Approximates an early capture: the fault's timestamps move into the last 15 seconds in their original order, counters
 * are capped, and no progress deadline has passed. Logs and metrics are unchanged.
 */
function captureEarly(recording: Recording): Recording {
  const { base, evidence, answer } = recording;
  if (answer.findings.length === 0) return recording;
  const now = Date.parse(evidence.at);
  const baseline = new Set(JSON.stringify(base.objects).match(timestamp));
  const getAge = (time: string) => now - Date.parse(time);
  const isOfFault = (time: string) => !baseline.has(time) && getAge(time) > 0 && getAge(time) < faultWindowMillis;
  const text = JSON.stringify(evidence.objects);
  const duration = Math.max(earlyCaptureMillis, ...(text.match(timestamp) ?? []).filter(isOfFault).map(getAge));
  const compress = (time: string) => new Date(now - (getAge(time) / duration) * earlyCaptureMillis).toISOString();
  const compressed = text.replace(timestamp, (time) => (isOfFault(time) ? compress(time) : time));
  const objects = JSON.parse(compressed, (key, value) => {
    if (key === 'restartCount') return Math.min(value, 1);
    if (key === 'count' && typeof value === 'number') return Math.min(value, 2);
    if (value?.reason !== 'ProgressDeadlineExceeded') return value;
    return { ...value, status: 'True', reason: 'ReplicaSetUpdated', message: 'ReplicaSet is progressing.' };
  });
  return { ...recording, evidence: { ...evidence, objects } };
}

/** Maps a to z, b to y and so on. This removes the meaning of a name and reverses its sort order. */
const mirrorLetters = (name: string): string =>
  name.replace(/[a-z]/g, (letter) => String.fromCharCode(219 - letter.charCodeAt(0)));

/** Renames application workloads, and the objects named after them, wherever they occur except in image names. */
function renameObjects(recording: Recording): Recording {
  const names = listObjects(recording)
    .filter(({ kind }) => ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob'].includes(kind))
    .filter(({ metadata }) => metadata.namespace !== 'kube-system')
    .map(({ metadata }) => metadata.name)
    .sort((a, b) => b.length - a.length);
  // A name is kept where it is a URL scheme, a JSON field or part of an API group.
  const name = String.raw`(?<=\\n|[^A-Za-z0-9])(?:${[...new Set(names)].join('|')})(?![A-Za-z0-9]|://|":|[a-z.]*\.io\b)`;
  const pattern = new RegExp(`"image(?:ID)?":"[^"]*"|(${name})`, 'g');
  const rename = <T>(value: T): T =>
    JSON.parse(JSON.stringify(value).replace(pattern, (match, found) => (found ? mirrorLetters(match) : match)));
  const renameLogs = (logs: Record<string, string>) => Object.fromEntries(rename(Object.entries(logs)));
  const renamed = rename(recording);
  renamed.base.logs = renameLogs(recording.base.logs);
  renamed.evidence.logs = renameLogs(recording.evidence.logs);
  return renamed;
}
