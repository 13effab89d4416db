import type { FieldDiff } from '../../../contracts/changes/change.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { getServiceSelector, listServicePods } from '../../evidence/cluster/network/services.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { Hop } from '../../evidence/graph/dependency-path.ts';
import { asRecord, parseServices } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { addCoupledFields, listSameRelease } from './coupled-fields.ts';
import { type Difference, listDifferences } from './differences.ts';
import { usesField, weighLink } from './exposure.ts';
import { describeFailure, type Failure, hasStarted } from './failures.ts';
import { findMention, hasWord, toWords, weighField } from './field-weight.ts';
import { weighTime } from './timing.ts';

/** What is known about a failure besides the state of the objects on its path. */
export interface Clues {
  /** A time at which it had begun, such as that of its alert. */
  since?: Instant | undefined;
  /** What rules say about it. */
  text: string;
  /** Set if a rule names a cause: one that a `release` can bring, or one that comes from `elsewhere`. */
  knownCause?: 'release' | 'elsewhere' | undefined;
}

/** A change that may explain a failure. */
export interface RankedChange {
  difference: Difference;
  /** The fields of an update that may be at fault. */
  fields: FieldDiff[];
  /** The other fields that can have an effect. */
  otherFields: FieldDiff[];
  /** The probability that this is the cause, rather than another change or none. */
  confidence: number;
  /** The route, Service or workload through which it has its effect. */
  hop: Hop;
  /** A word of the change that the errors contain. */
  mention: string | undefined;
  /** When the failure had begun. */
  onset: Instant | undefined;
}

/** The weight of "no change is to blame". A plausible edit of a failing workload, just before it failed, has 1. */
const noChangeWeight = { unknown: 0.12, release: 0.2, elsewhere: 1.2 };
const minWeight = 0.06;
const minFieldWeight = 0.02;
const mentionFactor = { value: 6, name: 3 };

/**
 * Ranks the changes along a dependency path, most likely first. The weight of a field is the product of where the
 * failure shows, what the field can affect, when it took effect, and whether errors mention it.
 */
export function rankChanges(cluster: ClusterState, path: ReadonlyMap<string, Hop>, clues: Clues): RankedChange[] {
  const hops = [...path.values()];
  const namespaces = new Set(hops.map(({ target }) => target.namespace));
  const differences = [...namespaces].flatMap((namespace) => listDifferences(cluster, namespace));
  if (differences.length === 0) return [];
  const failures = new Map(hops.map((hop) => [hop, hop.object && describeFailure(cluster, hop.object)]));
  const onset = [clues.since, ...[...failures.values()].map((failure) => failure?.since)].filter(Boolean).sort()[0];
  const errors = [clues.text.toLowerCase(), ...[...failures.values()].map((failure) => failure?.text)].join('\n');
  const selectedLabels = listSelectedLabels(cluster, namespaces);
  const context = { cluster, failures, errors, onset, selectedLabels, knownCause: clues.knownCause };
  const weighed = differences
    .flatMap((difference) => hops.flatMap((hop) => weighChange(difference, hop, context) ?? []))
    .sort((a, b) => b.weight - a.weight);
  // A cluster-scoped change is listed for each namespace.
  const byChange = Map.groupBy(weighed, ({ difference: { target, at, fields } }) =>
    JSON.stringify([toTargetKey(target), at, fields[0]?.path]),
  );
  const best = [...byChange.values()].flatMap(([first]) => first ?? []);
  // A rule that finds fault with a Service or route agrees with a change to it.
  const isConfirmed = best[0]?.hop.distance === 0 && failures.get(best[0].hop) === undefined;
  const noChange = noChangeWeight[isConfirmed ? 'unknown' : (clues.knownCause ?? 'unknown')];
  const total = best.reduce((sum, { weight }) => sum + weight, noChange);
  return best
    .filter(({ weight }) => weight >= minWeight)
    .map(({ weight, ...change }) => ({
      ...change,
      fields: [...change.fields, ...listSameRelease(change.difference, change.fields, differences)],
      onset,
      confidence: Math.floor((100 * weight) / total) / 100,
    }));
}

interface Context extends Pick<Clues, 'knownCause'> {
  cluster: ClusterState;
  failures: ReadonlyMap<Hop, Failure | undefined>;
  errors: string;
  onset: Instant | undefined;
  selectedLabels: ReadonlySet<string>;
}

function weighChange(difference: Difference, hop: Hop, context: Context) {
  const failure = context.failures.get(hop);
  const link = weighLink(context.cluster, difference, hop, failure, context.errors);
  if (link === 0) return undefined;
  const time = weighTime(difference, failure, context.onset ?? context.cluster.at);
  const base = link * weighHop(hop, context) * time.weight;
  const errors = time.isClose ? context.errors : '';
  const { type, target } = difference;
  if (type !== 'updated') {
    const mention = toWords(target.name).find((word) => hasWord(errors, word));
    const weight = base * (type === 'deleted' ? 2 : 0.7) * (mention ? mentionFactor.name : 1);
    return { difference, hop, fields: [], otherFields: [], mention, weight };
  }
  const fieldContext = {
    kind: target.kind,
    stages: failure?.stages ?? new Set(['requests'] as const),
    containers: failure?.containers ?? new Set<string>(),
    selectedLabels: context.selectedLabels,
  };
  const fields = difference.fields
    .filter((field) => usesField(difference, field, failure))
    .map((field) => {
      const mention = findMention(field, errors);
      const factor = mention === undefined ? 1 : mentionFactor[mention.isValue ? 'value' : 'name'];
      return { field, mention: mention?.word, weight: weighField(field, fieldContext) * factor };
    })
    .filter(({ weight }) => weight >= minFieldWeight);
  const [top] = fields.toSorted((a, b) => b.weight - a.weight);
  if (top === undefined) return undefined;
  const likely = fields.filter(({ weight }) => weight >= top.weight / 2).map(({ field }) => field);
  const all = fields.map(({ field }) => field);
  const chosen = addCoupledFields(likely, all);
  const others = all.filter((field) => !chosen.includes(field));
  return { difference, hop, fields: chosen, otherFields: others, mention: top.mention, weight: base * top.weight };
}

/** A fault is where the failure begins: at the last part of the path that shows it, or just behind that. */
function weighHop(hop: Hop, context: Context): number {
  const own = showsFailure(hop, context);
  const canBeVictim = hasStarted(context.failures.get(hop));
  const behind = listWorkloads(hop, 'dependencies', context).map((next) => showsFailure(next, context));
  const isVictim = canBeVictim && behind.some((shown) => shown !== 'nothing');
  const isCalledInVain = listWorkloads(hop, 'callers', context).some(
    (next) => showsFailure(next, context) !== 'nothing',
  );
  const isBlamed = [hop, ...hop.callers].some((service) =>
    service.callers.some((caller) => blames(caller, service, context)),
  );
  const blamesOther = canBeVictim && hop.dependencies.some((service) => blames(hop, service, context));
  const weight = { pods: 1, errors: 0.8, nothing: isBlamed ? 0.8 : isCalledInVain ? 0.45 : 0.3 }[own];
  return weight * (isVictim ? 0.35 : blamesOther ? 0.5 : 1) * 0.95 ** hop.distance;
}

/** Whether the errors of a workload name a Service that it calls. */
const blames = (caller: Hop, { target }: Hop, { failures }: Context): boolean =>
  target.kind === 'Service' && hasWord(failures.get(caller)?.text ?? '', target.name);

/** Lists the neighbors of a hop. Services and routes that work are passed through. */
const listWorkloads = (hop: Hop, direction: 'callers' | 'dependencies', context: Context): Hop[] =>
  hop[direction].flatMap((next) => (context.failures.get(next) ? [next] : [next, ...next[direction]]));

/** Says how a hop fails. A missing object, a Service without pods and a workload without replicas fail like pods do. */
export function showsFailure(
  hop: Hop,
  { cluster, knownCause }: Pick<Context, 'cluster' | 'knownCause'>,
): Failure['shows'] {
  const { object, target } = hop;
  if (object === undefined) return cluster.get({ ...target, kind: 'Service' }).is === 'absent' ? 'pods' : 'nothing';
  if (object.kind !== 'Service') {
    // No replicas can be deliberate, unless a rule objects or a Service on the path depends on them.
    const isNeeded =
      (hop.distance === 0 && knownCause !== undefined) || hop.callers.some((caller) => hasNoPods(cluster, caller));
    const isStopped = asRecord(object.spec).replicas === 0 && isNeeded;
    return describeFailure(cluster, object)?.shows ?? (isStopped ? 'pods' : 'nothing');
  }
  return hop.dependencies.length === 0 && hasNoPods(cluster, hop) ? 'pods' : 'nothing';
}

const hasNoPods = (cluster: ClusterState, { object }: Hop): boolean =>
  parseServices(object?.kind === 'Service' ? [object] : []).valid.some((service) => {
    const selected = listServicePods(cluster, service);
    const isExternal = service.spec.type === 'ExternalName';
    return (
      !isExternal && getServiceSelector(service).length > 0 && selected.is === 'found' && !selected.pods.some(isReady)
    );
  });

function listSelectedLabels(cluster: ClusterState, namespaces: ReadonlySet<string | undefined>): Set<string> {
  const specs = [...namespaces].flatMap((namespace) =>
    (['Service', 'NetworkPolicy'] as const).flatMap((kind) => {
      const listed = cluster.list(kind, namespace);
      return listed.is === 'found' ? listed.objects.map(({ spec }) => spec) : [];
    }),
  );
  const listKeys = (value: unknown): string[] =>
    Object.entries(value !== null && typeof value === 'object' ? value : {}).flatMap(([name, inner]) =>
      name === 'selector' || name === 'matchLabels' ? Object.keys(asRecord(inner)) : listKeys(inner),
    );
  return new Set(specs.flatMap(listKeys));
}
