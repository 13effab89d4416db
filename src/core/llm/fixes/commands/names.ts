// A command may name only the hosts, images and identities that are known for what it acts on.

import type { Resource } from '../../../../contracts/common/resource.ts';
import type { ActionRefusal } from '../../../actions/action.ts';
import { listNames, type Name } from '../../../actions/safety/effects/names.ts';
import type { InvestigationSubject } from '../../investigation/subject.ts';
import { formatName, type KnownNames, readKnownNames } from '../known-names.ts';
import { getSurroundings } from '../targets.ts';
import { withhold } from './judgment.ts';

/** These fields have the names of API groups, which look like hosts. */
export const groupField = /\b(?:finalizers|apiVersion|apiGroups?|group|key|topologyKey)(?:\.\d+)?$/;

/**
 * Returns the names for a command that acts on nothing in the evidence. They are those of what the alerts are about. The
 * target of the step plays no part, because the model could choose an attacker's object for it.
 */
export const readAlertingNames = (
  subject: InvestigationSubject,
  others: readonly Resource[] = [],
  settings: readonly string[] = [],
): KnownNames => readKnownNames(subject, [...others, ...getSurroundings(subject).alerting], settings);

/** Withholds a command for a name. */
export const withholdName = (name: string): ActionRefusal =>
  withhold(
    `${formatName(name)} is not a host, image or identity that the configuration of its target has: use one that it has`,
  );

/** Withholds a command unless each of these names is known. */
export function checkNames(names: readonly Name[], known: KnownNames): ActionRefusal | undefined {
  const unknown = names.find((name) => !known.has(name));
  return unknown && withholdName(unknown.text);
}

/** Makes names of texts whose place says what they are. */
export const toNames = (type: Name['type'], texts: readonly string[]): Name[] =>
  texts.map((text) => ({ type, text: text.toLowerCase() }));

/**
 * Lists the evident hosts and images in statements and in the arguments of programs. Those are full of names such as
 * `orders.id`, and the guard knows where else they have an address.
 */
export const listEvidentNames = (texts: readonly string[]): Name[] =>
  texts
    .flatMap((text) => listNames(text))
    .filter(({ type, text }) => (type === 'host' && !text.includes('$')) || (type === 'global' && /[:/]/.test(text)))
    // A command can call any path of a known host, and a range of addresses needs its length.
    .map(({ path, ...name }) => (path && /^\/\d+$/.test(path) ? { ...name, path } : name));
