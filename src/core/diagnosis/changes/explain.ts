import { describeFieldDiff } from '../../../contracts/changes/change.ts';
import { likelySuspect, type Suspect } from '../../../contracts/changes/suspect.ts';
import { Json } from '../../../contracts/common/json.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { findTarget } from '../../actions/edit.ts';
import { suspectChange } from '../../causes/changes/suspect-change.ts';
import { listDerivableActions } from '../../causes/derive.ts';
import { getCause, isSymptom } from '../../causes/registry.ts';
import { findDependencyPath, type Hop } from '../../model/dependencies/dependency-path.ts';
import { type Evidence, formatObjectRef, toTarget } from '../../model/finding.ts';
import { toTargetKey } from '../../model/format.ts';
import type { ClusterState } from '../../model/types.ts';
import { isWorkloadKind } from '../../model/workloads/kinds.ts';
import type { Ranking } from '../rank/rank.ts';
import { listDifferences } from './differences.ts';
import { describeFailure, hasStarted } from './failures.ts';
import { type Clues, type RankedChange, rankChanges, showsFailure } from './rank-changes.ts';
import { compareWithPeers } from './siblings.ts';

const maxSuspects = 3;
/** A less likely change is not worth an attempt. */
const minConfidence = { unknownCause: 0.12, knownCause: 0.25 };
/** Keeps a finding well within the size limit of a stored item. */
const maxSuspectLength = 24_000;
/** A change is never proven by timing alone. */
const maxConfidence = 0.9;
/** The approver is told no time that is less certain than this. */
const maxUncertainSeconds = 300;
/** Findings after these are not examined, which bounds the work when a whole cluster fails. */
const maxFindings = 200;

/** The changes that may explain a failure, most likely first. */
interface Explanation {
  changes: [RankedChange, ...RankedChange[]];
  /** The parts of the path that show the failure. */
  failing: Hop[];
}

function explain(
  cluster: ClusterState,
  starts: readonly (KubeObject | Target)[],
  clues: Clues,
): Explanation | undefined {
  // Pods that never start have called nothing.
  const isFollowed = (object: KubeObject) => hasStarted(describeFailure(cluster, object));
  const path = findDependencyPath(cluster, starts, isFollowed);
  const least = minConfidence[clues.knownCause ? 'knownCause' : 'unknownCause'];
  const [first, ...rest] = rankChanges(cluster, path, clues).filter(({ confidence }) => confidence >= least);
  if (first === undefined) return undefined;
  const failing = [...path.values()].filter((hop) => showsFailure(hop, { ...clues, cluster }) !== 'nothing');
  return { changes: [first, ...rest.slice(0, maxSuspects - 1)], failing };
}

/**
 * Adds to each finding the changes that may have caused it. Symptoms that have no fix of their own become one finding
 * on the changed object. A rule's cause keeps its finding, so that it explains why the change broke something.
 */
export function blameChanges(cluster: ClusterState, ranking: Ranking): Ranking {
  const items = ranking.analyses.map((analysis, index) => {
    const found = index < maxFindings ? explainFinding(cluster, analysis) : undefined;
    const [top] = found?.changes ?? [];
    const blamed = top !== undefined && top.confidence >= likelySuspect ? top.difference : undefined;
    return { analysis, found, blamed, yields: blamed !== undefined && yieldsToChange(analysis) };
  });
  const groups = Map.groupBy(items, (item) =>
    item.yields ? (items.find(({ blamed, yields }) => blamed === item.blamed && !yields) ?? item.blamed) : item,
  );
  const result: Ranking = { ...ranking, analyses: [], affected: new Map(), dependents: new Map() };
  for (const members of groups.values()) {
    const main = members.find(({ yields }) => !yields) ?? members[0];
    if (main === undefined) continue;
    const { analysis, found, yields } = main;
    const finding =
      found === undefined
        ? addComparison(cluster, analysis)
        : (yields ? toFinding : addSuspects)(cluster, found, analysis);
    const victims = members.flatMap((item) => [
      ...(item.yields ? [item.analysis.object] : []),
      ...(ranking.affected.get(item.analysis) ?? []),
    ]);
    result.analyses.push(finding);
    result.affected.set(finding, listOthers(victims, finding));
    result.dependents.set(
      finding,
      members.flatMap((item) => ranking.dependents.get(item.analysis) ?? []),
    );
  }
  return result;
}

/** Whether a finding only restates a failure, or guesses that a restart helps, so that a likely change replaces it. */
export const yieldsToChange = (analysis: AnalysisResult): boolean =>
  getCause(analysis.analyzer)?.yieldsToChanges ??
  (isSymptom(analysis) && listDerivableActions(analysis.analyzer).length === 0);

function addComparison(cluster: ClusterState, analysis: AnalysisResult): AnalysisResult {
  const found = isSymptom(analysis) ? findTarget({ cluster, target: analysis.object }) : undefined;
  const evidence = found && 'object' in found ? compareWithPeers(cluster, found.object) : [];
  return evidence.length === 0 ? analysis : { ...analysis, evidence: [...analysis.evidence, ...evidence] };
}

/** Lists distinct objects, apart from that of the finding. */
function listOthers(targets: readonly Target[], { object }: AnalysisResult): Target[] {
  const distinct = new Map(targets.map(({ container: _, ...target }) => [toTargetKey(target), target]));
  distinct.delete(toTargetKey(object));
  return [...distinct.values()];
}

function explainFinding(cluster: ClusterState, analysis: AnalysisResult): Explanation | undefined {
  const target = toTarget({ namespace: undefined, ...analysis.object });
  const found = findTarget({ cluster, target });
  // Evidence from a revision lists changes, which would then seem to be mentioned.
  const text = analysis.evidence.map(({ from, message }) => (from.startsWith('replicaset/') ? '' : message)).join('\n');
  const explanation = explain(cluster, ['object' in found ? found.object : target], {
    text,
    knownCause: classifyCause(analysis),
  });
  // Errors in the log of a ready workload may be noise that has always been there.
  return explanation && (explanation.failing.length > 0 || !(isSymptom(analysis) || isWorkloadKind(target.kind)))
    ? explanation
    : undefined;
}

/** Says whether a finding names a cause, and whether a release can bring it. */
export function classifyCause(analysis: AnalysisResult): Clues['knownCause'] {
  if (isSymptom(analysis)) return undefined;
  const canComeFromRelease =
    getCause(analysis.analyzer)?.canComeFromRelease?.(analysis) ??
    listDerivableActions(analysis.analyzer).includes('workload.roll-back');
  return canComeFromRelease ? 'release' : 'elsewhere';
}

/** What an alert says about a failure. */
export interface AlertClues extends Omit<Clues, 'text'> {
  /** Whether it is severe enough to undo a change for, even if nothing in the cluster shows a failure. */
  isSevere: boolean;
  /** What it is about, which may no longer exist. */
  resources: readonly Resource[];
}

/** An alert alone is weaker evidence than errors are: it may be a false alarm, or about something outside the cluster. */
const unconfirmedFactor = 0.6;

/**
 * Looks for a change that explains an alert on some objects.
 *
 * @returns The finding, the objects that must recover, and the lines of its evidence that describe the changes.
 */
export function explainAlert(cluster: ClusterState, objects: readonly KubeObject[], clues: AlertClues) {
  const found = explain(cluster, [...objects, ...listDeleted(cluster, clues.resources, objects)], {
    ...clues,
    text: '',
  });
  if (found === undefined) return undefined;
  const affected = [
    ...objects.map(toTarget),
    ...found.failing.flatMap(({ object }) => (object ? toTarget(object) : [])),
  ];
  const analysis = toFinding(cluster, found);
  const result = { analysis, affected: listOthers(affected, analysis), changes: describeChanges(found) };
  if (found.failing.length > 0) return result;
  const discount = <T extends { confidence: number }>(item: T): T => ({
    ...item,
    confidence: Math.floor(item.confidence * unconfirmedFactor * 100) / 100,
  });
  const message = 'no pod, Service or log on the way shows a failure, so only the alert points to this change';
  return {
    ...result,
    analysis: {
      ...discount(analysis),
      evidence: [...analysis.evidence, { from: 'alert', message }],
      suspects: clues.isSevere ? analysis.suspects?.map(discount) : undefined,
    },
  };
}

/** Lists the deleted objects that resources stand for. An alert may name a workload or application without its kind. */
function listDeleted(cluster: ClusterState, resources: readonly Resource[], found: readonly KubeObject[]): Target[] {
  return resources.flatMap(({ kind, name, namespace = found[0]?.metadata.namespace }) => {
    const deleted = listDifferences(cluster, namespace)
      .flatMap(({ type, target }) => (type === 'deleted' ? target : []))
      .filter((target) => target.name === name && listAlertKinds(target.kind).includes(kind))
      .filter((target) => namespace === undefined || target.namespace === namespace);
    return new Set(deleted.map((target) => target.namespace)).size === 1 ? deleted : [];
  });
}

const listAlertKinds = (kind: string): string[] =>
  isWorkloadKind(kind) ? [kind, 'Workload', 'Application'] : kind === 'Service' ? [kind, 'Application'] : [kind];

function toFinding(cluster: ClusterState, explanation: Explanation, symptom?: AnalysisResult): AnalysisResult {
  const [{ difference, confidence }] = explanation.changes;
  const { id, version, title } = suspectChange;
  const failing = explanation.failing.filter(
    ({ object }) => object && describeFailure(cluster, object)?.shows === 'pods',
  );
  const changes = describeChanges(explanation);
  const errors = explanation.failing
    .toReversed()
    .flatMap(({ object }) => (object && describeFailure(cluster, object)?.evidence) ?? []);
  return {
    analyzer: id,
    version,
    object: difference.target,
    cause: { id, title },
    confidence: Math.min(maxConfidence, confidence),
    evidence: [...changes.slice(0, 1), ...(symptom?.evidence ?? errors.slice(0, 3)), ...changes.slice(1)],
    facts: { failing: Json.parse(failing.map(({ target }) => target)) },
    recommendations: [
      { id: 'escalate', message: 'Ask its author whether the change was intended, and undo it if not' },
    ],
    failureStats: symptom?.failureStats ?? { restarts: 0, longestGapSeconds: 0 },
    suspects: listSuspects(cluster, explanation),
  };
}

const addSuspects = (cluster: ClusterState, explanation: Explanation, analysis: AnalysisResult): AnalysisResult => ({
  ...analysis,
  evidence: [...analysis.evidence, ...describeChanges(explanation)],
  suspects: listSuspects(cluster, explanation),
});

/** If undoing the likely fields of the first change does not help, the last attempt undoes all of it. */
function listSuspects(cluster: ClusterState, { changes }: Explanation): Suspect[] {
  const [first] = changes;
  const whole = { ...first, fields: [...first.fields, ...first.otherFields], confidence: first.confidence / 2 };
  // Undoing a less likely change instead of a large one would only mislead the approver.
  if (isTooLarge(first)) return [];
  return [...changes, ...(first.otherFields.length > 0 ? [whole] : [])]
    .filter((change) => !isTooLarge(change))
    .map(({ difference: { target, at, notBefore, by, manifest }, fields, confidence }): Suspect => {
      const unproven = listDifferences(cluster, target.namespace)
        .filter((item) => item.hasWorked === false && toTargetKey(item.target) === toTargetKey(target))
        .flatMap((item) => item.fields);
      return {
        object: target,
        confidence: Math.min(maxConfidence, confidence),
        ...(secondsBetween(notBefore ?? at, at) <= maxUncertainSeconds && { at }),
        ...(by !== undefined && { by }),
        ...(fields.length > 0 ? { fields } : manifest && { manifest }),
        ...(unproven.length > 0 && unproven.every((field) => fields.includes(field)) && { isWholeRelease: true }),
      };
    });
}

const isTooLarge = ({ fields, difference }: RankedChange): boolean =>
  JSON.stringify(fields.length > 0 ? fields : (difference.manifest ?? {})).length > maxSuspectLength;

const maxFields = 4;

function describeChanges({ changes }: Explanation): Evidence[] {
  return changes.map((change, index) => {
    const { difference, fields, mention, onset, confidence } = change;
    const { target, type, at, notBefore, by, revision } = difference;
    const more = fields.length > maxFields ? [`${fields.length - maxFields} more fields`] : [];
    const what =
      type === 'updated'
        ? [...fields.slice(0, maxFields).map(describeFieldDiff), ...more].join('; ')
        : `${target.kind} ${target.name} was ${type}`;
    const notes = [
      notBefore === undefined ? `at ${at}` : `between ${notBefore} and ${at}`,
      by && `by ${by}`,
      revision,
      describeDelay(notBefore ?? at, onset),
      mention && `errors mention "${mention}"`,
      isTooLarge(change) && 'too large for a plan, so undo it manually',
    ];
    const prefix = index === 0 && confidence >= likelySuspect ? '' : `possibly (${Math.round(confidence * 100)}%): `;
    return {
      from: formatObjectRef({ kind: target.kind, metadata: target }),
      message: `${prefix}${what} (${notes.filter(Boolean).join(', ')})`,
    };
  });
}

function describeDelay(at: Instant, onset: Instant | undefined): string | undefined {
  const seconds = onset && Math.round(secondsBetween(at, onset));
  if (typeof seconds !== 'number' || seconds < 0 || seconds > 86_400) return undefined;
  return `at most ${seconds < 120 ? `${seconds + 1} s` : `${Math.ceil(seconds / 60)} min`} before the failure began`;
}
