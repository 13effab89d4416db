import { hash } from 'node:crypto';

/** Returns a SHA-256 hex digest. Names and IDs are derived from hashes, so the simulation is deterministic. */
export const hashParts = (...parts: readonly (string | number)[]): string => hash('sha256', JSON.stringify(parts));

// The alphabet of the Kubernetes name generator, which omits vowels and similar-looking characters.
const suffixAlphabet = 'bcdfghjklmnpqrstvwxz2456789';

/** Generates a deterministic name suffix in the style of `generateName`. */
export function generateSuffix(length: number, ...parts: readonly (string | number)[]): string {
  const bytes = hash('sha256', JSON.stringify(parts), 'buffer');
  return Array.from(bytes.subarray(0, length), (byte) => suffixAlphabet[byte % suffixAlphabet.length]).join('');
}

/**
 * Generates a `pod-template-hash` in the Kubernetes format, which tools rely on to derive the Deployment name from a
 * pod name.
 */
export function generateTemplateHash(...parts: readonly (string | number)[]): string {
  const number = 1e9 + (Number.parseInt(hashParts('template', ...parts).slice(0, 8), 16) % 3e9);
  return String(number).replace(/\d/g, (digit) => '456789bcdf'[Number(digit)] ?? digit);
}

/** Generates a deterministic UID in UUID version 4 format. */
export function generateUid(...parts: readonly (string | number)[]): string {
  const hex = hashParts('uid', ...parts);
  return [hex.slice(0, 8), hex.slice(8, 12), `4${hex.slice(13, 16)}`, `a${hex.slice(17, 20)}`, hex.slice(20, 32)].join(
    '-',
  );
}

/** Generates a stable IP address for a pod. */
export function generatePodIp(uid: string): string {
  const hex = hashParts('ip', uid);
  return `10.244.${Number.parseInt(hex.slice(0, 2), 16)}.${1 + (Number.parseInt(hex.slice(2, 4), 16) % 254)}`;
}

/** Generates a stable cluster IP for a Service. */
export const generateClusterIp = (namespace: string, name: string): string =>
  generatePodIp(`${namespace}/${name}`).replace('10.244.', '10.96.');

/** Formats epoch milliseconds as a Kubernetes timestamp, which has whole seconds. */
export const formatTimestamp = (millis: number): string =>
  `${new Date(Math.floor(millis / 1000) * 1000).toISOString().slice(0, 19)}Z`;

/**
 * Builds a resource version that increases with every write and status change. It is derived from time, so no counter
 * has to be simulated.
 */
export const formatResourceVersion = (changedAt: number, writes: number): string =>
  String(Math.floor(changedAt) * 1000 + (writes % 1000));
