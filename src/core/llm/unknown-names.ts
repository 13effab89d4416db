// A log can tell a model to advise an attacker's image or host. Such a name is marked.

import { compareByTime } from '../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { endsLikeFile } from '../actions/safety/effects/file-names.ts';
import { isTopLevelDomain } from '../actions/safety/effects/names.ts';
import { loadClusterState } from '../diagnosis/collect/load.ts';
import { findResourceManager } from '../evidence/cluster/resource-manager.ts';
import { memoizeByObject } from '../evidence/state/list-cache.ts';
import { asRecord } from '../evidence/state/parse.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { listItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';

/** In advice, follows a name that the configuration does not have. */
export const unknownMark = ' [not in the configuration]';
/** In an explanation, follows a name that neither the configuration nor the cited evidence has. */
export const unverifiedMark = ' [unverified]';
/** In an explanation, follows what can be run or followed, and is only in the cited evidence. */
export const quotedMark = ' [quoted from the evidence, not advice]';

/** A URL, an ARN, an address, an image, a dotted name, or the name after a kind of identity. */
const namePattern =
  /\b(?:(?<=\b(?:ServiceAccount|Secret|ClusterRole|Role) [`"']?)[a-z\d]+[-.][\w.-]+|[a-z][\w+]{0,20}:\/\/[^\s"'`<>)]{1,500}|arn:[\w:/+=,.@-]{1,500}|[\w@-]{1,100}(?:[./][\w@-]{1,100}){1,20}(?::[\w.-]{1,128})?)/g;

/** What users and controllers have set. Logs, events, annotations and messages are not part of it. */
export interface Configuration {
  value: unknown;
  /** The value as lowercase text. */
  text: string;
}

/** Makes a configuration of any JSON value. Escapes are removed, so that a name can start a line of a file. */
export const toConfiguration = (value: unknown): Configuration => ({
  value,
  text: JSON.stringify([value]).replace(/\\./g, ' ').toLowerCase(),
});

/** Lists the settings of an object, and the names under which the cluster's DNS would have it. */
export function listSettings({ kind, metadata: { name, namespace = '' }, spec, data, status, endpoints }: KubeObject) {
  if (kind === 'Event') return [];
  // Service cart in namespace shop is not the owner of the public domain cart.shop.
  const suffixes = [...(isTopLevelDomain(namespace) ? [] : ['']), '.svc', '.svc.cluster.local'];
  return [
    name,
    suffixes.map((suffix) => `${name}.${namespace}${suffix}`),
    spec,
    data,
    endpoints,
    asRecord(status).podIP,
  ];
}

/** Lists the custom kinds of an object and of its owner, because their names look like those of hosts. */
const listCustomKinds = (object: KubeObject): string[] =>
  [object.kind, findResourceManager(object)?.owner?.kind ?? ''].filter((kind) => kind.includes('.'));

/** Returns the configuration in the evidence of the rules. It is only for prose: a step has the names of its own target. */
export const readConfiguration = memoizeByObject(({ reads, aws }: ClusterStateRecord) => {
  const parts = reads.flatMap(({ result }): unknown[] => {
    if (result.is === 'changes')
      return result.items.map(({ object, diff, manifest }) => [object, diff, manifest?.spec]);
    const objects = result.is === 'object' ? [result.object] : result.is === 'objects' ? result.objects : [];
    return objects.map((object) => [listSettings(object), listCustomKinds(object)]);
  });
  return toConfiguration([parts, aws?.resources.map(({ ref, state }) => [ref, state])]);
});

/** Loads the configuration in an incident's latest evidence. It is undefined if there is none, or it cannot be read. */
export async function loadConfiguration(
  { store, objects }: Pick<Ports, 'store' | 'objects'>,
  tenant: string,
  incident: string,
): Promise<Configuration | undefined> {
  const records = await listItems(store, schemas.evidence, incidentPartition(tenant, incident), prefixes.evidence);
  const latest = records
    .map(({ value }) => value)
    .toSorted(compareByTime)
    .at(-1);
  return latest && loadClusterState(objects, latest.sha256).then(readConfiguration, () => undefined);
}

/** Returns the part of a name that decides who owns it, or undefined if it is no image, address or identity. */
function findOwnedPart(name: string, isIdentity: boolean): string | undefined {
  if (isIdentity || name.startsWith('arn:')) return name;
  const [, scheme, host = '', path = '', tag] = /^([\w+]+:\/\/)?([^/:]*)(?::\d+)?([^:]*)(?::(.+))?/.exec(name) ?? [];
  const isHost =
    /^\d+(?:\.\d+){3}$/.test(host) || (host.includes('.') && isTopLevelDomain(host.split('.').at(-1) ?? ''));
  // A URL can lead elsewhere through its user name, or through another URL in its query.
  if (scheme !== undefined) return /@|:\/\//.test(name.slice(scheme.length)) ? name : host;
  // An image has a path, and a registry or a tag. `main.go:12` and `pod/cart` have not.
  if (path !== '' && (isHost || (tag !== undefined && !/\.\w+$/.test(path)))) return name;
  return isHost && !endsLikeFile(host) ? host : undefined;
}

/** Whether a configuration has a lowercase name, and not only as a part of another. */
export const hasWholeName = (source: Configuration | undefined, name: string): boolean =>
  new RegExp(`(?<![\\w.-])${RegExp.escape(name)}(?!\\.?[\\w-])`).test(source?.text ?? '');

const trimPunctuation = (match: string): string => match.replace(/[.,:]+$/, '');

/** Returns the owned part of the name at an offset of a text, unless the configuration has it. */
function findUnknownPart(text: string, match: string, offset: number, configuration: Configuration | undefined) {
  const isIdentity = /(?:ServiceAccount|Secret|Role) [`"']?$/.test(text.slice(Math.max(0, offset - 16), offset));
  const part = findOwnedPart(trimPunctuation(match).toLowerCase(), isIdentity);
  return part === undefined || hasWholeName(configuration, part) ? undefined : part;
}

/**
 * Marks each image, address and identity in a text that the configuration does not have as a whole. Without one, it marks all.
 *
 * @param cited - Set for an explanation, which may repeat a host or an identity from this evidence.
 */
export function markUnknownNames(
  text: string,
  configuration: Configuration | undefined,
  cited?: Configuration,
): string {
  return text.replace(namePattern, (match, offset: number) => {
    const name = trimPunctuation(match);
    const part = findUnknownPart(text, match, offset, configuration);
    if (part === undefined) return match;
    const isCited = hasWholeName(cited, part);
    const isLinkOrImage = name.includes('/') && !name.startsWith('arn:');
    if (isCited && !isLinkOrImage) return match;
    const mark = isCited ? quotedMark : cited ? unverifiedMark : unknownMark;
    return text.startsWith(mark, offset + name.length) ? match : `${name}${mark}${match.slice(name.length)}`;
  });
}
