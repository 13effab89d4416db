import { structuredPatch } from 'diff';
import { stringify } from 'yaml';
import type { EntryRef } from '../../contracts/configuration/document.ts';
import { type Change, toComparable } from '../../runtime/local/configuration.ts';
import { sanitizeLine } from '../../text/text.ts';
import { colorizeDiff } from './terminal.ts';

/** Formats a value as YAML that readers of version 1.1, such as Helm, read in the same way. */
export const formatYaml = (value: object, sortMapEntries = false): string =>
  stringify(value, { lineWidth: 0, compat: 'yaml-1.1', aliasDuplicateObjects: false, sortMapEntries }).replace(
    /\n$/,
    '',
  );

/** Formats the key of an entry. */
export const formatEntry = ({ section, name }: EntryRef): string => sanitizeLine(`${section}.${name}`);

/** Returns what a user reviews of a change. */
export function toChangeView({ section, name, action, stored, entry, secrets }: Change) {
  const [before, after] = [stored?.entry, entry].map((fields) => fields && toComparable(section, fields));
  return { section, name, action, before, after, secrets: secrets.map(({ variable }) => variable) };
}

/** Formats a change as a heading and the lines that differ. */
export function formatChange(change: Change): string {
  const { action, before, after, secrets } = toChangeView(change);
  const [from = '', to = ''] = [before, after].map((fields) => fields && `${formatYaml(fields, true)}\n`);
  const { hunks } = structuredPatch('', '', from, to, undefined, undefined, { context: 3 });
  const lines = hunks.map((hunk) => hunk.lines.map((line) => `${line[0]} ${line.slice(1)}`).join('\n'));
  const written = secrets.map((variable) => `+ (the value of ${variable})`);
  const body = [lines.join('\n  ...\n'), ...written].filter(Boolean).join('\n');
  return `${action === 'delete' && after ? 'reset' : action} ${formatEntry(change)}\n${colorizeDiff(body, '  ')}\n`;
}
