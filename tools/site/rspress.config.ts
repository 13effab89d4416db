// The documentation site. Its pages are the repository's Markdown files, and each keeps its path.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { defineConfig, type RspressPlugin } from '@rspress/core';
import { renderDiagrams } from './diagrams.ts';
import { buildSearchIndex } from './search-index.ts';
import { buildSidebar } from './sidebar.ts';
import { linkSourceFiles } from './source-links.ts';

const root = dirname(dirname(import.meta.dirname));
const outDir = join(import.meta.dirname, 'dist');
const { description, homepage } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const icon = join(root, 'console/public/icon.svg');

/** Shows the README as the front page. Links and search results lead to the README's own page. */
const frontPage: RspressPlugin = {
  name: 'front-page',
  addPages: () => [
    {
      routePath: '/',
      content: `import Readme from ${JSON.stringify(join(root, 'README.md'))};\n\n<Readme />\n`,
    },
  ],
};

export default defineConfig({
  root,
  outDir,
  ...(homepage && { base: new URL(homepage).pathname, siteOrigin: new URL(homepage).origin }),
  title: 'Mendgate',
  description,
  icon: pathToFileURL(icon),
  logo: `data:image/svg+xml;base64,${readFileSync(icon, 'base64')}`,
  logoText: 'Mendgate',
  // The pages are the files in the root and in docs/, and the README of each tool and scorer.
  route: { extensions: ['.md', '.mdx'], exclude: ['!(docs|tools)/**/*', 'tools/!(score)/*/**/*'] },
  // Rspress would report every link to a source file, so `linkSourceFiles` reports dead links in its place.
  markdown: { link: { checkDeadLinks: false, checkAnchors: true }, remarkPlugins: [renderDiagrams] },
  plugins: [frontPage, linkSourceFiles(root, outDir), buildSearchIndex(outDir)],
  // The search of Rspress finds only exact phrases, so Pagefind replaces it.
  search: false,
  globalStyles: join(import.meta.dirname, 'styles.css'),
  themeConfig: { sidebar: { '/': buildSidebar(join(root, 'docs/README.md'), root) } },
  llms: false,
  webMcp: false,
  builderConfig: {
    // The links of a cached page would not be checked.
    performance: { buildCache: false },
    // As on GitHub, the path of an image need not start with a dot.
    tools: { rspack: { module: { rules: [{ test: /\.md$/, resolve: { preferRelative: true } }] } } },
  },
});
