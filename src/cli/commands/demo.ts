import { DemoScenario } from '../../contracts/api/demo.ts';
import { demoDescriptions } from '../../views/demo/descriptions.ts';
import { defineCommand } from '../define-command.ts';
import { printLine } from '../output/terminal.ts';

/** The `demo` commands. */
export const demoCommand = defineCommand({
  usage: 'demo',
  examples: ['demo start config'],
  commands: [
    defineCommand({
      usage: 'start <scenario>',
      description: 'Start an outage on a running demo server',
      arguments: { scenario: { description: 'Scenario name', choices: DemoScenario.options } },
      notes: ['Scenarios:', ...DemoScenario.options.map((name) => `  ${name}: ${demoDescriptions[name]}`)].join('\n'),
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
