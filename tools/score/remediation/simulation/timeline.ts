/** The real times of a scenario (epoch milliseconds) and the simulated times they map to. */
export interface Timeline {
  installedAt: number;
  injectedAt: number;
  observedAt: number;
  /** The simulated observation time. */
  at: number;
  minutes: number;
}

const dayMs = 86_400_000;
/** Subtracted from timestamps that a scenario writes, to distinguish them from those the control plane writes. */
export const backdateOffsetMs = 3650 * dayMs;

/**
 * Returns a function that maps real time to simulated time. Installation moves to nine days before the observation and
 * fault injection to `minutes` before it. Backdated timestamps keep their intended age.
 */
export const createTimeMapper =
  ({ installedAt, injectedAt, observedAt, at, minutes }: Timeline) =>
  (real: number): number => {
    if (real < installedAt - backdateOffsetMs / 2) return at - (observedAt - backdateOffsetMs - real);
    if (real < installedAt) return at - 9 * dayMs;
    if (real < injectedAt) return at - 9 * dayMs + (real - installedAt);
    return Math.min(at, at - minutes * 60_000 + (real - injectedAt));
  };

const timestampPattern = /(?<=")20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z(?=")/g;
/** Maps every timestamp in JSON text, keeping its second or microsecond format. */
export function rewriteTimestamps(text: string, mapTime: (real: number) => number): string {
  return text.replace(timestampPattern, (timestamp, fraction: string | undefined) => {
    const iso = new Date(mapTime(Date.parse(timestamp))).toISOString();
    return fraction === undefined ? `${iso.slice(0, 19)}Z` : `${iso.slice(0, 23)}000Z`;
  });
}
