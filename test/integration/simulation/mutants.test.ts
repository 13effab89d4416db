// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { SimulationOptions, simulate } from './simulate.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const defaultConfig = join(root, 'layers', 'default-config');

interface Edit {
  file: string;
  /** The source text to replace. */
  from: string;
  /** The new text, in which `$&` stands for `from`. It must behave like `from` unless `isOn` is true. */
  to: string;
}
/** A deliberate bug that the simulation must detect. */
interface Mutant extends Edit {
  name: string;
  /** Removes what would otherwise hide the bug, such as a check before execution. */
  also?: Edit[];
  /** A seed that has found the bug, and is tried first. The next ones follow if it no longer does. */
  seed?: number;
  simulation: Omit<SimulationOptions, 'defaultConfig'>;
}
const successfulFix = { scenario: 'demo-memory', decision: 'approved', crashes: 8 } as const;
const fourSteps = { ...successfulFix, lastStep: 'applied', crashes: 2 } as const;
const mutants: Mutant[] = [
  {
    name: 'the kill switch is not read again between the read and the write of a step',
    file: 'src/core/execution/operations.ts',
    from: 'guardWrites(ports, proposal.tenant)',
    to: 'isOn ? ports : $&',
    seed: 22,
    simulation: { ...fourSteps, disturbances: ['kill switch'] },
  },
  {
    name: 'an approval outlives an emergency stop',
    file: 'src/core/policy/kill-switch.ts',
    from: 'Number(stopped)',
    to: '(isOn ? 0 : $&)',
    seed: 2,
    simulation: { ...fourSteps, disturbances: ['kill switch'] },
  },
  {
    name: 'an approval outlives a sign-out',
    file: 'src/core/approvals/validity.ts',
    from: 'isRevoked(user, vote)',
    to: '!isOn && $&',
    simulation: { ...fourSteps, disturbances: ['sign-out'] },
  },
  {
    name: 'a rollback runs without a valid approval',
    file: 'src/core/execution/run-steps.ts',
    from: 'await findRollbackLapse(ports, proposal, now)',
    to: '(isOn ? undefined : $&)',
    seed: 6,
    simulation: { ...fourSteps, lastStep: 'harmful', disturbances: ['sign-out'] },
  },
  {
    name: 'deadlines stay where they are after a large step back',
    file: 'src/runtime/local/clock/steady-clock.ts',
    from: 'if (isFollowed) shiftDeadlines(database, stepMs);',
    to: 'if (!isOn) $&',
    seed: 8,
    simulation: { ...successfulFix, crashes: 0, disturbances: ['clock step'], maxChoices: 1500 },
  },
  {
    name: 'a step forward counts as time in which the target was stable',
    file: 'src/core/execution/verification/measure.ts',
    from: 'passedSeconds > plannedSeconds',
    to: '!isOn && $&',
    seed: 20,
    simulation: { ...successfulFix, crashes: 0, disturbances: ['late check'] },
  },
  {
    name: 'the patch is applied before the intent is stored',
    file: 'src/core/execution/operations.ts',
    from: 'const isFirst = await recordIntent(',
    to: "if (isOn) await callExecutor(step, direction, { ...context, attempt: 'retry', output: {} }); $&",
    simulation: successfulFix,
  },
  {
    name: 'a retry does not check whether the patch was applied',
    file: 'src/core/actions/patch.ts',
    from: 'export function isPatchApplied(',
    to: '$&...args) { return !isOn && original(...args); } function original(',
    simulation: { ...successfulFix, lastStep: 'applied' },
  },
  {
    name: 'steps are rolled back first to last',
    file: 'src/contracts/remediation/step.ts',
    from: '[...steps.entries()].reverse()',
    to: '(isOn ? [...steps.entries()] : $&)',
    simulation: { ...successfulFix, lastStep: 'denied' },
  },
  {
    name: 'the workflow trusts the callback instead of reading the decision',
    file: 'statemachines/remediation.asl.json',
    from: '"Next": "Read decision",',
    to: 'get Next() { return isOn ? "Revalidate preconditions" : "Read decision"; },',
    also: [{ file: 'src/runtime/local/state-machines.ts', from: 'machines ??=', to: 'machines =' }],
    simulation: { scenario: 'demo-memory', decision: 'rejected', crashes: 2, maxChoices: 500 },
  },
  {
    name: 'one approval satisfies a quorum',
    file: 'src/core/approvals/decisions.ts',
    from: 'approvals >= approvalRequest.requiredApprovals',
    to: '(isOn ? approvals >= 1 : $&)',
    also: [
      { file: 'src/core/execution/authorization.ts', from: 'votes.length < required', to: '!isOn && $&' },
      { file: 'src/core/approvals/tally.ts', from: 'isApproval && !isAlone', to: '!isOn && $&' },
    ],
    simulation: { ...successfulFix, decision: 'team' },
  },
  {
    name: 'a scheduled plan starts at once',
    file: 'src/core/steps/revalidate-preconditions.ts',
    from: 'now < schedule.runAt',
    to: '!isOn && $&',
    also: [{ file: 'src/core/execution/authorization.ts', from: 'now < notBefore', to: '!isOn && $&' }],
    seed: 2,
    simulation: { ...successfulFix, decision: 'team' },
  },
  {
    name: 'an event is acknowledged before it is published',
    file: 'src/runtime/local/worker.ts',
    from: 'const { item } = change;',
    to: '$& if (isOn) changes.acknowledge(change.seq);',
    seed: 2,
    simulation: successfulFix,
  },
  {
    name: 'an email is recorded before it is sent',
    file: 'src/core/notifications/send.ts',
    from: 'const result = await ports.email.send(',
    to: 'if (isOn) await recordNotification(store, approvalRequest, user.id, { requestSentAt: now }); $&',
    seed: 53,
    simulation: { scenario: 'demo-memory', decision: 'none', crashes: 8 },
  },
  {
    name: 'nobody is paged for an unanswered critical request',
    file: 'src/core/incidents/waits.ts',
    from: "alsoFor: 'escalated',",
    to: '...(!isOn && { $& }),',
    simulation: { ...successfulFix, decision: 'rejected', crashes: 0, paging: {} },
  },
  {
    name: 'a withdrawn plan closes an incident whose alert fires',
    file: 'src/core/incidents/transitions.ts',
    from: 'await keepVisible(store, stored.value, proposed)',
    to: '(isOn ? proposed : $&)',
    simulation: { ...successfulFix, symptom: 'hidden', crashes: 0, paging: {} },
  },
  {
    name: 'one healthy check withdraws an approved plan',
    file: 'src/core/execution/preconditions.ts',
    from: 'options.mayReturn',
    to: '!isOn && $&',
    simulation: { ...successfulFix, symptom: 'intermittent', crashes: 0 },
  },
  {
    name: 'a failed email is not retried',
    file: 'src/core/notifications/dispatch.ts',
    from: 'throw result;',
    to: 'if (isOn) return completeRow(ports, row, rev, []); $&',
    seed: 3,
    simulation: { scenario: 'demo-memory', decision: 'none', crashes: 1, emailFailureRate: 0.5 },
  },
  {
    name: 'emails are resent each time the request is renewed',
    file: 'src/core/notifications/recipients.ts',
    from: '!wasRequestSent(findNotification(user))',
    to: 'isOn || $&',
    seed: 7,
    simulation: { scenario: 'demo-memory', decision: 'approved', fixedExternally: true, crashes: 0 },
  },
];

/** The simulation with every mutant compiled in. A bundle for each would have to be loaded and optimized again. */
interface Bundle {
  simulate: typeof simulate;
  /** Turns on the mutant with this name, or none. */
  selectMutant(name: string | undefined): void;
}
let bundle: Bundle;
let directory: string;
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'mendgate-mutant-'));
  bundle = await buildBundle();
});
afterAll(() => rmSync(directory, { recursive: true }));

test.for(mutants)('mutant: $name', async ({ name, seed: firstSeed = 1, simulation }) => {
  const findViolations = async (seed: number, mutant?: string) => {
    bundle.selectMutant(mutant);
    return (await bundle.simulate(seed, { ...simulation, defaultConfig })).violations;
  };
  for (let seed = firstSeed; seed < firstSeed + 40; seed++) {
    const violations = await findViolations(seed, name);
    if (violations.length === 0) continue;
    // A replacement that uses an outdated identifier fails for the wrong reason.
    expect(violations.join('\n')).not.toMatch(/is not defined|is not a function/);
    expect(await findViolations(seed), `seed ${seed} without the mutant`).toEqual([]);
    return;
  }
  expect.unreachable('the simulation did not detect this mutant in 40 seeds');
});

/** Returns the new source of each file that a mutant edits, by its path. */
function applyMutants(): Map<string, string> {
  const sources = new Map<string, string>();
  for (const { name, also = [], ...edit } of mutants)
    for (const { file, from, to } of [edit, ...also]) {
      const path = join(root, file);
      const source = sources.get(path) ?? readFileSync(path, 'utf8');
      // Fail if a refactoring has changed the text that the mutant replaces.
      expect(source.split(from).length - 1, `${file} contains the text that "${name}" replaces exactly once`).toBe(1);
      sources.set(path, source.replace(from, to.replace('isOn', `(selectedMutant === ${JSON.stringify(name)})`)));
    }
  return sources;
}

async function buildBundle(): Promise<Bundle> {
  const sources = applyMutants();
  const plugin: Plugin = {
    name: 'mutate',
    setup(builder) {
      builder.onLoad({ filter: /\.(ts|json)$/ }, ({ path }) => {
        const source = sources.get(path);
        if (source === undefined) return undefined;
        return { contents: path.endsWith('.json') ? `export default ${source}` : source, loader: 'ts' };
      });
    },
  };
  // Some packages have native code and cannot be bundled.
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  const outfile = join(directory, 'simulate.mjs');
  await build({
    entryPoints: [join(root, 'test/integration/simulation/simulate.ts')],
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node26',
    format: 'esm',
    banner: { js: 'let selectedMutant; export function selectMutant(name) { selectedMutant = name; }' },
    plugins: [plugin],
    logLevel: 'silent',
  });
  return import(pathToFileURL(outfile).href);
}
