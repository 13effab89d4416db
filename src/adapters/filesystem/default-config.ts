import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { defaultPromptTag, insertDefaultPrompt } from '../../contracts/config/llm.ts';
import { type DefaultConfig, SettingName, settingSchemas } from '../../contracts/config/settings.ts';
import { PromptName } from '../../contracts/llm/call.ts';
import { describeRemovedField, formatSettingIssues } from '../../views/config/removed-fields.ts';
import { readTextFile } from '../shared/limited-file.ts';

/**
 * Reads the default configuration from a Lambda layer. There is no fallback, because a layer contains every file.
 *
 * @throws MendgateError `Unprocessable` if a file is missing or invalid.
 */
export const readLayerConfig = (folder: string): DefaultConfig => readDefaultConfig(folder, folder).config;

/**
 * Reads the configuration documents in `folder`. Missing files are read from `fallback` and listed in `defaulted`.
 *
 * @throws MendgateError `Unprocessable` with the file and field if any document is unreadable or invalid.
 */
export function readDefaultConfig(folder: string, fallback: string): { config: DefaultConfig; defaulted: string[] } {
  const defaulted: string[] = [];
  const config: { [name: string]: unknown } = {};
  for (const name of SettingName.options) {
    if (name === 'prompts') {
      config[name] = readPrompts(folder, fallback);
      continue;
    }
    const override = readOptionalFile(join(folder, `${name}.json`));
    if (override === undefined) defaulted.push(name);
    const text = override ?? readOptionalFile(join(fallback, `${name}.json`));
    if (text === undefined)
      throw new MendgateError(
        'Unprocessable',
        `default configuration file ${name}.json is missing`,
        `Restore it in ${fallback}, or reinstall Mendgate.`,
      );
    config[name] = parseDocument(name, text);
  }
  // Each document was validated against its own schema.
  return { config: config as DefaultConfig, defaulted };
}

/** Rejects a missing directory or a misnamed document, which would otherwise leave the defaults in force unnoticed. */
export function assertConfigDirectory(folder: string): void {
  const known = SettingName.options.filter((name) => name !== 'prompts').map((name) => `${name}.json`);
  const hint = `Use a directory with any of ${known.join(', ')} and prompts/.`;
  let files: string[];
  try {
    files = readdirSync(folder);
  } catch (error) {
    throw new MendgateError('InvalidInput', `--default-config cannot be read: ${(error as Error).message}`, hint);
  }
  const unknown = files.find((file) => /^[^.].*\.(json|ya?ml)$/.test(file) && !known.includes(file));
  if (unknown !== undefined)
    throw new MendgateError('InvalidInput', `--default-config has an unknown document ${join(folder, unknown)}`, hint);
}

/** Prompts are one Markdown file per task, because long text is hard to edit in JSON. */
function readPrompts(folder: string, fallback: string): unknown {
  if (readOptionalFile(join(folder, 'prompts', 'summary.md')) !== undefined)
    throw new MendgateError(
      'Unprocessable',
      `${describeRemovedField('prompts.summary')}`,
      `Delete prompts/summary.md in ${folder}.`,
    );
  const entries = PromptName.options.map((task) => {
    const file = join('prompts', `${task}.md`);
    const [own, builtIn] = [folder, fallback].map((root) => readOptionalFile(join(root, file)));
    const text = own?.includes(defaultPromptTag) ? insertDefaultPrompt(own, builtIn) : (own ?? builtIn);
    const prompt = settingSchemas.prompts.shape[task].safeParse(text);
    if (prompt.success) return [task, prompt.data];
    const problem = text === undefined ? 'the file is missing' : prompt.error.issues[0]?.message;
    throw new MendgateError('Unprocessable', `${file}: ${problem}`, `Correct the file in ${folder}.`);
  });
  return Object.fromEntries(entries);
}

function readOptionalFile(path: string): string | undefined {
  try {
    return readTextFile(path);
  } catch (error) {
    if (error instanceof Error && 'code' in error && (error.code === 'ENOENT' || error.code === 'ENOTDIR'))
      return undefined;
    throw new MendgateError(
      'Unprocessable',
      `${path} cannot be read: ${error instanceof Error ? error.message : error}`,
      'Check its size and permissions.',
    );
  }
}

function parseDocument(name: SettingName, text: string): unknown {
  let value: unknown;
  try {
    value = parseTrustedJson(text);
  } catch (error) {
    throw new MendgateError(
      'Unprocessable',
      `${name}.json is not JSON: ${error instanceof Error ? error.message : error}`,
      'Correct the file and start or deploy again.',
    );
  }
  const document = settingSchemas[name].safeParse(value);
  if (!document.success)
    throw new MendgateError(
      'Unprocessable',
      `${name}.json: ${formatSettingIssues(name, document.error)}`,
      'The file replaces the whole default document, so start from a copy of that. Then start or deploy again.',
    );
  return document.data;
}
