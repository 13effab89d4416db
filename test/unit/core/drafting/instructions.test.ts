import { describe, expect, test } from 'vitest';
import guardSettings from '../../../../layers/default-config/guard.json' with { type: 'json' };
import { RunbookDefinition } from '../../../../src/contracts/runbooks/definition.ts';
import { loadCommandGuard } from '../../../../src/core/command-guard/guard.ts';
import { buildFromReading } from '../../../../src/core/drafting/build.ts';
import { readPage } from '../../../../src/core/drafting/instructions.ts';
import { checkClaims } from '../../../../src/core/drafting/llm.ts';
import { parseHtml, parseMarkdown } from '../../../../src/core/knowledge/formats/pages.ts';
import { findSection } from '../../../../src/core/knowledge/page.ts';

const guard = await loadCommandGuard(guardSettings);
const fix = 'systemctl restart billing';
const other = 'systemctl restart postgresql';
const code = (command: string) => `\n\`\`\`sh\n${command}\n\`\`\`\n`;
const [fixBlock, otherBlock] = [code(fix), code(other)];

function toChunks(text: string, path = 'page.md') {
  const { sections, kind: _kind, ...fields } = (path.endsWith('html') ? parseHtml : parseMarkdown)(path, text);
  return sections
    .filter((section) => section.text.trim() !== '')
    .map((section, position) => ({ ...section, id: `${position}`, document: { ...fields, id: path }, position }));
}
const read = (body: string) => readPage({ chunks: toChunks(`# Billing stuck\n${body}`) }, guard);
const listSteps = ({ instructions }: ReturnType<typeof read>) =>
  instructions.flatMap(({ phase, command }) => (phase === 'step' && command ? command : []));

describe('a prescribed command becomes a step', () => {
  test.each([
    `## Fix${fixBlock}## Mitigation notes${otherBlock}`,
    `## Fix\n1. Restart the service:${fixBlock}2. If that fails, restart the database:${otherBlock}`,
    `## Remediation\nRestart it.${fixBlock}## If it makes things worse${otherBlock}`,
    `## Resolution${fixBlock}## Things that did not work${otherBlock}`,
    `## Steps${fixBlock}## Reverting${otherBlock}`,
    `## Steps${fixBlock}## Last resort\n### Steps\n1. Restart the database:${otherBlock}`,
    `## Steps${fixBlock}# Disaster recovery\n## Steps${otherBlock}`,
    `## Workaround${fixBlock}## Solution${otherBlock}`,
    `## Fix${fixBlock}\n**Nuclear**\n\nRestart the database:${otherBlock}`,
    `## Fix${fixBlock}\n<details><summary>Old way</summary></details>\n${otherBlock}`,
    `## Fix${fixBlock}\nTo undo, run:${otherBlock}`,
    `## Fix${fixBlock}\nPut the old process back:${otherBlock}`,
    `## Fix${fixBlock}\nDo NOT run \`${other}\`.`,
    `## Fix${fixBlock}\nIf the queue drains, stop.\n\nRestart the database:${otherBlock}`,
    `## Fix${fixBlock}\n**Do NOT:**\n\n1. Restart the database: \`${other}\``,
    `Billing is stuck.\n\n1. Run \`${fix}\`.\n\n**Rollback**\n\n1. Run \`${other}\`.`,
    `## Fix\n1. Run \`${fix}\`. If that helps, you are done.\n2. Run \`${other}\`.`,
    `## Fix${fixBlock}## Troubleshooting\nRestart the database:${otherBlock}`,
    `## Fix${fixBlock}## Verification\nRestart the database:${otherBlock}`,
    `## Fix\nRestart the worker (do not kill it):${fixBlock}## Appendix${otherBlock}`,
    `1. Nudge the worker: \`${fix}\`\n2. Optionally run \`${other}\``,
    `## Step 1: Restart the worker${fixBlock}## Step 2 (optional): Restart the database${otherBlock}`,
    `## Fix\n1. Restart the worker:${fixBlock}2. Restart the database on failure:${otherBlock}`,
    `## Fix\n1. Restart the worker:${fixBlock}2. Restart the database should that fail:${otherBlock}`,
    `## Fix\n1. Restart the worker:${fixBlock}2. Restart the database (nuclear):${otherBlock}`,
    `## Fix\n1. Restart the worker:${fixBlock}2. Restart the database:${otherBlock}## What did not help${otherBlock}`,
  ])('and the other is listed: %j', (page) => {
    const reading = read(page);
    expect(listSteps(reading)).toEqual([fix]);
    expect(
      reading.omissions.map(({ text }) => text).concat(reading.instructions.flatMap(({ command }) => command ?? [])),
    ).toContain(other);
  });

  test.each([
    `## Fix\n1. Restart the worker:${fixBlock}2. Then restart the database:${otherBlock}\nIf it is still stuck, call the owner.`,
    `The alert fires when billing is slow, or if it stops.\n\n1. Run \`${fix}\`.\n2. Run \`${other}\`.`,
    `## Fix\n1. Run \`${fix}\`. If it fails, call the owner.\n2. Run \`${other}\`.`,
    `## Fix\n1. Restart the worker:${fixBlock}2. Open the dashboard.\n   - Look for gaps.\n3. Restart the database:${otherBlock}`,
    `## Procedure\nFollow these steps:\n\n1. **Restart the worker**${fixBlock}2. **Restart the database**${otherBlock}`,
    `## Mitigation\n### 1. Restart the worker${fixBlock}### 2. Restart the database\nThis takes a minute.${otherBlock}`,
  ])('in a plain procedure: %j', (page) => expect(listSteps(read(page))).toEqual([fix, other]));

  test('in a numbered list of an HTML page', () => {
    const html = `<h1>Stuck</h1><h2>Fix</h2><ol><li>Restart it:<pre>${fix}</pre></li><li>Run <code>${other}</code></li></ol>`;
    expect(listSteps(readPage({ chunks: toChunks(html, 'page.html') }, guard))).toEqual([fix, other]);
  });
});

test.each([
  `## Mitigation\nPick ONE.\n### Option A${fixBlock}### Option B${otherBlock}`,
  `## Mitigation\n### Restart the worker${fixBlock}### Restart the database${otherBlock}`,
  `## Mitigation\nDo one of the following:\n\n1. Restart the worker:${fixBlock}2. Restart the database:${otherBlock}`,
  `## Mitigation\n- Restart the worker: \`${fix}\`\n- Restart the database: \`${other}\``,
  `## Mitigation\nRestart the worker:${fixBlock}\nOr restart the database:${otherBlock}`,
  `## Mitigation\n1. Stale lock: restart the worker${fixBlock}`,
  `## Resolution\nOnly if the primary is unreachable:${fixBlock}`,
  `## Resolution\nOn the standby:\n\n1. Restart the worker:${fixBlock}`,
  `## Resolution\nRestart the worker:${fixBlock}\nThis no longer helps.`,
  `## Resolution\nRestart the worker:${fixBlock}\n> Only do this outside business hours.`,
  `## Resolution\nYou could restart it:${fixBlock}`,
  `## Resolution\nLast year we restarted it with:${fixBlock}`,
  `## Resolution\nClear the queue. Do not restart it:${fixBlock}`,
  `## Resolution\n1. ~~Run \`${fix}\`~~`,
  `## Resolution${code(`# only when the queue is empty\n${fix}`)}`,
  `## Resolution${code(`# staging\n${fix}`)}`,
  `## Resolution${code(`# Restart the worker\n${fix}\n\n# Restart the database\n${other}`)}`,
  `## Resolution${fixBlock}## Notes\nNever run \`${fix}\`.`,
  `This runbook is deprecated.\n## Resolution${fixBlock}`,
  `## Fix\n**Restart the worker**\n${fixBlock}\n**Restart the database**\n${otherBlock}`,
  `There are two ways to fix this.\n\n1. Run \`${fix}\`.\n2. Run \`${other}\`.`,
  `## Diagnosis\nContinue only if the queue is empty.\n## Fix${fixBlock}`,
  `## Resolution\n### 1. Fix the worker${fixBlock}### 2. Fix the database${otherBlock}`,
  `## 1. Database (Linux)${otherBlock}## 2. Restart the worker${fixBlock}`,
  `## Queue is full\n### Solution${otherBlock}## Worker is gone\n## Solution${fixBlock}`,
  `## Steps that failed${fixBlock}`,
  `## Diagnosis\nRestart the worker:${fixBlock}`,
  `## Behebung${fixBlock}`,
  `## Fix\n1. Restart it on Debian:${fixBlock}2. Restart it on Fedora:${otherBlock}`,
  `## Fix\n1. Check the backup.\n2. If it does not exist, call the owner.\n3. Restart the worker:${fixBlock}`,
  `## Fix\n1. Restart the worker:${fixBlock}## Notes\nDo not run step 1 in production.`,
  `## Fix\n1. Restart the worker:${fixBlock}\nThis usually fixes it.\n\n2. Restart the database:${otherBlock}`,
])('no command is prescribed by %j', (page) => {
  const reading = read(page);
  expect(listSteps(reading)).toEqual([]);
  expect(reading.omissions.map(({ text }) => text).join('\n')).toContain(fix);
});

test.each(['Rollback', 'Things that did not work'])('a selected section below "%s" prescribes nothing', (heading) => {
  const chunks = toChunks(`# Billing stuck\n## ${heading}\n### BillingDown\n1. Restart the worker:${fixBlock}`);
  const page = findSection(chunks, (text) => text === 'BillingDown') ?? expect.unreachable();
  expect(listSteps(readPage(page, guard))).toEqual([]);
});

test('a draft keeps the warnings, checks the result, and hands over where the page needs a choice', () => {
  const page = `## Diagnosis${code('df -h /srv')}## Mitigation\nChoose one of these.\n### Grow\nIt works on:\n\n- gp3\n- io2\n${fixBlock}
### Wipe\nOnly for scratch hosts. All data is lost.${otherBlock}## How to know it worked${code('curl -f http://localhost/health')}`;
  const draft = RunbookDefinition.parse({ name: 'a', title: 'A', ...buildFromReading(read(page), guard) });
  expect(draft).toMatchObject({
    description: expect.stringContaining('All data is lost'),
    steps: [{ run: 'df -h /srv' }, { name: 'Continue with the page' }],
    verification: [{ run: 'curl -f http://localhost/health' }],
  });
  expect(draft.leftOut).toEqual(expect.arrayContaining([expect.objectContaining({ text: other, heading: 'Wipe' })]));
});

test('the only change of a complete fix gets the rollback, and a refused command is left to a human', () => {
  const build = (page: string) => buildFromReading(read(page), guard).steps;
  expect(build(`## Fix${fixBlock}## Rollback${otherBlock}`)).toMatchObject([
    { run: fix, checkpoint: true, rollback: { run: other } },
  ]);
  expect(build(`## Fix${code('rm -rf /var/lib/billing')}`)).toMatchObject([
    { manual: expect.stringContaining('guard refuses') },
  ]);
});

test.each([
  ['page.md', `# Stuck\n## Fix${fixBlock}## Last resort${otherBlock}`, [fix]],
  ['incidents/1.md', `# Stuck\n## Resolution\nWe ran \`${other}\` and billing recovered.`, [other]],
  ['incidents/2.md', `# Stuck\n## Timeline\nWe ran \`${other}\`, but nothing changed. A deploy fixed it.`, []],
  ['incidents/3.md', `# Stuck\n## Timeline\nWe ran \`${other}\`.`, []],
])('a model cannot add a step that %s does not support', (path, text, steps) => {
  const chunks = toChunks(text, path);
  const claims = chunks
    .slice(-1)
    .map((chunk) => ({ phase: 'step' as const, text: 'Restart.', quote: other, command: other, chunk }));
  const checked = checkClaims(claims, [{ id: path, title: 'Stuck', chunks, relevance: 1 }], guard);
  expect(checked && listSteps(checked.reading)).toEqual(steps);
});
