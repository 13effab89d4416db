import { Option } from 'commander';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import { AwsActionResources, buildExecutorPolicy, defaultLogGroups } from '../../shared/aws/permissions.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues } from '../options.ts';

/** The `aws` commands. */
export const awsCommand = defineCommand({
  usage: 'aws',
  examples: ['integrations aws policy'],
  commands: [
    defineCommand({
      usage: 'policy',
      description: "Print the reader's IAM policy or, with --allow, the executor's",
      options: [
        new Option('--log-group <pattern>', 'Log groups that the reader may search (repeatable)').argParser(
          collectValues,
        ),
        new Option('--no-execution-errors', 'Do not allow reading Step Functions executions'),
        new Option(
          '--evidence <arn>',
          'A log group, workspace, domain or collection for evidence sources (repeatable)',
        ).argParser(collectValues),
        new Option(
          '--allow <action=arn>',
          'An action and a resource that it may change, or a role that it may pass (repeatable)',
        ).argParser(collectValues),
      ],
      examples: [
        'integrations aws policy',
        'integrations aws policy --allow rds.grow-storage=arn:aws:rds:eu-west-1:111122223333:db:orders',
      ],
      async run(_, options: { allow?: string[]; logGroup?: string[]; evidence?: string[]; executionErrors?: boolean }) {
        const { allow, logGroup = defaultLogGroups, evidence = [] } = options;
        if (allow !== undefined) return buildExecutorPolicy(parseAllowed(allow));
        return (await import('../../runtime/local/aws.ts')).buildLocalReaderPolicy(logGroup, evidence, options);
      },
    }),
  ],
});

function parseAllowed(values: readonly string[]): AwsActionResources {
  const byAction = Map.groupBy(values, (value) => value.split('=')[0] ?? '');
  const entries = [...byAction].map(([id, pairs]) => [id, pairs.map((pair) => pair.slice(id.length + 1))]);
  const parsed = AwsActionResources.safeParse(Object.fromEntries(entries));
  if (parsed.success) return parsed.data;
  throw new MendgateError('InvalidInput', `--allow: ${formatIssues(parsed.error)}`, 'Use ACTION=ARN.');
}
