import type { Setting } from './setting-addresses.ts';

/** Larger files are usually dashboards or bundles rather than configuration. */
const maxFileChars = 200_000;
const comment = /^[ \t]{0,200}(?:#|\/\/|;).{0,2000}$/gm;
/** Splits on lines and inline mappings: `{ address: cart, port_value: 8080 }` has two settings. */
const separators = /(\n|[{}]|,(?=[ \t]{0,20}(?:["'][\w.-]{1,80}["']:|[\w.-]{1,80}:[ \t])))/;
/** A colon separates name and value only with a quote or space, so `cart:8080` stays a single value. */
const settingPattern =
  /^[\s-]{0,200}(?:["']([\w.-]{1,80})["'][ \t]{0,20}[:=]|([\w.-]{1,80})[ \t]{0,20}(?:=|:(?=[\s"'[]|$)))[ \t]{0,20}(.{0,2000})$/;

/**
 * Extracts settings from a properties, INI, YAML, JSON or TOML file without knowing its format. Any other line, such as
 * `proxy_pass http://cart:8080;`, becomes a value with an empty name.
 */
export function parseConfigFile(text: string): Setting[] {
  if (text.length > maxFileChars) return [];
  const blocks = new BlockTracker();
  const settings: Setting[] = [];
  let isLineStart = true;
  for (const part of text.replaceAll(comment, '').split(separators)) {
    if (part === '{') blocks.open();
    else if (part === '}') blocks.close();
    else if (part === '\n') isLineStart = true;
    else if (part.trim() !== '') {
      if (isLineStart) blocks.line(part);
      isLineStart = false;
      if (part.trim().length < 3) continue;
      const [, quoted, plain, value = ''] = settingPattern.exec(part) ?? [];
      const name = quoted ?? plain;
      const { block } = blocks;
      settings.push(
        name === undefined
          ? { name: '', value: part.trim().slice(0, 2000), block }
          : { name, value: cleanValue(value), block },
      );
    }
  }
  return dropUpstreamAliases(settings);
}

/** After an nginx `upstream cart { … }` block, `http://cart` refers to that block and not to a host. */
function dropUpstreamAliases(settings: Setting[]): Setting[] {
  const names = new Set(settings.flatMap(({ value }) => /^upstream ([\w.-]{1,80})$/.exec(value)?.[1] ?? []));
  if (names.size === 0) return settings;
  return settings.filter(({ value }) => !names.has(/\b(?:https?|grpcs?):\/\/([\w.-]{1,80})/.exec(value)?.[1] ?? ''));
}

/** Assigns one block ID to settings that share the same braces, indentation and list item. */
class BlockTracker {
  #lastId = 0;
  #open: { indent: number; id: number }[] = [{ indent: -1, id: 0 }];
  get block(): number {
    return this.#open.at(-1)?.id ?? 0;
  }
  open(): void {
    this.#enter(-1);
  }
  close(): void {
    while ((this.#open.at(-1)?.indent ?? -1) >= 0) this.#open.pop();
    if (this.#open.length > 1) this.#open.pop();
  }
  line(text: string): void {
    const indent = /^[\s-]{0,200}/.exec(text)?.[0].length ?? 0;
    while ((this.#open.at(-1)?.indent ?? -1) > indent) this.#open.pop();
    const isItem = /^\s{0,200}-\s/.test(text);
    if (isItem && this.#open.at(-1)?.indent === indent) this.#open.pop();
    if ((this.#open.at(-1)?.indent ?? -1) < indent) this.#enter(indent);
  }
  #enter(indent: number): void {
    this.#lastId += 1;
    this.#open.push({ indent, id: this.#lastId });
  }
}

const cleanValue = (value: string): string =>
  value
    .replace(/[ \t]#.{0,2000}$/, '')
    .trim()
    .replace(/[,;]$/, '')
    .replace(/^(["'])(.{0,2000})\1$/, '$2');
