// Links to the documentation. test/repository/docs.test.ts checks that each page that the code names exists.
import { join } from 'node:path';
import manifest from '../../../package.json' with { type: 'json' };
import { findPackageRoot } from './package-root.ts';

/** The release workflow sets `homepage` to the address of the site that it publishes. */
const { homepage }: { name: string; homepage?: string } = manifest;

/**
 * Returns the URL of a page on the published site. If this build knows no site, it returns the path of the Markdown
 * file, which the package and the image contain.
 *
 * @param page - The path of the page in the repository, with an optional anchor.
 * @param root - What to call the package's directory. Text that is read on another machine must not have its real path.
 */
export function locateDocs(page: `docs/${string}.md${'' | `#${string}`}`, root = findPackageRoot()): string {
  if (homepage === undefined) return join(root, page);
  return `${homepage.replace(/\/$/, '')}/${page.replace('.md', '.html')}`;
}
