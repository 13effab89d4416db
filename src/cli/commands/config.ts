import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { SettingName } from '../../contracts/config/settings.ts';
import { parseValue, saveSetting } from '../client/save-setting.ts';
import { defineCommand } from '../define-command.ts';
import { readSettingText } from '../options.ts';

/** The `config` commands. */
export const configCommand = defineCommand({
  usage: 'config',
  examples: ['config get policy', 'config set history detection.enabled=true'],
  commands: [
    defineCommand({
      usage: 'get <name>',
      description: `Print a setting (${SettingName.options.join(', ')})`,
      examples: ['config get guardrails', 'config get policy > policy.json'],
      run: ({ client, args: { name } }) => client.call('get-setting', { params: { name } }),
    }),
    defineCommand({
      usage: 'set <name> <values...>',
      description: 'Change fields of a setting, or replace it from a file',
      arguments: {
        values: {
          description: 'FIELD=VALUE pairs, or one file (- for stdin) with a document or the output of `config get`',
        },
      },
      examples: ['config set llm budget.perDay.usd=25', 'config set policy policy.json'],
      async run(session) {
        const { client } = session;
        const { name, values } = session.args;
        const setting = await client.call('get-setting', { params: { name } });
        const { version, document } = setting;
        const [first = ''] = values;
        const text =
          values.length === 1 && !assignment.test(first)
            ? readSettingText(name, first, version)
            : JSON.stringify(values.reduce<unknown>(assign, document));
        return saveSetting(session, setting, text);
      },
    }),
  ],
});

const assignment = /^([\w-]+(?:\.[\w-]+)*)=(.*)$/s;

/** Applies `a.b=VALUE` to a document. The value is read as JSON, or else as text. */
function assign(document: unknown, text: string): unknown {
  const [, path, value = ''] = assignment.exec(text) ?? [];
  if (path === undefined)
    throw new MendgateError('InvalidInput', `${text} is not FIELD=VALUE`, 'Pass such pairs, or only one file.');
  return setField(document, path.split('.'), parseValue(value));
}

function setField(parent: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value;
  const fields = Array.isArray(parent) ? { ...parent } : (z.looseObject({}).safeParse(parent).data ?? {});
  const changed = { ...fields, [key]: setField(Reflect.get(fields, key), rest, value) };
  // A list with a key that is no index becomes an object, which the server refuses.
  return Array.isArray(parent) && /^\d+$/.test(key) ? Object.values(changed) : changed;
}
