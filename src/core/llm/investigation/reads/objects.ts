import * as z from 'zod';
import { formatGrantName } from '../../../../contracts/deployment/clusters.ts';
import type { QueryResult } from '../../../../contracts/diagnosis/cluster-state.ts';
import { isCustomGroup, isKnownKind, knownTypes, nameKind } from '../../../../contracts/kubernetes/any-kind.ts';
import { formatObjectRef, type KubeObject, serviceNameLabel } from '../../../../contracts/kubernetes/core.ts';
import { maxConfigValueLength } from '../../../diagnosis/collect/sanitize.ts';
import { isLongRunning } from '../../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createClusterState } from '../../../evidence/state/cluster-state.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { findGrantRefusal } from '../../../planning/kind-grants.ts';
import type { ResourceType } from '../../../platform/ports/cluster.ts';
import { findNamedType } from '../../kind-names.ts';
import {
  joinLines,
  maxObservationLength,
  renderEvents,
  renderFields,
  renderMatches,
  renderObject,
  renderObjects,
  renderRevisions,
  toJson,
} from '../render.ts';
import type { AgentTool } from '../tool.ts';
import { allNamespaces, anyNamespace, createMatcher, filter, Name, withOptions } from './inputs.ts';
import { findDefaultNamespace, type ScopedReader, type ToolResult, toFailure, toGap, toNotice } from './reader.ts';
import { describeSecretNames } from './secret-names.ts';

const Address = z.union([z.ipv4(), z.ipv6()]);
const ObjectsInput = z.strictObject({
  kind: Name,
  namespace: anyNamespace,
  name: Name.optional(),
  labels: z.string().max(300).optional().describe('Such as app=web'),
  ip: z.string().pipe(Address).optional().describe('Finds a pod'),
  fields: z.array(z.string().min(1).max(200)).max(8).optional().describe('Such as data.nginx.conf'),
  filter,
});
type ObjectsInput = z.infer<typeof ObjectsInput>;

/** Creates the tool that gets and lists objects. */
export const createObjectsTool = (reader: ScopedReader): AgentTool<ObjectsInput> => ({
  name: 'objects',
  description: 'Gets or lists Kubernetes objects of any kind. Of Secrets, it has only the names.',
  input: ObjectsInput,
  run: (input) => readObjects(reader, input),
});

const EventsInput = z.strictObject({ namespace: anyNamespace, filter });

/** Creates the tool that lists events. */
export const createEventsTool = (reader: ScopedReader): AgentTool<z.infer<typeof EventsInput>> => ({
  name: 'events',
  description: 'Lists Kubernetes events.',
  input: EventsInput,
  run: (input) => readObjects(reader, { ...input, kind: 'Event' }),
});

async function readObjects(reader: ScopedReader, input: ObjectsInput): Promise<ToolResult> {
  const { name, labels, ip, fields, filter } = input;
  const given = input.namespace ?? (ip === undefined ? findDefaultNamespace(reader.context.subject) : undefined);
  const wanted = given === allNamespaces ? undefined : given;
  if (/^secrets?(?:\.(?:v1\.?|core)?)?$/i.test(input.kind)) return describeSecretNames(reader, wanted, { filter });
  if (/^endpoints(?:\.v1)?$/i.test(input.kind)) {
    // EndpointSlices replace Endpoints. Their names are generated, so a label selects those of a Service.
    const selector = [labels, name && `${serviceNameLabel}=${name}`].filter(Boolean).join(',');
    return readObjects(reader, { ...input, kind: 'EndpointSlice', name: undefined, labels: selector });
  }
  const type = findNamedType(knownTypes, input.kind) ?? findNamedType(await reader.listTypes(), input.kind);
  if (type === undefined) return describeUnknownKind(reader, input.kind);
  const kind = nameKind(type);
  if (ip !== undefined && kind !== 'Pod') return toNotice('incomplete call', '`ip` applies only to the kind Pod.');

  const namespace = type.namespaced ? wanted : undefined;
  const where = { ...(namespace !== undefined && { namespace }) };
  const explain = (from: string, result: QueryResult) =>
    result.is === 'unknown' && result.cause === 'forbidden'
      ? toGap(from, describeMissingGrant(type, namespace))
      : toFailure(from, result);
  if (name === undefined) {
    const from = withOptions(`list ${kind} in ${namespace ?? 'all namespaces'}`, { labels, ip, fields, filter });
    const list = { kind, namespace, isClusterScoped: !type.namespaced };
    const { result, isCut } = await reader.search(list, { labels, podIP: ip });
    if (result.is !== 'objects') return explain(from, result);
    return {
      type: 'cluster',
      from,
      text: `${isCut ? `${cutList}\n` : ''}${describeList(result.objects, { ...input, namespace })}`,
    };
  }

  // A guess would report an existing object as absent.
  if (type.namespaced && namespace === undefined)
    return toNotice('incomplete call', 'Set `namespace`, or list all namespaces with `filter`.');
  const from = withOptions(formatObjectRef({ kind, name, ...where }), { fields, filter });
  const result = await reader.read({ verb: 'get', kind, name, ...where });
  // The absence of an object is evidence. Its source differs from that of an object that exists.
  if (result.is === 'absent') return { type: 'cluster', from: `lookup of ${from}`, text: 'The object does not exist.' };
  if (result.is !== 'object') return explain(from, result);
  const text = [describeObject(reader, result.object, input), ...describeCuts(result.object, input)].join('\n');
  return { type: 'cluster', from, text };
}

const cutList =
  'Only a part of the list was read, so it may lack matches. Narrow it with `namespace`, `labels` or `ip`.';

function describeCuts(object: KubeObject, { fields, filter }: ObjectsInput): string[] {
  const isLong = !fields?.length && !filter && toJson(object).length > maxObservationLength;
  // Masking changes the length of a value that was cut.
  const hasLongValue = Object.values(asRecord(object.data)).some(
    (value) => String(value).length > maxConfigValueLength / 2,
  );
  return [
    ...(isLong ? ['The object was cut. Use `fields` or `filter` to see another part.'] : []),
    ...(hasLongValue ? [`At most the first ${maxConfigValueLength} characters of a value can be read.`] : []),
  ];
}

function describeMissingGrant(type: ResourceType, namespace: string | undefined): string {
  const name = formatGrantName(type);
  const where = type.namespaced
    ? ` in ${namespace === undefined ? 'all namespaces at once' : `namespace ${namespace}`}`
    : '';
  const problem = `the reader identity may not read ${name}${where}`;
  if (isKnownKind(nameKind(type))) return `${problem}. An owner grants that with \`mendgate clusters manifests\``;
  if (findGrantRefusal(name, 'read') !== undefined) return problem;
  return `${problem}. An owner grants that by adding \`--read ${name}\` to \`mendgate clusters manifests\``;
}

/** A kind is also unknown if the server of its API group does not answer. */
async function describeUnknownKind(reader: ScopedReader, kind: string): Promise<ToolResult> {
  const from = `kind ${kind}`;
  const wanted = /\.(.+)/.exec(kind.toLowerCase())?.[1];
  const broken = [...reader.unreadableGroups].filter(([group]) => group === (wanted ?? group));
  const failures = broken.slice(0, 3).map(([group, reason]) => `the API group ${group} does not answer (${reason})`);
  if (wanted !== undefined && failures[0] !== undefined) return toGap(from, failures[0]);
  const gap = toGap(from, ['no such kind was found', ...failures].join(', and '));
  const custom = (await reader.listTypes()).filter(({ group }) => isCustomGroup(group));
  const groups = Map.groupBy(custom, ({ group }) => group);
  const lines = [...groups].map(([group, types]) => `${group}: ${types.map((type) => type.kind).join(' ')}`);
  const hint = 'Use the full name of a built-in kind, or a custom resource:';
  return { ...gap, text: joinLines([gap.text, hint, ...(lines.length > 0 ? lines : ['(none)'])], 3000) };
}

function describeObject({ context }: ScopedReader, object: KubeObject, { fields, filter }: ObjectsInput): string {
  if (fields?.length) return renderFields(object, fields, maxObservationLength);
  if (filter) return renderMatches(object, createMatcher(filter));
  // Revisions come from the recorded lists, which a live object may be newer than.
  const hasRevisions = context.now === undefined && isLongRunning(object);
  const result = hasRevisions ? getWorkloadView(createClusterState(context.subject.clusterState), object) : undefined;
  return result?.is === 'found' ? `${renderObject(object)}\n${renderRevisions(result.view)}` : renderObject(object);
}

function describeList(
  all: readonly KubeObject[],
  { namespace, labels = '', ip, fields, filter }: ObjectsInput,
): string {
  const matches = createMatcher(filter);
  const wanted = labels.split(',').flatMap((pair) => (pair.trim() ? [pair.trim().split(/==?/)] : []));
  const objects = all.filter(
    ({ metadata, status }) =>
      (ip === undefined || asRecord(status).podIP === ip) &&
      wanted.every(([key = '', value]) => {
        const actual = metadata.labels?.[key];
        return actual !== undefined && actual === (value ?? actual);
      }),
  );
  if (objects[0]?.kind === 'Event' && !fields?.length)
    return joinLines(renderEvents(objects, namespace).filter(matches));
  return renderObjects(filter ? objects.filter((object) => matches(JSON.stringify(object))) : objects, fields);
}
