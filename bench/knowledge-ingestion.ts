import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { spawnNode, waitForExit, withTempDir } from './support/process.ts';
import { launcher } from './support/server.ts';

const logBytes = 200 * 1024 * 1024;
const lastError = 'ledger checksum mismatch';
const reportPeakMemory = `data:text/javascript,${encodeURIComponent(`
  import { readPeakMegabytes } from ${JSON.stringify(import.meta.resolve('./support/peak-memory.ts'))};
  process.on('exit', () => console.error('peak MB', readPeakMegabytes()));`)}`;

/** Spells a number with letters, which log grouping does not treat as a variable. */
const toWord = (value: number): string => String(value).replace(/\d/g, (digit) => 'ghkmnprstv'.charAt(Number(digit)));

/** Every line is unique. A fifth are errors, of 3,000 kinds. */
function formatLine(index: number): string {
  const kind = toWord(1000 + ((index / 5) % 3000));
  const message =
    index % 5 === 0
      ? `ERROR ${kind}Worker cannot read ${kind}Table from ${kind}Store`
      : `INFO GET /api/orders/${index} user=${toWord(index)} status=200`;
  return `${new Date(1.8e12 + index * 10).toISOString()} ${message} request=r${index} duration=${index % 977}ms\n`;
}

function* generateLog(): Generator<string> {
  for (let bytes = 0, line = 0; bytes < logBytes;) {
    const block = Array.from({ length: 1000 }, () => formatLine(line++)).join('');
    bytes += block.length;
    yield block;
  }
  yield `2027-02-01T00:00:00.000Z FATAL ${lastError}\n`;
}

async function runKnowledge(folder: string, ...args: string[]) {
  const child = spawnNode(
    ['--import', reportPeakMemory, launcher, '--data', join(folder, 'data'), 'knowledge', ...args],
    { env: { ...process.env, MENDGATE_EMBEDDINGS: 'off' } },
  );
  const { code, wallMs } = await waitForExit(child, 600_000);
  const { stdout, stderr } = child.output();
  if (code !== 0) throw new Error(`knowledge ${args[0]} exited with ${code}: ${stdout}${stderr}`);
  return { stdout, wallMs, peakMb: Number(/peak MB (\d+)/.exec(stderr)?.[1]) };
}

/** Measures `knowledge add` of a 200 MB log, and checks that search finds its last line. Target: 500 MB. */
export async function benchmarkLogIngestion(): Promise<Measurement> {
  const load = await sampleSystemLoad();
  return withTempDir(async (folder) => {
    const log = join(folder, 'orders.log');
    await pipeline(generateLog(), createWriteStream(log));
    const { peakMb, wallMs } = await runKnowledge(folder, 'add', log);
    if (!(await runKnowledge(folder, 'search', lastError)).stdout.includes(lastError))
      throw new Error('Search did not find the last line of the log');
    return createMeasurement({
      id: 'log-ingestion-memory',
      description: 'Peak memory while keyword-indexing a 200 MB log',
      unit: 'MB',
      values: [peakMb],
      target: { max: 500 },
      load,
      notes: [`took ${Math.round(wallMs / 1000)} s`],
    });
  });
}
