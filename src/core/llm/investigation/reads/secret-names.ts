import type { Kind } from '../../../../contracts/kubernetes/core.ts';
import { parseMissingObject } from '../../../evidence/cluster/configuration/references.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { formatObjectRef } from '../../../evidence/finding.ts';
import { asRecord, parsePods } from '../../../evidence/state/parse.ts';
import { joinLines } from '../render.ts';
import { createMatcher, withOptions } from './inputs.ts';
import { type ScopedReader, type ToolResult, toFailure, toNotice } from './reader.ts';

const referringKinds: readonly Kind[] = [
  ...(['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'Ingress', 'ServiceAccount'] as const),
  ...(['Pod', 'ReplicaSet', 'Event'] as const),
];
const referenceFields = new Set(['secretKeyRef', 'secretRef', 'secret', 'imagePullSecrets']);
const maxUsers = 4;

/** Lists the Secrets that objects and events refer to. RBAC cannot list the names of Secrets without their values. */
export async function describeSecretNames(
  reader: ScopedReader,
  namespace: string | undefined,
  { filter, maxLength }: { filter?: string | undefined; maxLength?: number },
): Promise<ToolResult> {
  if (namespace === undefined) return toNotice('incomplete call', 'Set `namespace` to the name of one namespace.');
  const from = withOptions(`names of Secrets referred to in ${namespace}`, { filter });
  const results = await Promise.all(referringKinds.map((kind) => reader.read({ verb: 'list', kind, namespace })));
  if (results[0] && results.every(({ is }) => is !== 'objects')) return toFailure(from, results[0]);
  const objects = results.flatMap((result) => (result.is === 'objects' ? result.objects : []));
  const readyPods = parsePods(objects.filter(({ kind }) => kind === 'Pod')).valid.filter(isReady);
  const inUse = new Set(readyPods.flatMap((pod) => listReferences(pod).map(({ name }) => name)));
  const missing = objects.flatMap(({ message }) => {
    const found = typeof message === 'string' ? parseMissingObject(message) : undefined;
    if (found?.kind !== 'Secret' || found.name === undefined) return [];
    return `${found.name}: an event says that ${found.key ? `key ${found.key}` : 'it'} was not found`;
  });
  const references = objects.flatMap((object) =>
    listReferences(object).map((reference) => ({ ...reference, user: formatObjectRef(object) })),
  );
  const lines = [...Map.groupBy(references, ({ name }) => name)].map(([name, uses]) => {
    const keys = [...new Set(uses.flatMap(({ key }) => key ?? []))];
    const users = [...new Set(uses.map(({ user }) => user))].slice(0, maxUsers);
    const use = inUse.has(name) ? 'used by a ready pod' : 'not used by a ready pod';
    return `${name}${keys.length > 0 ? ` (keys ${keys.join(', ')})` : ''}: ${use}, named in ${users.join(', ')}`;
  });
  return {
    type: 'cluster',
    from,
    text: joinLines([...new Set(missing), ...lines].filter(createMatcher(filter)), maxLength),
  };
}

function listReferences(value: unknown, field = ''): { name: string; key?: string }[] {
  if (typeof value === 'string') return field === 'secretName' ? [{ name: value }] : [];
  if (Array.isArray(value)) return value.flatMap((item) => listReferences(item, field));
  const record = asRecord(value);
  const { name, key } = record;
  if (referenceFields.has(field) && typeof name === 'string')
    return [{ name, ...(typeof key === 'string' && { key }) }];
  return Object.entries(record).flatMap(([child, item]) => listReferences(item, child));
}
