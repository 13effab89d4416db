import { Option } from 'commander';
import type { DeploymentReport } from '../../contracts/api/changes.ts';
import { sanitizeLine } from '../../text/text.ts';
import { defineCommand } from '../define-command.ts';
import { printLine } from '../output/terminal.ts';

/** The `deployments` commands. */
export const deploymentsCommand = defineCommand({
  usage: 'deployments',
  examples: ['deployments report cart 1.5.0 -n shop'],
  commands: [
    defineCommand({
      usage: 'report <workload> <version>',
      description: 'Add a deployment to the change history',
      options: [
        new Option('-n, --namespace <name>', 'The namespace of the workload').makeOptionMandatory(),
        new Option('--cluster <id>', 'Required if there are several'),
        new Option('--repository <name-or-url>', 'It is read only if an owner has opened it to the project'),
        new Option('--commit <hash>', 'The commit that was built. Without it, the version is looked up as a tag'),
        new Option('--description <text>', 'For example, the title of the commit'),
        new Option('--author <name>', 'Shown beside your own name'),
      ],
      examples: ['deployments report cart 1.5.0 -n shop --repository https://github.com/acme/cart --commit 4f2a9c1'],
      run: ({ client, args: { workload, version } }, options: Omit<DeploymentReport, 'workload' | 'version'>) =>
        client.call('report-deployment', { body: { ...options, workload, version } }),
      print: ({ message }) => printLine(sanitizeLine(message)),
    }),
  ],
});
