// Usage: npm run score -- verification [--seed N] [--count N] [--show INDEX]
import { setImmediate } from 'node:timers/promises';
import { inspect } from 'node:util';
import { Command, InvalidArgumentError } from 'commander';
import { mendgate } from '../../../test/support/worlds/driver.ts';
import { listMissedTargets, type Result, scoreWorld, summarizeWorlds } from '../../../test/support/worlds/rates.ts';
import { toWorldTime } from '../../../test/support/worlds/sources.ts';
import { generateWorld } from '../../../test/support/worlds/world.ts';
import { formatShare } from '../verification.ts';

function parseWholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('It must be a whole number.');
  return Number(text);
}

/** Formats a value with its instants as seconds after the fix, like the times of a world. */
const format = (value: unknown): string =>
  inspect(value, { depth: null, maxArrayLength: null, breakLength: 160 }).replace(
    /'(\d{4}-[\d-]+T[\d:.]+Z)'/g,
    (_, at) => String(toWorldTime(at)),
  );

async function showWorld(seed: number, index: number): Promise<void> {
  const { world, answers } = await scoreWorld(generateWorld(seed, index), mendgate);
  console.log(format(world));
  for (const { at, verdict, action, message } of answers) console.log(`${at} s: ${verdict} (${action}) ${message}`);
  console.log(format(answers.at(-1)?.record));
}

/** Prints each world whose verdict is wrong, and then the rates. */
async function scoreWorlds(seed: number, count: number): Promise<void> {
  const interruption = new AbortController();
  process.once('SIGINT', () => interruption.abort());
  const results: Result[] = [];
  for (let index = 0; index < count && !interruption.signal.aborted; index++) {
    // A world does no I/O, so without this no signal would be handled.
    await setImmediate();
    const { answers, ...result } = await scoreWorld(generateWorld(seed, index), mendgate);
    results.push(result);
    if (result.isWrong) console.log(`World ${index} (${result.kind}): ${result.verdict}. ${answers.at(-1)?.message}`);
  }
  const summary = summarizeWorlds(results);
  const rows = Object.entries(summary).map(([traffic, { useless, otherWrong, harmful, right, measured }]) => [
    traffic,
    {
      'useless: Recovered': formatShare(useless.recovered, useless.total),
      'useless: Looks healthy': formatShare(useless.looksHealthy, useless.total),
      'other wrong: Recovered': formatShare(otherWrong.recovered, otherWrong.total),
      'harmful: undone': formatShare(harmful.undone, harmful.total),
      'right, measured: Recovered': formatShare(measured.recovered, measured.total),
      'median seconds': measured.medianSeconds,
      'right: Still failing or Worse': formatShare(right.failed, right.total),
      'right: undone': right.undone,
    },
  ]);
  console.table(Object.fromEntries(rows));
  const missed = listMissedTargets(summary);
  console.log(missed.join('\n') || `The ${results.length} worlds of seed ${seed} meet every target.`);
  if (missed.length > 0) process.exitCode = 1;
}

const { seed, count, show } = new Command('npm run score -- verification')
  .description('Measures how often verification is wrong in generated worlds whose requests fail at random.')
  .option('--seed <number>', 'selects the worlds', parseWholeNumber, 1)
  .option('--count <number>', 'how many worlds to run', parseWholeNumber, 1000)
  .option('--show <index>', 'prints one world with its checks and measurements', parseWholeNumber)
  .parse()
  .opts<{ seed: number; count: number; show?: number }>();
await (show === undefined ? scoreWorlds(seed, count) : showWorld(seed, show));
