import type { Assessment, RecoveryEvidence, VerificationView } from '../../contracts/remediation/verification.ts';
import type { ReplayedVerdict } from '../../runtime/local/incident-snapshot.ts';
import { verdictLabels } from '../../views/incidents/lifecycle.ts';
import { listMeasurementRows, maxSummaryRows } from '../../views/remediation/measurement-rows.ts';
import { type Block, type FormatOptions, joinBlocks, toBlocks } from './screen.ts';

/**
 * Formats what was measured before and after a fix. Unless `verbose` is set, only the first rows are listed.
 *
 * @param said - The sentences that the screen already has.
 */
export function listMeasurementBlocks(
  evidence: (RecoveryEvidence & Assessment & Pick<VerificationView, 'isRollback'>) | undefined,
  options: FormatOptions,
  said: readonly string[] = [],
): Block[] {
  const rows = evidence ? listMeasurementRows(evidence) : [];
  const shown = options.verbose ? rows : rows.slice(0, maxSummaryRows);
  const lines = shown.map(
    ({ name, mark, before, after }) => `${name}${mark ? ` (${mark})` : ''}: ${before.text} → ${after.text}`,
  );
  if (rows.length > shown.length) lines.push(`(${rows.length - shown.length} more with --verbose)`);
  // The overview explains any other verdict, and a recovery only while the incident has that status.
  if (evidence?.verdict === 'recovered' && !said.includes(evidence.message)) lines.push(evidence.message);
  return toBlocks(evidence?.isRollback ? 'Rollback' : 'Measured', lines, options);
}

/** Formats the verdict that the measurements in an export give now, next to the one that was recorded. */
export function formatReplayedVerdict({ recorded, replayed }: ReplayedVerdict, options: FormatOptions): string {
  const isRepeated = recorded.verdict === 'recovered' && replayed.message === recorded.message;
  return joinBlocks([
    ...toBlocks('Fix', [recorded.title], options),
    ...toBlocks('Recorded', [formatVerdict(recorded)], options),
    ...toBlocks('Replayed', [formatVerdict(replayed), ...(isRepeated ? [] : [replayed.message])], options),
    ...listMeasurementBlocks(recorded, options),
  ]);
}

const formatVerdict = ({ verdict, reason }: Assessment): string =>
  `${verdictLabels[verdict].name}${reason ? ` (${reason.replace('_', ' ')})` : ''}`;
