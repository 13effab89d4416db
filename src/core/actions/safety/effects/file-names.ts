// `app.py` is a file, and `collect.py` is a host in Paraguay. Only its place tells which of the two a name is.

import { splitName } from './assignments.ts';

/** The top-level domains that more often end the name of a file or a field. */
const ending = '(?:java|md|name|properties|py)';
const wholeName = new RegExp(String.raw`^[\w.-]+\.${ending}$`, 'i');
/** A path, a port or a user makes such a name a host. */
const bareName = new RegExp(String.raw`(?<![\w./@-])[\w.-]{1,200}\.${ending}(?![\w./@-]|:\S)`, 'gi');

/** Whether a text is one name that ends like a file or a field, and also like a host. */
export const endsLikeFile = (text: string): boolean => wholeName.test(text);

// These match the name of a setting after `splitName`.
const fileSetting = /(?:file(?: ?name)?|path|conf(?:ig)?|module|include|\b(?:app|main|field|key))s?$/;
const commandSetting = /\b(?:command|cmd|args|arguments|entry ?point|script)(?: \d+)?$/;

/** Matches the setting or the long option that a value follows, and the earlier items of its list. */
const precedingSetting = /(?:([\w.-]+)["']?(?:[ \t]*=|:)|(--[\w.-]+)[ \t])[ \t"'[]*(?:[^\s,=]+,[ "']*)*$/;
const firstSetting = /^[\s"'-]*([\w.-]+)["']?(?:[ \t]*=|:)/;
/** Matches the start of `${service.name}` or `{{ .metadata.name }}`. */
const templateStart = /(?:\$\{|\{\{-? ?)$/;
const maxContext = 200;

/**
 * Removes the names that end like a file and stand where one is expected: as the value of a setting for files, as an operand
 * of a command, or as a field of a template. In any other place, they can be hosts.
 *
 * @param setting - The name of the text.
 */
export function dropFileNames(text: string, setting: string): string {
  return text.replace(bareName, (name, offset: number) => {
    const line =
      text
        .slice(Math.max(0, offset - maxContext), offset)
        .split('\n')
        .at(-1) ?? '';
    const [, key, option] = precedingSetting.exec(line) ?? [];
    const own = splitName(key ?? option ?? setting);
    const isOperand =
      (key ?? option) === undefined && commandSetting.test(splitName(firstSetting.exec(line)?.[1] ?? ''));
    // Nobody can register a domain with an underscore.
    const isNoDomain = /_[^.]*\.\w+$/.test(name);
    const isFile =
      isNoDomain || isOperand || fileSetting.test(own) || commandSetting.test(own) || templateStart.test(line);
    return isFile ? ' ' : name;
  });
}
