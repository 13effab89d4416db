import { readdirSync, readFileSync } from 'node:fs';
import type { AlertSource, ParsedDelivery } from '../../../src/contracts/alerts/alert.ts';
import { parseDelivery } from '../../../src/core/alerts/parse-delivery.ts';

export const receivedAt = '2026-11-20T03:30:00.000Z';
const folder = (source: AlertSource) => new URL(`../../../events/${source}/`, import.meta.url);

/** Lists a source's sample payloads, except those of the demo cluster, which have their own tests. */
export const listPayloads = (source: AlertSource): string[] =>
  readdirSync(folder(source))
    .filter((name) => name.endsWith('.json') && !name.startsWith('demo-'))
    .map((name) => name.slice(0, -'.json'.length))
    .sort();

export const readPayload = (source: AlertSource, name: string): Uint8Array =>
  new Uint8Array(readFileSync(new URL(`${name}.json`, folder(source))));

export const encodeJson = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));

export const parse = (source: AlertSource, bytes: Uint8Array, contentType = 'application/json'): ParsedDelivery =>
  parseDelivery({ source, bytes, contentType, receivedAt });

/** Parses an Alertmanager alert with the given labels. */
export function buildAlert(labels: Record<string, string>, overrides: object = {}) {
  const [alert] = parse('alertmanager', encodeJson({ alerts: [{ status: 'firing', labels, ...overrides }] })).alerts;
  if (alert === undefined) throw new Error('expected an alert in the payload');
  return alert;
}
