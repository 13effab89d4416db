// Usage: npm run score -- drafts DIRECTORY [--labels NAME...]

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { stringify } from 'yaml';
import { buildFromPage } from '../../../src/core/drafting/build.ts';
import { convertMarkdown } from '../../../src/core/knowledge/formats/pages/markdown.ts';
import { readPage } from '../../../src/core/knowledge/formats/pages/page.ts';
import { parseRunbook } from '../../../src/core/planning/runbooks/parse.ts';
import { loadCommandGuard } from '../../../src/core/policy/command-guard/guard.ts';

const program = new Command('npm run score -- drafts')
  .description('Prints the whole draft of each Markdown document, to be read against the document.')
  .argument('<directory>', 'a directory of Markdown documents')
  .option('--labels <names...>', 'the labels of the alert', ['namespace'])
  .parse();
const [directory = ''] = program.args;
const labels = Object.fromEntries(program.opts<{ labels: string[] }>().labels.map((name) => [name, 'sample']));
const alert = { labels, namespace: labels.namespace ?? null };
const settings = JSON.parse(readFileSync('layers/default-config/guard.json', 'utf8'));
const totals = { pages: 0, drafts: 0, checks: 0, leftOut: 0, invalid: 0 };
for (const path of globSync('**/*.md', { cwd: directory }).sort()) {
  const {
    sections,
    kind: _kind,
    ...fields
  } = readPage(path, convertMarkdown(readFileSync(join(directory, path), 'utf8')));
  const document = { ...fields, id: path };
  const chunks = sections
    .filter(({ text }) => text.trim() !== '')
    .map((section, position) => ({ ...section, id: String(position), document, position }));
  const guard = await loadCommandGuard(settings);
  const draft = buildFromPage(chunks, guard, { alert });
  totals.pages++;
  console.log(`\n=== ${path}${draft === undefined ? ': no draft' : ''}`);
  if (draft === undefined) continue;
  console.log(stringify(draft, { lineWidth: 0, aliasDuplicateObjects: false }).trimEnd());
  // Once the reviewer has chosen a connection, the draft must pass the checks of an activation.
  const { problems } = parseRunbook(
    stringify({ name: 'draft', title: 'Draft', connection: 'chosen', ...draft }),
    guard,
  );
  for (const problem of problems) console.log(`# ${problem.severity}: ${problem.path}: ${problem.message}`);
  totals.drafts++;
  totals.checks += draft.steps.filter(({ manual }) => manual === undefined).length;
  totals.leftOut += draft.leftOut?.length ?? 0;
  totals.invalid += Number(problems.length > 0);
}
console.log(totals);
