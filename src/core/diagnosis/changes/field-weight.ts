// How plausible it is that one changed field explains a failure. This knows what Kubernetes does with a field, and
// nothing about applications or their messages.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { parseQuantity } from '../../../shared/kubernetes/quantity.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { runningStages as running, type Stage } from '../../evidence/cluster/workloads/stages.ts';
import { asRecord } from '../../evidence/state/parse.ts';

const placement: Stage[] = ['creation', 'scheduling'];
const unlikely = 0.04;

/** The stages at which a field of a workload has an effect. The first match counts. Other fields can affect any. */
const effects: [field: RegExp, stages: readonly Stage[]][] = [
  [/\b(?:termination(?:Grace|Message)|preStop|revisionHistoryLimit|progressDeadline|minReady|JobsHistoryLimit)/, []],
  [/^spec\.(?:strategy|updateStrategy)|\.resizePolicy/, []],
  [/\.(?:nodeSelector|affinity|tolerations|topologySpread\w+|schedul\w+|priority\w*|resources\.requests)\b/, placement],
  [/\.(?:(?:readiness|liveness|startup)Probe|readinessGates|postStart)\b/, ['crash', 'not-ready']],
  [/\.imagePull(?:Policy|Secrets)\b/, ['image', 'creation']],
  [/\]\.image$/, ['image', 'config', ...running]],
  [/\.env\[[^\]]*\]\.value$/, running],
  [/\.(?:env|envFrom|args|command|workingDir)\b/, ['config', ...running]],
  [/\.resources\.limits\b/, [...placement, 'pending', 'config', 'crash', 'not-ready']],
  [/\.(?:volumeMounts|securityContext|ports|hostAliases|dns\w+)\b/, [...placement, 'pending', 'config', ...running]],
];

/** Annotations that only make a workload roll out. */
const restartAnnotation = /restart|checksum|hash|revision|timestamp|rollme|reloader/i;
/** Controllers read annotations of their own domain. The others are notes. */
const controllerAnnotation = /(?:kubernetes\.io|k8s\.\w+|amazonaws\.com|istio\.io|linkerd\.io|hashicorp\.com|\.org)\//;

/** What is known about the place of a field. */
export interface FieldContext {
  kind: string;
  stages: ReadonlySet<Stage>;
  /** The containers that fail. Empty if that is not known. */
  containers: ReadonlySet<string>;
  /** The label keys that Services and NetworkPolicies select by. */
  selectedLabels: ReadonlySet<string>;
}

/** Returns a weight from 0 to 1. An edit of a setting that can have the observed effect has 1. */
export function weighField(field: FieldDiff, context: FieldContext): number {
  const { path, before, after } = field;
  // A variable without a reference cannot keep a container from starting.
  const isLiteral = path.at(-2) === 'env' && asRecord(after).value !== undefined;
  const name = formatFieldPath(isLiteral ? [...path, 'value'] : path);
  const key = String(path.at(-1));
  const isTemplate = path.includes('template');
  if (path.at(-2) === 'labels' && path.at(-3) === 'metadata') {
    if (context.kind === 'Node' || context.kind === 'Namespace') return 1;
    return isTemplate && (context.selectedLabels.has(key) || key.endsWith('/inject')) ? 1 : unlikely / 4;
  }
  if (path.at(-2) === 'annotations') {
    if (restartAnnotation.test(key) || /^(?:meta\.helm\.sh|argocd\.|kubernetes\.io\/change-cause)/.test(key)) return 0;
    return controllerAnnotation.test(key) ? 0.7 : isTemplate ? unlikely : unlikely / 4;
  }
  if (context.kind === 'Service' && !canStopTraffic(name, field)) return unlikely;
  if (field.context && stripComments(before) === stripComments(after)) return 0;
  // Most new variables and keys belong to a feature that nothing uses yet.
  const isNewSetting = before === undefined && (path[0] === 'data' || isLiteral);
  const weight = isNewSetting
    ? context.stages.has('requests')
      ? 0.06
      : 0.12
    : before === undefined || before === ''
      ? 0.7
      : 1;
  if (context.kind === 'ConfigMap') {
    // To create a container, the kubelet needs a key to exist. Its value rarely matters until the container runs.
    const blocksContainer = after === undefined && context.stages.has('config');
    return blocksContainer || isAt(context, ['pending', ...running]) ? weight : unlikely;
  }
  if (name === 'spec.replicas') return after === 0 ? 1 : hasGrown(field) && isAt(context, placement) ? 0.7 : unlikely;
  const stages =
    /\.resources\./.test(name) && hasGrown(field) ? placement : effects.find(([test]) => test.test(name))?.[1];
  const container = path.find((part, index) => typeof part === 'object' && /ontainers$/.test(String(path[index - 1])));
  const isElsewhere =
    typeof container === 'object' &&
    container !== path.at(-1) &&
    context.containers.size > 0 &&
    !context.containers.has(String(container.value));
  return weight * (stages === undefined || isAt(context, stages) ? 1 : unlikely) * (isElsewhere ? 0.3 : 1);
}

/** Whether a field can change how anything runs. A note or an unused label cannot. */
export function hasEffect(field: FieldDiff, kind: string, selectedLabels: ReadonlySet<string>): boolean {
  if (kind !== 'Service' && !field.path.includes('metadata')) return true;
  return weighField(field, { kind, selectedLabels, stages: new Set(running), containers: new Set() }) > unlikely;
}

const isAt = ({ stages }: FieldContext, wanted: readonly Stage[]): boolean => wanted.some((stage) => stages.has(stage));

/** A further port or load balancer leaves the existing way to a Service as it is, and affinity only selects among its pods. */
function canStopTraffic(name: string, { before, after }: FieldDiff): boolean {
  if (name === 'spec.type') return before !== 'ClusterIP' || after === 'ExternalName';
  if (/^spec\.(?:sessionAffinity|trafficDistribution|publishNotReady)/.test(name)) return false;
  return before !== undefined || /^spec\.(?:selector|externalName|loadBalancerSourceRanges)/.test(name);
}

/** Whether an edit has raised a number, or lifted a limit. */
export function hasGrown({ path, before, after }: FieldDiff): boolean {
  const [from, to] = [before, after].map((value) => parseQuantity(String(value)));
  return from !== undefined && (to === undefined ? after === undefined && path.includes('limits') : to > from);
}

const stripComments = (text: unknown): string =>
  String(text ?? '')
    .replace(/^[ \t]*(?:#|\/\/).*$/gm, '')
    .replace(/^\s*\n/gm, '');

/** The words of Kubernetes itself and of any error message, which say nothing about one field. */
const commonWords = new Set(
  'name value key path port type true false null http https tcp the and not for error info spec data app server'.split(
    ' ',
  ),
);

/** Splits a value into lowercase words that are specific enough to be searched for. */
export const toWords = (value: unknown): string[] =>
  (JSON.stringify(value ?? '', (_, item) => (item && typeof item === 'object' ? Object.values(item) : item)) ?? '')
    .slice(0, 2000)
    .replace(/\\[nrt]|secret:\w+/g, ' ')
    .toLowerCase()
    .match(/[\p{L}\d_][\p{L}\d_.-]+[\p{L}\d_]/gu)
    ?.filter((word) => !commonWords.has(word)) ?? [];

/** Whether a text in lowercase has a word that is not part of a longer one. A word that ends in `_` is a prefix of others. */
export function hasWord(text: string, word: string): boolean {
  for (let index = text.indexOf(word); index >= 0; index = text.indexOf(word, index + 1)) {
    const next = word.endsWith('_') ? '' : text[index + word.length];
    if (!/[\w-]/.test(`${text[index - 1] ?? ''}${next ?? ''}`)) return true;
  }
  return false;
}

/** Returns how a text spells a name of several words. Frameworks read `APP_MAX_SIZE` as `app.max-size` or `app.maxSize`. */
function findSpelling(text: string, name: string): string | undefined {
  const [first = '', ...rest] = name.split(/[_.-]+/);
  if (rest.length === 0 || !rest.every((part) => text.includes(part))) return undefined;
  const joined = first + rest.join('');
  return text.match(/\w+(?:[.-]\w+)*/g)?.find((word) => word.replace(/[_.-]/g, '') === joined);
}

/** A word of a change that errors contain: a part of its value, or else the name of its setting. */
export interface Mention {
  word: string;
  isValue: boolean;
}

/**
 * Returns the changed value, or else the name of the setting, if errors mention it.
 *
 * @param usual - Text in lowercase whose words were there before the failure, and so do not count.
 */
export function findMention(
  { path, before, after, context }: FieldDiff,
  errors: string,
  usual: string,
): Mention | undefined {
  // Every failed pull names its image, whatever the reason.
  if (path.at(-1) === 'image' && errors.includes('pull')) return undefined;
  const [older, newer] = [toWords(before), toWords(after)];
  // Logs and events name their container anyway.
  const own = toWords(path.filter((_, index) => /ontainers$/.test(String(path[index - 1]))));
  const isNew = (word: string) => !own.includes(word) && hasWord(errors, word) && !hasWord(usual, word);
  const changed = [...newer.filter((word) => !older.includes(word)), ...older.filter((word) => !newer.includes(word))];
  // A status code or a duration in any log line can equal a short number, and unrelated paths share their first folders.
  const folders = listFolders([before, after]);
  const paths = listPaths(after).filter((path) => !listPaths(before).includes(path));
  const value = [...changed.filter((word) => !/^\d{3}$/.test(word) && !folders.includes(word)), ...paths].find(isNew);
  if (value !== undefined) return { word: value, isValue: true };
  const names = toWords([...listChosenNames(path), ...(context ? [newer[0], older[0]] : [])]);
  const [respelled] = names.flatMap((item) => (findSpelling(usual, item) ? [] : (findSpelling(errors, item) ?? [])));
  const name = names.find(isNew) ?? (respelled && own.includes(respelled) ? undefined : respelled);
  return name === undefined ? undefined : { word: name, isValue: false };
}

const listPaths = (value: unknown): string[] =>
  JSON.stringify(value ?? '')
    .slice(0, 2000)
    .toLowerCase()
    .match(/(?<![\w:/.-])(?:\/[\w.-]+){2,}/g) ?? [];

const listFolders = (value: unknown): string[] => listPaths(value).flatMap((path) => path.split('/').slice(0, -1));

/**
 * Lists the names in a path that a user chose, such as that of a variable or a key. The platform's own names for fields,
 * such as `code` or `command`, are ordinary words that any error can contain.
 */
const listChosenNames = (path: FieldDiff['path']): unknown[] =>
  path.flatMap((part, index) => {
    const parent = String(path[index - 1]);
    if (typeof part === 'object') return /ontainers$/.test(parent) ? [] : part.value;
    return /^(?:data|binaryData|env|labels|annotations|hard)$/.test(parent) ? part : [];
  });

/** Whether errors contain a word of the name of a setting, as `memory size exhausted` does of `PHP_MEMORY_LIMIT`. */
export const isNamedInPart = ({ path, after, context }: FieldDiff, errors: string): boolean =>
  toWords([...listChosenNames(path).slice(-1), context ? after : []])
    .flatMap((name) => name.split(/[_.-]/))
    .some((word) => word.length >= minPartLength && hasWord(errors, word));

const minPartLength = 5;
