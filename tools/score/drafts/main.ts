// Usage: npm run score -- drafts DIRECTORY

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { buildFromPage } from '../../../src/core/drafting/build.ts';
import { parseMarkdown } from '../../../src/core/knowledge/formats/pages.ts';
import { loadCommandGuard } from '../../../src/core/policy/command-guard/guard.ts';

const [directory = ''] = new Command('npm run score -- drafts')
  .description('Prints the draft of each Markdown document, to be read against the document.')
  .argument('<directory>', 'a directory of Markdown documents')
  .parse().args;
const guard = await loadCommandGuard(JSON.parse(readFileSync('layers/default-config/guard.json', 'utf8')));
const line = (text: string) => text.replace(/\s+/g, ' ').slice(0, 140);
const totals = { pages: 0, drafts: 0, checks: 0, leftOut: 0 };
for (const path of globSync('**/*.md', { cwd: directory }).sort()) {
  const { sections, kind: _kind, ...fields } = parseMarkdown(path, readFileSync(join(directory, path), 'utf8'));
  const document = { ...fields, id: path };
  const chunks = sections
    .filter(({ text }) => text.trim() !== '')
    .map((section, position) => ({ ...section, id: String(position), document, position }));
  const draft = buildFromPage(chunks, guard);
  const checks = draft?.steps.flatMap(({ run, sql }) => run ?? sql ?? []) ?? [];
  const leftOut = draft?.leftOut ?? [];
  totals.pages++;
  totals.drafts += Number(draft !== undefined);
  totals.checks += checks.length;
  totals.leftOut += leftOut.length;
  console.log(`\n${path}`);
  for (const command of checks) console.log(`  check $ ${line(command)}`);
  for (const { text, heading, reason } of leftOut) console.log(`  left out [${heading}] (${reason}) ${line(text)}`);
}
console.log(totals);
