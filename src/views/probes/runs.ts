import type { ProbeRunRecord } from '../../contracts/probes/schedule.ts';

/** Formats the schedule of a manifest. */
export const formatSchedule = (intervalMinutes: number | null): string =>
  intervalMinutes === null ? 'on request' : `every ${intervalMinutes} min`;

/** Formats why a run took place. */
export const formatRunKind = ({ baseReport, requestedBy }: ProbeRunRecord): string =>
  requestedBy === undefined ? 'scheduled' : `${baseReport ? 'enhanced' : 'basic'}, by ${requestedBy}`;

/** Explains why a run has no report. */
export function explainMissingReport({ status, error }: ProbeRunRecord): string {
  if (status === 'pending') return 'The run has not finished';
  return error === undefined
    ? 'The run found the same as the one before it, so its report was not kept'
    : `The run failed: ${error}`;
}
