import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { SettingName } from '../../contracts/config/settings.ts';
import { Policy } from '../../contracts/remediation/policy.ts';
import { sanitizeLine } from '../../text/text.ts';
import { askToConfirm } from '../confirm.ts';
import { defineCommand } from '../define-command.ts';
import { readSettingText } from '../options.ts';
import { printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';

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
        // Nothing can be compared with an invalid policy, and its repair must not be held up.
        const isComparable = name === 'policy' && !('problem' in setting);
        const newWarnings = isComparable ? await listNewWarnings(session, text) : [];
        if (newWarnings.length > 0) await confirmWarnings(session, newWarnings);
        const saved = await client.call('put-setting', {
          params: { name },
          query: { allowUnknownNames: session.yes || newWarnings.length > 0 ? 'true' : undefined },
          body: new Blob([text]),
          ifMatch: `"${version}"`,
        });
        for (const warning of saved.warnings ?? []) if (!newWarnings.includes(warning)) printWarning(warning);
        return saved;
      },
    }),
  ],
});

const printWarning = (warning: string) => printStderr(`Warning: ${sanitizeLine(warning)}`);

/** Lists the likely mistakes that a draft has and the saved policy does not. Saving reports why a draft is invalid. */
async function listNewWarnings({ client }: Session, text: string): Promise<string[]> {
  const policy = Policy.safeParse(parseValue(text)).data;
  if (policy === undefined) return [];
  const draft = await client.call('replay-policy', { body: { policy, limit: 1 } });
  if (draft.warnings.length === 0) return [];
  const saved = await client.call('replay-policy', { body: { limit: 1 } });
  return draft.warnings.filter((warning) => !saved.warnings.includes(warning));
}

async function confirmWarnings(session: Session, warnings: readonly string[]): Promise<void> {
  for (const warning of warnings) printWarning(warning);
  const hint = 'Nothing was changed. Correct the policy, or repeat the command with --yes.';
  if (!(await askToConfirm(session, 'Save the policy anyway?', hint)))
    throw new MendgateError('Unprocessable', 'the policy was not saved', hint);
}

const assignment = /^([\w-]+(?:\.[\w-]+)*)=(.*)$/s;

/** Applies `a.b=VALUE` to a document. The value is read as JSON, or else as text. */
function assign(document: unknown, text: string): unknown {
  const [, path, value = ''] = assignment.exec(text) ?? [];
  if (path === undefined)
    throw new MendgateError('InvalidInput', `${text} is not FIELD=VALUE`, 'Pass such pairs, or only one file.');
  return setField(document, path.split('.'), parseValue(value));
}

function parseValue(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

function setField(parent: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value;
  const fields = Array.isArray(parent) ? { ...parent } : (z.looseObject({}).safeParse(parent).data ?? {});
  const changed = { ...fields, [key]: setField(Reflect.get(fields, key), rest, value) };
  // A list with a key that is no index becomes an object, which the server refuses.
  return Array.isArray(parent) && /^\d+$/.test(key) ? Object.values(changed) : changed;
}
