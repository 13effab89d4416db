import { describe, expect, test } from 'vitest';
import {
  emailPermissions,
  encryptorPermissions,
  type IamPermission,
  objectDeletionPermission,
  objectStorePermissions,
  portPermissions,
  queuePermissions,
  workflowPermissions,
} from '../../../../src/adapters/aws/permissions.ts';
import { portNames } from '../../../../src/contracts/deployment/wiring.ts';
import { readText } from '../../../support/source-files.ts';

const services: Readonly<Record<string, string>> = {
  'client-kms': 'kms',
  'client-s3': 's3',
  'client-secrets-manager': 'secretsmanager',
  'client-sesv2': 'ses',
  'client-sfn': 'states',
  'client-sqs': 'sqs',
};

/** Derives IAM actions from imported SDK commands. In these services the names are the same. */
function findImportedActions(source: string): string[] {
  const imports = source.matchAll(/import\s*\{([^}]*)\}\s*from '@aws-sdk\/([\w-]+)'/g);
  return [...imports]
    .flatMap(([, names = '', from = '']) =>
      [...names.matchAll(/\b(\w+)Command\b/g)].map(([, name]) => `${services[from] ?? from}:${name}`),
    )
    .toSorted();
}
const listActions = (permissions: readonly IamPermission[]): string[] =>
  [...new Set(permissions.flatMap(({ actions }) => actions))].toSorted();

describe('permissions match the commands that an adapter uses', () => {
  test.each<[file: string, permissions: readonly IamPermission[], more: readonly string[]]>([
    // ListBucket makes S3 return 404 instead of 403 for a missing key.
    ['src/adapters/store/s3/object-store.ts', [...objectStorePermissions, objectDeletionPermission], ['s3:ListBucket']],
    // Oversized messages go through the object store.
    ['src/adapters/queue/sqs/queue.ts', queuePermissions, ['s3:PutObject']],
    ['src/adapters/step-functions/workflows.ts', workflowPermissions, []],
    ['src/adapters/secrets/kms-encryptor.ts', encryptorPermissions, []],
    ['src/adapters/secrets/kms-signer.ts', portPermissions.signer, []],
    ['src/adapters/email/ses.ts', emailPermissions, []],
  ])('%s', (file, permissions, extra) => {
    const called = findImportedActions(readText(file));
    expect(called.length).toBeGreaterThan(0);
    expect(listActions(permissions)).toEqual([...called, ...extra].toSorted());
  });

  test('detects multiline and aliased command imports', () => {
    const seeded =
      "import {\n  DeleteObjectCommand,\n  type S3Client,\n  GetObjectCommand as G,\n} from '@aws-sdk/client-s3';";
    expect(findImportedActions(seeded)).toEqual(['s3:DeleteObject', 's3:GetObject']);
  });
});

test('every port that calls AWS has permissions, and none has a wildcard', () => {
  for (const port of portNames)
    for (const { actions, resource } of portPermissions[port]) {
      expect(actions.length).toBeGreaterThan(0);
      for (const action of actions) expect(action).toMatch(/^[a-z0-9-]+:[A-Z][A-Za-z]+$/);
      expect(resource).toMatch(/^[A-Z][A-Za-z]+$/);
    }
  expect(portNames.filter((port) => portPermissions[port].length === 0)).toEqual([
    'clock',
    'timer',
    'ids',
    'parser',
    'clusters',
    'inventory',
    'aws',
    'docker',
    'models',
    'reranker',
    'site',
    'sns',
    'git',
  ]);
});
