// Usage: node test/integration/upgrade/record.ts [CHECKOUT]
// Saves what a checkout stores in test/fixtures/releases/, under its data format. Later versions must open it.
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { recordRelease } from '../../support/releases/record.ts';
import { locateRelease } from '../../support/releases/releases.ts';

const { format, archive } = await recordRelease(resolve(process.argv[2] ?? '.'));
writeFileSync(locateRelease(format), archive);
