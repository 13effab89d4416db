import { DemoScenario, demoDescriptions } from '../../contracts/api/demo.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';

/** The `demo` commands. */
export const demoCommand = defineCommand({
  usage: 'demo',
  examples: ['demo list', 'demo start config'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List the demo scenarios',
      examples: ['demo list'],
      run: () => Object.entries(demoDescriptions).map(([scenario, description]) => ({ scenario, description })),
      print: () => printTable(['SCENARIO', 'DESCRIPTION'], Object.entries(demoDescriptions)),
    }),
    defineCommand({
      usage: 'start <scenario>',
      description: 'Start an outage on a running demo server',
      arguments: { scenario: { description: 'Scenario name', choices: DemoScenario.options } },
      examples: ['demo start config', 'demo start leak'],
      run: ({ client, args: { scenario } }) =>
        client.call('start-demo', { body: { scenario: scenario as DemoScenario } }),
      print({ namespace }, { commandPrefix, args: { scenario } }) {
        printLine(`Started in namespace ${namespace}. ${demoDescriptions[scenario as DemoScenario]}.`);
        printLine(`Find the incident with: ${commandPrefix} incidents list`);
      },
    }),
  ],
});
