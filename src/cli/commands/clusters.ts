import type { Command } from 'commander';
import { renderClusterManifests } from '../../runtime/local/cluster-manifests.ts';
import { formatExamples } from '../options.ts';
import { printLine } from '../output/terminal.ts';
import { createSession } from '../session.ts';

/** Registers `clusters manifests`. */
export function registerClusterCommands(program: Command): void {
  const clusters = program
    .command('clusters')
    .description('Set up access to Kubernetes clusters')
    .addHelpText('after', formatExamples('clusters manifests'));
  clusters
    .command('manifests')
    .description('Print the RBAC manifests and the admission policy that restricts the dry-run role')
    .addHelpText('after', formatExamples('clusters manifests | kubectl apply -f -'))
    .action((_options: object, command: Command) => {
      // The output is input for kubectl, so the default format is YAML.
      printLine(renderClusterManifests(createSession(command).format === 'json' ? 'json' : 'yaml'));
    });
}
