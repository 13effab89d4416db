// Lists the fields of the settings for docs/reference/settings.md. Types and limits come from the zod schemas, defaults
// from layers/default-config/, and descriptions from the doc comments in the schemas' source.

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Argument, type Expression, parseSync } from 'oxc-parser';
import * as z from 'zod';
import { readLayerConfig } from '../src/adapters/filesystem/default-config.ts';
import { type SettingName, settingSchemas } from '../src/contracts/config/settings.ts';

type Schema = z.core.JSONSchema.JSONSchema;

/** These settings have their own pages, which describe their fields. */
export const describedElsewhere: readonly SettingName[] = ['policy', 'autonomy'];

/** A row of the reference. */
interface SettingField {
  /** `[]` stands for the items of a list, and `*` for any of several keys. */
  path: string;
  type: string;
  default: string;
  description: string | undefined;
}

const root = dirname(import.meta.dirname);
const defaults = readLayerConfig(join(root, 'layers', 'default-config'));
/** Longer defaults are left to the file. */
const maxDefaultLength = 120;

const modules = new Map<string, ReturnType<typeof parseModule>>();

function parseModule(file: string) {
  const source = readFileSync(file, 'utf8');
  const { program, comments } = parseSync(file, source);
  const findComment = (node: { start: number }) => {
    const comment = comments.findLast(({ end }) => end <= node.start);
    if (!comment?.value.startsWith('*') || source.slice(comment.end, node.start).trim() !== '') return undefined;
    return comment.value
      .replace(/^\s*\* ?/gm, '')
      .replace(/\s+/g, ' ')
      .trim();
  };
  const constants = new Map<string, { value: Expression; comment: string | undefined }>();
  const imports = new Map<string, string>();
  for (const statement of program.body) {
    const declaration = statement.type === 'ExportNamedDeclaration' ? statement.declaration : statement;
    if (declaration?.type === 'ImportDeclaration' && declaration.source.value.startsWith('.'))
      for (const { local } of declaration.specifiers)
        imports.set(local.name, join(dirname(file), declaration.source.value));
    if (declaration?.type === 'VariableDeclaration')
      for (const { id, init } of declaration.declarations)
        if (id.type === 'Identifier' && init) constants.set(id.name, { value: init, comment: findComment(statement) });
  }
  return { findComment, constants, imports };
}

function getModule(file: string) {
  const module = modules.get(file) ?? parseModule(file);
  modules.set(file, module);
  return module;
}

/** The doc comments by field path, without `[]` and `*`. A field without one takes that of the schema that it names. */
const comments = new Map<string, string>();

function addComment(path: string[], comment: string | undefined): void {
  if (comment !== undefined && !comments.has(path.join('.'))) comments.set(path.join('.'), comment);
}

function readConstant(file: string, name: string, path: string[], isArgument: boolean): void {
  const { constants, imports } = getModule(file);
  const [constant, origin] = [constants.get(name), imports.get(name)];
  if (origin !== undefined) readConstant(origin, name, path, isArgument);
  if (constant === undefined) return;
  if (!isArgument) addComment(path, constant.comment);
  readComments(file, constant.value, path, isArgument);
}

function readComments(file: string, node: Argument, path: string[], isArgument = false): void {
  const read = (child: Argument) => readComments(file, child, path, isArgument);
  if (node.type === 'Identifier') readConstant(file, node.name, path, isArgument);
  if (node.type === 'TSAsExpression') read(node.expression);
  if (node.type === 'MemberExpression') read(node.object);
  if (node.type === 'CallExpression') {
    read(node.callee);
    for (const argument of node.arguments) readComments(file, argument, path, true);
  }
  if (node.type !== 'ObjectExpression') return;
  for (const property of node.properties) {
    if (property.type === 'SpreadElement') read(property.argument);
    else if (property.key.type === 'Identifier') {
      addComment([...path, property.key.name], getModule(file).findComment(property));
      readComments(file, property.value, [...path, property.key.name]);
    }
  }
}

readConstant(join(root, 'src/contracts/config/settings.ts'), 'settingSchemas', [], false);

const asSchema = (value: unknown): Schema | undefined => (typeof value === 'object' ? (value as Schema) : undefined);
const formatNames = (names: readonly unknown[]) => names.map((name) => `\`${name}\``).join(', ');

function formatRange(min: number | undefined, max: number | undefined, unit = ''): string {
  if (max === undefined || max === Number.MAX_SAFE_INTEGER)
    return min !== undefined && min >= 0 ? `, at least ${min}${min === 1 ? unit.slice(0, -1) : unit}` : '';
  return min === undefined ? `, up to ${max}${unit}` : `, ${min} to ${max}${unit}`;
}

function formatType(schema: Schema): string {
  const [items, values] = [asSchema(schema.items), asSchema(schema.additionalProperties)];
  const keys = asSchema(schema.propertyNames)?.enum;
  if (schema.enum) return `one of ${formatNames(schema.enum)}`;
  if (schema.anyOf) return [...new Set(schema.anyOf.map(formatType))].join(' or ');
  if (items) return `list${formatRange(schema.minItems, schema.maxItems, ' items')}; each ${formatType(items)}`;
  if (values) return `map${keys ? ` by ${formatNames(keys)}` : ''}; each ${formatType(values)}`;
  if (schema.type === 'string') return `string${formatRange(undefined, schema.maxLength, ' characters')}`;
  const positive = schema.exclusiveMinimum === undefined ? '' : `, above ${schema.exclusiveMinimum}`;
  return `${schema.type ?? 'object'}${positive}${formatRange(schema.minimum, schema.maximum)}`;
}

/** Formats the default that each key has in a group of alike fields, such as the LLM's tasks. */
function formatDefault(values: [key: string, value: unknown][]): string {
  const groups = [...Map.groupBy(values, ([, value]) => JSON.stringify(value))];
  const text = groups
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([json, members], index) => {
      const value = json === undefined ? 'none' : `\`${json}\``;
      return index === 0 ? value : `${members.map(([key]) => key).join(', ')}: ${value}`;
    });
  return text.some((part) => part.length > maxDefaultLength) ? 'see the file' : text.join('; ');
}

/** Lists the fields of a setting. Lists and maps have a row, followed by one for each field of their items. */
export function listSettingFields(name: SettingName): SettingField[] {
  const findComment = (path: string) => comments.get(`${name}.${path}`.replace(/\[\]|\.\*|\.$/g, ''));

  function listChildren(schema: Schema, prefix: string, values: [string, unknown][]): SettingField[] {
    return Object.entries(schema.properties ?? {}).flatMap(([key, child]) => {
      const childValues = values.map(([label, value]): [string, unknown] => [label, Object(value)[key]]);
      return listFields(child as Schema, prefix + key, childValues, schema.required?.includes(key) === true);
    });
  }

  function listFields(schema: Schema, path: string, values: [string, unknown][], isRequired: boolean): SettingField[] {
    const description = schema.description ?? findComment(path);
    const fallback =
      schema.default === undefined ? (isRequired ? 'required' : 'none') : formatDefault([['', schema.default]]);
    const row = { path, type: formatType(schema), default: formatDefault(values) || fallback, description };
    if (schema.properties === undefined) {
      const item = asSchema(schema.items ?? schema.additionalProperties) ?? {};
      return [row, ...listChildren(item, schema.items ? `${path}[].` : `${path}.*.`, [])];
    }
    // An object that is described as a whole inside a list, such as a resource, needs no further rows.
    if (description !== undefined && path.includes('[]')) return [row];
    const entries = Object.entries(schema.properties);
    const first = asSchema(entries[0]?.[1]) ?? {};
    // Keys that are generated from a list of names have no source of their own, and share their rows.
    const isGenerated = entries.every(
      ([key, child]) => isDeepStrictEqual(child, first) && !findComment(`${path}.${key}`.replace(/^\./, '')),
    );
    if (!isGenerated || entries.length < 3) return listChildren(schema, path && `${path}.`, values);
    const keys = entries.map(([key]) => key);
    const group = { path: path || '*', type: `map by ${formatNames(keys)}`, default: 'see the file', description };
    return [
      group,
      ...listChildren(
        first,
        `${path}.*.`,
        keys.map((key) => [key, Object(values[0]?.[1])[key]]),
      ),
    ];
  }

  const schema = z.toJSONSchema(settingSchemas[name], { io: 'input', unrepresentable: 'any' });
  return listFields(schema, '', [['', defaults[name]]], true);
}
