import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { systemClock } from '../src/adapters/shared/system-clock.ts';
import type { Service } from '../src/contracts/probes/manifest.ts';
import { runProbes } from '../src/core/probes/run-probes.ts';
import { openSettings } from '../src/runtime/local/probes/offline.ts';
import { createProbePorts } from '../src/runtime/local/probes/ports.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { readPeakMegabytes } from './support/peak-memory.ts';

const serviceCount = 500;
const runs = 5;
const hungTimeoutMs = 2000;

/** Measures HTTP probes with and without a service that hangs. A child process keeps other benchmarks out of the peak memory. */
export async function benchmarkProbes(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const output = execFileSync(process.execPath, [import.meta.filename], { encoding: 'utf8' });
  const { samples, megabytes }: Awaited<ReturnType<typeof measure>> = JSON.parse(output);
  return [
    createMeasurement({
      id: 'probes-http',
      description: `${serviceCount} HTTP probes`,
      unit: 'ms',
      values: samples.map(({ probed }) => probed),
      load,
    }),
    createMeasurement({
      id: 'probes-hung',
      description: 'the same with a service whose five probes hang',
      unit: 'ms',
      values: samples.map(({ hung }) => hung),
      baseline: {
        description: 'without it, plus one timeout',
        values: samples.map(({ probed }) => probed + hungTimeoutMs),
      },
      target: { maxRatio: 1 },
      load,
    }),
    createMeasurement({
      id: 'probes-memory',
      description: 'peak memory of the first run, including the target server',
      unit: 'MB',
      values: [megabytes],
      target: { max: 300 },
      load,
    }),
  ];
}

async function time(run: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await run();
  return performance.now() - start;
}

async function measure() {
  const server = createServer((request, response) => request.url === '/hung' || response.end('ok'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { settings } = openSettings({ data: '/nonexistent' });
  const ports = { clock: systemClock, settings, ...createProbePorts({ variables: {} }) };
  const healthy = Array.from({ length: serviceCount }, (_, index) => ({
    name: `web-${index}`,
    url: `${origin}/${index}`,
  }));
  const hung = {
    name: 'hung',
    probes: Array(5).fill({ type: 'http', url: `${origin}/hung`, timeoutSeconds: hungTimeoutMs / 1000 }),
  };
  async function probe(services: Service[]) {
    const { report } = await runProbes(ports, { tenant: 'bench', id: 'bench', manifest: { name: 'bench', services } });
    if (report.summary.healthy !== serviceCount)
      throw new Error(`only ${report.summary.healthy} services were healthy`);
  }
  await probe(healthy);
  const megabytes = readPeakMegabytes();
  const samples = [];
  for (let run = 0; run < runs; run++)
    samples.push({
      probed: await time(() => probe(healthy)),
      hung: await time(() => probe([...healthy.slice(0, serviceCount / 2), hung, ...healthy.slice(serviceCount / 2)])),
    });
  server.close().closeAllConnections();
  return { samples, megabytes };
}

if (import.meta.main) process.stdout.write(JSON.stringify(await measure()));
