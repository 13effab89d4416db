import { expect, test } from 'vitest';
import { writeFastConfig } from '../../support/process/fast-config.ts';
import { createSeededRandom } from '../../support/random.ts';
import { type DemoResult, runDemo } from './run-demo.ts';

/** Set CRASH_KILLS for more kills, and CRASH_SEED for different timings. */
const kills = Number(process.env.CRASH_KILLS ?? 5);
const seed = Number(process.env.CRASH_SEED ?? 1);
const concurrency = 5;

test(`recovers with one patch and a valid audit log after SIGKILL at ${kills} random points`, {
  timeout: 60_000 + kills * 60_000,
}, async () => {
  const config = writeFastConfig();
  const baseline = await runDemo(config, undefined);
  expect(baseline).toMatchObject({ incidents: [{ status: 'recovered' }], applied: 1, auditExit: 0 });

  // Spread the kills over the duration of the baseline run, including startup.
  const random = createSeededRandom(seed);
  const points = Array.from({ length: kills }, () => random.next() * baseline.durationMs);
  const results: DemoResult[] = [];
  const worker = async () => {
    for (let point = points.pop(); point !== undefined; point = points.pop())
      results.push(await runDemo(config, point));
  };
  // Runs are mostly idle, so run several at once in separate directories.
  await Promise.all(Array.from({ length: Math.min(kills, concurrency) }, worker));
  expect(results).toHaveLength(kills);
  const failures = results.filter(
    (result) =>
      result.incidents.length !== 1 ||
      result.incidents[0]?.status !== 'recovered' ||
      result.applied !== 1 ||
      result.auditExit !== 0,
  );
  expect(failures).toEqual([]);
});
