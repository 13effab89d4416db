// What ran or changed as a failure began. It can be in any namespace, and nothing need call it or depend on it.
import type { Change } from '../../../../contracts/changes/change.ts';
import { addSeconds, type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { Diagnosis } from '../../../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { formatObjectRef } from '../../../evidence/finding.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { renderTimeline } from './changes.ts';
import { maxLeadSeconds } from './newcomers.ts';
import { listFocusNamespaces, type ScopedReader } from './reader.ts';

/** A Job or CronJob, and its run that is closest to the onset. */
interface Run {
  object: KubeObject;
  at: Instant;
  state: string;
  /** Whether its spec names the incident's namespace, as the address of a Service does. */
  isRelated: boolean;
}

/** A run that is this close to the first error or alert is worth its spec and its log. */
const closeSeconds = 120;
const maxSuspects = 2;
const maxRuns = 4;
const maxChanges = 12;

/** Lists the times at which the failure may have begun, oldest first. An alert fires minutes after the first error. */
export function listOnsets({ observations = [] }: Diagnosis, alertedAt: Instant): Instant[] {
  const starts = observations.slice(0, 3).flatMap((item) => {
    if (item.type === 'log') return (item.age !== 'usual' && item.firstAt) || [];
    return (item.type === 'signal' && item.since) || [];
  });
  return [alertedAt, ...starts].sort();
}

/**
 * Looks for Jobs and changes near the onset, in every namespace in scope.
 *
 * @returns Lines about the namespaces that the rest of the evidence does not cover, and the Jobs that are worth a closer look.
 */
export async function readOnset(reader: ScopedReader, onsets: readonly Instant[]) {
  const { subject } = reader.context;
  const covered = listFocusNamespaces(subject);
  const isElsewhere = (namespace: string | undefined) =>
    namespace !== undefined && !covered.includes(undefined) && !covered.includes(namespace);
  const from = addSeconds(onsets.at(-1) ?? subject.clusterState.at, -maxLeadSeconds);
  const getDistance = ({ at }: { at: Instant }) =>
    Math.min(...onsets.map((onset) => Math.abs(secondsBetween(at, onset))));
  const selectNear = <Item extends { at: Instant }>(items: readonly Item[]) =>
    items
      .filter((item) => item.at >= from || getDistance(item) <= closeSeconds)
      .sort((a, b) => getDistance(a) - getDistance(b));

  const [history, ...lists] = await Promise.all([
    reader.read({ verb: 'signals', of: 'changes' }),
    ...(['Job', 'CronJob'] as const).map((kind) => reader.search({ kind, isBrief: true })),
  ]);
  const objects = lists.flatMap(({ result }) => (result.is === 'objects' ? result.objects : []));
  const runs = [...Map.groupBy(selectNear(listRuns(objects, subject.scope.namespace)), ({ object }) => object).values()]
    .flatMap(([closest]) => closest ?? [])
    .sort((a, b) => Number(b.isRelated) - Number(a.isRelated));
  const changes: Change[] = history.is === 'changes' ? history.items : [];
  const lines = [
    ...runs
      .filter(({ object }) => isElsewhere(object.metadata.namespace))
      .slice(0, maxRuns)
      .map(({ object, at, state }) => `${formatObjectRef(object)} started at ${at}${state}`),
    ...renderTimeline(selectNear(changes.filter(({ object }) => isElsewhere(object.namespace))).slice(0, maxChanges)),
  ];
  const suspects = runs.filter((run) => run.isRelated || getDistance(run) <= closeSeconds).slice(0, maxSuspects);
  // The lists were read without the secrets of their namespaces, which a spec may repeat.
  const jobs = await Promise.all(
    suspects.map(async ({ object: { kind, metadata } }) => {
      const { name, namespace } = metadata;
      const result = await reader.read({ verb: 'get', kind: kind === 'Job' ? kind : 'CronJob', name, namespace });
      return result.is === 'object' ? [result.object] : [];
    }),
  );
  const areJobsKnown = lists.every(({ result, isCut }) => result.is !== 'unknown' && !isCut);
  return { lines, jobs: jobs.flat(), areJobsKnown };
}

/** Lists the runs of Jobs under their CronJobs. A CronJob also knows the time of its last run if that Job was deleted. */
function listRuns(objects: readonly KubeObject[], incidentNamespace: string | undefined): Run[] {
  const byUid = new Map(objects.map((object) => [object.metadata.uid, object]));
  return objects.flatMap(({ metadata, spec, status }) => {
    const { startTime, lastScheduleTime, active, failed, succeeded } = asRecord(status);
    const at = parseInstant(startTime ?? lastScheduleTime);
    const object = byUid.get(metadata.ownerReferences?.[0]?.uid) ?? byUid.get(metadata.uid);
    if (at === undefined || object === undefined) return [];
    const state = active ? ', and is running' : succeeded ? ', and succeeded' : failed ? ', and failed' : '';
    const isRelated = incidentNamespace !== undefined && JSON.stringify(spec ?? {}).includes(`.${incidentNamespace}`);
    return { object, at, state, isRelated };
  });
}
