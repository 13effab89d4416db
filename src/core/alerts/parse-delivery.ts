import { type Alert, type DeliverySource, ParsedDelivery } from '../../contracts/alerts/alert.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type Instant, toMillis } from '../../contracts/common/time.ts';
import { truncateText } from '../../text/text.ts';
import { compileMapping } from '../platform/access/auth/webhooks.ts';
import { maskText } from '../platform/common/masking.ts';
import { parseUntrustedJson } from '../platform/common/parse-json.ts';
import { isVariable, redactJson, redactText } from '../platform/common/redaction.ts';
import { deriveDeliveryId } from './fingerprint.ts';
import { alertLimits } from './normalize.ts';
import { convertFormToJson } from './parse-form.ts';
import { mappedGeneric } from './sources/generic.ts';
import { sourceParsers } from './sources/registry.ts';

/**
 * Parses a webhook body into redacted alerts. One invalid alert rejects the whole delivery, so that it can be inspected and
 * replayed as a unit.
 *
 * @throws MendgateError `InvalidInput`, `TooLarge` or `Unsupported`, with the field or limit concerned.
 */
export function parseDelivery(delivery: RawDelivery & { receivedAt: Instant }): ParsedDelivery {
  const parsed = parsePayload(delivery, deriveFallbackId(delivery.source, delivery.bytes, delivery.receivedAt));
  return { ...parsed, alerts: parsed.alerts.map(redactAlert) };
}

/** Redacts the free text of an alert. Placeholders can be longer than secrets, so the limits are applied again. */
export function redactAlert<T extends Alert>(alert: T): T {
  const redacted: Alert = { ...alert, labels: redactJson(alert.labels) };
  if (alert.alarm) redacted.alarm = redactJson(alert.alarm);
  for (const field of ['title', 'description', 'link', 'runbookUrl', 'dashboardUrl'] as const) {
    const text = alert[field];
    // A description often quotes a log.
    const redact = field === 'description' ? maskText : redactText;
    if (text !== undefined) redacted[field] = truncateText(redact(text), alertLimits[field]);
  }
  return { ...alert, ...redacted };
}

/** Redacts a webhook body for storage or display. A body without secrets is returned byte for byte. */
export function redactPayload(bytes: Uint8Array, contentType = ''): Uint8Array {
  const body = decodePayload(bytes, contentType);
  const redacted = redactJson(body);
  return redacted === body ? bytes : new TextEncoder().encode(formatPayload(redacted));
}

const maxPreviewLength = 64 * 1024;

/** Returns the start of a webhook body as redacted text. Of a long body, little more than that is redacted. */
export function previewPayload(bytes: Uint8Array, contentType: string): { text: string; truncated?: true } {
  if (bytes.length <= maxPreviewLength) return { text: new TextDecoder().decode(redactPayload(bytes, contentType)) };
  // The end of the excerpt is dropped after redaction, because a secret that was cut there may not be recognized.
  const excerpt = takeJson(decodePayload(bytes, contentType), { length: 2 * maxPreviewLength });
  return { text: truncateText(formatPayload(redactJson(excerpt)), maxPreviewLength), truncated: true };
}

/** Keeps the first values. Redaction uses the structure, so the JSON cannot be cut as text. */
function takeJson(value: unknown, budget: { length: number }): unknown {
  if (typeof value === 'string') {
    const text = value.slice(0, Math.max(0, budget.length));
    budget.length -= text.length;
    return text;
  }
  if (typeof value !== 'object' || value === null) return value;
  // The name of a variable can follow its value, and tells whether it is secret.
  const name = isVariable(value) ? { name: value.name.slice(0, alertLimits.labelName) } : {};
  const entries: [string, unknown][] = [];
  for (const [key, child] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
    if (budget.length <= 0) break;
    budget.length -= 1;
    entries.push([typeof key === 'string' ? String(takeJson(key, budget)) : '', takeJson(child, budget)]);
  }
  return Array.isArray(value) ? entries.map(([, child]) => child) : { ...Object.fromEntries(entries), ...name };
}

const formatPayload = (body: unknown): string => (typeof body === 'string' ? body : JSON.stringify(body));

function decodePayload(bytes: Uint8Array, contentType: string): unknown {
  try {
    return parseUntrustedJson(convertFormToJson(bytes, contentType), alertLimits);
  } catch {
    return decodeInvalidPayload(bytes, contentType);
  }
}

/** Undoes UTF-16 and form encoding, which would hide secrets from the redactor. */
function decodeInvalidPayload(bytes: Uint8Array, contentType: string): string {
  const text = new TextDecoder().decode(bytes).replaceAll('\0', '');
  if (!/urlencoded/i.test(contentType) || /^\s*[{[]/.test(text)) return text;
  return [...new URLSearchParams(text)].map((field) => field.join('=')).join('\n');
}

/** Like `parseDelivery`, but skips the delivery ID, which may require hashing the whole body. */
export function validateDelivery(delivery: RawDelivery): Omit<ParsedDelivery, 'deliveryId'> {
  const { alerts, ignored } = parsePayload(delivery, '');
  return { alerts, ignored };
}

/** A webhook body and what is needed to read it. */
export interface RawDelivery {
  source: DeliverySource;
  bytes: Uint8Array;
  contentType: string;
  mapping?: string | undefined;
}
function parsePayload({ source, bytes, contentType, mapping }: RawDelivery, fallbackId: string): ParsedDelivery {
  if (source === 'probe' || source === 'detection') return ParsedDelivery.parse(parseUntrustedJson(bytes, alertLimits));
  const parser = source === 'generic' && mapping ? mappedGeneric : sourceParsers[source];
  checkContentType(contentType, parser.contentTypes);
  const payload = parseUntrustedJson(convertFormToJson(bytes, contentType), alertLimits);
  return parser.parse(mapping ? compileMapping(mapping)({ payload }) : payload, fallbackId);
}

/**
 * Derives a delivery ID from the body and a five-minute window. Alertmanager sends identical bytes both for retries
 * (within minutes) and for `repeat_interval` (hours later), and only retries are duplicates. A retry that crosses a
 * window boundary is counted twice, which is harmless.
 */
function deriveFallbackId(source: DeliverySource, bytes: Uint8Array, receivedAt: Instant): string {
  const window = Math.floor(toMillis(receivedAt) / 300_000);
  return deriveDeliveryId(`${source}/${window}`, bytes);
}

function checkContentType(contentType: string, accepted: readonly RegExp[]): void {
  const [essence = '', ...parameters] = contentType.toLowerCase().split(';');
  const type = essence.trim();
  const charset = parameters
    .map((parameter) => /^\s*charset\s*=\s*"?([^"\s]+)"?\s*$/.exec(parameter)?.[1])
    .find(Boolean);
  const hint = 'Send JSON in UTF-8 with content-type: application/json.';
  if (!accepted.some((pattern) => pattern.test(type)))
    throw new MendgateError('Unsupported', `content-type: ${JSON.stringify(type.slice(0, 80))} is not supported`, hint);
  if (charset !== undefined && !['utf-8', 'utf8', 'us-ascii'].includes(charset))
    throw new MendgateError(
      'Unsupported',
      `content-type: charset ${JSON.stringify(charset.slice(0, 80))} is not supported`,
      hint,
    );
}
