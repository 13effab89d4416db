import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import guardSettings from '../../../../layers/default-config/guard.json' with { type: 'json' };
import { buildFromPage, buildFromProposal } from '../../../../src/core/drafting/build.ts';
import type { Instruction } from '../../../../src/core/drafting/llm.ts';
import { selectLeftOut } from '../../../../src/core/drafting/steps.ts';
import { parseHtml, parseMarkdown } from '../../../../src/core/knowledge/formats/pages.ts';
import { requireValidRunbook } from '../../../../src/core/planning/runbooks/parse.ts';
import { loadCommandGuard } from '../../../../src/core/policy/command-guard/guard.ts';

const guard = await loadCommandGuard(guardSettings);
const check = 'df -h /srv';
const fix = 'systemctl restart billing';
const other = 'systemctl restart postgresql';
const code = (command: string, language = 'sh') => `\n\`\`\`${language}\n${command}\n\`\`\`\n`;

function toChunks(text: string, path = 'page.md') {
  const { sections, kind: _kind, ...fields } = (path.endsWith('html') ? parseHtml : parseMarkdown)(path, text);
  return sections
    .filter((section) => section.text.trim() !== '')
    .map((section, position) => ({ ...section, id: `${position}`, document: { ...fields, id: path }, position }));
}
const draft = (text: string, path?: string) => buildFromPage(toChunks(text, path), guard);
const select = (text: string, ...numbers: number[]) =>
  requireValidRunbook(selectLeftOut(stringify({ name: 'a', title: 'A', ...draft(text) }), numbers, guard));

test.each([
  ['page.md', `## Fix\n1. Check the disk:${code(check)}2. Restart the worker:${code(fix)}`],
  ['page.md', `## Behebung\nPrüfe \`${check}\`, und starte dann \`${fix}\`.`],
  ['page.md', `> Never run \`${fix}\`.\n${code(`$ ${check}\n/dev/sda 99%`, 'console')}${code('replicas: 2', 'yaml')}`],
  ['page.html', `<h1>Stuck</h1><ol><li>Check:<pre>${check}</pre></li><li>Run <code>${fix}</code></li></ol>`],
])('only the read-only command of %s becomes a step: %j', (path, text) => {
  expect(draft(text, path)).toMatchObject({
    steps: [{ run: check }, { name: 'Continue with the page' }],
    leftOut: [{ text: fix, sources: [expect.stringContaining(path)] }],
  });
});

test('a page without commands gives no draft', () => expect(draft('## Fix\nRestart the `worker`.')).toBeUndefined());

test('a draft says when it does not list every command', () => {
  const commands = Array.from({ length: 70 }, (_, index) => code(`${check}/${index}`)).join('');
  expect(draft(commands)?.description).toContain('Only 40 of 51');
  expect(draft(`## A${code(check)}## B\n${'> '.repeat(30)}\`${fix}\``)?.description).toContain('too long');
});

test('selected commands keep the order of the page, and get a checkpoint and parameters', () => {
  const page = [fix, 'systemctl restart <unit>', check, other, 'systemctl stop cron'].map((item) => code(item));
  expect(select(page.join(''), 3, 2, 1)).toMatchObject({
    parameters: { unit: { type: 'string' } },
    steps: [
      { run: fix, checkpoint: true },
      { run: `systemctl restart \${{ params.unit }}`, checkpoint: true },
      { run: check },
      { run: other, checkpoint: true },
      { name: 'Continue with the page' },
    ],
    leftOut: [{ text: 'systemctl stop cron' }],
  });
  expect(() => select(code(fix), 2)).toThrow('no entry 2');
});

test.each([
  ['is refused', 'rm -rf /var/lib/billing'],
  ['needs a terminal', 'kubectl edit deployment billing'],
  ['has an expression', `touch /srv/\${{ alert.title }}`],
  ['was shortened', `touch ${'/srv/file '.repeat(400)}`],
])('a selected command that %s is a manual step', (_name, command) => {
  expect(select(code(command), 1).steps[0]).toHaveProperty('manual');
});

test('a proposed rollback is assigned only if there is one change', () => {
  const chunks = toChunks(`# Stuck${code(fix)}${code(other)}`);
  const build = (isPartial: boolean, ...items: [Instruction['phase'], string][]) => {
    const chunk = chunks[0] ?? expect.unreachable();
    const instructions = items.map(([phase, command]) => ({ phase, command, text: 'Run it.', chunk }));
    return buildFromProposal({ instructions, isPartial, consistency: 1 }, chunks, guard);
  };
  expect(build(false, ['step', fix], ['rollback', other]).steps).toMatchObject([
    { run: fix, rollback: { run: other } },
  ]);
  const { steps, leftOut } = build(true, ['step', fix], ['step', fix], ['rollback', other]);
  expect(steps.map(({ rollback, run, name }) => rollback ?? run ?? name)).toEqual([fix, fix, 'Continue with the page']);
  expect(leftOut).toMatchObject([{ text: other, reason: expect.stringContaining('rollback') }]);
});
