// The `node` package downloads its binary outside the lock file, so npm cannot verify it. This script does. npm runs it
// after each change to node_modules (the `dependencies` hook), on the system's Node.js.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';

/**
 * The SHA-256 hash of bin/node in each platform's package. docs/contributing/dependencies.md says how to update them.
 * @type {Record<string, string>}
 */
const hashes = {
  'darwin-arm64': 'f480e325ee0ca9cb9eef00b5ca6057a2a104807a1b073f1bc373a55c67facff5',
  'darwin-x64': 'cd7598be0b10583df334b3720d648cc2a22e650b122e6172c226964260138640',
  'linux-arm64': 'a990a8ae388fc285ddbce280e63fca48cfd7695f632b66aec6ed581566eace99',
  'linux-x64': 'f3432a45b03b2da0d270095fdd8813dc34cbea73f5fc8b18c7a384b7cf9b333a',
};

const binary = new URL('../node_modules/node/bin/node', import.meta.url);
const platform = `${process.platform}-${process.arch}`;

// An installation without development dependencies has no binary.
if (existsSync(binary)) {
  const actual = createHash('sha256').update(readFileSync(binary)).digest('hex');
  if (actual !== hashes[platform]) {
    console.error(
      `node_modules/node/bin/node has the SHA-256 hash ${actual}, which tools/verify-node.js does not list for ${platform}. ` +
        'Delete node_modules and check your npm registry. If you upgraded Node.js, update the list.',
    );
    process.exit(1);
  }
}
