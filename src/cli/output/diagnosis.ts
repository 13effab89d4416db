import type { Incident } from '../../contracts/incidents/incident.ts';
import { targetsCluster } from '../../contracts/remediation/step.ts';
import type { OfflineDiagnosis, OfflineResult } from '../../runtime/local/offline-diagnosis.ts';
import { sanitizeLine } from '../../text/text.ts';
import { isUnexplained } from '../../views/diagnosis/gaps.ts';
import { formatWithResource } from '../../views/diagnosis/observation.ts';
import { formatEvidenceGaps, formatUnexplained } from './evidence-gaps.ts';
import { formatTarget } from './finding.ts';
import { formatInvestigation } from './investigation.ts';
import { formatProblem } from './problem.ts';
import { type FormatOptions, screenHeight } from './screen.ts';
import { colorize, printStderr, wrap } from './terminal.ts';
import { formatMinute } from './time.ts';

/** The lines for a problem without a plan that is not the worst, so that many fit on a screen. */
const compactHeight = 10;
const minHeight = 30;

/**
 * Formats the result of `diagnose`: each problem with its plans, and then what belongs to none of them.
 *
 * @param command - Decides which hints the text ends with.
 */
export function formatDiagnosis(result: OfflineResult, command: 'diagnose' | 'plan', options: FormatOptions): string {
  const { diagnosis, summary, plans } = result;
  const { observations = [], evidenceGaps, starting = [], missingSignals = [] } = diagnosis;
  const toLines = (text: string) => wrap(sanitizeLine(text), options.width);
  const toParts = (parts: string[][]) =>
    parts.filter((lines) => lines.length > 0).map((lines) => lines.join('\n').trimEnd());
  const header = toParts([
    toLines(summary.headline ?? '').map((line) => colorize('bold', line)),
    formatHealth(diagnosis, options),
  ]);
  const footer = toParts([
    starting.flatMap(({ message }) => toLines(`Still starting: ${message}.`)),
    formatUnexplained(evidenceGaps, options),
    formatObservations(options.verbose ? observations.map(formatWithResource) : summary.seen, options),
    formatEvidenceGaps(evidenceGaps, options),
    missingSignals.flatMap(toLines),
    formatUnrelated(diagnosis),
    diagnosis.investigation ? formatInvestigation(diagnosis.investigation, options) : [],
    listHints(result, command, options)
      .flatMap(toLines)
      .map((line) => colorize('gray', line)),
  ]);
  // An empty line separates the parts. A long footer does not take the room that the worst problem needs.
  const used = [...header, ...footer].reduce((count, part) => count + part.split('\n').length + 1, 0);
  const room = Math.max(screenHeight - used, minHeight);
  const problems = summary.problems.map((problem, index) => {
    const hasPlan = plans.some(({ rank }) => rank === problem.finding.rank);
    return formatProblem(problem, result, index === 0 || hasPlan ? room : compactHeight, options).trimEnd();
  });
  return [...header, ...problems, ...footer].join('\n\n');
}

/** Says what the command has not done, and how to see more. */
function listHints(result: OfflineResult, command: 'diagnose' | 'plan', { verbose }: FormatOptions): string[] {
  const { diagnosis, plans, options } = result;
  const actions = diagnosis.findings.flatMap((finding) => finding.actions);
  const hasFixes = command === 'diagnose' && actions.some(({ executable }) => executable);
  const hasOptions = command === 'plan' && options === undefined && actions.some(({ onRequest }) => onRequest);
  return [
    hasFixes && 'To review the plans, add --plan.',
    plans.length > 0 && 'Nothing was changed. A dry run and an approval need a running server.',
    plans.some(({ cluster, plan }) => cluster === undefined && plan.steps.some(targetsCluster)) &&
      'The commands name no cluster, so check your current kubeconfig context first.',
    hasOptions && 'To see the fixes that Mendgate does not recommend, add --with-options.',
    !verbose && diagnosis.findings.length > 0 && 'To see all details, add --verbose.',
  ].flatMap((hint) => hint || []);
}

/** Formats lines that describe observations under a heading. Returns no lines if there are none. */
export function formatObservations(lines: readonly string[], { width }: FormatOptions): string[] {
  const rows = lines.flatMap((line) =>
    wrap(sanitizeLine(line), width - 5).map((row, index) => `${index === 0 ? '   ' : '     '}${row}`),
  );
  return rows.length === 0 ? [] : [colorize('bold', 'What was seen'), ...rows];
}

function formatHealth(
  { healthy, findings, evidenceGaps, source, omittedKinds = [], starting = [], idle }: OfflineDiagnosis,
  { at, width }: FormatOptions,
): string[] {
  const snapshotNote = source === 'snapshot' ? ` The snapshot is from ${formatMinute(at)}.` : '';
  if (idle || (healthy && starting.length > 0)) return [];
  if (healthy && omittedKinds.length === 0) return [`${colorize('green', 'Healthy')}: no problems found.`];
  if (healthy) {
    const missing = `Not checked (missing from the snapshot): ${omittedKinds.join(', ')}.`;
    return [`${colorize('green', 'Healthy')}: no problems found in this snapshot.`, ...wrap(missing, width)];
  }
  if (findings.length > 0) {
    const count = findings.length === 1 ? '1 problem.' : `${findings.length} problems, worst first.`;
    return wrap(`${count}${snapshotNote}`, width);
  }
  if (evidenceGaps.length === 0 && starting.some(({ unavailable }) => unavailable))
    return wrap('Too early to tell: run the diagnosis again in a few minutes.', width);
  if (evidenceGaps.length === 0) return wrap('An alert is firing, but no cause was found.', width);
  const text = evidenceGaps.some(isUnexplained)
    ? `Found unhealthy resources but could not determine the cause.${snapshotNote}`
    : 'Health unknown: no problems found, but some evidence could not be read.';
  return wrap(text, width);
}

/** Formats the problems that nothing links to the alerts, which does not rule them out. */
export function formatUnrelated({ unrelated }: Pick<Incident, 'unrelated'>): string[] {
  if (unrelated === undefined) return [];
  return [
    colorize('bold', `Unhealthy elsewhere, with no known link to this incident (${unrelated.count})`),
    ...unrelated.examples.map(({ object, cause }) => `  ${sanitizeLine(`${formatTarget(object)}: ${cause.title}`)}`),
  ];
}

/** Prints the warning that follows each saved snapshot. */
export const printSnapshotWarning = (): void =>
  printStderr(
    'Warning: the snapshot contains configuration and logs. Recognized credentials were replaced, but others and personal data may remain. Review it before you share it.',
  );
