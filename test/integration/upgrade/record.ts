// Usage: node test/integration/upgrade/record.ts VERSION
// Saves what this checkout stores as test/fixtures/releases/VERSION.tar.gz. The upgrade tests of later versions read it.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { recordRelease } from '../../support/releases/record.ts';
import { releasesFolder } from '../../support/releases/releases.ts';

const [version] = process.argv.slice(2);
if (version === undefined) throw new Error('Name the version, such as 0.1.0.');
mkdirSync(releasesFolder, { recursive: true });
writeFileSync(join(releasesFolder, `${version}.tar.gz`), await recordRelease());
