// Makes the links to source files and folders work on the site, and fails the build if one of them is dead.
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { RspressPlugin } from '@rspress/core';
import type { Root } from 'mdast';
import { visit } from 'unist-util-visit';

const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository, GITHUB_SHA: commit } = process.env;
/** The address of the source files of this commit. Only a build in GitHub Actions knows it. */
const sourceUrl = server && repository && commit ? `${server}/${repository}/blob/${commit}` : undefined;

/** Rspress has already made each link to a page absolute, so a link that is still relative leads elsewhere. */
const isRelative = (url: string): boolean => !/^([a-z]+:|[/#])/.test(url);

/**
 * Points each link to a source file at GitHub. If the repository's address is unknown, the site gets a copy of the file
 * as plain text, or a list of the folder's entries.
 */
export function linkSourceFiles(root: string, outDir: string): RspressPlugin {
  const copies = new Map<string, string>();

  const rewriteLinks = (tree: Root, page: { path: string }): void =>
    visit(tree, (node) => {
      if ((node.type !== 'link' && node.type !== 'definition') || !isRelative(node.url)) return;
      const target = join(dirname(page.path), node.url.replace(/\/?(#.*)?$/, ''));
      const stats = statSync(target, { throwIfNoEntry: false });
      const path = relative(root, target);
      if (stats === undefined || path.startsWith('..'))
        throw new Error(`The link to ${node.url} leads to no file of the repository. Correct or remove it`);
      if (sourceUrl !== undefined) {
        node.url = `${sourceUrl}/${path}${/#.*/.exec(node.url) ?? ''}`;
        return;
      }
      // A browser downloads most other types of file instead of showing them.
      const copy = path.endsWith('.json') ? path : `${path}.txt`;
      copies.set(copy, stats.isDirectory() ? readdirSync(target).join('\n') : readFileSync(target, 'utf8'));
      node.url = `/${copy}`;
    });

  return {
    name: 'source-links',
    markdown: { remarkPlugins: [() => rewriteLinks] },
    afterBuild() {
      for (const [path, text] of copies) {
        mkdirSync(dirname(join(outDir, path)), { recursive: true });
        writeFileSync(join(outDir, path), text);
      }
    },
  };
}
