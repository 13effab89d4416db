// Keeps the measurements of a verification within one stored item, however long they go on.
import type { Indicator } from '../../../contracts/remediation/verification.ts';
import { compact } from './timeline.ts';

/** An item may have 300 KB. The rest is for the baseline of up to 500 objects. */
const maxBytes = 200_000;
/** The first of these limits for each indicator that fits is used. */
const levels = [
  { measurements: 80, messageLength: 400 },
  { measurements: 40, messageLength: 160 },
  { measurements: 20, messageLength: 80 },
  { measurements: 8, messageLength: 80 },
  { measurements: 8, messageLength: 0 },
];

/** Merges measurements and shortens their messages until the indicators fit. */
export function limitSize(indicators: readonly Indicator[]): Indicator[] {
  let limited = [...indicators];
  for (const { measurements, messageLength } of levels) {
    limited = limited.map((item) => ({
      ...item,
      measurements: compact(item.measurements, measurements, messageLength),
    }));
    if (new TextEncoder().encode(JSON.stringify(limited)).length <= maxBytes) break;
  }
  return limited;
}
