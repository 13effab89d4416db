// Guesses what each value of a payload means, from the words in its path and from its form.

import { compileTrustedPattern } from '../../../../text/text.ts';
import { parseSeverity } from '../../normalize.ts';
import type { Leaf } from './leaves.ts';

/** Matches a snake-case name that has one of the words. */
const containing = (words: string) => compileTrustedPattern(`(?:^|_)(?:${words})s?(?:_|$)`);
/** Matches a snake-case name that ends with one of the words. */
const endingIn = (words: string) => compileTrustedPattern(`(?:^|_)(?:${words})$`);

/** What a user sets up once, and what then alerts again and again. */
const definitions = 'rule|monitor|check|trigger|policy|condition|test|detector|definition|search|alarm|sensor|slo';
const occurrences = 'alert|incident|problem|issue|finding|violation|anomaly|outage';
const subjects =
  'host|hostname|fqdn|server|node|instance|device|service|app|application|site|website|domain|target|resource|object|entity|component|cluster|namespace|pod|container|database|queue|job|task|pipeline|project';
const alertNouns = `${definitions}|${occurrences}`;

/** Who is told and through what, and earlier states. */
const aside = containing(
  'user|account|company|org|organization|team|owner|actor|author|creator|sender|assignee|contact|recipient|subscriber|subscription|unsubscribe|channel|integration|webhook|previous|prev|old|stacktrace|backtrace|frame|breadcrumb',
);
const tenancy = /^(?:account|org|organization|team)(?:_name)?$/;
const states =
  'up|down|ok|online|offline|firing|triggered|alerting|resolved?|recover(?:y|ed)|open(?:ed)?|closed?|clear(?:ed)?|critical|warning|fail(?:ed|ing|ure)?|success(?:ful)?|pass(?:ed|ing)|(?:un)?healthy|true|false';
const state = new RegExp(`(?:^|[\\W_])(?:${states})$`, 'i');
const time = /^\d{4}[-/.]\d\d[-/.]\d\d|\d\d:\d\d:\d\d/;
const isUrl = (text: string): boolean => /^https?:\/\/\S+$/.test(text);
const isOpaque = (text: string): boolean =>
  /^\S+$/.test(text) && /(?=[a-f-]*\d)[\da-f-]{16}|\d{6}|^(?=(?:\D*\d){3})\w{16,}$/i.test(text.slice(0, 200));
const isSentence = (text: string): boolean => /\s/.test(text);
const isState = (text: string): boolean => !isSentence(text) && state.test(text);
const isReadable = ({ text }: Leaf): boolean =>
  /\p{L}{2}/u.test(text) && !isUrl(text) && !isOpaque(text) && !(text.length < 40 && time.test(text));

const prose = 'description|reason|error|details?|output|body|content|info|cause|explanation';

/** The first pattern that matches a name gives its score as a title. A name is the same in every message; text is not. */
const titleRules: { pattern: RegExp; score: number; kind: 'name' | 'text' | 'fragment' }[] = [
  { pattern: endingIn(`(?:${alertNouns})_?(?:friendly_|display_)?(?:name|title)`), score: 10, kind: 'name' },
  { pattern: endingIn('title|subject|headline'), score: 10, kind: 'text' },
  { pattern: endingIn('summary|short_description'), score: 8, kind: 'text' },
  { pattern: /^(?:event_)?(?:display_|friendly_)?name$/, score: 7.5, kind: 'name' },
  { pattern: endingIn(alertNouns), score: 7, kind: 'text' },
  { pattern: endingIn('message|msg|text'), score: 7, kind: 'text' },
  { pattern: endingIn(prose), score: 5.5, kind: 'text' },
  { pattern: endingIn('event|type|class|metric|metric_name|category|action'), score: 3.5, kind: 'fragment' },
  { pattern: endingIn(`name|label|alias|${subjects}`), score: 3, kind: 'fragment' },
  { pattern: /^/, score: 0, kind: 'fragment' },
];

/** The value that says best what is wrong. A `fragment` is only a type or the name of some object. */
export interface Title {
  leaf: Leaf;
  kind: 'name' | 'text' | 'fragment';
  needsSubject: boolean;
}

/** Returns undefined if no value has words in it. */
export function findTitle(leaves: readonly Leaf[]): Title | undefined {
  const candidates = leaves.filter(isReadable).flatMap((leaf) => {
    const rule = titleRules.find(({ pattern }) => pattern.test(leaf.name));
    if (rule === undefined || (isState(leaf.text) && /^[a-z]+$/i.test(leaf.text))) return [];
    // A sentence under an unknown key, as in another language, says more than a type or a name.
    const isUnknownText = rule.score === 0 && leaf.text.split(' ', 3).length === 3;
    // A message such as "Not Found" does not say what it is about.
    const isTerse = rule.score <= 7 && rule.kind === 'text' && leaf.text.split(' ', 3).length < 3;
    const kind = isUnknownText ? 'text' : rule.kind;
    const penalty = leaf.depth / 2 + (aside.test(leaf.name) ? 8 : 0);
    return [
      { leaf, kind, needsSubject: isTerse || kind === 'fragment', score: (isUnknownText ? 4 : rule.score) - penalty },
    ];
  });
  return candidates.sort((a, b) => b.score - a.score)[0];
}

const findFirst = (leaves: readonly Leaf[], pattern: RegExp, accepts: (leaf: Leaf) => unknown) =>
  leaves.find((leaf) => pattern.test(leaf.name) && !aside.test(leaf.name) && accepts(leaf));

const subjectName = endingIn(`(?:${subjects})(?:_display|_friendly)?(?:_name|_label)?`);
const address = endingIn(`(?:${subjects}|monitor|check)_(?:url|address)|target|endpoint|ip`);
/** Returns the name or address of what the alert is about. */
export function findSubject(leaves: readonly Leaf[]): string | undefined {
  const isAddress = ({ name, text }: Leaf) => isUrl(text) && !isOpaque(text) && !linkName.test(name);
  return (
    findFirst(leaves, subjectName, isReadable) ??
    findFirst(leaves, address, () => true) ??
    findFirst(leaves, /^/, isAddress)
  )?.text;
}

const descriptionName = endingIn(`message|msg|text|summary|${prose}`);
/** Returns the first sentence that adds to the title. */
export const findDescription = (leaves: readonly Leaf[], title: string): string | undefined =>
  findFirst(leaves, descriptionName, ({ text }) => isSentence(text) && text !== title)?.text;

const severityName = endingIn('severity|priority|urgency|level|impact|criticality');
const stateName = endingIn('status|state');
/** Returns a known severity name. Numbers are not used, because their order differs between senders. */
export const findSeverity = (leaves: readonly Leaf[]): string | undefined =>
  [severityName, stateName].map((name) => findFirst(leaves, name, ({ text }) => parseSeverity(text))).find(Boolean)
    ?.text;

/** `ok`, `up` and `closed` are left out, because they also describe a response, a link or a port during an outage. */
const recovered = /^(?:[a-z]+\.)*(?:resolved|recovered|cleared)$/i;
/** Whether a message has a status, and every status says that the problem is over. */
export function isRecovery(leaves: readonly Leaf[]): boolean {
  const statuses = leaves.filter(({ name }) => stateName.test(name) && !aside.test(name));
  return statuses.length > 0 && statuses.every(({ text }) => recovered.test(text));
}

const linkName = endingIn(`link|permalink|(?:${occurrences}|html|web|dashboard|details?|results?|error|event)_url`);
/** Returns a link to the sender's page. A plain `url` is often the address that was checked. */
export const findLink = (leaves: readonly Leaf[]): string | undefined =>
  findFirst(leaves, linkName, ({ text }) => isUrl(text) && !text.includes('secret:'))?.text;

/** Returns the values under the label names that locate an alert: `host.name` as `host_name`, `spec.pod` as `pod`. */
export function findLocation(leaves: readonly Leaf[]): Record<string, string> {
  const location = new Map<string, string>();
  const candidates = leaves.filter(({ isInList, name, text }) => !isInList && !aside.test(name) && !isSentence(text));
  const kinds = new Map(
    candidates.filter(({ key }) => key === 'kind').map(({ path, text }) => [path.slice(0, -4), text]),
  );
  for (const { name, key, text, path } of candidates.toReversed()) {
    if (isUrl(text)) continue;
    location.set(key, text).set(name, text);
    if (key === 'name') location.set(kinds.get(path.slice(0, -4)) ?? name.split('_').at(-2) ?? key, text);
  }
  return Object.fromEntries(location);
}

/** Each of these stands for one problem. */
const problemId = endingIn(
  '(?:monitor|check|test|sensor)_(?:id|uuid|uid)|fingerprint|(?:dedup|deduplication|aggregation)_key',
);
/** One rule can alert about many subjects. Only a plain `trigger_id` is a rule; others can be one of its runs. */
const ruleId = endingIn('(?:rule|policy|condition|detector|definition|search|alarm|slo|^trigger)_(?:id|uuid|uid)');
const subjectField = endingIn(`(?:${subjects})(?:_(?:name|id|uuid|uid|arn|url|ip|address))?|endpoint|port|^url`);
const subjectList = new RegExp(`^(?:${subjects})s$`);
/** What differs between two messages about one problem. */
const changing = containing(
  'status|state|severity|priority|urgency|level|time|timestamp|date|at|since|duration|value|count|current|last|first|latest|result|response|request|error|probe|location|attempt|retry|version|signature|trace|span|delivery|sequence|nonce|action|link',
);
const perMessage = endingIn(
  `id|uuid|uid|guid|key|event|event_type|notification_type|message|msg|text|summary|${prose}`,
);
const ipv4 = /^\d{1,3}(?:\.\d{1,3}){3}$/;
const quantity = /^[\d.,-]+ ?\D{0,8}$/;

/** Whether a value is likely to be the same in every message about one problem. */
function isStable({ name, text, isTag, isInList }: Leaf): boolean {
  if (isInList) return subjectList.test(name);
  if (aside.test(name) && !tenancy.test(name)) return false;
  if (problemId.test(name) || ruleId.test(name)) return true;
  if (changing.test(name) || time.test(text)) return false;
  if (subjectField.test(name)) return !isUrl(text) || !isOpaque(text);
  if (perMessage.test(name) || isState(text) || isOpaque(text) || isUrl(text)) return false;
  return isTag || ipv4.test(text) || (!quantity.test(text) && (!isSentence(text) || name.endsWith('name')));
}

const bareTitle = containing(`${occurrences}|alarm|notification|event|warning|error`);

/** The parts of a sentence that change. A number that is part of a name, as in `db-1` or `rack 4`, is not among them. */
const changingText = [
  /\d{4}-\d\d-\d\d[T\d:.+Z]*|\b\d\d?:\d\d(?::[\d.]+)?\b/g,
  /\b[\da-f]{8}-[\da-f-]{27}|\b[\da-f]{16,}/gi,
  // A decimal, or a number before a unit or a plural.
  /(?<![\w.-])\d+(?:[.,]\d+(?![.\d])|(?= ?(?:%|(?:[kmgt]i?b|m?s|[mh]|(?!has|was)[a-z]{2,}s)\b)))/gi,
  // A number after a comparison.
  /(?<=(?:\b(?:is|at|of|to|was|now|reached)|[=<>(]) ?|: )\d+(?![\w.-]*\w)/gi,
  new RegExp(`\\b(?:${states})\\b`, 'gi'),
];
const maskChanges = (text: string): string =>
  changingText.reduce((masked, pattern) => masked.replace(pattern, '#'), text.slice(0, 500));

/**
 * Returns the values that are the same in every message about one problem, and differ for another problem. The IDs of
 * messages and occurrences are not among them, because many senders create one for each delivery.
 */
export function findIdentity(leaves: readonly Leaf[], title: Title | undefined): Record<string, string> {
  const parts = leaves.filter((leaf) => leaf !== title?.leaf && isStable(leaf));
  const identity = Object.fromEntries(parts.map(({ path, text }) => [path, text]));
  if (title === undefined) return identity;
  const { leaf, kind } = title;
  if (kind === 'name') identity[leaf.path] = leaf.text;
  if (parts.some(({ name }) => problemId.test(name))) return identity;
  identity[leaf.path] ??= maskChanges(leaf.text);
  // Without a subject, or under a title such as "New alert", only the description tells two problems apart.
  const isBare =
    kind === 'text' && leaf.text.split(' ', 3).length < 3 && bareTitle.test(leaf.text.toLowerCase().replace(' ', '_'));
  if (isBare || !parts.some(({ name }) => subjectField.test(name)))
    identity[''] = maskChanges(findDescription(leaves, leaf.text) ?? '');
  return identity;
}
