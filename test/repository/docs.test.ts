// Checks that the links, repository paths and npm scripts in Markdown files exist.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { listFiles, readText, root } from '../support/source-files.ts';

const relativeLink = /\]\((?![a-z]+:)([^)\s]+)\)/g;
const repositoryPath =
  /`((?:\.ci|bench|bin|console|deploy|docs|events|functions|layers|lib|src|statemachines|test|tools)\/[\w./-]*)`/g;
const { scripts } = JSON.parse(readText('package.json')) as { scripts: Record<string, string> };

const findAll = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1] ?? '');

/** Returns the anchor that GitHub generates for a heading. */
const toAnchor = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');

function isValidLink(file: string, link: string): boolean {
  const [path, anchor] = link.split('#');
  const target = path ? join(dirname(file), path) : file;
  if (!existsSync(join(root, target))) return false;
  return (
    anchor === undefined ||
    findAll(readText(target), /^#+ (.+)$/gm)
      .map(toAnchor)
      .includes(anchor)
  );
}

function findBrokenReferences(file: string, text: string): string[] {
  return [
    ...findAll(text, relativeLink).filter((link) => !isValidLink(file, link)),
    ...findAll(text, repositoryPath).filter((path) => !existsSync(join(root, path))),
    ...findAll(text, /npm run (\w[\w:-]*)/g).filter((script) => !Object.hasOwn(scripts, script)),
  ].map((reference) => `${file}: ${reference}`);
}

test('the documentation has no broken references', () => {
  const files = listFiles('*.md', '{docs,tools}/**/*.md', 'test/repository/*.md');
  expect(files).toContain('docs/quick-start.md');
  expect(files.flatMap((file) => findBrokenReferences(file, readText(file)))).toEqual([]);
});

test('the console shows no path of a document, which its users cannot open', () => {
  expect(listFiles('console/**/*.{ts,tsx}').filter((file) => /docs\/[\w/-]+\.md/.test(readText(file)))).toEqual([]);
});

test.each(['[a](missing.md)', '[a](quick-start.md#missing)', '`src/missing.ts`', 'npm run missing'])(
  'reports %s',
  (text) => {
    expect(findBrokenReferences('docs/README.md', text)).toHaveLength(1);
  },
);
