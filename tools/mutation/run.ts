// Runs the fast tests of an area once, and then repeats for each mutant the tests that reach it, until one fails.
// Stryker's own runner for Vitest (10.3) works here, but loads the code again for each of over 2,500 mutants, which takes
// seconds every time.
import { globSync, readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, beforeEach, type RunnerTestCase, TestRunner } from 'vitest';
import { loadWithMutants, type Mutant, switches } from './instrument.ts';

/** Property tests and generated worlds are left out, because they take too long to repeat for each mutant. */
const areas: Record<string, { sources: string[]; tests: string[] }> = {
  approval: {
    sources: [
      'src/core/policy/{asking-rules,autonomy,conditions,decide,evaluate,facts,freezes,limits,readings,safeguards}.ts',
      'src/core/approvals/quorum.ts',
    ],
    tests: [
      'test/unit/core/policy/!(guard|decisions).test.ts',
      'test/unit/core/{approvals/quorum,planning/same-writes}.test.ts',
    ],
  },
  verification: {
    sources: ['src/core/execution/verification/{assess,course,rule,harm,slots,significance,controls}.ts'],
    tests: ['test/unit/core/execution/verification/{assess,recorded-verdicts}.test.ts'],
  },
};

const { AREA = '', STRYKER, SOURCES } = process.env;
const area = areas[AREA];
if (area === undefined || STRYKER === undefined)
  throw new Error(`Set AREA to ${Object.keys(areas).join(' or ')}, and STRYKER to the folder of the instrumenter.`);

const all = await loadWithMutants(globSync(SOURCES ?? area.sources).sort(), STRYKER);
// Code that runs while its module loads cannot be switched afterwards.
const mutants = all.filter(({ id }) => switches.mutantCoverage.static[id] === undefined);
const tests: RunnerTestCase[] = [];

beforeEach(({ task }) => {
  switches.currentTestId = task.id;
  tests.push(task);
});
afterEach(() => {
  switches.currentTestId = undefined;
});
for (const path of globSync(area.tests).sort()) await import(pathToFileURL(path).href);

const getDuration = ({ result }: RunnerTestCase): number => result?.duration ?? 0;
const countHits = (test: RunnerTestCase, { id }: Mutant): number => switches.mutantCoverage.perTest[test.id]?.[id] ?? 0;

/** Repeats the body of a test, without its hooks. The limit on hits ends a mutant's endless loop. */
async function passes(test: RunnerTestCase, mutant?: Mutant): Promise<boolean> {
  switches.activeMutant = mutant?.id;
  switches.hitCount = 0;
  switches.hitLimit = mutant ? 100 * countHits(test, mutant) : 0;
  try {
    await TestRunner.getTestFn(test)();
    return true;
  } catch {
    return false;
  }
}

async function testMutant(mutant: Mutant): Promise<'killed' | 'survived' | 'uncovered'> {
  const covering = tests.filter((test) => countHits(test, mutant) > 0);
  for (const test of covering) {
    if (await passes(test, mutant)) continue;
    // A test that cannot be repeated would otherwise seem to kill every mutant.
    if (await passes(test)) return 'killed';
  }
  return covering.length > 0 ? 'survived' : 'uncovered';
}

function describeMutant({ fileName, location: { start, end }, replacement }: Mutant): string {
  const line = readFileSync(fileName, 'utf8').split('\n')[start.line] ?? '';
  const original = line.slice(start.column, start.line === end.line ? end.column : undefined);
  return `${fileName}:${start.line + 1}  ${original.slice(0, 70)}  ->  ${replacement.replace(/\s+/g, ' ').slice(0, 70)}`;
}

afterAll(async () => {
  if (tests.some(({ result }) => result?.state === 'fail')) return;
  tests.sort((a, b) => getDuration(a) - getDuration(b));
  let killed = 0;
  for (const mutant of mutants) {
    const outcome = await testMutant(mutant);
    if (outcome === 'killed') killed += 1;
    else console.log(`${outcome} ${describeMutant(mutant)}`);
  }
  console.log(
    `${killed} of ${mutants.length} mutants were killed. ${all.length - mutants.length} more were left out, because they run at load time.`,
  );
});
