// Recognizes the kinds of value that a model never writes. These patterns can miss a setting with an unusual name. That
// does not make its edit safe, because every edit but a bounded increase of a known capacity is confirmed.

import type { Resource } from '../../../../contracts/common/resource.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { Kind } from '../../../../contracts/kubernetes/core.ts';
import { listFields, listKeys } from '../../../evidence/changes/fields.ts';
import { listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { listReferences } from '../../consumers.ts';
import { listKnown } from '../../edit.ts';
import type { PlanEffect } from '../effect.ts';
import { listResizes } from './amounts.ts';
import { compareTokens, type FieldEdit } from './field-edits.ts';
import { isAddressSetting, splitName, type Token } from './tokens.ts';

/** The kinds of value that a model never writes. */
export type ReservedKind = 'image' | 'command' | 'address' | 'identity' | 'security setting';

/** What the meaning of an edit depends on, besides its field. */
export interface Surroundings {
  resource: Resource;
  /** The names of the Services in the object's namespace. */
  services: ReadonlySet<string>;
  /** The variables and ConfigMap keys that a command or script expands. */
  commandVariables: ReadonlySet<string>;
}

/** Source: the pod, Service, Ingress and HTTPRoute specs in Kubernetes 1.36, and the recorded settings of AWS resources. The first match decides. */
const reservedFields: [ReservedKind, schema: RegExp][] = [
  ['image', /\.image(?:\.|$)|^spec\.(?:taskDefinition|aliases|layers|runtime)\b/],
  ['command', /\.(?:command|args|entryPoint|exec|lifecycle|workingDir)(?:\.|$)|^binaryData|^spec\.handler$/],
  [
    'security setting',
    /\.(?:securityContext|privileged|addedCapabilities|tolerations|taints|priority\w*|runtimeClassName|automount\w+|host(?:Network|PID|IPC|Port|Path|Users|Access)|shareProcessNamespace|readOnly|mountPropagation|tls|filters|loadBalancer\w+|externalIPs|nodePort|parentRefs|ingressClassName)(?:\.|$)|^spec\.type$/,
  ],
  [
    'identity',
    /\.(?:serviceAccount\w*|user|role|executionRole|secrets|imagePullSecrets|valueFrom|envFrom|labels|scaleTargetRef|volumeClaimTemplates)(?:\.|$)|\.volumes\.\*\.(?!name$|emptyDir|configMap\.(?:items|defaultMode|optional))/,
  ],
  [
    'address',
    /\.(?:host|hostnames|hostAliases|dnsConfig|externalName|addresses|clientConfig\.url)(?:\.|$)|^spec\.selector|\.(?:service|resource|backendRefs\.\*)\.(?:name|namespace|kind|group)$/,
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
/** A script, or a line of a crontab. */
const scriptText =
  /^#!|(?:^|\n)[ \t]*(?:(?:[\d*][\d*/,-]*[ \t]+){4}[\w*/,-]+|@(?:reboot|hourly|daily|weekly|monthly))[ \t]+[a-z/.]/;
/** Kubernetes and shells replace these with the value of a variable, which can be a Secret, or run them. */
const expansion = /\$[({][^)}\n]{0,100}|`/g;

const isCode = (name: string, text = ''): boolean => codeSetting.test(splitName(name)) || scriptText.test(text);

/** Returns the reserved kind of the value that an edit writes or removes, if it has one. */
export function findReservedKind(edit: FieldEdit, surroundings: Surroundings): ReservedKind | undefined {
  const replacements = compareTokens(edit);
  const added = replacements.flatMap((item) => item.added);
  const removed = replacements.flatMap((item) => item.removed);
  return findKindOfField(edit, surroundings) ?? findAddress(edit, { added, removed }, surroundings);
}

/**
 * Whether an edit in a reserved place writes nothing that could name an image, command, address or identity: it only
 * removes a name, or sets a switch or an amount. A model may make such an edit, with a confirmation.
 */
export function writesNoName(edit: FieldEdit, kind: ReservedKind): boolean {
  const isSetting = edit.settings.length > 0;
  if (kind === 'security setting') return isSetting && isResize(edit) && hasUnits(edit);
  if (isSetting && /^(?:true|false)$/i.test(edit.after ?? '')) return true;
  if (kind !== 'command') return kind !== 'image' && edit.after === undefined;
  // Any other number in a command can be a port, a process or the mode of a file.
  const isOwnValue = listResizes(edit).every(
    ({ setting }) => setting.startsWith('-') || edit.settings.includes(setting),
  );
  return isResize(edit) && (hasUnits(edit) || isOwnValue);
}

function isResize(edit: FieldEdit): boolean {
  const resizes = listResizes(edit);
  return resizes.length > 0 && resizes.every(({ factor }) => factor !== undefined);
}

const hasUnits = (edit: FieldEdit): boolean =>
  compareTokens(edit).every(({ added }) => added.every(({ text }) => /[a-z]$/i.test(text)));

function findKindOfField(
  { schema, settings, before = '', after = '' }: FieldEdit,
  { resource, commandVariables }: Surroundings,
): ReservedKind | undefined {
  if (securityKinds.includes(resource.kind)) return 'security setting';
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

/** Lists the variables that the commands of a workload expand, also through other variables, and their ConfigMap keys. */
function listCommandVariables(workload: KubeObject, configMaps: readonly KubeObject[]): string[] {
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
      if (schema.endsWith('.configMapKeyRef.key') && listKeys(path).at(-4) === name) names.add(text);
      if (schema.endsWith('.envFrom.*.prefix') && name.startsWith(text)) names.add(name.slice(text.length));
    }
  return [...names];
}

/** Describes the surroundings of a resource's fields, as they are after a plan. */
export function describeSurroundings(
  { cluster, getAfter }: Pick<PlanEffect, 'cluster' | 'getAfter'>,
  resource: Resource,
): Surroundings {
  const { kind, namespace, name } = resource;
  const known = Kind.safeParse(kind).data;
  const found = known && getAfter({ kind: known, namespace, name });
  const object = found?.is === 'found' ? found.object : undefined;
  const users =
    kind === 'ConfigMap'
      ? listWorkloadSummaries(cluster, namespace)
          .filter(({ template }) => listReferences(template.spec, name).length > 0)
          .map((user) => user.object)
      : [object ?? []].flat();
  const listConfigMaps = (user: KubeObject) =>
    listKnown(cluster, 'ConfigMap', namespace).filter(
      (item) => listReferences(user.spec, item.metadata.name).length > 0,
    );
  return {
    resource,
    services: new Set(known ? listKnown(cluster, 'Service', namespace).map((service) => service.metadata.name) : []),
    commandVariables: new Set(users.flatMap((user) => listCommandVariables(user, listConfigMaps(user)))),
  };
}
