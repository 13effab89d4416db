// @module-tag slow
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { functionIds } from '../../../lib/lambda/function-specs.ts';
import { findResources, listStatements, readLayerFile, synthesizeStack } from '../../support/cdk.ts';
import { createTempDir } from '../../support/process/run-cli.ts';

function synthesize(text: string) {
  const configuration = join(createTempDir(), 'prod.yaml');
  writeFileSync(configuration, text);
  return synthesizeStack({ configuration });
}

test('only the provisioner gets the document, after the migration and its key, and no permission depends on it', () => {
  const text = 'users:\n  ada: { role: owner, email: ada@example.com }\n';
  const result = synthesize(text);
  const { template } = result;
  expect(functionIds.filter((id) => readLayerFile(result, id, 'CONFIGURATION_FILE') === text)).toEqual(['provisioner']);
  const [[layer = ''] = []] = findResources(template, 'AWS::Lambda::LayerVersion').filter(([id]) => /^Config/.test(id));
  const users = findResources(template, 'AWS::Lambda::Function').filter((item) => JSON.stringify(item).includes(layer));
  expect(users).toHaveLength(1);
  expect(JSON.stringify(template)).not.toContain('ada@example.com');
  const [[migration] = []] = findResources(template, 'Custom::DataFormat');
  expect(findResources(template, 'Custom::Configuration')).toMatchObject([
    [expect.any(String), { DependsOn: [expect.stringMatching(/^HashKey/), migration] }],
  ]);
  expect(listStatements(template)).toEqual(listStatements(synthesizeStack().template));
});

test.for([
  ['users:\n  ada:\n    role: admin\n', /prod\.yaml:3: users\.ada\.role/],
  ['settings:\n  workflow:\n    maxAttempts: 0\n', /prod\.yaml:3: settings\.workflow\.maxAttempts/],
  [
    'webhooks:\n  a:\n    source: grafana\n    secretEnv: hunter2\n',
    /prod\.yaml:4: webhooks\.a\.secretEnv: .*not the secret/,
  ],
] as const)('%j fails the synthesis with its line and key', ([text, message]) => {
  expect(() => synthesize(text)).toThrow(message);
});
