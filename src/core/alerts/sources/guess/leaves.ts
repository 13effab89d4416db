import { isContainer, isRecord, tryParseJson } from '../../../../contracts/common/json.ts';
import { createRedactor, hide } from '../../../platform/common/redaction.ts';
import { classifyName, toSnakeCase } from '../../../platform/common/secrets/names.ts';
import { alertLimits } from '../../normalize.ts';
import { Fields, parseTags, toText } from '../fields.ts';

/** A scalar in a payload of unknown format. */
export interface Leaf {
  /** The keys that lead to it, joined by dots. */
  path: string;
  /** The path, or for a tag only its key. */
  label: string;
  /** The label in snake case, without wrappers such as `data`: `monitor_friendly_name`. */
  name: string;
  /** The last key in snake case. */
  key: string;
  /** Redacted. */
  text: string;
  /** How many keys other than wrappers are above it. A list counts as three. */
  depth: number;
  isTag: boolean;
  isInList: boolean;
}

const maxValues = 400;
const maxDepth = 8;
const maxListItems = 3;
const maxTextLength = 4096;

const wrapper = /^(?:data|payload|body|details?|attributes|properties|fields|message|records?|sns|content)$/;
const tagContainer = /(?:^|_)(?:labels|tags|dimensions|(?:output|custom|group_by)_fields)$/;
const credentialContainer = /(?:^|_)(?:headers?|cookies?|auth|authentication|secrets|tokens|keys|env_vars|environ)$/;

/** Decodes JSON that an envelope carries as text (Amazon SNS, SQS) or as base64 (Pub/Sub, CloudEvents). */
export function decodeEmbedded(value: unknown): unknown {
  if (typeof value !== 'string' || value.length > 262_144) return value;
  const text = /^(?:eyJ|ewo|W3s)[\w+/=-]+$/.test(value) ? Buffer.from(value, 'base64').toString() : value;
  return (/^\s*(?:\{|\[\s*\{)/.test(text) && tryParseJson(text)) || value;
}

/** Lists the first few hundred scalars of a value, shallowest first. Credentials are left out. */
export function listLeaves(root: unknown): Leaf[] {
  const redactor = createRedactor(hide);
  const leaves: Leaf[] = [];
  const queue = [{ value: root, path: [] as string[], isTag: false, isInList: false }];
  // The loop also visits what it appends.
  for (const { value: raw, path, isTag, isInList } of queue) {
    const lastKey = path.at(-1) ?? '';
    const key = toSnakeCase(lastKey);
    if (classifyName(lastKey) === 'secret' || credentialContainer.test(key)) continue;
    const value = decodeEmbedded(raw);
    const isTagContainer = !isTag && tagContainer.test(key);
    if (isTagContainer || isContainer(value)) {
      if (path.length >= maxDepth || queue.length >= maxValues) continue;
      const isList = Array.isArray(value) && !isTagContainer && !isPairList(value);
      const children = isList ? listItems(value) : Object.entries(readFields(value, isTagContainer));
      for (const [name, child] of children.slice(0, Math.min(maxValues / 2, maxValues - queue.length)))
        queue.push({
          value: child,
          path: name === undefined ? path : [...path, name.slice(0, alertLimits.labelName)],
          isTag: isTagContainer,
          isInList: isInList || (isList && value.length > 1),
        });
      continue;
    }
    const original = toText(value)?.slice(0, maxTextLength);
    if (original === undefined) continue;
    // As for an environment variable, a value that only looks like a credential is redacted too.
    const { value: text } = redactor.json({ name: lastKey, value: original }, '') as { value: string };
    if (text === hide('')) continue;
    const parents = path.slice(0, -1).map(toSnakeCase);
    const named = parents.filter((parent) => !wrapper.test(parent));
    const depth = named.length + (isInList ? 3 : 0);
    const [label, name] = isTag ? [lastKey, key] : [path.join('.'), [...named, key].join('_')];
    leaves.push({ path: path.join('.'), label, name, key, text, depth, isTag, isInList });
  }
  return leaves;
}

/** Whether a list holds `{ name, value }` pairs, whose names tell which values are secret. */
const isPairList = (items: unknown[]): boolean =>
  items.length > 0 &&
  items.slice(0, maxListItems).every((item) => {
    if (!isContainer(item) || !Object.hasOwn(item, 'value') || Object.keys(item).length > 3) return false;
    return new Fields(item).text('key', 'name') !== undefined;
  });

function readFields(value: unknown, isTagContainer: boolean): object {
  if (!isRecord(value)) return parseTags(value);
  if (isTagContainer || !isPairList([value])) return value;
  const name = new Fields(value).text('key', 'name') ?? '';
  return classifyName(name) === 'other' ? value : { [name]: value.value };
}

/** The only item of a list takes the place of the list. */
function listItems(items: unknown[]): [string | undefined, unknown][] {
  if (items.length === 1) return [[undefined, items[0]]];
  return items.slice(0, maxListItems).map((item, index) => [isContainer(item) ? String(index) : undefined, item]);
}
