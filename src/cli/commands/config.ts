import { SettingName } from '../../contracts/config/settings.ts';
import { defineCommand } from '../define-command.ts';
import { readInputText } from '../options.ts';

/** The `config` commands. */
export const configCommand = defineCommand({
  usage: 'config',
  examples: ['config get policy'],
  commands: [
    defineCommand({
      usage: 'get <name>',
      description: `Print a configuration document (${SettingName.options.join(', ')})`,
      examples: ['config get guardrails'],
      run: ({ client, args: { name } }) => client.call('get-setting', { params: { name } }),
    }),
    defineCommand({
      usage: 'set <name> <file>',
      description: 'Replace a configuration document with a new version',
      examples: ['config set policy policy.json'],
      async run({ client, args: { name, file } }) {
        const { version } = await client.call('get-setting', { params: { name } });
        return client.call('put-setting', {
          params: { name },
          body: new Blob([readInputText(file)]),
          ifMatch: `"${version}"`,
        });
      },
    }),
  ],
});
