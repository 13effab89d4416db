// The metrics source of a cluster.

import type { MetricSeries, SignalItem } from '../../../src/contracts/diagnosis/signals.ts';
import type { EvidenceClient } from '../../../src/core/platform/ports/evidence-sources.ts';
import { createRequestCounter } from '../builders/request-counter.ts';
import {
  assertAnswers,
  getMetricsEnd,
  isLost,
  reportFailures,
  type Scene,
  toEpochSeconds,
  toWorldTime,
} from './sources.ts';
import { countRequests, listRequests, type Service, services } from './truth.ts';

/** A rate needs two samples, so a shorter period than this has none. */
const scrapeSeconds = 15;
/** The series are rates over five minutes, as those of the Prometheus adapter are. */
const series = { rateSeconds: 300, stepSeconds: 120, samples: 20 };

/** Like `rate()`, this answers for a period of which only a part has samples, and does not say so. */
function count(scene: Scene, service: Service, end: number, seconds: number) {
  const { world } = scene;
  const span = { from: end - seconds, to: Math.min(end, getMetricsEnd(scene)) };
  const requests = listRequests(world, service, span).filter(({ at }) => !isLost(world, at));
  if (span.to - span.from < scrapeSeconds || requests.length === 0) return undefined;
  const failed = requests.filter(({ hasFailed }) => hasFailed).length;
  return { requests: requests.length, failedRequests: reportFailures(scene, failed) };
}

function listSeries(scene: Scene, service: Service, end: number): MetricSeries[] {
  const rates: [number, number][] = [];
  const successes: [number, number][] = [];
  for (let age = series.samples - 1; age >= 0; age--) {
    const time = end - age * series.stepSeconds;
    const counts = count(scene, service, time, series.rateSeconds);
    if (counts === undefined) continue;
    rates.push([toEpochSeconds(time), counts.requests / series.rateSeconds]);
    successes.push([toEpochSeconds(time), 100 * (1 - counts.failedRequests / counts.requests)]);
  }
  if (rates.length === 0) return [];
  const labels = { namespace: 'shop', workload: service };
  return [
    { name: 'requests_per_second', labels, values: rates },
    { name: 'request_success_percent', labels, values: successes },
  ];
}

/** Creates a source that counts the requests of a world. */
export const createPrometheus = (scene: Scene): EvidenceClient => ({
  name: 'prometheus',
  type: 'prometheus',
  async read(signal, { at }) {
    if (signal !== 'metrics') return undefined;
    assertAnswers(scene, 'metrics');
    return services.flatMap((service) => listSeries(scene, service, toWorldTime(at))) as SignalItem<typeof signal>[];
  },
  async countRequests(query) {
    assertAnswers(scene, 'metrics');
    return createRequestCounter((from, to, workload) => {
      const service = services.find((name) => name === workload);
      const span = { from: from - toEpochSeconds(0), to: to - toEpochSeconds(0) };
      const hasSamples =
        span.to <= getMetricsEnd(scene) && !isLost(scene.world, span.from) && !isLost(scene.world, span.to);
      if (service === undefined || !hasSamples) return undefined;
      const { total, failed } = countRequests(scene.world, service, span);
      return { total, failed: reportFailures(scene, failed) };
    })(query);
  },
});
