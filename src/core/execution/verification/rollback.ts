// A rollback or an undo is measured as a fix is, and gets a verdict of its own.

import type { Instant } from '../../../contracts/common/time.ts';
import { haveSymptomsEnded, type Verification } from '../../../contracts/remediation/verification.ts';
import { postponeStart } from './earlier-baseline.ts';
import { createVerification } from './measure.ts';
import { isBad, isConclusive, selectBefore, selectSince } from './timeline.ts';

/**
 * Starts the verification of a rollback. What was measured of the fix is the state just before it, so the rollback does
 * not wait for any source. An indicator that was not measured since, as after a failed step, keeps its baseline.
 */
export function startRollbackVerification(fix: Verification, startedAt: Instant): Verification {
  const { settings, baseline, workloads } = fix;
  const indicators = fix.indicators.map((indicator) => {
    const sinceFix = selectSince(indicator.measurements, fix.rollout.effectAt ?? 0);
    return sinceFix.some(isConclusive) ? { ...indicator, measurements: sinceFix } : indicator;
  });
  const empty = createVerification(settings, fix.startedAt);
  return postponeStart({ ...empty, isRollback: true, baseline, workloads, indicators }, startedAt);
}

/**
 * Says whether a rollback or an undo has restored the service.
 *
 * @param fix - The verification of the fix that it took back.
 * @param canQuote - Whether the text may include the measurements, which can quote logs.
 */
export function describeRollbackResult(
  { verdict, message, indicators }: Verification,
  fix: Verification | undefined,
  canQuote = true,
): string {
  if (verdict === 'recovered') return 'That restored the service.';
  if (verdict === 'looks_healthy') return 'The service looks healthy since then.';
  const details = canQuote && verdict !== 'pending' ? ` ${message}` : '';
  if (verdict !== 'still_failing' && verdict !== 'worse')
    return `Whether that restored the service is not known.${details}`;
  if ((fix !== undefined && haveSymptomsEnded(fix)) || wasWorking(indicators))
    return `${verdict === 'worse' ? 'That made things worse. ' : ''}The service is failing again without the fix.`;
  if (verdict === 'worse') return 'That made things worse.';
  const hadFault = fix?.indicators.some(
    ({ relation, measurements }) => relation === 'affected' && selectBefore(measurements).some(isBad),
  );
  // The measurements of a fault that was known would only repeat the cause.
  return hadFault
    ? 'That did not restore the service, which already failed before the fix.'
    : `That did not restore the service.${details}`;
}

/** Whether everything that was measured of the service was good just before a change. */
function wasWorking(indicators: Verification['indicators']): boolean {
  const latest = indicators
    .filter(({ relation, kind }) => relation === 'affected' && kind !== 'alert')
    .flatMap(({ measurements }) => selectBefore(measurements).findLast(isConclusive) ?? []);
  return latest.length > 0 && !latest.some(isBad);
}
