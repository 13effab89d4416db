// What an error says about the kind of fault behind it.

import { summarizeEntry } from './entries.ts';
import type { LogPattern } from './pattern.ts';
import { isDependencySignal } from './resolved.ts';
import { isThrown } from './severity.ts';
import type { LogSignalKind } from './signal.ts';

/** These say that a request failed, and not why. */
const outcomeKinds: readonly LogSignalKind[] = ['requests-failed', 'crashed'];
/** What a client logs when its server is busy, whatever the reason. */
const busyKinds: readonly LogSignalKind[] = [
  'timed-out',
  'connection-lost',
  'too-many-connections',
  'upstream-error',
  'rate-limited',
];
/** What a client logs when its server is at fault. After a 4xx status or a refused login, the request may be. */
const serverKinds: readonly LogSignalKind[] = [...busyKinds, 'connection-refused', 'certificate-refused'];

/** What a client logs when a server, or the way to it, is at fault. */
export const outageKinds: readonly LogSignalKind[] = [
  ...serverKinds,
  'name-not-found',
  'lookup-failed',
  'read-only',
  'leader-missing',
  'license-invalid',
];

/** Returns what an error states, without the frames of its stack trace. */
export const getMessage = ({ entry }: LogPattern): string => `${entry.texts[0]}\n${entry.exception ?? ''}`;

/** Whether an error is of one of the kinds. */
export const hasKind = ({ matches }: LogPattern, ...kinds: readonly LogSignalKind[]): boolean =>
  matches.some(({ kind }) => kinds.includes(kind));

/** Whether an error says that time ran out. */
export const isTimeout = (error: LogPattern): boolean =>
  hasKind(error, 'timed-out') || /timed? ?out(?![a-z=(])/i.test(getMessage(error));

/** Whether an error has a status that a proxy returns if the server behind it fails (RFC 9110, section 15.6). */
export const hasGatewayStatus = ({ entry }: LogPattern): boolean =>
  /(?<![\w./:-])50[234](?![\w./-])/.test(summarizeEntry(entry));

/** Whether an error shows that a call failed through no fault of the request. */
export const isServerFault = (error: LogPattern): boolean => hasKind(error, ...serverKinds) || isTimeout(error);

/** Whether an error is about the container itself, such as its disk or its memory. */
export const isAboutContainer = ({ matches }: LogPattern): boolean =>
  matches.some(({ kind }) => !isDependencySignal(kind) && !outcomeKinds.includes(kind));

/** Says whether waiting for a busy server can be behind an error. A plain message in unknown words leaves that `unclear`. */
export function fitsBusyServer(error: LogPattern): 'yes' | 'no' | 'unclear' {
  if (error.matches.some(({ kind }) => !busyKinds.includes(kind) && !outcomeKinds.includes(kind))) return 'no';
  if (hasKind(error, ...busyKinds) || isTimeout(error)) return 'yes';
  return isThrown(error.entry) || hasKind(error, 'crashed') ? 'no' : 'unclear';
}
