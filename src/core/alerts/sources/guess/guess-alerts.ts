import { MendgateError } from '../../../../contracts/common/errors.ts';
import { isContainer, isRecord } from '../../../../contracts/common/json.ts';
import { namedMappings } from '../../../../shared/alerts/mappings.ts';
import { truncateText } from '../../../../text/text.ts';
import { toSnakeCase } from '../../../platform/common/secrets/names.ts';
import { deriveIdFromLabels } from '../../fingerprint.ts';
import { alertLimits } from '../../normalize.ts';
import type { AlertDraft, SourceEvent } from '../draft.ts';
import { Fields } from '../fields.ts';
import { decodeEmbedded, type Leaf, listLeaves } from './leaves.ts';
import {
  findDescription,
  findIdentity,
  findLink,
  findLocation,
  findSeverity,
  findSubject,
  findTitle,
  isRecovery,
} from './roles.ts';

const maxAlerts = 500;
const maxLabels = 50;
const maxTitleLength = 160;
const maxEnvelopeDepth = 3;
const maxEnvelopeFields = 50;

const alertList = /(?:^|_)(?:alerts|alarms|incidents|problems|issues|violations|findings|anomalies)$/;
/** These can also be the details of one alert, such as the log lines that matched a search. */
const possibleAlertList =
  /^(?:events|records|items|data|results|entries|messages|notifications|checks|monitors|payload|body|message|value)$/;

/**
 * Reads alerts from JSON of unknown format: one object, a list, or a list in an envelope. They fire unless their
 * status plainly says otherwise, because a wrong guess about the state would hide an outage.
 *
 * @throws MendgateError `InvalidInput` if there is nothing to describe an alert with, or `TooLarge` for over 500 alerts.
 */
export function guessAlerts(payload: unknown): SourceEvent[] {
  const batch = Array.isArray(payload) ? { items: payload, rest: {} } : findBatch(payload, 0);
  if (batch === undefined) return [guessAlert(payload, listLeaves(payload), [])];
  if (batch.items.length > maxAlerts)
    throw new MendgateError(
      'TooLarge',
      `the body contains more than ${maxAlerts} alerts of unknown format`,
      'Send fewer alerts per request, or give the webhook a mapping with --mapping.',
    );
  const shared = listLeaves(batch.rest).slice(0, maxEnvelopeFields);
  const items = batch.items.map((item) => ({ item, own: listLeaves(item) }));
  const hasUsable = items.some(({ item, own }) => isUsable(item, own));
  return items.map(({ item, own }, index) =>
    hasUsable && !isUsable(item, own)
      ? { item: `item ${index + 1}`, reason: 'it has no value to guess a title from' }
      : guessAlert(item, own, shared),
  );
}

/** Returns nested values as labels that are named by their paths. */
export const guessLabels = (payload: unknown): Record<string, string> =>
  toLabels(listLeaves(payload).map((leaf) => ({ ...leaf, label: leaf.path })));

/** A list of alerts, and the envelope without it. */
interface Batch {
  items: unknown[];
  rest: unknown;
}

function findBatch(envelope: unknown, depth: number, isTitled = false): Batch | undefined {
  if (!isRecord(envelope) || depth >= maxEnvelopeDepth) return undefined;
  const entries = Object.entries(envelope).slice(0, maxEnvelopeFields);
  for (const [key, raw] of entries) {
    const name = toSnakeCase(key.slice(0, alertLimits.labelName));
    if (!alertList.test(name) && !possibleAlertList.test(name)) continue;
    const value = decodeEmbedded(raw);
    if (!isContainer(value)) continue;
    const others = Object.fromEntries(entries.filter(([other]) => other !== key));
    const hasOwnTitle = isTitled || hasTitle(others);
    if (!Array.isArray(value)) {
      const inner = findBatch(value, depth + 1, hasOwnTitle);
      if (inner) return { items: inner.items, rest: { ...others, [key]: inner.rest } };
    } else if (value.length > 0 && value.every(isContainer) && (alertList.test(name) || !hasOwnTitle))
      return { items: value, rest: others };
    // One try for each level bounds the work.
    if (depth > 0) return undefined;
  }
  return undefined;
}

const isComplete = (title: ReturnType<typeof findTitle>): boolean => title !== undefined && title.kind !== 'fragment';
const hasTitle = (value: unknown): boolean => isComplete(findTitle(listLeaves(value)));

const isUsable = (item: unknown, own: Leaf[]): boolean =>
  isContainer(item) && own.some(({ name }) => name !== 'status');

function guessAlert(item: unknown, own: Leaf[], shared: Leaf[]): AlertDraft {
  if (!isUsable(item, own))
    throw new MendgateError(
      'InvalidInput',
      'title: is required, and the payload has no value to guess it from',
      'Send a JSON object with a title, or give the webhook a mapping with --mapping.',
      { fields: ['title'] },
    );
  const leaves = [...own, ...shared];
  const ownTitle = findTitle(own);
  const found = isComplete(ownTitle) ? ownTitle : findTitle(leaves);
  const [firstLine = ''] = (found?.leaf.text ?? 'Alert').split('\n', 1);
  const subject =
    found?.needsSubject === false ? undefined : findSubject(leaves.filter(({ text }) => text !== firstLine));
  const title = truncateText(subject === undefined ? firstLine : `${firstLine}: ${subject}`, maxTitleLength);
  const identity = findIdentity(leaves, found);
  const fields = new Fields(item);
  const [mapping] = [...namedMappings].find(([, named]) => named.fields.every((path) => fields.text(path))) ?? [];
  return {
    // If the payload has only numbers, its IDs are all that can tell two alerts apart.
    id: deriveIdFromLabels(Object.keys(identity).length > 0 ? identity : toIds(leaves)),
    state: isRecovery(leaves) ? 'resolved' : 'firing',
    oneShot: true,
    guess: mapping === undefined ? {} : { mapping },
    title,
    description: findDescription(leaves, title),
    severity: findSeverity(leaves),
    labels: toLabels(leaves),
    locatedBy: findLocation(leaves),
    link: findLink(leaves),
  };
}

const toIds = (leaves: Leaf[]) => toLabels(leaves.filter(({ key }) => /(?:^|_)(?:id|code)$/.test(key)));

/** Keeps the tags and the shallowest short values. Of two values with one label, the first is kept. */
function toLabels(leaves: readonly Leaf[]): Record<string, string> {
  const short = leaves.filter(({ text }) => text.length <= alertLimits.name);
  const kept = short.sort((a, b) => Number(b.isTag) - Number(a.isTag)).slice(0, maxLabels);
  return Object.fromEntries(kept.reverse().map(({ label, text }) => [label, text]));
}
