// Compares the calls that the command guard finds in generated scripts with those that Bash makes. The scripts can run
// only the stub `p`: nothing else is on the PATH, and a restricted shell refuses paths and writes no files.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { allowed } from '../../../src/core/policy/command-guard/results.ts';
import { checkShell } from '../../../src/core/policy/command-guard/shell.ts';
import { identifier, unknownText } from '../../../src/core/policy/command-guard/words.ts';

const directory = mkdtempSync(join(tmpdir(), 'mendgate-bash-'));
afterAll(() => rmSync(directory, { recursive: true }));
// One write per call, because the calls of a pipeline run at once.
writeFileSync(join(directory, 'p'), `#!/bin/sh\nIFS=%\nset -- p "$@"\nprintf '%s@' "$*" >&3\n`, { mode: 0o755 });

function runBash(script: string, ...options: string[]) {
  const { status, output, error } = spawnSync('/bin/bash', ['--norc', '--restricted', ...options, '-c', script], {
    cwd: directory,
    env: { PATH: directory },
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
    timeout: 60_000,
  });
  if (error) throw error;
  const calls = String(output[3]).split('@').slice(0, -1);
  return { status, calls: calls.map((call) => call.split('%')) };
}

/** Returns the guard's result if every program were allowed, and the calls that it checked. */
function runGuard(script: string) {
  const calls: (readonly string[])[] = [];
  const result = checkShell(script, {
    checkInvocation({ words }) {
      calls.push(words);
      return allowed;
    },
    trustedServers: [],
    exported: new Set(),
  });
  return { result, calls };
}

/** Compares the words before the first one that is known only at run time. */
function isSameCall(checked: readonly string[], actual: readonly string[]): boolean {
  const index = checked.findIndex((word) => [unknownText, identifier, '/dev/fd/'].some((text) => word.includes(text)));
  const end = index < 0 ? undefined : index;
  return checked.slice(0, end).join('%') === actual.slice(0, end).join('%');
}

// biome-ignore-start lint/suspicious/noTemplateCurlyInString: these are shell expansions
const plainWords = [
  'a',
  '-b',
  "'a b'",
  '"a;b"',
  'a\\ b',
  "''",
  '\\"',
  "$'\\x61\\n'",
  '$v',
  '"${v}"',
  'a#b',
  'a\\\nb',
  '{a,b}',
  "'$(CALL)'",
  '"\\$(CALL)"',
  '`CALL`',
  '"`CALL`"',
];
const nestedWords = ['WORDWORD', '$( SCRIPT )', '"$( SCRIPT )"', '<( SCRIPT )', '${u:-$(CALL)}', `"\${u:-'$(CALL)'}"`];
// biome-ignore-end lint/suspicious/noTemplateCurlyInString: end of the words
const plainScripts = ['CALL WORD', 'CALL WORD WORD', 'CALL <<< WORD'];
const nestedScripts = [
  ...['; ', '\n', ' && ', ' || ', ' | ', ' # CALL \\\n'].map((separator) => `SCRIPT${separator}SCRIPT`),
  ...['E', "'E'", '-E', '\\E'].map((delimiter) => `{ CALL <<${delimiter}\n$(CALL) '\`CALL\`'\nE\nSCRIPT; }`),
  '( SCRIPT )',
  '{ ! SCRIPT; }',
  'v=WORD; SCRIPT',
  'if SCRIPT; then SCRIPT; else SCRIPT; fi',
  'for v in WORD b; do SCRIPT; done',
  'case WORD in (b) SCRIPT;; (*) SCRIPT;; esac',
  '[[ -n WORD ]] && SCRIPT',
];

/** Generates the texts that a template stands for. */
function expand(template: string, depth: number): fc.Arbitrary<string> {
  const choose = (plain: string[], nested: string[]) =>
    fc.constantFrom(...plain, ...(depth > 0 ? nested : [])).chain((choice) => expand(choice, depth - 1));
  const parts = template.split(/(WORD|SCRIPT)/).map((part) => {
    if (part === 'WORD') return choose(plainWords, nestedWords);
    return part === 'SCRIPT' ? choose(plainScripts, nestedScripts) : fc.constant(part);
  });
  return fc.tuple(...parts).map((texts) => texts.join(''));
}

/** Each call has its own first argument, so that one call cannot be mistaken for another. */
const validScripts = expand('SCRIPT', 2).map((text) => text.replace(/CALL/g, (_, offset) => `p n${offset}`));

/** Parsers differ most on unusual input, so these have a character inserted, replaced or deleted. */
const editedScripts = fc
  .tuple(validScripts, fc.nat(), fc.constantFrom('', '\\\n', ...'\'"`\\#$(){};|< \t\n'), fc.nat(1))
  .map(([text, position, inserted, deleted]) =>
    [...text].toSpliced(position % text.length, deleted, inserted).join(''),
  );

const sample = (scripts: fc.Arbitrary<string>, numRuns: number) => fc.sample(fc.noBias(scripts), { numRuns, seed: 1 });

test('the guard finds no syntax error in scripts that Bash accepts', async () => {
  const accepted = (await sample(validScripts, 300)).filter((script) => runBash(script, '-n').status === 0);
  expect(accepted.length).toBeGreaterThan(250);
  expect(accepted.filter((script) => JSON.stringify(runGuard(script).result).includes('Invalid shell'))).toEqual([]);
});

test.each([
  ['valid', await sample(validScripts, 500)],
  ['edited', await sample(editedScripts, 3000)],
])('in %s scripts that the guard allows, Bash makes only calls that it checked', (_, scripts) => {
  const calls = scripts.flatMap((script) => {
    const { result, calls: checked } = runGuard(script);
    return result.verdict === 'allow' ? runBash(script).calls.map((actual) => ({ script, actual, checked })) : [];
  });
  expect(calls.length).toBeGreaterThan(scripts.length / 2);
  const unchecked = calls.filter(({ actual, checked }) => !checked.some((words) => isSameCall(words, actual)));
  expect(unchecked.map((call) => JSON.stringify(call))).toEqual([]);
});
