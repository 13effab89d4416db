// Checks that the links, repository paths and npm scripts in Markdown files exist.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { locateDocs } from '../../src/runtime/local/docs.ts';
import { listFiles, readText, root, visitNodes } from '../support/source-files.ts';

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
  const files = listFiles('*.md', '{docs,tools}/**/*.md');
  expect(files).toContain('docs/quick-start.md');
  expect(files.flatMap((file) => findBrokenReferences(file, readText(file)))).toEqual([]);
});

test('the index, from which the site gets its sidebar, leads to every page', () => {
  const indexes = listFiles('docs/**/README.md');
  const listed = indexes.flatMap((index) =>
    findAll(readText(index), relativeLink).map((link) => join(dirname(index), link)),
  );
  expect(listFiles('docs/**/*.md').filter((page) => !['docs/README.md', ...listed].includes(page))).toEqual([]);
});

describe('pages that the code names', () => {
  const page = /(?<![\w/.-])(docs\/[\w/-]+\.md(?:#[\w-]+)?)/g;
  const files = listFiles('{src,lib,deploy,bin}/**/*.{ts,yaml}').filter((file) => readText(file).match(page));

  test('exist', () => {
    expect(files).toContain('lib/monitoring.ts');
    expect(files.flatMap((file) => findAll(readText(file), page)).filter((link) => !isValidLink('.', link))).toEqual(
      [],
    );
  });

  test('reach users only through locateDocs, because a path in the repository means nothing in an installation', () => {
    const bare: string[] = [];
    for (const file of files.filter((path) => path.endsWith('.ts'))) {
      const text = readText(file);
      visitNodes(file, text, ({ type, start, end }) => {
        if (type !== 'Literal' && type !== 'TemplateElement') return;
        const literal = text.slice(Number(start), Number(end));
        if (literal.match(page) && !/locateDocs\(\s*`?$/.test(text.slice(0, Number(start))))
          bare.push(`${file}: ${literal}`);
      });
    }
    expect(bare).toEqual([]);
  });

  test('are absolute paths in a build that knows no site', () => {
    expect(locateDocs('docs/quick-start.md')).toBe(join(root, 'docs/quick-start.md'));
  });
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
