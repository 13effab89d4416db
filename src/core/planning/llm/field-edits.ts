// What a plan really writes, whatever its action and parameters are.

import { diffArrays } from 'diff';
import { truncateText } from '../../../contracts/common/text.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Write } from '../../actions/action.ts';
import { applyChanges } from '../../actions/edit.ts';
import { diffSettings, readConfigMapSettings } from '../../actions/safety/settings.ts';
import { type Field, listFields, userMap } from '../../evidence/changes/fields.ts';
import { splitName, splitTokens, type Token } from './tokens.ts';

/** A token that a field does not have in that place now. */
export interface NewToken extends Token {
  /** The token that it takes the place of. */
  replaces: Token | undefined;
}

/** A token that a field no longer has in that place. */
export interface OldToken extends Token {
  replacedBy: Token | undefined;
}

/** A field that is changed, added or removed. */
export interface FieldEdit extends Pick<Field, 'path' | 'schema' | 'name'> {
  /** The path joined with dots. It identifies the field, and `schema` says what kind of field it is. */
  id: string;
  before: string | undefined;
  after: string | undefined;
  added: NewToken[];
  removed: OldToken[];
  /** The names of the changed settings, if the field holds an application's configuration. */
  settings: string[];
}

/** Mendgate writes these to restart pods. */
const restartAnnotations = ['mendgate/config-checksum', 'kubectl.kubernetes.io/restartedAt'];
/** Comparing takes quadratic time. A larger edit counts as a replacement of everything. */
const maxEditLength = 200;

/**
 * Lists the edits of a write.
 *
 * @param original - What a created object is a copy of, if anything.
 */
export function listFieldEdits(write: Write, original?: KubeObject): FieldEdit[] {
  if (write.verb !== 'patch' && write.verb !== 'create') return [];
  const objects =
    write.verb === 'patch'
      ? [write.object, applyChanges(write.object, structuredClone(write.changes))]
      : [original, write.object];
  const [old, updated] = [listFields(objects[0]), listFields(objects[1])];
  return [...new Map([...old, ...updated])].flatMap(([id, { path, schema, name }]) => {
    const [before, after] = [old.get(id)?.text, updated.get(id)?.text];
    const isRestart = schema.endsWith('.annotations.*') && restartAnnotations.includes(name);
    if (before === after || (!before && !after && schema.endsWith('.annotations')) || isRestart) return [];
    // A copy leaves out what the API server generates.
    if (write.verb === 'create' && after === undefined) return [];
    const edit = { id, path, schema, name, before, after };
    const { added, removed } = compareTexts(before ?? '', after ?? '', name);
    const isNewKey = before === undefined && schema.endsWith('.*') && userMap.test(schema.slice(0, -2));
    const key = isNewKey ? [{ text: name, type: 'word', setting: 'key', replaces: undefined } as const] : [];
    return { ...edit, added: [...key, ...added], removed, settings: listSettings(edit) };
  });
}

function compareTexts(before: string, after: string, name: string): Pick<FieldEdit, 'added' | 'removed'> {
  const isFile = before.includes('\n') || after.includes('\n');
  const split = (lines: string[]) => lines.flatMap((line) => splitTokens(line, isFile ? '' : name));
  const isSame = (a: Token, b: Token) => a.text === b.text;
  const result: Pick<FieldEdit, 'added' | 'removed'> = { added: [], removed: [] };
  for (const lines of listReplacements(before.split('\n'), after.split('\n'), Object.is))
    for (const { removed, added } of listReplacements(split(lines.removed), split(lines.added), isSame)) {
      result.added.push(...added.map((token, index) => ({ ...token, replaces: removed[index] })));
      result.removed.push(...removed.map((token, index) => ({ ...token, replacedBy: added[index] })));
    }
  return result;
}

/** Compares two lists, and groups the items that are removed with those that take their place. */
export function listReplacements<T>(before: T[], after: T[], comparator: (a: T, b: T) => boolean) {
  const parts = diffArrays(before, after, { comparator, maxEditLength });
  if (parts === undefined) return [{ removed: before, added: after }];
  const groups: { removed: T[]; added: T[] }[] = [{ removed: [], added: [] }];
  for (const { added, removed, value } of parts) {
    if (added || removed) groups.at(-1)?.[added ? 'added' : 'removed'].push(...value);
    else groups.push({ removed: [], added: [] });
  }
  return groups;
}

function listSettings({
  path,
  schema,
  name,
  before,
  after,
}: Omit<FieldEdit, 'added' | 'removed' | 'settings'>): string[] {
  if (/\.env\.\*\.\w+$/.test(schema)) return [path.at(-2) ?? ''];
  if (path[0] !== 'data') return [];
  const read = (text = '') =>
    readConfigMapSettings({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { [name]: text } });
  return [name, ...diffSettings(read(before), read(after)).map((setting) => setting.name)];
}

/** Names the changed setting, or else the field. */
export const describeField = ({ id, settings }: Pick<FieldEdit, 'id' | 'settings'>): string =>
  truncateText(settings.at(-1) ?? id.replace(/^spec\.(?:jobTemplate\.spec\.)?template\.spec\./, ''), 200);

/** Matches the schema of a field that holds a command or its arguments. */
export const codeField = /\.(?:command|args|exec)\./;
const codeSetting =
  /^(?:ld |dyld |path$|env$|bash |ifs$|shell$)|(?:python|node|perl|ruby|class|gem|lua) ?(?:path|startup|opt|options|lib)|\b(?:java|jvm|jdk|catalina) .*(?:opts|options)$|\b(?:cmd|command|exec|eval|entrypoint|script|hook|cron ?tab|procfile|makefile|plugins?|preload|load ?module|include|lua|sh|bash|py|js|mjs|cjs|rb|pl|php|sql|ps1)\b/;
/** A script, or a line of a crontab. */
const scriptText =
  /^#!|(?:^|\n)[ \t]*(?:(?:[\d*][\d*/,-]*[ \t]+){4}[\w*/,-]+|@(?:reboot|hourly|daily|weekly|monthly))[ \t]+[a-z/.]/;
const runtimeOptions = /^(?:node|\w* ?(?:java|jvm|jdk|catalina))\b.*(?:opts|options)$/;
const identityField =
  /\.(?:image|serviceAccount(?:Name)?|claimName|secretName)$|\.(?:imagePullSecrets|secret(?:Key)?Ref|configMap(?:Key)?Ref)\.|\.(?:secret|configMap)\.(?:name|items\..*key)$/;
const securityField = /\.(?:securityContext|tolerations|priorityClassName)\b/;
/** Matches the name of a setting about access, after `splitName`. */
export const securitySetting =
  /auth|passw|requirepass|secret|token|credential|user|login|secur|verif|encrypt|protect|permi|privileg|ssl|tls|\b(?:acl|hba|allow\w*|deny|admins?|roles?|account|cors|csrf|origins?|trust\w*|anonymous|public|cert\w*|ca|jwt|jwks|oidc|issuer|image|keys?)\b/;

/** Whether a setting holds code, by its name or its text. */
export const isCode = (name: string, text = ''): boolean => codeSetting.test(splitName(name)) || scriptText.test(text);

/** Whether a setting holds the options of a language runtime. They can load code, but also size the heap. */
export const isRuntimeOptions = (name: string): boolean => runtimeOptions.test(splitName(name));

/** Says why an edit needs more than a source for each token: it decides what code runs, as whom, or who has access. */
export function classifyEdit({
  schema,
  settings,
  before,
  after,
}: FieldEdit): 'code' | 'identity' | 'security' | undefined {
  const names = settings.map(splitName);
  const isScript = [before, after].some((text) => scriptText.test(text ?? ''));
  if (isScript || codeField.test(schema) || settings.some((name) => isCode(name))) return 'code';
  if (identityField.test(schema)) return 'identity';
  return securityField.test(schema) || names.some((name) => securitySetting.test(name)) ? 'security' : undefined;
}
