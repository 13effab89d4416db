import { onTestFinished } from 'vitest';
import { startPrometheusWithSamples } from './servers.ts';

/** Queries for a metric that Mendgate does not recognize. */
export const checkoutQueries = {
  totalQuery: 'sum(rate(checkouts_total{app="cart"}[{{.window}}]))',
  errorQuery: 'sum(rate(checkouts_total{app="cart",outcome="lost"}[{{.window}}]))',
};

/** The checkouts of one cluster. Times are seconds from the present. */
export interface Checkouts {
  labels?: string;
  /** The share that is lost in the last ten minutes, and from the present on. None was lost before. */
  lost: [before: number, after: number];
  /** When the samples end. */
  until?: number;
}

/**
 * Starts a Prometheus with four checkouts a second. The pod is replaced at the present, and each of its series begins
 * with its first checkout.
 *
 * @param now - The present, in epoch seconds.
 * @returns Its URL, and a function that stops it early.
 */
export async function startCheckoutPrometheus(
  now: number,
  clusters: readonly Checkouts[],
  others: readonly string[] = [],
) {
  const samples: string[] = [];
  for (const { labels = 'namespace="shop"', lost, until = 1800 } of clusters) {
    const counts = new Map<string, number>();
    for (let time = -4495; time <= until; time += 15) {
      const failed = Math.round(60 * (time < -600 ? 0 : lost[time < 0 ? 0 : 1]));
      for (const [outcome, added] of Object.entries({ lost: failed, paid: 60 - failed })) {
        const series = `checkouts_total{app="cart",pod="cart-${time < 0 ? 0 : 1}",outcome="${outcome}",${labels}}`;
        counts.set(series, (counts.get(series) ?? 0) + added);
        if (counts.get(series)) samples.push(`${series} ${counts.get(series)} ${now + time}`);
      }
    }
  }
  const { host, port, stop } = await startPrometheusWithSamples([...samples, ...others]);
  onTestFinished(stop);
  return { url: `http://${host}:${port}`, stop };
}
