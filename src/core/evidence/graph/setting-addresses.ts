import { type Address, parseAddresses, parseBareHost } from '../cluster/network/address.ts';
import type { Entry } from '../settings/syntax.ts';

const addressWords = new Set(
  'host hosts hostname addr addrs address addresses endpoint endpoints url uri server servers broker brokers upstream peer peers'.split(
    ' ',
  ),
);
/** Words that indicate the application's own listen or public address rather than a dependency. */
const ownAddressWords = new Set(
  'listen listener listeners bind binding bound advertise advertised allowed virtual trusted cors origin origins public external cookie ingress self local own virtualhost domain'.split(
    ' ',
  ),
);
const portWords = new Set(['port', 'portvalue', 'ports']);

/** Splits a name such as `databaseHost`, `DATABASE_HOST` or `database.host` into lowercase words. */
export const splitSettingName = (name: string): string[] =>
  name
    .slice(0, 200)
    .replaceAll(/([a-z0-9])([A-Z])/g, '$1_$2')
    .toLowerCase()
    .replace(/^(pg|db|mysql|redis|mongo)(host|port)$/, '$1_$2')
    .split(/[^a-z0-9]+/)
    .filter((word) => word !== '');

/** Whether a setting's name indicates that its value is the address of a dependency. */
function isRemoteAddressName(words: readonly string[]): boolean {
  const last = words.at(-1) ?? '';
  // HOSTNAME on its own is the pod's name.
  if (words.length === 1 && last === 'hostname') return false;
  return addressWords.has(last) && !words.some((word) => ownAddressWords.has(word));
}

/** Extracts dependency addresses from settings, each paired with the setting that contains it. */
export function findSettingAddresses<S extends Entry>(settings: readonly S[]): { setting: S; address: Address }[] {
  return settings.flatMap((setting, position) => {
    const { value } = setting;
    const words = splitSettingName(setting.name);
    if (value.length < 2 || words.some((word) => ownAddressWords.has(word) || word === 'image')) return [];
    const explicit = parseAddresses(value);
    if (explicit.length > 0) return explicit.map((address) => ({ setting, address }));
    // A connection string of keywords, as in libpq and ADO.NET. Its port is left out, because no fix can edit it.
    const [, text = ''] = /(?:^|[\s;])(?:host|server)=([\w.-]+)(?:$|[\s;,])/i.exec(value) ?? [];
    const named = /\b(?:dbname|database|port)=/i.test(value) ? parseBareHost(text) : undefined;
    if (named !== undefined) return [{ setting, address: { text, host: named } }];
    const host = isRemoteAddressName(words) ? parseBareHost(value) : undefined;
    if (host === undefined) return [];
    const port = findPortSetting(settings, position, words.slice(0, -1));
    if (port === undefined) return [{ setting, address: { text: value, host } }];
    return [{ setting, address: { text: `${value}:${port.number}`, host, port: port.number, portSetting: port.from } }];
  });
}

/** Finds the nearest port setting with the same prefix, such as `DB_PORT` for `DB_HOST`. */
function findPortSetting(settings: readonly Entry[], position: number, prefix: readonly string[]) {
  const nearby = settings
    .slice(Math.max(0, position - maxPortDistance), position + maxPortDistance)
    .map((setting, index) => ({
      setting,
      distance: Math.abs(Math.max(0, position - maxPortDistance) + index - position),
    }))
    .sort((a, b) => a.distance - b.distance);
  for (const { setting } of nearby) {
    const words = splitSettingName(setting.name);
    const joined = words.slice(prefix.length).join('');
    if (
      setting.block !== settings[position]?.block ||
      !portWords.has(joined) ||
      prefix.some((word, index) => words[index] !== word)
    )
      continue;
    const port = /^\d{1,5}$/.test(setting.value.trim()) ? Number(setting.value) : 0;
    if (port > 0 && port < 65536) return { number: port, from: setting.name };
  }
  return undefined;
}
/** How many settings before and after a host to search for its port. */
const maxPortDistance = 40;
