// Puts the names in a finding's facts into its title and summary. Many come from logs, so none is trusted.

import { isOpaqueId } from '../../../views/changes/field-label.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';

/** What a cause says about one finding. The general text of the cause stands in for a part that is undefined. */
export interface FindingWording {
  /** It has no amount that a fix changes, so that an incident keeps its title from one attempt to the next. */
  title?: string | undefined;
  summary?: string | undefined;
}

type Fact = string | number | readonly string[] | null | undefined;

/** One word, without spaces, quotes, markup or the scheme of a URL. It cannot pass for a sentence of Mendgate. */
const plainName = /^(?!.*:\/\/)[\w.:/@=+-]{1,300}$/;
const maxNameLength = 40;

function formatName(name: string): string | undefined {
  if (!plainName.test(name) || isOpaqueId(name) || hasPlaceholder(name)) return undefined;
  if (name.length <= maxNameLength) return name;
  // A path is known by its end, and a host or a key by its start.
  return name.includes('/') ? `…${name.slice(1 - maxNameLength)}` : `${name.slice(0, maxNameLength - 1)}…`;
}

function formatFact(fact: Fact): string | undefined {
  if (fact === undefined || fact === null) return undefined;
  if (typeof fact !== 'object') return formatName(String(fact));
  const name = formatFact(fact[0]);
  return name && fact.length > 1 ? `${name} and ${fact.length - 1} more` : name;
}

/**
 * Fills a template with facts, as in ``named`${variable} is not set` ``. Long names are cut, and of a list only the first
 * is named.
 *
 * @returns Undefined if a fact is missing or is not a plain name.
 */
export function named(template: TemplateStringsArray, ...facts: Fact[]): string | undefined {
  const names = facts.map(formatFact);
  return names.includes(undefined) ? undefined : String.raw({ raw: template }, ...names);
}

/** Returns the name and tag of an image, without its registry, its directories and its digest. */
export const shortenImage = (image: string): string => image.replace(/@.*/, '').replace(/^.*\//, '');

/** Returns the registry of an image. As in Docker, the first part is a registry only if it looks like a host. */
export const getRegistryHost = (image: string): string =>
  /^([^/]*[.:][^/]*|localhost)\//.exec(image)?.[1] ?? 'docker.io';

/** Writes the field name of a probe in words, as in `readiness probe`. */
export const nameProbe = (probe: string): string => probe.replace(/Probe$/, '');
