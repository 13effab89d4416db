import { type ChangeView, isMetadata } from '../../../contracts/changes/report.ts';
import { likelySuspect } from '../../../contracts/changes/suspect.ts';
import { copyAsJson, type Json } from '../../../contracts/common/json.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatFieldName } from '../../../views/changes/change.ts';
import { toChangeView } from '../../../views/changes/report.ts';
import { summarizeChange } from '../../../views/changes/sentence.ts';
import { nameResource } from '../../../views/common/resource.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import { suspectChange } from '../causes/changes/suspect-change.ts';
import { minGrades, reachesGrade } from '../causes/confidence.ts';
import { deletedPodFact, hasFixes } from '../causes/derive.ts';
import { getCause } from '../causes/registry.ts';
import type { Graph } from '../graph/graph.ts';
import {
  addDecisions,
  addEvidence,
  type Hypothesis,
  isIndirect,
  isSymptomOnly,
  listOtherTargets,
} from '../hypothesis.ts';
import type { Location } from '../locate.ts';
import { orderHypotheses } from '../rank/order.ts';
import { type Alerting, isLinked } from '../symptoms.ts';
import {
  type Examination,
  examineDependencies,
  examineLocatedFailure,
  examineResult,
  findKnownCause,
} from './examination.ts';
import { fitReleases } from './fit.ts';
import { type WeighedChange, weighChanges } from './weigh.ts';

const maxSuspects = 3;
/** Hypotheses after these are not examined, which bounds the work when a whole cluster fails. */
const maxHypotheses = 200;

/** The changes that may have caused one failure, and what they do to the hypotheses about it. */
interface Blame {
  /** All that were weighed, the most likely first. */
  changes: readonly WeighedChange[];
  /** The most likely one as a finding of its own. Absent if none is worth showing. */
  finding: Hypothesis | undefined;
  /** The hypotheses about the failure, best first. */
  hypotheses: readonly Hypothesis[];
  /** Those that only restate the failure, and that the change replaces. */
  effects: readonly Hypothesis[];
  /** The best of the others, which gets the changes as suspects. Without one, the change is reported itself. */
  cause: Hypothesis | undefined;
}

/**
 * Adds the changes that may have caused each failure. A likely change explains the hypotheses that only restate the
 * failure. If another one remains, the changes become its suspects, so that it says why they broke something and its
 * fixes are tried in turn with the reverts. Otherwise the change is a hypothesis of its own.
 */
export function blameChanges(
  graph: Graph,
  location: Location,
  hypotheses: readonly Hypothesis[],
  alerting: Alerting | undefined,
): Hypothesis[] {
  const blames = findBlames(graph, location, hypotheses, alerting);
  const shown = blames.filter(({ finding }) => finding !== undefined);
  const suspects = selectSuspects(shown);
  const groups = groupByChange(shown);
  return [...new Set([...hypotheses, ...groups.keys()])].map((item) => {
    const blame =
      suspects.get(item) ?? blames.find((other) => other.finding === item || other.hypotheses.includes(item));
    return recordAssessments(addEffects(addSuspects(item, suspects.get(item)), groups.get(item)), blame);
  });
}

/** Looks for changes behind each hypothesis and, if that gives the alerts no likely one, behind the alerts. */
function findBlames(
  graph: Graph,
  location: Location,
  hypotheses: readonly Hypothesis[],
  alerting: Alerting | undefined,
): Blame[] {
  const { linked = [], others = [] } = Object.groupBy(orderHypotheses(hypotheses), (item) =>
    alerting && isLinked(item, alerting.subjects) ? 'linked' : 'others',
  );
  const blames = [...linked, ...others]
    .filter(canHaveSuspects)
    .slice(0, maxHypotheses)
    .flatMap((item) => examineResult(graph, item, linked.includes(item) ? alerting : undefined) ?? [])
    .map((examination) => toBlame(examination));
  if (graph.alarmed) return [...blames, ...blameLocatedFailure(graph, location, hypotheses)];
  if (alerting === undefined || alerting.firing.length === 0 || explainsAlerts(linked, blames)) return blames;
  return [...blames, ...blameDependencies(graph, linked, alerting)];
}

/** Without a hypothesis, a change that is only context is shown among the observations. */
function blameLocatedFailure(graph: Graph, location: Location, hypotheses: readonly Hypothesis[]): Blame[] {
  const examination = examineLocatedFailure(graph, location, hypotheses);
  const blame = examination && toBlame(examination);
  return blame && (blame.hypotheses.length > 0 || blame.changes.some(({ reason }) => reason)) ? [blame] : [];
}

const isDirect = (item: Hypothesis): boolean => !isIndirect(item);

/** Whether a hypothesis that is linked to the alerts is certain, or already has a likely change. */
const explainsAlerts = (linked: readonly Hypothesis[], blames: readonly Blame[]): boolean =>
  linked.filter(isDirect).some(
    (item) =>
      isCertain(item) ||
      blames.some((blame) => isLikely(blame) && blame.hypotheses.includes(item)) ||
      // A crashing workload is often scaled to zero on purpose. Undoing that would only bring the crash back.
      deletedPodFact in item.analysis.facts,
  );

/** Weighs the changes on the whole path of the alerts. */
function blameDependencies(graph: Graph, linked: readonly Hypothesis[], alerting: Alerting): Blame[] {
  const direct = linked.filter(isDirect);
  const hypotheses = direct
    .filter((item) => (canHaveSuspects(item) ? hasFixes(item.analysis) || yieldsToChange(item) : isAwsSymptom(item)))
    .sort((a, b) => Number(hasFixes(b.analysis)) - Number(hasFixes(a.analysis)));
  const examination = examineDependencies(graph, direct, alerting);
  if (examination === undefined) return [];
  const blame = toBlame(examination, hypotheses);
  // An unlikely change is a finding of its own only if there is no other. A fault of a node is the better lead.
  const isShown = isLikely(blame) || linked.length === 0 || (linked.every(isDirect) && blame.cause !== undefined);
  return [isShown ? blame : { ...blame, finding: undefined }];
}

/** A revert needs a known cause that the cluster can confirm before it runs. */
const canHaveSuspects = ({ analysis }: Hypothesis): boolean =>
  getCause(analysis.analyzer) !== undefined && !isAwsResource(analysis.object) && !(deletedPodFact in analysis.facts);

const isCertain = (item: Hypothesis): boolean =>
  !isSymptomOnly(item) && reachesGrade(item.analysis, minGrades.skipsChanges);

const isAwsSymptom = (item: Hypothesis): boolean => isAwsResource(item.analysis.object) && isSymptomOnly(item);

/** A likely change replaces a hypothesis that only restates a failure, or that is inferred from the lack of another cause. */
const yieldsToChange = (item: Hypothesis): boolean =>
  item.category === 'inferred' || (isSymptomOnly(item) && !hasFixes(item.analysis));

const isLikely = ({ finding }: Pick<Blame, 'finding'>): boolean => (finding?.analysis.confidence ?? 0) >= likelySuspect;

const listShown = (changes: readonly WeighedChange[]): WeighedChange[] =>
  changes.filter(({ negligibleFor }) => negligibleFor === undefined).slice(0, maxSuspects);

const getReport = memoizeByObject((weighed: WeighedChange) => weighed.change.report(weighed));

/** @param hypotheses - Those of the examination that a change can replace or be added to. */
function toBlame(examination: Examination, hypotheses = examination.hypotheses): Blame {
  const changes = weighChanges(fitReleases(examination), findKnownCause(examination.hypotheses));
  const [best, ...rest] = listShown(changes);
  if (best === undefined) return { changes, finding: undefined, hypotheses, effects: [], cause: hypotheses[0] };
  const { effects = [], causes = [] } = Object.groupBy(hypotheses, (item) => relate(item, best));
  // What a replaced rule has read says why the change does harm, so it comes before the signs of the failure.
  const replaced = effects.filter(({ category }) => category !== 'inferred' && category !== 'unknown');
  const evidence = [...replaced.flatMap(({ analysis }) => analysis.evidence), ...examination.evidence];
  const finding = toFinding({ ...examination, hypotheses, evidence }, [best, ...rest]);
  return { changes, finding, hypotheses, effects, cause: causes[0] };
}

/**
 * Says what a change makes of a hypothesis. It replaces its `effects`, becomes a suspect of the `causes`, and is reported
 * beside the `others`. A cause that cannot have suspects gives way only to a likely change that can produce it, and not
 * if that would lose the only fix.
 */
function relate(item: Hypothesis, { confidence, change, canProduce }: WeighedChange): 'effects' | 'causes' | 'others' {
  if (confidence < likelySuspect) return 'causes';
  if (yieldsToChange(item)) return 'effects';
  if (canHaveSuspects(item)) return 'causes';
  if (!isSymptomOnly(item) && !canProduce(item.analysis)) return 'others';
  return hasFixes(item.analysis) && change.needsManualUndo ? 'causes' : 'effects';
}

function toFinding(examination: Examination, changes: readonly [WeighedChange, ...WeighedChange[]]): Hypothesis {
  const { evidence, failing, affected, hypotheses } = examination;
  const [best, ...rest] = changes;
  const { confidence } = best;
  const suspects = changes.flatMap((change) => getReport(change).suspects);
  const isBlamed = confidence >= likelySuspect;
  const advice = isBlamed
    ? 'Ask the author of the change whether it was intended, and undo it if not'
    : 'Check the recent changes, and other causes such as load, a dependency or an expired credential';
  const { id, version } = suspectChange;
  const line = describeChange(best);
  const title = getReport(best).title ?? `${nameChange(line.change)} probably caused the failure`;
  const analysis: AnalysisResult = {
    analyzer: id,
    version,
    object: best.change.object,
    cause: {
      id,
      title: isBlamed ? title : 'Cause unknown: no recent change is known to be the cause',
    },
    confidence,
    evidence: [
      line,
      ...new Map(evidence.map((item) => [`${item.from} ${item.message}`, item])).values(),
      ...rest.map(describeChange),
    ],
    facts: { failing: failing.map((resource): Json => copyAsJson(resource)) },
    recommendations: [{ id: 'escalate', message: advice }],
    failureStats: hypotheses[0]?.analysis.failureStats ?? { restarts: 0, longestGapSeconds: 0 },
    suspects,
  };
  const urgency = isBlamed && affected.length > 0 ? 'outage' : undefined;
  return { analysis, affected, urgency, decisions: [{ type: 'from-change' }] };
}

/** More fields are only counted. The list of changes has them all. */
const maxFields = 4;

function describeChange(weighed: WeighedChange): CitedLine & { change: ChangeView } {
  const { confidence, reason, why } = weighed;
  const { object } = weighed.change;
  const { label: from, ref } = isAwsResource(object)
    ? { label: formatAwsRef(object), ref: undefined }
    : citeObject(object);
  const { change, notes } = getReport(weighed);
  const view = toChangeView(change, { maxFields });
  const role = confidence >= likelySuspect ? 'suspect' : reason ? 'weak-suspect' : 'other-change';
  const doubts = { suspect: [], 'weak-suspect': ['it may be unrelated'], 'other-change': [why] };
  const note = [...new Set([...doubts[role], ...notes])].join('; ');
  return {
    from,
    ...(ref && { ref }),
    role,
    message: summarizeChange(view, { values: 'plain' }),
    ...(note && { note }),
    change: view,
  };
}

/** Leaves room for the rest of a title of 80 characters. */
const maxChangeNameLength = 52;

/** Names the changed setting too, if there is only one and it fits. */
function nameChange({ object, type, fields: [field, ...others] }: ChangeView): string {
  if (type === 'created' || type === 'deleted')
    return `The ${type === 'created' ? 'creation' : 'deletion'} of ${nameResource(object)}`;
  const isOnly = field !== undefined && others.every((other) => other.label === field.label || isMetadata(other));
  const withField = `A change to ${field?.label} of ${nameResource(object)}`;
  return isOnly && withField.length <= maxChangeNameLength ? withField : `A change to ${nameResource(object)}`;
}

/** Selects one blame for each cause that no change replaces: a likely one, or else the first. */
function selectSuspects(blames: readonly Blame[]): Map<Hypothesis, Blame> {
  const replaced = new Set(blames.flatMap(({ effects }) => effects));
  const selected = new Map<Hypothesis, Blame>();
  for (const blame of blames) {
    const { cause } = blame;
    if (cause && !replaced.has(cause) && (isLikely(blame) || !selected.has(cause))) selected.set(cause, blame);
  }
  return selected;
}

/** One change is one finding, however many failures lead to it. The key of a group is the hypothesis that reports it. */
function groupByChange(blames: readonly Blame[]): Map<Hypothesis, Blame[]> {
  const reported = blames.filter((item) => isLikely(item) || item.cause === undefined);
  const groups = new Map<Hypothesis, Blame[]>();
  for (const group of Map.groupBy(reported, ({ changes }) => changes[0]?.change.release).values()) {
    const reporter = group.find(({ cause }) => cause !== undefined)?.cause ?? group[0]?.finding;
    if (reporter) groups.set(reporter, [...(groups.get(reporter) ?? []), ...group]);
  }
  return groups;
}

function addSuspects(hypothesis: Hypothesis, blame: Blame | undefined): Hypothesis {
  const suspects = blame?.finding?.analysis.suspects;
  if (blame === undefined || suspects === undefined) return hypothesis;
  const lines = listShown(blame.changes).map(describeChange);
  return { ...hypothesis, analysis: { ...addEvidence(hypothesis.analysis, lines), suspects } };
}

/** Lets the hypothesis that reports a change explain every failure that leads to the change. */
function addEffects(hypothesis: Hypothesis, group: readonly Blame[] | undefined): Hypothesis {
  if (group === undefined) return hypothesis;
  const effects = new Set(group.flatMap((item) => item.effects.map(({ analysis }) => analysis)));
  const failing = group.flatMap(({ finding, cause }) => (cause ? [] : (finding?.affected ?? [])));
  const affected = listOtherTargets([...hypothesis.affected, ...failing], hypothesis.analysis.object);
  return {
    ...hypothesis,
    affected,
    explains: (other) => effects.has(other.analysis) || hypothesis.explains?.(other) === true,
  };
}

const maxAssessments = 8;

const recordAssessments = (hypothesis: Hypothesis, blame: Blame | undefined): Hypothesis =>
  addDecisions(
    hypothesis,
    ...(blame?.changes ?? [])
      .slice(0, maxAssessments)
      .map(({ change: { object, at }, fields: [field], confidence, why }) => ({
        type: 'weighed' as const,
        object,
        field: field && formatFieldName(field.path),
        at,
        confidence,
        why,
      })),
  );
