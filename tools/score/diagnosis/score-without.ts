// Measures what each cause adds, by diagnosing the recordings that show it again without it.

import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { suspectChange } from '../../../src/core/diagnosis/causes/changes/suspect-change.ts';
import { causes } from '../../../src/core/diagnosis/causes/registry.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import type { AnalyzedFinding } from '../../../src/core/diagnosis/result.ts';
import type { Symptoms } from '../../../src/core/diagnosis/symptoms.ts';
import { toTargetKey } from '../../../src/core/evidence/format.ts';
import { filterPlannable, suggestFixes } from '../../../src/core/planning/suggestions.ts';
import { maskVariableWords } from '../../../src/core/platform/common/variable-words.ts';
import { loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { formatObservation } from '../../../src/views/diagnosis/observation.ts';
import { formatTable } from '../faults/report.ts';
import type { LoadedRecording } from './score-perturbed.ts';
import { buildAlert } from './score-perturbed.ts';

/** What remains of one finding without its cause. */
export interface Comparison {
  cause: string;
  recording: string;
  hasAlert: boolean;
  sameObject: boolean;
  sameEvidence: boolean;
  /** The ids of the actions that are no longer planned with the same target and values. */
  lostFixes: string[];
  /** The cause that is reported instead. */
  replacement: string;
}

const { guardrails } = loadConfig(undefined);

/**
 * Lists the given causes, or all that can be switched off.
 *
 * @throws Error for an unknown id.
 */
export function selectCauses(wanted: true | string[]): string[] {
  const ids = causes.flatMap(({ id }) => (id === suspectChange.id ? [] : id)).sort();
  const unknown = wanted === true ? undefined : wanted.find((id) => !ids.includes(id));
  if (unknown) throw new Error(`${unknown} cannot be switched off. See docs/reference/causes.md for the ids.`);
  return wanted === true ? ids : wanted;
}

/** Compares the first finding of each of the causes with the diagnosis without it, with and without alerts. */
export function compareWithoutCauses(recording: string, loaded: LoadedRecording, ids: readonly string[]): Comparison[] {
  const { record, symptoms } = loaded;
  const found = symptoms.flatMap((item) => diagnose(record, item).findings);
  return ids.flatMap((cause) => {
    const finding = found.find((item) => item.cause.id === cause);
    if (finding === undefined) return [];
    const all = symptoms.some(({ alerts }) => alerts) ? symptoms : [...symptoms, buildAlert(record, finding)];
    return all.flatMap((item) => {
      const result = compare(record, item, cause);
      return result ? { cause, recording, hasAlert: item.alerts !== undefined, ...result } : [];
    });
  });
}

function compare(record: ClusterStateRecord, symptoms: Symptoms, cause: string) {
  const run = (item: Symptoms) => suggestFixes(diagnose(record, item), record, guardrails);
  const before = run(symptoms).findings.find((finding) => finding.cause.id === cause);
  if (before === undefined) return undefined;
  const { findings, observations = [] } = run({ ...symptoms, disabledCauses: [cause] });
  // A recording can have several faults, so a finding only has to keep its rank.
  const top = findings.slice(0, before.rank);
  const same = top.find(({ object }) => toTargetKey(object) === toTargetKey(before.object));
  const after = same ?? top.at(-1);
  const shown = after?.evidence ?? observations.map((item) => ({ message: formatObservation(item) }));
  // The first line often only gives the state of a pod, so the first log line must remain too.
  const decisive = [before.evidence[0], before.evidence.find(({ ref }) => ref?.type === 'log')];
  const remaining = findings.flatMap(listFixes);
  return {
    sameObject: same !== undefined,
    sameEvidence: decisive.every((line) => !line || shown.some(({ message }) => quotes(message, line.message))),
    lostFixes: listFixes(before).flatMap(({ id, key }) => (remaining.some((fix) => fix.key === key) ? [] : id)),
    replacement: after?.cause.id ?? 'nothing',
  };
}

const listFixes = ({ actions, object }: AnalyzedFinding) =>
  filterPlannable(actions).map(({ id, params, target = object }) => ({
    id,
    key: JSON.stringify([id, toTargetKey(target), params]),
  }));

/** Stages add their own few words to a line, and may quote another occurrence of it. */
const minSharedWords = 0.8;

function quotes(text: string, line: string): boolean {
  const toWords = (value: string): string[] => maskVariableWords(value.toLowerCase()).match(/\p{L}{2,}/gu) ?? [];
  const [present, wanted] = [new Set(toWords(text)), toWords(line)];
  return wanted.filter((word) => present.has(word)).length >= minSharedWords * wanted.length;
}

const isKept = ({ sameObject, sameEvidence, lostFixes }: Comparison): boolean =>
  sameObject && sameEvidence && lostFixes.length === 0;

/**
 * Formats one row for each cause.
 *
 * @param isListed - Whether to list what a recording loses.
 */
export function formatComparisons(
  ids: readonly string[],
  comparisons: readonly Comparison[],
  isListed: (recording: string) => boolean,
): string {
  const byCause = Map.groupBy(comparisons, ({ cause }) => cause);
  const rows = ids.flatMap((id) => {
    const all = byCause.get(id) ?? [];
    if (all.length === 0) return [];
    const [plain, alerted] = [all.filter(({ hasAlert }) => !hasAlert), all.filter(({ hasAlert }) => hasAlert)];
    const count = (test: (item: Comparison) => boolean) =>
      [plain, alerted].map((runs) => runs.filter(test).length).join(' / ');
    return [
      [
        id,
        count(() => true),
        count(({ sameObject }) => sameObject),
        count(({ sameEvidence }) => sameEvidence),
        count(({ lostFixes }) => lostFixes.length > 0),
        all.every(isKept) ? 'yes' : alerted.length > 0 && alerted.every(isKept) ? 'with an alert' : '',
        [...new Set(all.map(({ replacement }) => replacement))].join(', '),
      ],
    ];
  });
  const losses = comparisons
    .filter((item) => !isKept(item) && isListed(item.recording))
    .map(({ cause, recording, hasAlert, sameObject, sameEvidence, lostFixes }) => {
      const lost = [!sameObject && 'object', !sameEvidence && 'evidence', ...lostFixes].filter(Boolean);
      return `${cause} in ${recording}${hasAlert ? ' with an alert' : ''} loses: ${lost.join(', ')}`;
    });
  const header = [
    'Cause',
    'Recordings',
    'Same object',
    'Same evidence',
    'Fixes lost',
    'Candidate for deletion',
    'Instead',
  ];
  const unseen = ids.filter((id) => !byCause.has(id));
  return [
    'Counts are without / with an alert.',
    formatTable([header, ...rows]),
    ...(losses.length > 0 ? [losses.sort().join('\n')] : []),
    `No recording shows ${unseen.length} causes: ${unseen.join(', ')}`,
  ].join('\n\n');
}
