// Untrusted text can tell a model to send data to an attacker's host, or to run an attacker's image. So a command may name
// only the hosts, images and identities that the configuration or an owner's settings have.

import { truncateText } from '../../../../contracts/common/text.ts';
import type { ActionRefusal } from '../../../actions/action.ts';
import { checkServerAddress } from '../../../policy/command-guard/servers.ts';
import type { InvestigationSubject } from '../../investigation/subject.ts';
import { hasWholeName, listUnknownNames, readConfiguration } from '../../unknown-names.ts';
import { withhold } from './judgment.ts';

/** `orders.id` and `backup.sh` are valid host names too. Without a scheme, a port or a tag, only these endings make a host. */
const evidentHost = /:|^[\d.]+$|^[^/]+\.(?:com|net|org|io|example|internal|invalid|local|svc|test)(?:\/|$)/;
/** These addresses reach no other machine, or are ranges of the private network (RFC 1918). */
const ownAddress =
  /^(?:localhost|127(?:\.\d+){3}|0\.0\.0\.0(?:\/0)?|(?:10\.\d+|192\.168|172\.(?:1[6-9]|2\d|3[01]))\.\d+\.\d+\/\d+)$/;

/** Withholds a command for a name. The name is shown only in part, because it could be a link. */
export const withholdName = (name: string): ActionRefusal =>
  withhold(
    `${truncateText(name.replace(/^\w+:\/\/|[^\w.:/@*-]/g, ''), 60)} is not a host, image or identity that the configuration has`,
  );

/** Whether the configuration has a name as a whole. */
const isKnownName = (name: string, { clusterState }: InvestigationSubject): boolean =>
  hasWholeName(readConfiguration(clusterState), name.toLowerCase());

/** Withholds a command unless the configuration has each of these images or identities. */
export function checkKnown(names: readonly string[], subject: InvestigationSubject): ActionRefusal | undefined {
  const unknown = names.find((name) => !isKnownName(name, subject));
  return unknown === undefined ? undefined : withholdName(unknown);
}

/** Whether a host is the one that a command runs on, or one that the configuration or an owner names. */
export const isKnownHost = (host: string, subject: InvestigationSubject): boolean =>
  ownAddress.test(host) ||
  checkServerAddress(host, subject.inspector.trustedServers, true).verdict === 'allow' ||
  isKnownName(host, subject);

/**
 * Withholds a command if free text in it has an unknown host, image or identity.
 *
 * @param isOwn - Accepts further names.
 */
export function checkText(
  texts: readonly string[],
  subject: InvestigationSubject,
  isOwn: (name: string) => boolean = () => false,
): ActionRefusal | undefined {
  // The search would take the user of a URL for a part of its host.
  const text = texts.join('\n').replace(/(?<=:\/\/)[\w.${}-]*(?::[\w${}]*)?@(?=[\w.-]+(?:[:/\s"']|$))/g, '');
  const unknown = listUnknownNames(text, readConfiguration(subject.clusterState)).find(
    ({ name, part }) => evidentHost.test(name.toLowerCase()) && !isKnownHost(part, subject) && !isOwn(name),
  );
  return unknown && withholdName(unknown.part);
}
