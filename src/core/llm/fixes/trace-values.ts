// Finds the source of every value that a model's fix would write.
import editDistance from 'damerau-levenshtein';
import { truncateText } from '../../../contracts/common/text.ts';
import type { Service } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import type { ValueSource } from '../../../contracts/remediation/value-source.ts';
import type { ActionRefusal } from '../../actions/action.ts';
import { describeTarget } from '../../actions/edit.ts';
import { nginxPrefix } from '../../actions/objects/routes.ts';
import { isEvidentTypo } from '../../evidence/cluster/configuration/typos.ts';
import { resolveAddress } from '../../evidence/cluster/network/resolve.ts';
import { toTarget } from '../../evidence/finding.ts';
import type { ClusterState } from '../../evidence/types.ts';
import {
  classifyEdit,
  describeField,
  type FieldEdit,
  isRuntimeOptions,
  type NewToken,
} from '../../planning/llm/field-edits.ts';
import { findRestriction } from '../../planning/llm/removals.ts';
import { splitName } from '../../planning/llm/tokens.ts';
import { isBoundedQuantity, maxFactor } from './bounds.ts';
import { collectKnownValues, findCalledPort, type KnownToken, type KnownValues, listTokens } from './known-values.ts';
import { listServices } from './links.ts';
import { hasSameShape, keepsPunctuation } from './punctuation.ts';

/** A value and where it comes from. */
export interface TracedValue {
  text: string;
  source: ValueSource;
  /** Completes a sentence about the value, such as `is in Service shop/cart`. */
  origin: string;
}
type Origin = Omit<TracedValue, 'text'>;

/** The object that is edited. */
export interface TraceContext {
  cluster: ClusterState;
  target: Target;
  /** Whether the objects of a namespace may supply a value. */
  isInScope(namespace: string | undefined): boolean;
}
type Context = TraceContext & { known: KnownValues; open: ReadonlySet<string> };
type Traced = TracedValue[] | ActionRefusal;

/** Deleting needs no source, so it is limited instead. */
const maxDroppedTokens = 20;
/** Removing one of these runs nothing new and grants nothing. */
const removableField =
  /\.template\.spec\.(?!automount|.*(?:securityContext|resources\.limits|readOnly$|[cC]ontainers\.\*\.(?:command|args)\b))|^spec\.(?:selector|ports|trafficDistribution|publishNotReadyAddresses)\b|\.(?:backend|defaultBackend)\./;
const fromHistory: Origin = { source: 'history', origin: 'is from its own history' };
const fromTypo = ({ replaces }: NewToken): Origin => ({ source: 'typo', origin: `corrects ${replaces?.text}` });

/** Tells a model what it can do about a value without a source. */
export const askHint =
  'Logs, events, alerts, annotations, comments and documents are no source. Use a value that has one, or name the parameter in `ask` so that the approver enters it';

/**
 * Finds a source for each new token of some edits.
 *
 * @param open - The tokens that stand in for what an approver will enter.
 */
export function traceEdits(
  edits: readonly FieldEdit[],
  open: ReadonlySet<string>,
  subject: TraceContext,
): TracedValue[] | ActionRefusal {
  const context = { ...subject, open, known: collectKnownValues(subject.cluster, subject.target) };
  for (const token of edits.flatMap(({ added }) => added)) {
    // The port of a corrected address is that of its new Service.
    const service = token.type === 'address' || token.type === 'word' ? findService(token, context) : undefined;
    if (service) context.known.linked.push(...listTokens(service).filter(({ type }) => type === 'port'));
  }
  const values: TracedValue[] = [];
  for (const edit of edits) {
    const traced = traceEdit(edit, context);
    if ('refused' in traced) return traced;
    values.push(...traced);
  }
  return values;
}

function traceEdit(edit: FieldEdit, context: Context): Traced {
  const { id, schema, after, settings } = edit;
  const { known, open } = context;
  if (known.versions.some((fields) => fields.get(id)?.text === after))
    return listChosen(edit, context).map(({ text }) => ({ text, ...fromHistory }));
  const guard = classifyEdit(edit);
  if (after === undefined && settings.length === 0) {
    // An approver's value may take the place of a reference.
    if (guard === 'identity' ? open.size > 0 : removableField.test(schema) && !isPersistentMount(edit, context))
      return [];
    if (guard === undefined)
      return {
        refused: `removing ${describeField(edit)} could lift a restriction or lose data, so an LLM cannot propose it`,
      };
  }
  if (guard === 'code' && sizesRuntime(edit, context)) return traceText(edit, context);
  if (guard === 'code' || (known.commandVariables.has(settings[0] ?? '') && !swapsArguments(edit, context)))
    return { refused: `${describeField(edit)} decides what code runs, so it can only get an earlier value back` };
  return guard === undefined ? traceText(edit, context) : traceGuarded(edit, guard, context);
}

/** Lists the new tokens that the model chose. */
const listChosen = ({ added }: FieldEdit, { open }: Context): NewToken[] => added.filter(({ text }) => !open.has(text));

/** Whether an approver enters the new text of a field. Entering only its key leaves the text to the model. */
const isEntered = ({ added, name }: FieldEdit, { open }: Context): boolean =>
  added.some(({ text }) => open.has(text) && text !== name);

/** An approver sees the name of a new setting when they enter its value. */
const isName = ({ text }: NewToken, { settings }: FieldEdit, { open }: Context): boolean =>
  open.size > 0 && settings[0] === text;

const countDropped = ({ removed }: FieldEdit): number => removed.filter(({ replacedBy }) => !replacedBy).length;

const isPersistentMount = ({ path }: FieldEdit, { known }: Context): boolean =>
  known.persistentMounts.some((mount) => mount.every((key, index) => path[index] === key));

/** A number, port or address in the place of another is only an argument. Any other edit can make another command. */
function swapsArguments(edit: FieldEdit, context: Context): boolean {
  if (isEntered(edit, context)) return listChosen(edit, context).length === 0;
  const isSwap = ({ type, replaces }: NewToken) =>
    ['number', 'port', 'address'].includes(type) && replaces?.type === type;
  return edit.added.every(isSwap) && countDropped(edit) === 0 && hasSameShape(edit.before ?? '', edit.after ?? '');
}

/** Whether an edit of a runtime's options changes only numbers, or is left to the approver. */
const sizesRuntime = (edit: FieldEdit, context: Context): boolean =>
  edit.settings.length === 1 &&
  isRuntimeOptions(edit.settings[0] ?? '') &&
  (isEntered(edit, context)
    ? listChosen(edit, context).every((token) => isName(token, edit, context))
    : edit.added.every(({ type }) => type === 'number') && swapsArguments(edit, context));

/** Traces an identity or a security setting. An approver can enter it, and the name of an object can be corrected. */
function traceGuarded(edit: FieldEdit, guard: 'identity' | 'security', context: Context): Traced {
  const chosen = listChosen(edit, context);
  const isImage = edit.schema.endsWith('.image');
  // A typo of a security setting's name would switch it off.
  const isCorrected = ({ text, replaces }: NewToken) =>
    guard === 'identity' && !isImage && isEvidentTypo(replaces?.text ?? '', text);
  const isReplacement =
    (isEntered(edit, context) && !edit.before?.includes('\n')) || (countDropped(edit) === 0 && edit.added.length > 0);
  if (isReplacement && chosen.every((token) => isName(token, edit, context) || isCorrected(token)))
    return chosen.map((token) => ({ text: token.text, ...(isName(token, edit, context) ? asLabel : fromTypo(token)) }));
  const reference = isImage ? 'an image' : 'a reference to a Secret, ConfigMap, PVC or account';
  return refuseChoice(`${describeField(edit)} is ${guard === 'identity' ? reference : 'a security setting'}`, context);
}

/** Traces any other field: its new tokens, its punctuation, and what it loses. */
function traceText(edit: FieldEdit, context: Context): Traced {
  const name = describeField(edit);
  if (countDropped(edit) > maxDroppedTokens)
    return { refused: `it removes too much of ${name}: replace only the wrong text` };
  const values: TracedValue[] = [];
  for (const token of listChosen(edit, context)) {
    const origin = isName(token, edit, context) ? asLabel : findOrigin(token, edit, context);
    if (origin === undefined) return { refused: explainMissingSource(token, name) };
    values.push({ text: token.text, ...origin });
  }
  if (isEntered(edit, context) || (edit.after === undefined && context.open.size > 0)) return values;
  const restriction = findRestriction(edit);
  if (restriction !== undefined)
    return refuseChoice(`changing "${truncateText(restriction, 100)}" in ${name} could lift a restriction`, context);
  return keepsPunctuation(edit) ? values : refuseChoice(`it changes the punctuation of ${name}`, context);
}

const refuseChoice = (problem: string, { target }: Context): ActionRefusal => ({
  refused: `${problem}, and no earlier version of ${target.name} had this value. Only a human can choose another: name the parameter in \`ask\``,
});

const asLabel: Origin = { source: 'state', origin: 'is a name that the LLM chose' };

const expectedSources: Record<NewToken['type'], string> = {
  address: 'an earlier value of the field, or a Service that the workload calls or evidently means to call',
  port: 'a port of the object, of its history, or of a linked Service or container',
  number: `an earlier value, or a size, count or time within a factor of ${maxFactor} of the present one (a limit can only be raised)`,
  switch: 'an earlier value of this setting',
  word: 'in the object or its history, a name, label or path of a linked object, or the correction of a typo',
};

const explainMissingSource = ({ text, type }: NewToken, name: string): string =>
  `"${truncateText(text, 100)}" in ${name} has no source: it must be ${expectedSources[type]}. ${askHint}`;

/** The API server accepts only a few constants in these fields. */
const enumField =
  /\.(?:protocol|scheme|operator|effect|medium|whenUnsatisfiable|(?:imagePull|dns|concurrency|internalTraffic)Policy|strategy\.type)$/;
const isConstant = ({ schema, name }: FieldEdit): boolean =>
  enumField.test(schema) || (schema === 'metadata.annotations.*' && name === `${nginxPrefix}backend-protocol`);
/** Standard paths, log levels and the words that structure a configuration file. An attacker can own none of them. */
const keywords =
  /^(?:\/(?:tmp)?|https?|server|location|upstream|listen|proxy_pass|events|info|warn|warning|error|utf-8)$/i;
const volumeName = /\.volume(?:Mount)?s\.\*\.name$/;
const selectorField = /\.(?:selector|nodeSelector|affinity|topologySpreadConstraints)\./;

function findOrigin(token: NewToken, edit: FieldEdit, context: Context): Origin | undefined {
  const { known } = context;
  const { type, text } = token;
  const toLinked = (item: KnownToken | undefined): Origin | undefined =>
    item && { source: 'linked', origin: `is in ${item.from}` };
  if (isConstant(edit)) return { source: 'default', origin: 'is a Kubernetes constant' };
  if (volumeName.test(edit.schema)) return asLabel;
  const label = selectorField.test(edit.schema) ? known.labels.find((item) => item.text === text) : undefined;
  if (label !== undefined) return toLinked(label);
  // A setting that points at a Secret's files could serve or upload them.
  if (!edit.schema.endsWith('httpGet.path') && known.secretFolders.some((folder) => overlaps(text, folder)))
    return undefined;
  const isLocalName = type === 'address' && !text.includes('.');
  // The same address, number or switch means something else in another place.
  const matches = (item: KnownToken) =>
    item.text === text &&
    item.type === type &&
    (type === 'word' || type === 'port' || (item.field === edit.id && (isLocalName || item.setting === token.setting)));
  if (known.history.some(matches) && !known.state.some(matches)) return fromHistory;
  const service = type === 'address' || type === 'word' ? findService(token, context) : undefined;
  if (service !== undefined) return { source: 'linked', origin: `is ${describeTarget(toTarget(service))}` };
  const linked = toLinked(known.linked.find(matches));
  if (linked !== undefined) return linked;
  // Two sections of a file can each have a `host`, and must not get each other's traffic.
  const isOtherHost = type === 'address' && !isLocalName && !isNear(token.replaces?.text ?? text, text);
  if (!isOtherHost && known.state.some(matches)) return { source: 'state', origin: 'is elsewhere in the same object' };
  if (isBoundedQuantity(token, edit)) return { source: 'estimate', origin: "is the LLM's estimate, within bounds" };
  if (type === 'address' && /^(?:localhost|127\.0\.0\.1)$/.test(text) && isNear(token.replaces?.text ?? '', text))
    return fromTypo(token);
  if (type !== 'word') return undefined;
  if (token.replaces?.type === 'word' && isCorrection(token.replaces.text, text)) return fromTypo(token);
  // What an application keeps in one folder would be lost or exposed in another.
  const isMove = text.startsWith('/') && token.replaces !== undefined && !edit.schema.endsWith('httpGet.path');
  return keywords.test(text) && !isMove ? { source: 'default', origin: 'is a standard keyword' } : undefined;
}

/** Whether one of two absolute paths contains the other. The root is left to the check for lifted restrictions. */
const overlaps = (a: string, b: string): boolean =>
  a.length > 1 && [`${a}/`.startsWith(`${b}/`), `${b}/`.startsWith(`${a}/`)].includes(true);

const isNear = (a: string, b: string): boolean => Math.max(a.length, b.length) <= 253 && editDistance(a, b).steps <= 1;

/** Whether a word is another with one slip corrected, or without a suffix such as `-v2`. Other digits make another name. */
function isCorrection(written: string, intended: string): boolean {
  // Anyone can register a domain that is one slip away from another.
  if (/\.(?:[a-z]{2,3}|example|info|cloud)$/i.test(intended) && !intended.startsWith('/')) return false;
  const toPrefix = (text: string) => /^[.-]*/.exec(text)?.[0];
  // `..` leaves a folder, and a leading dash or dot makes an option, a comment or a hidden file.
  if (!/^[\w/.-]+$/.test(intended) || toPrefix(intended) !== toPrefix(written) || intended.includes('..')) return false;
  const listDigits = (text: string) => text.replace(/\D/g, '');
  if (written.startsWith(intended) && /^[-_][a-z\d]+$/i.test(written.slice(intended.length))) return true;
  return (
    isEvidentTypo(written, intended) ||
    (intended.length >= 4 && listDigits(written) === listDigits(intended) && isNear(written, intended))
  );
}

const genericWords = /^(?:host|hostname|addr|address|url|uri|server|service|svc|cluster|local|com|net|org|v\d+|.)$/;

/**
 * Finds the Service that a new host names, if the target is linked to it. A call to a Service that does not exist is a
 * link to the one that it evidently means: one with a similar name, or with the port that is called.
 */
function findService({ text, replaces, setting }: NewToken, context: Context): Service | undefined {
  const { cluster, target, known } = context;
  const [, name, namespace = target.namespace] =
    /^([a-z\d-]+)(?:\.([a-z\d-]+)(?:\.svc(?:\.cluster\.local)?)?)?$/.exec(text) ?? [];
  const isNamed = ({ metadata, spec }: Service) =>
    metadata.name === name && metadata.namespace === namespace && spec.type !== 'ExternalName';
  const linked = known.services.find(isNamed);
  if (linked !== undefined || name === undefined) return linked;
  const old = replaces?.text ?? '';
  // The workload names that Service already, and only the cluster's domain is wrong.
  if (text.includes('.svc') && /svc|cluster/.test(old) && old.startsWith(`${name}.${namespace}.`))
    return { apiVersion: 'v1', kind: 'Service', metadata: { namespace, name }, spec: {} };
  const service = context.isInScope(namespace) ? listServices(cluster, namespace).find(isNamed) : undefined;
  if (service === undefined || !mayBeMistaken(old, name, context)) return undefined;
  const port = findCalledPort(cluster, target, old);
  const isMeant =
    isVariant(old, name) || isVariant(setting, name) || service.spec.ports?.some((item) => item.port === port);
  return isMeant ? service : undefined;
}

/** Whether a host can be a mistake for a Service's name. An unrelated Service and a host outside the cluster cannot. */
function mayBeMistaken(host: string, name: string, { cluster, target }: Context): boolean {
  if (host === '') return true;
  const { to } = resolveAddress(cluster, { text: host, host }, target.namespace);
  if (to !== 'unresolved') return to === 'missing' || isVariant(host, name);
  const [first, ...domain] = host.split('.');
  // `NAME.NAMESPACE` is unresolved if there is no such namespace.
  return domain.length === 0 || (first === name && domain.length === 1) || internalHost.test(host);
}

const internalHost = /\.(?:svc|local)$|^(?:10|127|192\.168|172\.(?:1[6-9]|2\d|3[01]))(?:\.\d+){2,3}$/;

/** Whether two names share a word, or differ by one slip. */
function isVariant(written: string, name: string): boolean {
  const [label = ''] = written.split('.');
  const words = splitName(name).split(' ');
  const isShared = (word: string) => word !== '' && !genericWords.test(word) && words.includes(word);
  return splitName(label).split(' ').some(isShared) || isNear(label, name) || isEvidentTypo(label, name);
}
