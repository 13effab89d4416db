// Usage: node test/integration/simulation/long-run.ts [INCIDENTS] [FIRST_SEED]
// Simulates incidents with crashes and every kind of disturbance, on all cores. Prints each seed that breaks an invariant.
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { disturbanceKinds } from './disturbances.ts';
import { type SimulationResult, simulate } from './simulate.ts';

const defaultConfig = fileURLToPath(new URL('../../../layers/default-config', import.meta.url));
/** A new thread for each batch frees the servers that simulated crashes have abandoned. */
const batchSize = 250;

async function runBatch(seeds: readonly number[]): Promise<SimulationResult[]> {
  const worker = new Worker(new URL(import.meta.url), { workerData: seeds });
  const results = await new Promise<SimulationResult[]>((resolve, reject) =>
    worker.once('message', resolve).once('error', reject),
  );
  await worker.terminate();
  return results;
}

async function main(count: number, firstSeed: number): Promise<void> {
  const seeds = Array.from({ length: count }, (_, index) => firstSeed + index);
  const totals = { incidents: 0, failed: 0, healthy: 0, writes: 0, crashes: 0, disturbances: 0 };
  const work = async () => {
    while (seeds.length > 0) {
      for (const result of await runBatch(seeds.splice(0, batchSize))) {
        totals.incidents += 1;
        totals.failed += Number(result.violations.length > 0);
        totals.healthy += Number(result.status === 'recovered' || result.status === 'looks_healthy');
        totals.writes += result.appliedWrites;
        totals.crashes += result.crashes;
        totals.disturbances += result.disturbances.length;
        for (const violation of result.violations) console.log(`seed ${result.seed}: ${violation}`);
      }
      console.log(JSON.stringify(totals));
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  console.log(`${totals.incidents - totals.failed} passed, ${totals.failed} failed`);
  if (totals.failed > 0) process.exitCode = 1;
}

if (isMainThread) await main(Number(process.argv[2] ?? 10_000), Number(process.argv[3] ?? 1));
else {
  const results: SimulationResult[] = [];
  for (const seed of workerData as number[])
    results.push(
      await simulate(seed, {
        scenario: seed % 2 === 1 ? 'demo-memory' : 'demo-leak',
        ...(seed % 3 !== 0 && { lastStep: 'applied' }),
        decision: 'approved',
        crashes: 4,
        disturbances: disturbanceKinds,
        defaultConfig,
      }),
    );
  parentPort?.postMessage(results);
}
