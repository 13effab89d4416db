// The emulator does not enforce IAM. After each test file, compare the writes that it recorded with the policies.
import { readFileSync } from 'node:fs';
import { afterAll, expect, inject } from 'vitest';
import { leadingKeyPattern } from '../../../lib/iam/partitions.ts';
import { type FunctionId, functionSpecs } from '../../../lib/lambda/function-specs.ts';
import { tenant } from './client.ts';

const isAllowed = (id: FunctionId, pk: string): boolean =>
  functionSpecs[id].writes
    .map((partition) => leadingKeyPattern(partition, tenant).replaceAll(/\$\{(.)\}/g, '$1'))
    .some((pattern) => (pattern.endsWith('*') ? pk.startsWith(pattern.slice(0, -1)) : pk === pattern));

afterAll(() => {
  const { writeLog, outputs } = inject('deployed');
  const denied = [...new Set(readFileSync(writeLog, 'utf8').split('\n').slice(0, -1))].filter((line) => {
    const [appId, table, pk] = JSON.parse(line) as [string, string, string];
    // Powertools appends its version to the app ID.
    const id = appId.replace(/^mendgate-|-PT-.*/g, '') as FunctionId;
    // sign-in.test.ts inserts a user of a second tenant, which a real deployment cannot have.
    return table === outputs.IncidentsTableName && !isAllowed(id, pk.replace(/^other#/, `${tenant}#`));
  });
  expect(denied, 'IAM would deny these writes; see lib/lambda/function-specs.ts').toEqual([]);
});
