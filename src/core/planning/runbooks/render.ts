import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import { stringify } from 'yaml';
import type { RunbookStep } from '../../../contracts/runbooks/definition.ts';
import type { RunbookVersion } from '../../../contracts/runbooks/runbook.ts';
import { listRunbookSections } from '../../../views/runbooks/definition.ts';

/** Comparing takes time quadratic in the number of changed lines. */
const maxChangedLines = 2000;

/** Returns a unified diff of two sources, or an empty string if they are equal. */
export function diffVersions(from: Pick<RunbookVersion, 'version' | 'source'>, to: typeof from): string {
  if (from.source === to.source) return '';
  const options = { headerOptions: FILE_HEADERS_ONLY, maxEditLength: maxChangedLines };
  const patch = createTwoFilesPatch(
    `v${from.version}`,
    `v${to.version}`,
    from.source,
    to.source,
    undefined,
    undefined,
    options,
  );
  return patch ?? `${from.source.replace(/^/gm, '-')}\n${to.source.replace(/^/gm, '+')}`;
}

/** Renders a version for reading, such as in a wiki. Only YAML can be imported again. */
export function renderMarkdown({ definition, version, author, createdAt, citations }: RunbookVersion): string {
  const { name, title, description, prerequisites, steps, verification, onRecovery, onEscalation, ...settings } =
    definition;
  const section = (heading: string, blocks: string[]) => (blocks.length === 0 ? [] : [`## ${heading}`, ...blocks]);
  const blocks = [
    `# ${title}`,
    `Version ${version} of \`${name}\`, saved by ${author} at ${createdAt}.`,
    description,
    fence('yaml', stringify(settings)),
    ...listRunbookSections(definition).flatMap(([heading, items]) => section(heading, items.flatMap(renderStep))),
    ...section(
      'Sources',
      citations.flatMap(({ id, document, text }) => [`\`${id}\`: ${document.title}`, fence('text', text)]),
    ),
  ];
  return `${blocks.filter(Boolean).join('\n\n')}\n`;
}

function renderStep(step: RunbookStep, index: number): string[] {
  const { name, manual, run, sql, checkpoint, sources = [], rollback: _rollback, ...settings } = step;
  const blocks = [`### ${index + 1}. ${name}`];
  if (checkpoint) blocks.push(`**Checkpoint:** ${checkpoint === true ? 'Wait for approval.' : checkpoint}`);
  if (manual !== undefined) blocks.push(manual);
  if (run !== undefined) blocks.push(fence('sh', run));
  if (sql !== undefined) blocks.push(fence('sql', sql));
  if (Object.keys(settings).length > 0) blocks.push(fence('yaml', stringify(settings)));
  if (sources.length > 0) blocks.push(`Sources: ${sources.join(', ')}`);
  return blocks;
}

function fence(language: string, code: string): string {
  const longestRun = Math.max(2, ...(code.match(/`+/g) ?? []).map((run) => run.length));
  const marker = '`'.repeat(longestRun + 1);
  return `${marker}${language}\n${code.trimEnd()}\n${marker}`;
}
