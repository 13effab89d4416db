// The values that a fix of an object may use. Logs, events, alerts, annotations and prose are never read here.

import type { KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { describeTarget, listKnown } from '../../actions/edit.ts';
import { findWorkload, getRevisions, getTemplatePath } from '../../actions/workloads/workload.ts';
import { type Field, listFields } from '../../evidence/changes/fields.ts';
import { revertFields } from '../../evidence/changes/revert.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { getDependencyEdges, listConfiguredCallers } from '../../evidence/graph/edges.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { codeField, isCode } from '../../planning/llm/field-edits.ts';
import { splitTokens, type Token } from '../../planning/llm/tokens.ts';
import { findObject, listCallees, listConfigMaps, listOwnServices, listServices, listUsers } from './links.ts';

/** A token of an object, and the ID and schema of its field. */
export interface KnownToken extends Token {
  field: string;
  schema: string;
  /** The object, for the approver. */
  from: string;
}

/** What is known about one target. */
export interface KnownValues {
  /** The fields of each earlier version. */
  versions: Map<string, Field>[];
  history: KnownToken[];
  state: KnownToken[];
  /** The ports, names and paths of linked objects, and the words of a workload's own ConfigMaps. */
  linked: KnownToken[];
  /** The keys and values that a selector may use. */
  labels: KnownToken[];
  /** The Services that it or its workloads have or call. */
  services: Service[];
  /** The variables that the commands and mounted scripts of its workloads expand. */
  commandVariables: Set<string>;
  /** The paths of its mounts of persistent volumes. */
  persistentMounts: string[][];
  /** The folders in which its workloads mount Secrets. */
  secretFolders: string[];
}

const maxVersions = 20;
/** Limits the work for a very large ConfigMap. */
const maxLines = 5000;

/** Collects the values of an object, of its history and of the objects that are directly linked to it. */
export function collectKnownValues(cluster: ClusterState, target: Target): KnownValues {
  const object = findObject(cluster, target);
  const earlier = listEarlierVersions(cluster, target, object);
  const users = listUsers(cluster, target);
  const called = [target, ...users.map((user) => toTarget(user.object))].flatMap((item) => listCallees(cluster, item));
  const services = [
    ...users.flatMap((user) => listOwnServices(cluster, user)),
    ...called.flatMap(({ kind, namespace, name }) =>
      kind === 'Service' ? listServices(cluster, namespace).filter(({ metadata }) => metadata.name === name) : [],
    ),
  ];
  const isWorkload = target.kind !== 'Service' && target.kind !== 'ConfigMap';
  const settings = users.flatMap((user) => listConfigMaps(cluster, user)).flatMap(listTokens);
  const labels = (target.kind === 'Service' ? users : []).flatMap((user) => listLabels(user.object, user.labels));
  const nodes = isWorkload ? listKnown(cluster, 'Node', undefined) : [];
  const classes = { Ingress: 'IngressClass', PersistentVolumeClaim: 'StorageClass' } as const;
  const classKind = Object.entries(classes).find(([kind]) => kind === target.kind)?.[1];
  return {
    versions: earlier.map(listFields),
    history: earlier.flatMap(listTokens),
    state: object ? listTokens(object) : [],
    linked: [
      ...[...services, ...users.map((user) => user.object)].flatMap(listTokens).filter(isStructural),
      ...settings.filter(({ type }) => type === 'port' || (isWorkload && type === 'word')),
      ...(target.kind === 'Service' ? listCalledPorts(cluster, target) : []),
      ...[...users.map((user) => user.object), ...(classKind ? listKnown(cluster, classKind, undefined) : [])].map(
        (item) => toKnown(item, item.metadata.name),
      ),
    ],
    labels: [...labels, ...nodes.flatMap((node) => listLabels(node, node.metadata.labels ?? {}))],
    services,
    commandVariables: new Set(
      users.flatMap((user) => listCommandVariables(user.object, listConfigMaps(cluster, user))),
    ),
    secretFolders: users.flatMap(({ object }) => listSecretFolders(object)),
    persistentMounts: listPersistentMounts(object),
  };
}

const holdsCode = ({ schema, name, text }: Field): boolean =>
  codeField.test(schema) || (schema === 'data.*' && isCode(name, text));

/** Lists the variables that a command expands, also through other variables, and the ConfigMap keys that they come from. */
function listCommandVariables(workload: KubeObject, configMaps: readonly KubeObject[]): string[] {
  const fields = [...listFields(workload).values()];
  const listExpanded = ({ text }: Field) => [...text.matchAll(/\$[({]?(\w+)/g)].map(([, name = '']) => name);
  const code = [...fields, ...configMaps.flatMap((item) => [...listFields(item).values()])].filter(holdsCode);
  const names = new Set(code.flatMap(listExpanded));
  for (const name of names)
    for (const field of fields) {
      const { schema, path, text } = field;
      if (schema.endsWith('.env.*.value') && field.name === name)
        for (const inner of listExpanded(field)) names.add(inner);
      if (schema.endsWith('.configMapKeyRef.key') && path.at(-4) === name) names.add(text);
      if (schema.endsWith('.envFrom.*.prefix') && name.startsWith(text)) names.add(name.slice(text.length));
    }
  return [...names];
}

function listPersistentMounts(object: KubeObject | undefined): string[][] {
  const fields = [...listFields(object).values()];
  const volumes = fields.flatMap(({ schema, path, text }) => {
    if (schema === 'spec.volumeClaimTemplates.*.metadata.name') return text;
    return schema.endsWith('.volumes.*.persistentVolumeClaim.claimName') ? (path.at(-3) ?? []) : [];
  });
  return fields
    .filter(({ schema, text }) => schema.endsWith('.volumeMounts.*.name') && volumes.includes(text))
    .map(({ path }) => path.slice(0, -1));
}

function listSecretFolders(workload: KubeObject): string[] {
  const fields = [...listFields(workload).values()];
  const volumes = fields
    .filter(({ schema }) => /\.volumes\.\*\.(?:secret|projected|csi)\./.test(schema))
    .map(({ path }) => path[path.indexOf('volumes') + 1]);
  return fields
    .filter(({ schema, path }) => schema.endsWith('.volumeMounts.*.mountPath') && volumes.includes(path.at(-2)))
    .map(({ text }) => text);
}

const structuralField = /\.ports\.\*\.name$|\.(?:mountPath|configMapKeyRef\.key|items\.\*\.key)$|Probe\.httpGet\.path$/;
const isStructural = ({ type, schema }: KnownToken): boolean => type === 'port' || structuralField.test(schema);

const toKnown = (object: KubeObject, text: string, type: Token['type'] = 'word'): KnownToken => ({
  text,
  type,
  setting: '',
  field: '',
  schema: '',
  from: describeTarget(toTarget(object)),
});

const listLabels = (object: KubeObject, labels: Readonly<Record<string, string>>): KnownToken[] =>
  Object.entries(labels).flatMap((pair) => pair.map((text) => toKnown(object, text)));

/** Lists the ports on which workloads and routes call a Service. */
function listCalledPorts(cluster: ClusterState, { namespace, name }: Target): KnownToken[] {
  const routes = (['Ingress', 'HTTPRoute'] as const)
    .flatMap((kind) => listKnown(cluster, kind, namespace))
    .filter((route) => listCallees(cluster, toTarget(route)).some((service) => service.name === name));
  return [
    ...routes.flatMap(listTokens).filter(({ type }) => type === 'port'),
    ...listConfiguredCallers(cluster, { metadata: { namespace, name } }).flatMap(({ workload, edge: { address } }) =>
      address.port === undefined ? [] : toKnown(workload, String(address.port), 'port'),
    ),
  ];
}

/** Returns the port on which the workloads of a target call a host, if their settings say so. */
export const findCalledPort = (cluster: ClusterState, target: Target, host: string): number | undefined =>
  listUsers(cluster, target)
    .flatMap(({ object }) => getDependencyEdges(cluster, object))
    .find(({ address }) => address.host === host && !address.isDefaultPort)?.address.port;

const documentName = /(?:^|[._-])(?:notes?|readme|motd|banner|message|description|comment|docs?|md|txt|html?)$/i;
const comment = /(?:^|\s)(?:#|\/\/|\/\*|--\s|<!--).*|^\s*[;*].*/;
const sentence = /(?:^|[\s"'])[a-z]+,? [a-z]+,? [a-z]+\b(?![_.-]\w)/i;

/** Lists the tokens of an object, without its annotations, comments and prose, and without the words of its code. */
export function listTokens(object: KubeObject): KnownToken[] {
  const from = describeTarget(toTarget(object));
  return [...listFields(object)].flatMap(([field, item]) => {
    const { schema, name, text } = item;
    if (schema.includes('.annotations') || documentName.test(name)) return [];
    const isFile = text.includes('\n');
    if (!isFile && /(?:^|\s)[a-z]+:? /i.test(text)) return [];
    const isCodeField = holdsCode(item);
    const isUsable = ({ type, text }: Token) => type !== 'word' || !/^[\w-]/.test(text) || !isCodeField;
    return text
      .split('\n', maxLines)
      .map((line) => line.slice(0, 1000).replace(comment, ''))
      .filter((line) => !sentence.test(line))
      .flatMap((line) => splitTokens(line, isFile ? '' : name))
      .filter(isUsable)
      .map((token) => ({ ...token, field, schema, from }));
  });
}

/** Lists an object as it was before each recorded change, and with the template of each earlier revision. */
function listEarlierVersions(cluster: ClusterState, target: Target, object: KubeObject | undefined): KubeObject[] {
  const recorded = cluster.signals('changes', target.namespace);
  const changes = (recorded.is === 'found' ? recorded.items : [])
    .filter((change) => toTargetKey(change.object) === toTargetKey(target))
    .toSorted((a, b) => compareStrings(b.at, a.at))
    .slice(0, maxVersions);
  const versions: KubeObject[] = [];
  for (const { diff, manifest } of changes) {
    const later = versions.at(-1) ?? object;
    const result = later && diff && revertFields(later, diff);
    if (result?.is === 'reverted') versions.push(result.object);
    else if (manifest) versions.push(manifest);
  }
  const workload = findWorkload({ cluster, target });
  if ('refused' in workload) return versions;
  const nest = (template: unknown) =>
    getTemplatePath(target.kind).reduceRight((inner, key) => ({ [key]: inner }), template) as object;
  const revisions = getRevisions(cluster, workload).earlier.slice(0, maxVersions);
  return [...versions, ...revisions.map(({ template }) => ({ ...workload.object, ...nest(template) }))];
}
