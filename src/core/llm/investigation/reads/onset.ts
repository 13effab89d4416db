// What ran or changed as a failure began. It can be in any namespace, and nothing need call it or depend on it.
import type { Change } from '../../../../contracts/changes/change.ts';
import { addSeconds, type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { Diagnosis } from '../../../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { formatObjectRef } from '../../../evidence/finding.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { renderBriefly } from './changes.ts';
import { maxLeadSeconds } from './newcomers.ts';
import { listFocusNamespaces, type ScopedReader } from './reader.ts';

/** A Job or CronJob, and its run that is closest to the onset. */
interface Run {
  object: KubeObject;
  at: Instant;
  description: string;
  /** Whether it runs in a namespace in focus, or its spec names one, as the address of a Service does. */
  isLinked: boolean;
  /** A frequent schedule always has a run near the onset. */
  isScheduled: boolean;
}

/** A run that is this close to the first error or alert is worth its spec, even without a link. */
const closeSeconds = 120;
const maxSuspects = 2;
const maxRuns = 4;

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
 * @returns `lines` about the namespaces that the rest of the evidence does not cover, `ownRuns` about the Jobs of those that
 * it does, and the Jobs that are worth a closer look, with and without a link to the incident.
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
  const runs = [...Map.groupBy(selectNear(listRuns(objects, covered)), ({ object }) => object).values()]
    .flatMap(([closest]) => closest ?? [])
    .sort((a, b) => Number(b.isLinked) - Number(a.isLinked) || Number(a.isScheduled) - Number(b.isScheduled));
  const { own = [], foreign = [] } = Object.groupBy(runs, ({ object }) =>
    isElsewhere(object.metadata.namespace) ? 'foreign' : 'own',
  );
  const describe = (some: readonly Run[]) => some.slice(0, maxRuns).map(({ description }) => description);
  const changes: Change[] = history.is === 'changes' ? history.items : [];
  const lines = [
    ...describe(foreign),
    ...renderBriefly(selectNear(changes.filter(({ object }) => isElsewhere(object.namespace)))),
  ];
  const [jobs, unlinkedJobs] = await Promise.all([
    readJobs(reader, runs.filter(({ isLinked }) => isLinked).slice(0, maxSuspects)),
    readJobs(reader, runs.filter((run) => !run.isLinked && getDistance(run) <= closeSeconds).slice(0, 1)),
  ]);
  const areJobsKnown = lists.every(({ result, isCut }) => result.is !== 'unknown' && !isCut);
  return { lines, ownRuns: describe(own), jobs, unlinkedJobs, areJobsKnown };
}

/** The lists were read without the secrets of their namespaces, which a spec may repeat. */
async function readJobs(reader: ScopedReader, runs: readonly Run[]): Promise<KubeObject[]> {
  const results = await Promise.all(
    runs.map(({ object: { kind, metadata } }) =>
      reader.read({
        verb: 'get',
        kind: kind === 'Job' ? kind : 'CronJob',
        name: metadata.name,
        namespace: metadata.namespace,
      }),
    ),
  );
  return results.flatMap((result) => (result.is === 'object' ? result.object : []));
}

/** Lists the runs of Jobs under their CronJobs. A CronJob also knows the time of its last run if that Job was deleted. */
function listRuns(objects: readonly KubeObject[], namespaces: readonly (string | undefined)[]): Run[] {
  const byUid = new Map(objects.map((object) => [object.metadata.uid, object]));
  return objects.flatMap((run) => {
    const { metadata, spec, status } = run;
    const { startTime, lastScheduleTime, completionTime, active, failed, succeeded } = asRecord(status);
    const at = parseInstant(startTime ?? lastScheduleTime);
    const object = byUid.get(metadata.ownerReferences?.[0]?.uid) ?? byUid.get(metadata.uid);
    if (at === undefined || object === undefined) return [];
    const isManual = metadata.annotations?.['cronjob.kubernetes.io/instantiate'] === 'manual';
    const start = isManual ? `was started by hand as ${metadata.name}` : 'started';
    const state = active ? ', and is running' : succeeded ? ', and succeeded' : failed ? ', and failed' : '';
    const endedAt = parseInstant(completionTime);
    const text = JSON.stringify(spec ?? {});
    return {
      object,
      at,
      description: `${formatObjectRef(object)} ${start} at ${at}${state}${endedAt ? ` at ${endedAt}` : ''}`,
      isLinked: namespaces.some(
        (name) => name !== undefined && (name === metadata.namespace || text.includes(`.${name}`)),
      ),
      isScheduled: object.kind === 'CronJob' && !isManual,
    };
  });
}
