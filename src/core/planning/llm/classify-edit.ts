// Decides who may choose the new value of a field. The patterns for reserved values can miss a setting with an unusual
// name. That does not make its edit free: only a new size, count or time is, and all else is confirmed.

import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../contracts/kubernetes/quantity.ts';
import { listFields } from '../../evidence/changes/fields.ts';
import { compareTokens, type FieldEdit, type Replacement } from './field-edits.ts';
import { isAddressSetting, splitName, type Token } from './tokens.ts';

/** The kinds of value that a model never writes. */
export type ReservedKind = 'image' | 'command' | 'address' | 'identity' | 'security setting';

/** `free`: the model's choice. `confirm`: the model's choice, once an approver has confirmed it. */
export type EditClass = ReservedKind | 'confirm' | 'free';

/** What the meaning of an edit depends on, besides its field. */
export interface Surroundings {
  kind: string;
  /** The names of the Services in the object's namespace. */
  services: ReadonlySet<string>;
  /** The variables and ConfigMap keys that a command or script expands. */
  commandVariables: ReadonlySet<string>;
}

/** Source: the fields of the pod, Service, Ingress and HTTPRoute specs in Kubernetes 1.36. The first match decides. */
const reservedFields: [ReservedKind, schema: RegExp][] = [
  ['image', /\.image(?:\.|$)/],
  ['command', /\.(?:command|args|exec|lifecycle|workingDir)(?:\.|$)|^binaryData/],
  [
    'security setting',
    /\.(?:securityContext|tolerations|taints|priority\w*|runtimeClassName|automount\w+|host(?:Network|PID|IPC|Port|Path|Users)|shareProcessNamespace|readOnly|mountPropagation|tls|filters|loadBalancer\w+|externalIPs|nodePort|parentRefs|ingressClassName)(?:\.|$)|^spec\.type$/,
  ],
  [
    'identity',
    /\.(?:serviceAccount\w*|imagePullSecrets|valueFrom|envFrom|labels|scaleTargetRef|volumeClaimTemplates)(?:\.|$)|\.volumes\.\*\.(?!name$|emptyDir|configMap\.(?:items|defaultMode|optional))/,
  ],
  [
    'address',
    /\.(?:host|hostnames|hostAliases|dnsConfig|externalName)(?:\.|$)|^spec\.selector|\.(?:service|resource|backendRefs\.\*)\.(?:name|namespace|kind|group)$/,
  ],
];
/** Every field of these decides who has access. */
const securityKinds = ['NetworkPolicy', 'ServiceAccount'];

// These match the name of a setting after `splitName`.
const codeSetting =
  /^(?:ld |dyld |path$|env$|bash |ifs$|shell$)|(?:python|node|perl|ruby|class|gem|lua|dotnet) ?(?:path|startup|opts?|options|lib)|\b(?:java|jvm|jdk|catalina) .*(?:opts|options)$|\b(?:cmd|command|exec|eval|entrypoint|script|snippets?|hooks?|cron ?tab|procfile|makefile|plugins?|preload|load ?module|include|lua|sh|bash|py|js|mjs|cjs|rb|pl|php|sql|ps1)\b/;
const imageSetting = /\bimage\b/;
const identitySetting = /user(?!s\b| ?agent)|login|\b(?:roles?|account|arn|client id|issuer)\b/;
const securitySetting =
  /auth|passw|requirepass|secret|token|credential|secur|verif|encrypt|protect|permi|privileg|ssl|tls|\b(?:acl|hba|allow\w*|deny|admins?|cors|csrf|origins?|trust\w*|anonymous|public|cert\w*|ca|jwt|jwks|oidc|keys?|whitelist|bind)\b/;
const quantitySetting =
  /time ?out|deadline|interval|seconds|delay|period|threshold|pool|conn(?:ection)?s|workers|threads|proc(?:esse)?s|concurrency|buffers?|mem|heap|size|retries|attempts|backlog|replicas|\b(?:cpu|storage)$/;

/** A script, or a line of a crontab. */
const scriptText =
  /^#!|(?:^|\n)[ \t]*(?:(?:[\d*][\d*/,-]*[ \t]+){4}[\w*/,-]+|@(?:reboot|hourly|daily|weekly|monthly))[ \t]+[a-z/.]/;
/** Kubernetes and shells replace these with the value of a variable, which can be a Secret, or run them. */
const expansion = /\$[({][^)}\n]{0,100}|`/g;

const word = /[\w./%-]+/g;

const isCode = (name: string, text = ''): boolean => codeSetting.test(splitName(name)) || scriptText.test(text);

/** Classifies the edit of one field. */
export function classifyEdit(edit: FieldEdit, surroundings: Surroundings): EditClass {
  const replacements = compareTokens(edit);
  const isResized = hasSameLayout(edit) && !changesComment(edit, replacements) && isOnlyResize(replacements);
  const added = replacements.flatMap((item) => item.added);
  const removed = replacements.flatMap((item) => item.removed);
  const reserved = findReservedKind(edit, surroundings) ?? findAddress(edit, { added, removed }, surroundings);
  if (reserved === undefined) return isResized && !lowersLimit(edit) ? 'free' : 'confirm';
  // Taking away a reference or an address writes neither.
  if (edit.after === undefined && (reserved === 'identity' || reserved === 'address')) return 'confirm';
  // A heap size in a command, or the lifetime of a token, is still only a size.
  const isInText = edit.settings.length > 0 || reserved === 'command';
  const canHaveSize = isInText && reserved !== 'image' && reserved !== 'address';
  return canHaveSize && isResized ? 'confirm' : reserved;
}

function findReservedKind(
  { schema, settings, before = '', after = '' }: FieldEdit,
  { kind, commandVariables }: Surroundings,
): ReservedKind | undefined {
  if (securityKinds.includes(kind)) return 'security setting';
  const [field] = reservedFields.find(([, pattern]) => pattern.test(schema)) ?? [];
  if (field !== undefined) return field;
  const expands = (after.match(expansion) ?? []).length > (before.match(expansion) ?? []).length;
  const expandsOther = after.match(expansion)?.some((item) => !before.includes(item));
  const isRun = settings.some((name) => isCode(name, before) || isCode(name, after) || commandVariables.has(name));
  if (expands || expandsOther || isRun) return 'command';
  const names = settings.map(splitName);
  if (names.some((name) => imageSetting.test(name))) return 'image';
  if (names.some((name) => securitySetting.test(name))) return 'security setting';
  return names.some((name) => identitySetting.test(name)) ? 'identity' : undefined;
}

/** A bare word is an address if its setting's name says so, or if it or the word that it replaces names a Service. */
function findAddress(
  { settings }: FieldEdit,
  { added, removed }: Record<'added' | 'removed', Token[]>,
  { services }: Surroundings,
): 'address' | undefined {
  if (settings.length === 0) return undefined;
  // The name of a new setting is one of its own tokens.
  const names = new Set(settings.flatMap((name) => name.split('.')));
  const isHost = ({ type, text }: Token) => type === 'address' || (services.has(text) && !names.has(text));
  const hasNewWord = added.some(({ type, text }) => type === 'word' && /^\w/.test(text) && !names.has(text));
  const isForAddress = removed.some(isHost) || settings.some(isAddressSetting);
  return added.some(isHost) || (hasNewWord && isForAddress) ? 'address' : undefined;
}

/** Punctuation and indentation decide how a text is read. */
const hasSameLayout = ({ before, after }: FieldEdit): boolean =>
  before !== undefined && before.replace(word, 'w') === after?.replace(word, 'w');

/** A word that differs without being a token is in a comment, which can become a setting. */
function changesComment({ before, after }: FieldEdit, replacements: readonly Replacement<Token>[]): boolean {
  const old = before?.match(word) ?? [];
  const changed = (after?.match(word) ?? []).filter((text, index) => text !== old[index]);
  return changed.length > replacements.flatMap(({ added }) => added).length;
}

const isOnlyResize = (replacements: readonly Replacement<Token>[]): boolean =>
  replacements.length > 0 &&
  replacements.every(
    ({ added, removed }) =>
      added.length === removed.length && added.every((token, index) => isResize(removed[index], token)),
  );

/** A word is never free: `allow` for `deny` looks like any other. Zero often means off or unlimited, and one means on. */
const isResize = (old: Token | undefined, token: Token): boolean =>
  old !== undefined &&
  isQuantity(old) &&
  isQuantity(token) &&
  Number.parseFloat(token.text) > 0 &&
  !(old.text === '0' && token.text === '1');

const isQuantity = ({ type, text, setting }: Token): boolean =>
  type === 'number' && (/[a-z%]$/i.test(text) || quantitySetting.test(splitName(setting)));

/** Whether an edit only raises sizes, counts or times that were above zero. */
export function isIncrease(edit: FieldEdit): boolean {
  const replacements = compareTokens(edit);
  const toNumber = (text = '') => Number(parseQuantity(text) ?? parseQuantity(String(Number.parseFloat(text))));
  return (
    isOnlyResize(replacements) &&
    replacements.every(({ added, removed }) =>
      removed.every(({ text }, index) => toNumber(text) > 0 && toNumber(added[index]?.text) > toNumber(text)),
    )
  );
}

/** A lower limit kills or throttles a container. */
const lowersLimit = ({ schema, before, after }: FieldEdit): boolean =>
  schema.includes('.resources.limits.') && (parseQuantity(after) ?? 0n) <= (parseQuantity(before) ?? 0n);

/** Lists the variables that the commands of a workload expand, also through other variables, and their ConfigMap keys. */
export function listCommandVariables(workload: KubeObject, configMaps: readonly KubeObject[]): string[] {
  const fields = [...listFields(workload).values()];
  const listExpanded = (text: string) => [...text.matchAll(/\$[({]?(\w+)/g)].map(([, name = '']) => name);
  const code = [
    ...fields.filter(({ schema }) => /\.(?:command|args)\./.test(schema)),
    ...configMaps.flatMap((item) => [...listFields(item).values()]).filter(({ name, text }) => isCode(name, text)),
  ];
  const names = new Set(code.flatMap(({ text }) => listExpanded(text)));
  for (const name of names)
    for (const field of fields) {
      const { schema, path, text } = field;
      if (schema.endsWith('.env.*.value') && field.name === name)
        for (const inner of listExpanded(text)) names.add(inner);
      if (schema.endsWith('.configMapKeyRef.key') && path.at(-4) === name) names.add(text);
      if (schema.endsWith('.envFrom.*.prefix') && name.startsWith(text)) names.add(name.slice(text.length));
    }
  return [...names];
}
