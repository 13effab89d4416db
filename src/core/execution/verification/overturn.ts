// A verdict that turns out to be wrong says nothing about the fix, so the fix is then not verified.
import { haveSymptomsEnded, type Verification } from '../../../contracts/remediation/verification.ts';
import { assess } from './assess.ts';
import { listWatchedReaders } from './measure.ts';

/** Takes back a verdict. `cause` is a clause. */
export const overturn = (verification: Verification, cause: string): Verification => ({
  ...verification,
  verdict: 'unverified',
  reason: 'overturned',
  message: `Not verified: ${cause}.`,
  expectedSeconds: undefined,
});

/** Whether the watch of a fix that was still failing shows that the failure has ended. */
export function hasFailureEnded(watch: Verification): boolean {
  const readers = listWatchedReaders(watch);
  const isStale = ({ relation, reader }: Verification['indicators'][number]) =>
    relation !== 'control' && !readers.includes(reader);
  const assessment = assess({ ...watch, indicators: watch.indicators.filter((item) => !isStale(item)) });
  // Only work that succeeds outweighs a failure that the watch does not measure.
  const hasUnwatchedFailure = watch.indicators.some(
    (item) => isStale(item) && item.kind !== 'alert' && item.measurements.at(-1)?.is === 'bad',
  );
  return assessment.verdict === 'recovered' || (haveSymptomsEnded(assessment) && !hasUnwatchedFailure);
}
