import { execFileSync } from 'node:child_process';
import type { RspressPlugin } from '@rspress/core';

/** Indexes the built pages with Pagefind, and loads the components that `theme/index.ts` shows. */
export function buildSearchIndex(outDir: string): RspressPlugin {
  return {
    name: 'search-index',
    builderConfig: {
      html: {
        tags: [
          { tag: 'link', attrs: { rel: 'stylesheet', href: 'pagefind/pagefind-component-ui.css' } },
          { tag: 'script', attrs: { type: 'module', src: 'pagefind/pagefind-component-ui.js' } },
        ],
      },
    },
    afterBuild() {
      const options = [
        `--site=${outDir}`,
        // This leaves out 404.html, and index.html, which repeats the README.
        '--glob={[A-Z]*,docs/**/*,tools/**/*}.html',
        '--root-selector=.rspress-doc',
        '--exclude-selectors=.rp-header-anchor',
        // The language is declared outside the root selector. Without it, "costs" would not match "cost".
        '--force-language=en',
      ];
      execFileSync('pagefind', options, { stdio: 'inherit' });
    },
  };
}
