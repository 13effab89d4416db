import { Queue } from 'aws-cdk-lib/aws-sqs';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { validateStack } from '../../support/cdk.ts';
import { account, buildFiftyClusters } from '../../support/fifty-clusters.ts';
import { getRunDirectory } from '../../support/run-directory.ts';

// A synthesis removes its temporary files when its process exits, which a worker of Vitest never does normally.
beforeAll(() => void vi.stubEnv('TMPDIR', getRunDirectory()));

// These checks also run on every deployment. They are not unit tests because the validators take seconds to load.
describe('cdk-nag and CloudFormation validation', () => {
  test.each([
    ['the example', { config: 'deployments/example.ts' }],
    ['50 clusters', buildFiftyClusters((index) => (index % 5 === 0 ? '444455556666' : account))],
  ])(
    'reports no unacknowledged errors for %s',
    (_, context) => {
      const report = validateStack(context);
      const { pluginReports } = report as { pluginReports: { violations: { severity: string }[] }[] };
      const errors = pluginReports
        .flatMap(({ violations }) => violations)
        .filter(({ severity }) => severity !== 'warning');
      expect(errors).toEqual([]);
    },
    120_000,
  );

  test('fails synthesis for a queue without a dead-letter queue or TLS', () => {
    expect(() => validateStack({}, (stack) => new Queue(stack, 'Noncompliant'))).toThrow(
      /AwsSolutions-SQS3[\s\S]*AwsSolutions-SQS4/,
    );
  });
});
