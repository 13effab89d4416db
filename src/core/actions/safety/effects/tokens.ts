// Splits the text of a field into single values, and tells addresses from other words.

/** A host, port, number or word. */
export interface Token {
  text: string;
  type: 'address' | 'port' | 'number' | 'switch' | 'word';
  /** The token before it, or else the name of its field. It is empty if that token does not name it. */
  setting: string;
}

/** Lowercases a name and separates its words with spaces: `maxPoolSize` becomes `max pool size`. */
export const splitName = (name: string): string =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .replace(/[^a-z\d]+/gi, ' ')
    .trim()
    .toLowerCase();

/** The JVM joins a heap size to its option. An IPv6 address comes early, or its groups would pass for ports. */
const tokenPattern =
  /-Xm[sx](?=\d)|\[[\da-fA-F.]{0,4}:[\da-fA-F:.]{1,44}\]|[\da-fA-F:]{0,39}::[\da-fA-F:.]{0,45}(?!\w)|[^\s"',;={}[\]()<>:@/]+|\/[^\s"',;={}[\]()<>:@]*/g;
const addressSetting =
  /(?:host|host ?name|addr|address(?:es)?|url|uri|endpoint|server|upstream|proxy|dsn|broker|domain|backend|external name|\bip)s?$|\w pass$/;
/** A provider's names are global, so one that differs by a letter can belong to anyone. */
const globalNameSetting =
  /(?:bucket|registry|repo|repository|organization|account|project|tenant|package|module|chart|requirement|dependenc(?:y|ies)|\b(?:deps|pkg|gem))(?: name| id)?s?$/;
const portSetting = /(?:ports?|listen|^number)$/;

/** Whether the name of a setting says that its value is a host or a provider's global name. */
export const isAddressSetting = (name: string): boolean =>
  addressSetting.test(splitName(name)) || globalNameSetting.test(splitName(name));

/** Splits one line of a field. A host with its dots and a path with its slashes are each one token. */
export function splitTokens(line: string, fieldName: string): Token[] {
  const text = line.replaceAll('://', ':@');
  // The name of an address also applies to the values after the first.
  let lastWord = fieldName;
  return [...text.matchAll(tokenPattern)].map(({ 0: value, index }, position, all) => {
    const [before, after] = [text.slice(Math.max(0, index - 2), index), text.substr(index + value.length, 2)];
    const isAddress = isPartOfAddress(value, text.slice(Math.max(0, index - 300), index), after);
    const previous = all[position - 1];
    const separator = previous ? text.slice(previous.index + previous[0].length, index) : '';
    // A comparison sets nothing, and `name:1.2` is a version.
    const isValueOfPrevious = separator !== ':' && !/[<>]/.test(separator);
    const token = {
      text: value,
      type: isAddress ? 'address' : classify(value, splitName(lastWord), before, after),
      setting: isValueOfPrevious ? (previous?.[0] ?? fieldName) : '',
    };
    if (token.type === 'word' && after !== ':@') lastWord = value;
    return token;
  });
}

/** Whether a token that looks like a path or a word decides who receives a request. */
function isPartOfAddress(value: string, before: string, after: string): boolean {
  if (value.includes(':') || after.startsWith('@')) return true;
  // URL parsers accept any number of slashes after the scheme, and `//host` without one.
  if (value.startsWith('//') || (/\b(?:https?|wss?|ftp):@?$/i.test(before) && !/^\d+$/.test(value))) return true;
  if (/^\d+$/.test(value)) return false;
  // `owner/name` and `host:path` are the short forms of images, repositories and remote folders.
  if (!value.startsWith('/') && /^(?:\/(?!\/)|:[\w/~])/.test(after)) return true;
  // On a shared host, the path names the owner: a bucket, a repository or a webhook.
  const host = (value.startsWith('/') ? /(?:^|[\s"'=,@])(\w[\w.-]*)(?::[\w.-]*)?$/ : /@([\w.-]+):$/).exec(before)?.[1];
  return host !== undefined && /\.[a-z]+$/i.test(host) && !/\.(?:svc|local)$/.test(host);
}

function classify(value: string, setting: string, before: string, after: string): Token['type'] {
  if (value.startsWith('/') || after === ':@') return 'word';
  if (before.endsWith('@')) return 'address';
  if (/^\d+$/.test(value) && (/(?:^|[^"']):$/.test(before) || portSetting.test(setting))) return 'port';
  if (/^(?:true|false|yes|no|on|off|enabled?|disabled?|none)$/i.test(value) && !/^["']?\s?[:=]/.test(after))
    return 'switch';
  if (/^:\d/.test(after) || isAddressSetting(setting)) return 'address';
  if (/^-?\d+(?:\.\d+)?[a-z%]{0,3}$/i.test(value)) return 'number';
  return /[^.]\.[^.]/.test(value) && !/^["']?\s?[:=]/.test(after) ? 'address' : 'word';
}
