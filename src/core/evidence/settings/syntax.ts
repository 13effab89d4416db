// Reads YAML, JSON, INI, TOML, properties and nginx files without knowing their format.

/** A name and value from an environment variable, a flag or a configuration file. */
export interface Entry {
  name: string;
  value: string;
  /** Identifies the enclosing block in a file. Only entries in the same block are related. */
  block?: number;
}

/** A line of a file. Its name includes its parents, as in `auth.enabled`. */
interface Line extends Required<Entry> {
  text: string;
}

const maxLines = 5000;
const maxLineLength = 500;
const maxValueLength = 2000;
/** Matches `name: value`, `name = value` and `name value`. The colon of a URL or a port separates nothing. */
const entryPattern =
  /^(?:- |export )?["']?([a-z_][\w.-]{0,100})(["']?(?:\s{0,40}(?:=|(?<=["']):|:(?!\/\/|\d))|\s))(.*)$/i;

/**
 * Reads a file line by line. Indentation and `[section]` lines give the parents. A line without a name is a value of its
 * parent, and a line that only opens a block has an empty value.
 */
export function parseLines(file: string): Line[] {
  const lines: Line[] = [];
  let levels: { name: string | undefined; indent: number; block: number }[] = [];
  for (const [index, text] of file.split('\n', maxLines).entries()) {
    const line = text.slice(0, maxLineLength).trim();
    if (/^(?:$|#|;|\/\/)/.test(line)) continue;
    const section = /^\[([\w.-]{1,100})\]$/.exec(line)?.[1];
    if (section !== undefined) {
      levels = [{ name: section, indent: -1, block: index }];
      continue;
    }
    // The items of a YAML list may be as far left as their parent.
    const isItem = line.startsWith('- ');
    const indent = text.search(/\S/) + (isItem ? 2 : 0);
    levels = levels.filter((level) => level.indent <= indent);
    if (/^[{}\]],?$/.test(line)) continue;
    const sibling = levels.at(-1)?.indent === indent ? levels.pop() : undefined;
    const block = sibling === undefined || isItem ? index : sibling.block;
    const [, name, , rest = line.replace(/^- /, '')] = entryPattern.exec(line) ?? [];
    levels.push({ name, indent, block });
    lines.push({ name: levels.flatMap((level) => level.name ?? []).join('.'), value: cleanValue(rest), block, text });
  }
  return lines;
}

const cleanValue = (value: string): string =>
  value.replace(/\s#.*/, '').replace(/^[\s"'[{]{1,40}|[\s"',;\]{]{1,40}$/g, '');

/** Larger files are usually dashboards or bundles rather than configuration. */
const maxFileLength = 200_000;
/** Splits an inline mapping: `{ address: cart, port_value: 8080 }` has two entries. */
const separators = /([{}]|,(?=[ \t]{0,20}(?:["'][\w.-]{1,80}["']:|[\w.-]{1,80}:[ \t])))/;

/**
 * Splits the lines of a file into assignments, which are named without their parents. Any other text, such as
 * `proxy_pass http://cart:8080;`, becomes a value with an empty name.
 */
export function parseConfigFile(file: string): Entry[] {
  if (file.length > maxFileLength) return [];
  const entries: Entry[] = [];
  let lastBlock = maxLines;
  for (const { text, block } of parseLines(file)) {
    const braces: number[] = [];
    for (const part of text.split(separators).map((item) => item.trim().slice(0, maxValueLength))) {
      if (part === '{') braces.push(++lastBlock);
      else if (part === '}') braces.pop();
      else if (part.length > 2) entries.push({ ...parseAssignment(part), block: braces.at(-1) ?? block });
    }
  }
  return dropUpstreamAliases(entries);
}

function parseAssignment(text: string): Entry {
  const [, name = '', operator = '', rest = ''] = entryPattern.exec(text.replace(/^[\s-]+/, '')) ?? [];
  // A colon needs a quote or a space next to it, so that `jdbc:mysql://db` stays a single value.
  const isAssignment =
    operator.endsWith('=') || (operator.endsWith(':') && (operator !== ':' || /^(?:[\s"'[]|$)/.test(rest)));
  if (!isAssignment) return { name: '', value: text };
  // The brackets of a list or an IPv6 address are part of the value.
  return { name, value: /^[\s"']*\[/.test(rest) ? rest.replace(/\s#.*/, '').trim() : cleanValue(rest) };
}

/** After an nginx `upstream cart { … }` block, `http://cart` refers to that block and not to a host. */
function dropUpstreamAliases(settings: Entry[]): Entry[] {
  const names = new Set(settings.flatMap(({ value }) => /^upstream ([\w.-]{1,80})$/.exec(value)?.[1] ?? []));
  if (names.size === 0) return settings;
  return settings.filter(({ value }) => !names.has(/\b(?:https?|grpcs?):\/\/([\w.-]{1,80})/.exec(value)?.[1] ?? ''));
}
