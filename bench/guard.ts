import { readFileSync } from 'node:fs';
import { parseSync } from 'libpg-query';
import { forEachChild, parse, type SyntaxNode } from 'unbash';
import { emptyGuardSettings } from '../src/contracts/config/guard.ts';
import { loadCommandGuard } from '../src/core/policy/command-guard/guard.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';

const runs = 9;
const commandsPerRun = 5000;

/** The parser resolves words and substitutions on first access, so a full parse visits every node. */
const visit = (node: SyntaxNode): void => forEachChild(node, visit);

/** Compares the command guard with only parsing the same commands. */
export async function benchmarkGuard(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const guard = await loadCommandGuard(emptyGuardSettings, Number.POSITIVE_INFINITY);
  const lines = readFileSync(new URL('../test/fixtures/guard/allow.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n');
  const parsers = { bash: (command: string) => visit(parse(command)), postgres: parseSync };
  return Object.entries(parsers).map(([shell, parseOnly]) => {
    // Database clients are left out, because the baseline would not parse their SQL.
    const commands = lines.filter(
      (command) => !/psql|mysql|^\\/.test(command) && guard({ command, shell }).verdict === 'allow',
    );
    const pairs = Array.from({ length: runs }, () => ({
      guarded: time(commands, (command) => guard({ command, shell })),
      parsed: time(commands, parseOnly),
    }));
    return createMeasurement({
      id: `guard-${shell}`,
      description: `command guard, ${commandsPerRun} ${shell} commands`,
      unit: 'ms',
      values: pairs.map(({ guarded }) => guarded),
      baseline: { description: 'parse only', values: pairs.map(({ parsed }) => parsed) },
      target: { maxRatio: 3 },
      load,
    });
  });
}

function time(commands: readonly string[], run: (command: string) => unknown): number {
  const start = performance.now();
  for (let index = 0; index < commandsPerRun; index++) run(commands[index % commands.length] ?? '');
  return performance.now() - start;
}
