// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import type { SimulationOptions, SimulationResult, simulate } from './simulate.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const defaultConfig = join(root, 'layers', 'default-config');

interface Edit {
  file: string;
  /** The source text to replace. */
  from: string;
  to: string;
}
/** A deliberate bug that the simulation must detect. */
interface Mutant extends Edit {
  name: string;
  /** Removes the check before execution that would otherwise make the bug harmless. */
  also?: Edit;
  /** A seed that has found a rare bug, and is tried first. The others follow if it no longer does. */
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
    to: 'ports',
    seed: 15,
    simulation: { ...fourSteps, disturbances: ['kill switch'] },
  },
  {
    name: 'an approval outlives an emergency stop',
    file: 'src/core/policy/kill-switch.ts',
    from: ' + Number(stopped)',
    to: '',
    simulation: { ...fourSteps, disturbances: ['kill switch'] },
  },
  {
    name: 'an approval outlives a sign-out',
    file: 'src/core/approvals/validity.ts',
    from: 'isRevoked(user, decision)',
    to: 'false',
    simulation: { ...fourSteps, disturbances: ['sign-out'] },
  },
  {
    name: 'a rollback runs without a valid approval',
    file: 'src/core/execution/run-steps.ts',
    from: 'await findRollbackLapse(ports, proposal)',
    to: 'undefined',
    simulation: { ...fourSteps, scenario: 'demo-leak', disturbances: ['sign-out'] },
  },
  {
    name: 'deadlines stay where they are after a large step back',
    file: 'src/runtime/local/clock/steady-clock.ts',
    from: 'if (isFollowed) shiftDeadlines(database, stepMs);',
    to: '',
    simulation: { ...successfulFix, crashes: 0, disturbances: ['clock step'] },
  },
  {
    name: 'a step forward counts as time in which the target was stable',
    file: 'src/core/execution/verification/verify.ts',
    from: 'secondsBetween(previous.nextCheckAt ?? now, now)',
    to: '0',
    simulation: { ...successfulFix, crashes: 0, disturbances: ['late check'] },
  },
  {
    name: 'the patch is applied before the intent is stored',
    file: 'src/core/execution/operations.ts',
    from: '  const isFirst = await recordIntent(',
    to: "  await callExecutor(step, direction, { ...context, attempt: 'retry', output: {} });\n  const isFirst = await recordIntent(",
    simulation: successfulFix,
  },
  {
    name: 'a retry does not check whether the patch was applied',
    file: 'src/core/actions/patch.ts',
    from: 'export function isPatchApplied(',
    to: 'export function isPatchApplied() { return false; }\nfunction _isPatchApplied(',
    simulation: { ...successfulFix, lastStep: 'applied' },
  },
  {
    name: 'steps are rolled back first to last',
    file: 'src/contracts/remediation/step.ts',
    from: '.reverse()',
    to: '',
    simulation: { ...successfulFix, lastStep: 'denied' },
  },
  {
    name: 'the workflow trusts the callback instead of reading the decision',
    file: 'statemachines/remediation.asl.json',
    from: '"Next": "Read decision",',
    to: '"Next": "Wait for window",',
    simulation: { scenario: 'demo-memory', decision: 'rejected', crashes: 2 },
  },
  {
    name: 'one approval satisfies a quorum',
    file: 'src/core/approvals/decisions.ts',
    from: 'approvals >= approvalRequest.requiredApprovals',
    to: 'approvals >= 1',
    also: { file: 'src/core/execution/authorization.ts', from: 'voters.length < required', to: 'false' },
    simulation: { ...successfulFix, decision: 'team' },
  },
  {
    name: 'a scheduled plan starts at once',
    file: 'src/core/steps/read-decision.ts',
    from: 'request.value.schedule?.runAt',
    to: 'now',
    also: { file: 'src/core/steps/revalidate-preconditions.ts', from: 'now < schedule.runAt', to: 'false' },
    simulation: { ...successfulFix, decision: 'team' },
  },
  {
    name: 'an event is acknowledged before it is published',
    file: 'src/runtime/local/worker.ts',
    from: '  const { item } = change;\n',
    to: '  const { item } = change;\n  changes.acknowledge(change.seq);\n',
    simulation: successfulFix,
  },
  {
    name: 'an email is recorded before it is sent',
    file: 'src/core/notifications/send.ts',
    from: '  const result = await ports.email.send(',
    to: '  await recordNotification(store, approvalRequest, user.id, { requestSentAt: now });\n  const result = await ports.email.send(',
    simulation: { scenario: 'demo-memory', decision: 'none', crashes: 8 },
  },
  {
    name: 'nobody is paged if the last fix was rolled back',
    file: 'src/core/incidents/escalation.ts',
    from: 'alsoFor: outcome',
    to: 'event: outcome',
    simulation: { ...successfulFix, scenario: 'demo-leak', crashes: 0, paging: {} },
  },
  {
    name: 'nobody is paged for an unanswered critical request',
    file: 'src/core/incidents/waits.ts',
    from: "alsoFor: 'escalated',",
    to: '',
    simulation: { ...successfulFix, decision: 'rejected', crashes: 0, paging: {} },
  },
  {
    name: 'a withdrawn plan closes an incident whose alert fires',
    file: 'src/core/incidents/transitions.ts',
    from: 'await keepVisible(store, stored.value, proposed)',
    to: 'proposed',
    simulation: { ...successfulFix, symptom: 'hidden', crashes: 0, paging: {} },
  },
  {
    name: 'one healthy check withdraws an approved plan',
    file: 'src/core/execution/preconditions.ts',
    from: 'options.mayReturn',
    to: 'false',
    simulation: { ...successfulFix, symptom: 'intermittent', crashes: 0 },
  },
  {
    name: 'a failed email is not retried',
    file: 'src/core/notifications/dispatch.ts',
    from: '  throw result;',
    to: '  return completeRow(ports, row, rev, []);',
    simulation: { scenario: 'demo-memory', decision: 'none', crashes: 1, emailFailureRate: 0.5 },
  },
  {
    name: 'emails are resent each time the request is renewed',
    file: 'src/core/notifications/recipients.ts',
    from: '!wasRequestSent(findNotification(user))',
    to: 'wasRequestSent(findNotification(user)) || true',
    simulation: { scenario: 'demo-memory', decision: 'approved', fixedExternally: true, crashes: 0 },
  },
];

test.for(mutants)('mutant: $name', async (mutant) => {
  const mutated = await bundleWith(mutant);
  const caught: SimulationResult[] = [];
  for (let tried = 0; tried < 40 && caught.length === 0; tried++) {
    const seed = (((mutant.seed ?? 1) + tried - 1) % 40) + 1;
    const outcome = await mutated(seed, { ...mutant.simulation, defaultConfig });
    if (outcome.violations.length > 0) caught.push(outcome);
  }
  expect(caught.length, 'the simulation did not detect this mutant in 40 seeds').toBeGreaterThan(0);
  // A replacement that uses an outdated identifier fails for the wrong reason.
  expect(caught[0]?.violations.join('\n')).not.toMatch(/is not defined|is not a function/);
});

test('the bundled simulation finds no violations without a mutation', async () => {
  const [first] = mutants as [Mutant];
  const original = await bundleWith({ ...first, to: first.from });
  const distinct = new Map(mutants.map(({ simulation }) => [JSON.stringify(simulation), simulation]));
  for (const [options, simulation] of distinct)
    expect((await original(1, { ...simulation, defaultConfig })).violations, options).toEqual([]);
});

/** Bundles the simulation with the mutation applied. */
async function bundleWith({ name, also, ...edit }: Mutant): Promise<typeof simulate> {
  const mutated = new Map<string, string>();
  for (const { file, from, to } of also ? [edit, also] : [edit]) {
    const source = readFileSync(join(root, file), 'utf8');
    // Fail if a refactoring has changed the text that the mutant replaces.
    expect(source.split(from).length - 1, `${file} contains the text that "${name}" replaces exactly once`).toBe(1);
    mutated.set(join(root, file), source.replace(from, to));
  }
  const plugin: Plugin = {
    name: 'mutate',
    setup(builder) {
      builder.onLoad({ filter: /\.(ts|json)$/ }, ({ path }) => {
        const contents = mutated.get(path);
        return contents === undefined ? undefined : { contents, loader: path.endsWith('.ts') ? 'ts' : 'json' };
      });
    },
  };
  const directory = mkdtempSync(join(tmpdir(), 'mendgate-mutant-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  // Some packages have native code and cannot be bundled.
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  const outfile = join(directory, 'simulate.mjs');
  await build({
    entryPoints: [join(root, 'test/integration/simulation/simulate.ts')],
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node24',
    format: 'esm',
    plugins: [plugin],
    logLevel: 'silent',
  });
  return ((await import(pathToFileURL(outfile).href)) as { simulate: typeof simulate }).simulate;
}
