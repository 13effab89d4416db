// Expands the short IDs that Mendgate prints, in the requests of users.

import type { AbbreviatedParam } from '../../contracts/api/routes/route.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatIncidentTitle } from '../../views/incidents/overview.ts';
import { formatApprovalName } from '../approvals/requests.ts';
import { canManage } from '../platform/access/auth/tokens.ts';
import type { Key, Store } from '../platform/ports/storage.ts';
import { indexes, keys, prefixes } from '../platform/store/keys.ts';
import { iterateList, loadItems } from '../platform/store/read.ts';
import { anyRequest, type ItemSchema, schemas } from '../platform/store/schemas.ts';

/** `store` must be limited to the user's projects. `params` has the full IDs of the earlier path parameters. */
interface Lookup {
  store: Store;
  user: Principal;
  params: Readonly<Record<string, string>>;
  isRead: boolean;
}
/** `label` tells the matches of an ambiguous ID apart. */
interface Match {
  id: string;
  label?: string;
}
type Finder = (lookup: Lookup, text: string) => AsyncIterable<Match>;

const maxListedMatches = 5;
const maxRecentIncidents = 20;
const ulidLength = 26;
const derivedIdLength = 20;

/** A shorter prefix is too easy to mistype. A full ID needs no lookup. */
const isPrefix = (text: string, length: number): boolean => /^[0-9a-z]{4,}$/i.test(text) && text.length < length;

async function* findInIndex<T extends { id: string }>(store: Store, schema: ItemSchema<T>, list: string, text: string) {
  if (!isPrefix(text, ulidLength)) return;
  const from = text.toUpperCase();
  for await (const { value } of iterateList(store, schema, { list, range: { from, to: `${from}~` }, limit: 50 }))
    yield value;
}

/** Finds the items whose sort key ends with an ID that starts with `prefix`. */
async function* findInPartition(store: Store, getKey: (id: string) => Key, prefix: string, length: number) {
  if (!isPrefix(prefix, length)) return;
  const { pk, sk } = getKey(prefix);
  const { items } = await store.query({ pk, prefix: sk, limit: maxListedMatches + 1 });
  for (const item of items) yield { id: prefix + item.sk.slice(sk.length) };
}

/** Mendgate can see a change, and so end its request, before the user has reported it or has looked up its undo. */
async function* findEndedUserSteps({ store, user }: Lookup, code: string): AsyncIterable<Match> {
  const { items } = await store.queryIndex({
    list: indexes.incidents(user.tenant),
    newestFirst: true,
    limit: maxRecentIncidents,
  });
  for (const { pk } of items)
    for (const { value } of await loadItems(store, anyRequest, pk, prefixes.approvalRequest))
      if (value.code === code && value.kind === 'user_steps') yield { id: formatApprovalName(value) };
}

const finders: Readonly<Record<AbbreviatedParam, Finder>> = {
  async *incident({ store, user }, text) {
    for await (const incident of findInIndex(store, schemas.incident, indexes.incidents(user.tenant), text))
      yield { id: incident.id, label: formatIncidentTitle(incident) };
  },
  /** Only open requests are indexed, so a decided one needs the incident part of its name. */
  async *approvalRequest(lookup, text) {
    const { store, user, isRead } = lookup;
    const prefix = text.toLowerCase();
    const [, incidentPart, request] = /^([^.]+)\.([^.]+)$/.exec(text) ?? [];
    if (incidentPart !== undefined && request !== undefined) {
      const incident = await resolveId(lookup, 'incident', incidentPart);
      const getKey = (id: string) => keys.approvalRequest(user.tenant, incident, id);
      if (!isPrefix(request, derivedIdLength)) yield { id: formatApprovalName({ incident, id: request }) };
      for await (const { id } of findInPartition(store, getKey, request.toLowerCase(), derivedIdLength))
        yield { id: formatApprovalName({ incident, id }) };
    } else if (isPrefix(text, ulidLength + 1)) {
      const list = indexes.approvalRequests(user.tenant);
      let isOpen = false;
      for await (const { value } of iterateList(store, anyRequest, { list })) {
        // A plan's checkpoints share its incident, proposal and hash, so a repeated decision would answer the next one.
        const ids = isRead ? [value.id, value.incident.toLowerCase(), value.proposal] : [value.id];
        if (value.code !== prefix && !ids.some((id) => id.startsWith(prefix))) continue;
        isOpen = true;
        yield { id: formatApprovalName(value), label: `code ${value.code}` };
      }
      if (!isOpen) yield* findEndedUserSteps(lookup, prefix);
    }
  },
  execution: ({ store, user, params: { incident = '' } }, text) =>
    findInPartition(store, (id) => keys.remediation(user.tenant, incident, id), text.toLowerCase(), derivedIdLength),
  run: ({ store, user, params: { manifest = '' } }, text) =>
    findInPartition(store, (id) => keys.probeRun(user.tenant, manifest, id), text.toUpperCase(), ulidLength),
  silence: ({ store, user }, text) =>
    findInPartition(store, (id) => keys.silence(user.tenant, id), text.toUpperCase(), ulidLength),
  deadLetter: ({ store, user }, text) => findInIndex(store, schemas.deadLetter, indexes.deadLetters(user.tenant), text),
  async *token({ store, user }, text) {
    if (!isPrefix(text, 64)) return;
    for await (const { value } of iterateList(store, schemas.token, { list: indexes.tokens(user.tenant) }))
      if (value.sha256.startsWith(text.toLowerCase()) && !value.wasRevoked && canManage(user, value))
        yield { id: value.sha256 };
  },
};

async function resolveId(lookup: Lookup, param: AbbreviatedParam, text: string): Promise<string> {
  const matches: Match[] = [];
  for await (const match of finders[param](lookup, text)) {
    if (match.id === text) return text;
    if (matches.push(match) > maxListedMatches) break;
  }
  if (matches.length <= 1) return matches[0]?.id ?? text;
  const listed = matches
    .slice(0, maxListedMatches)
    .map(({ id, label }) => (label ? `${id} (${sanitizeLine(label).slice(0, 80)})` : id));
  throw new MendgateError(
    'InvalidInput',
    `"${text}" is ambiguous: it matches ${listed.join(', ')}${matches.length > listed.length ? ' and more' : ''}`,
    'Use one of these IDs, or a longer prefix.',
  );
}

/** Expands an incident ID from a query or a body, as {@link resolveIds} does in a path. */
export const resolveIncidentId = (store: Store, user: Principal, text: string): Promise<string> =>
  resolveId({ store, user, params: {}, isRead: false }, 'incident', text);

/**
 * Replaces each path parameter that is a unique prefix of an ID, or the code of an open approval request, with the full
 * ID. Only what the user may see can match. A value without a match is kept, and its handler reports it as not found.
 *
 * @throws MendgateError `InvalidInput` if a value has several matches.
 */
export async function resolveIds(lookup: Lookup): Promise<Record<string, string>> {
  const params = { ...lookup.params };
  for (const param of Object.keys(finders) as AbbreviatedParam[]) {
    const text = params[param];
    if (text !== undefined) params[param] = await resolveId({ ...lookup, params }, param, text);
  }
  return params;
}
