// Compares the first screen of a recording with those that it gets after something harmless is added.

import { listBlamed, type Suspect } from '../../../src/contracts/changes/suspect.ts';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { CitedLine } from '../../../src/contracts/diagnosis/evidence.ts';
import type { Observation } from '../../../src/contracts/diagnosis/observation.ts';
import { suspectChange } from '../../../src/core/diagnosis/causes/changes/suspect-change.ts';
import { getCategory } from '../../../src/core/diagnosis/causes/registry.ts';
import type { AnalyzedFinding } from '../../../src/core/diagnosis/result.ts';
import type { Symptoms } from '../../../src/core/diagnosis/symptoms.ts';
import { isSameTarget } from '../../../src/core/evidence/format.ts';
import { getClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import { listUndoneChanges } from '../../../src/core/planning/recommendation.ts';
import { loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { getUnexplained, isUnexplained } from '../../../src/views/diagnosis/gaps.ts';
import { showFirstScreen } from '../../../test/support/first-screen.ts';
import { buildAlert, type LoadedRecording } from '../diagnosis/score-perturbed.ts';
import { unrelatedErrors } from './errors.ts';
import { harmlessReleases } from './releases.ts';

const { guardrails } = loadConfig(undefined);
const additions = { ...harmlessReleases, ...unrelatedErrors };

/** The name of something that is added to the evidence. */
export type AdditionName = keyof typeof additions;
/** Everything that can be added to the evidence. */
export const additionNames = Object.keys(additions) as AdditionName[];
/** The seconds between the added releases and the first alert. */
export const releaseLeads = [60, 120, 300, 900];
/** A recording without alerts gets a critical one that began this long ago, which invites blame the most. */
const alertAgeSeconds = 120;

/** A rule that a screen breaks. */
export interface Violation {
  rule: 'evidence' | 'cause' | 'plan' | 'contradiction';
  addition: AdditionName | 'alert' | 'nothing';
  hasAlert: boolean;
  message: string;
}

type Screen = ReturnType<typeof showFirstScreen>;
type Problem = Pick<Violation, 'rule' | 'message'>;

/** Checks a recording as it is, with its own alert, and with each addition. */
export function checkRecording(
  { record, symptoms }: LoadedRecording,
  names: readonly AdditionName[],
  leadSeconds: number,
): Violation[] {
  const plain = showFirstScreen(record, {});
  const [first] = plain.result.findings;
  const recorded = symptoms.find(({ alerts }) => alerts?.length);
  const startedAt = recorded?.alerts?.[0]?.startedAt ?? addSeconds(record.at, -alertAgeSeconds);
  const built =
    first && buildAlert(record, first).alerts?.map((item) => ({ ...item, startedAt, severity: 'critical' as const }));
  const alert = recorded ?? (built && { alerts: built });
  const originals = new Map<Symptoms, Screen>([[{}, plain]]);
  if (alert) originals.set(alert, showFirstScreen(record, alert));
  const failing = new Set([...originals.values()].flatMap(listFailing));
  // An alarm fires many minutes after its metric has moved, and a release in between is never blamed.
  const observations = record.aws ? (plain.result.observations ?? []) : [];
  const onset = observations.flatMap((item) => (item.type === 'signal' && !item.until && item.since) || []).sort()[0];
  const original = { record, failing, releasedAt: addSeconds(onset ?? startedAt, -leadSeconds) };
  const variants = names.map((name) => ({ name, edited: additions[name](original) }));

  return [...originals].flatMap(([given, before]) => {
    const hasAlert = given === alert;
    const label = (addition: Violation['addition'], problems: Problem[]) =>
      problems.map((problem) => ({ ...problem, addition, hasAlert }));
    return [
      ...label('nothing', findContradictions(before, record)),
      ...label('alert', hasAlert ? compareWithAlert(plain, before) : []),
      ...variants.flatMap(({ name, edited }) => {
        const after = showFirstScreen(edited, given);
        const problems = [
          compareEvidence(before, after),
          compareCauses(before, after),
          comparePlans(before.fixes, after.fixes),
          findContradictions(after, edited),
        ];
        return label(name, problems.flat());
      }),
    ];
  });
}

function listFailing({ result: { findings, observations = [], evidenceGaps, starting = [] } }: Screen): string[] {
  const resources = [
    ...findings.flatMap(({ object, affected }) => [object, ...affected]),
    ...observations.map(({ resource }) => resource),
    ...evidenceGaps.filter(isUnexplained).map((gap) => getUnexplained(gap).object),
    ...starting.map(({ object }) => object),
  ];
  return resources.map(({ name }) => name);
}

/** An alert may explain what was unknown, or bring the first plan. It also sets the other faults of a cluster aside. */
function compareWithAlert(before: Screen, after: Screen): Problem[] {
  const [first] = before.result.findings;
  if (first === undefined || !isKnown(first)) return [];
  const hasPlan = first.actions.some(({ executable }) => executable);
  const plans = hasPlan ? comparePlans(before.fixes.slice(0, 1), after.fixes.slice(0, 1)) : [];
  return [...compareEvidence(before, after), ...compareCauses(before, after), ...plans];
}

const isKnown = ({ analysis }: AnalyzedFinding): boolean =>
  analysis.analyzer === suspectChange.id ? listBlamed(analysis).length > 0 : getCategory(analysis) !== 'unknown';

function compareCauses(before: Screen, after: Screen): Problem[] {
  const [first] = before.result.findings;
  const [was, is] = [first, after.result.findings[0]].map((finding) =>
    finding ? `${finding.cause.id} of ${finding.object.kind} ${finding.object.name}` : 'no finding',
  );
  return first && isKnown(first) && was !== is ? [{ rule: 'cause', message: `${was} became ${is}` }] : [];
}

function comparePlans(before: readonly string[], after: readonly string[]): Problem[] {
  const [was, is] = [before, after].map((fixes) => fixes.toSorted().join('; ') || 'no plan');
  return was === is ? [] : [{ rule: 'plan', message: `"${was}" became "${is}"` }];
}

function quoteObservation(item: Observation): string[] {
  if (item.type === 'change') return [];
  return [item.type === 'log' ? item.example : item.type === 'signal' ? item.name : item.message];
}

/**
 * The decisive evidence is the observation in the headline, or else the first fact that the screen quotes for its
 * finding, or else its best observation.
 */
function compareEvidence(before: Screen, after: Screen): Problem[] {
  const { why, evidence } = before.overview;
  const observations = before.result.observations ?? [];
  const headline = observations
    .filter(({ resource }) => why.startsWith(`${resource.name}: `))
    .flatMap(quoteObservation)
    .filter((text) => isShown(text, { text: why }));
  const exhibits = evidence.filter(({ type }) => type !== 'change').map(({ lines, caption }) => lines[0] ?? caption);
  const decisive = [...headline, ...exhibits, ...observations.flatMap(quoteObservation)].find((text) =>
    isShown(text, before),
  );
  return decisive === undefined || isShown(decisive, after)
    ? []
    : [{ rule: 'evidence', message: `lost "${decisive}"` }];
}

/** Another line may say the same with other numbers, about another pod, or cut at another place. */
const minSharedWords = 0.8;

function isShown(text: string, screen: Pick<Screen, 'text'>): boolean {
  const listWords = (line: string): string[] => line.toLowerCase().match(/\b[a-z]{3,}\b/g) ?? [];
  const words = listWords(text);
  return screen.text
    .split('\n')
    .map(listWords)
    .some((line) => words.filter((word) => line.includes(word)).length >= minSharedWords * words.length);
}

const describesSuspect = ({ change }: CitedLine, { object, at }: Suspect): boolean =>
  change !== undefined && isSameTarget(change.object, object) && change.at === at;

/** Finds the recommended fixes that undo only changes that the evidence calls unrelated or unlikely. */
const findContradictions = ({ result }: Screen, record: ClusterStateRecord): Problem[] =>
  result.findings.flatMap(({ analysis, evidence, actions }) =>
    actions
      .filter(({ executable }) => executable)
      .flatMap((fix) => {
        const undone = listUndoneChanges(fix, { analysis, cluster: getClusterState(record), guardrails });
        const blamed = evidence.filter(({ role }) => role === 'suspect');
        const isDoubted =
          undone.length > 0 && !undone.some((suspect) => blamed.some((line) => describesSuspect(line, suspect)));
        return isDoubted
          ? { rule: 'contradiction', message: `"${fix.message}" undoes a change that is not blamed` }
          : [];
      }),
  );
