// The objects that errors name, and the rules behind a refusal of the API server. An error is untrusted text: it only
// selects among what is in scope.
import * as z from 'zod';
import { type KubeObject, kinds } from '../../../../contracts/kubernetes/core.ts';
import { formatObjectRef } from '../../../evidence/finding.ts';
import { toObjectKey } from '../../../evidence/format.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { keepFirst } from '../../../platform/common/keep-first.ts';
import { type Section, toSection } from '../budget.ts';
import { formatLabels, toJson } from '../render.ts';
import type { ScopedReader } from './reader.ts';

const maxObjects = 2;
const maxAccounts = 2;
const maxNamespaces = 2;
const namedKinds = ['ConfigMap', 'PersistentVolumeClaim', 'Ingress', 'NetworkPolicy', 'PodDisruptionBudget'] as const;

/**
 * Finds what some errors point to, in the namespaces of the suspects.
 *
 * @param cluster - Contains only what is in scope.
 * @returns The `objects` that are named with their kind, and sections with the `rules` that have refused something.
 */
export async function describeNamedObjects(
  reader: ScopedReader,
  cluster: ClusterState,
  suspects: readonly KubeObject[],
  errors: string,
): Promise<{ objects: KubeObject[]; rules: Section[] }> {
  const namespaces = [...new Set(suspects.flatMap(({ metadata }) => metadata.namespace ?? []))].slice(0, maxNamespaces);
  const refused = /FailedCreate|exceeded quota|pods "\S{1,253}" is forbidden/.test(errors)
    ? namespaces.slice(0, 1)
    : [];
  const rules = await Promise.all([
    ...listRefusedAccounts(errors).map((account) => describePermissions(reader, account)),
    ...refused.map((namespace) => describeAdmission(reader, cluster, namespace)),
  ]);
  return { objects: findNamedObjects(cluster, namespaces, errors), rules: rules.flat() };
}

/** Kubernetes writes `configmap "name"` and `configmaps/name`, and a client may escape the quotes. */
function findNamedObjects(cluster: ClusterState, namespaces: readonly string[], errors: string): KubeObject[] {
  const objects = namedKinds.flatMap((kind) => {
    const mention = new RegExp(
      `(?:${RegExp.escape(kind)}|${RegExp.escape(kinds[kind].plural)})(?:/| [\\\\"']{1,8})([\\w.-]{1,253})`,
      'gi',
    );
    return [...errors.matchAll(mention)].flatMap(([, name = '']) =>
      namespaces.map((namespace) => cluster.get({ kind, namespace, name })),
    );
  });
  return keepFirst(
    objects.flatMap((result) => (result.is === 'found' ? result.object : [])),
    toObjectKey,
  ).slice(0, maxObjects);
}

interface Account {
  namespace: string;
  name: string;
}

function listRefusedAccounts(errors: string): Account[] {
  const mentions = errors
    .split('\n')
    .filter((line) => /forbidden/i.test(line))
    .flatMap((line) => [...line.matchAll(/system:serviceaccount:([a-z\d-]{1,63}):([a-z\d.-]{0,252}[a-z\d])/g)]);
  return keepFirst(mentions, ([text]) => text)
    .slice(0, maxAccounts)
    .map(([, namespace = '', name = '']) => ({ namespace, name }));
}

const Binding = z.object({
  roleRef: z.object({ kind: z.string(), name: z.string() }),
  subjects: z.array(z.object({ kind: z.string(), name: z.string(), namespace: z.string().optional() })).catch([]),
});

/** Lists the bindings of an account in its own namespace, with the rules of their Roles. */
async function describePermissions(reader: ScopedReader, { namespace, name }: Account): Promise<Section[]> {
  const [bindings, roles] = await Promise.all([
    reader.read({ verb: 'list', kind: 'RoleBinding', namespace }),
    reader.read({ verb: 'list', kind: 'Role', namespace }),
  ]);
  if (bindings.is !== 'objects' || roles.is !== 'objects') return [];
  const lines = bindings.objects.flatMap((binding) => {
    const { roleRef, subjects = [] } = Binding.safeParse(binding).data ?? {};
    const isBound = subjects.some(
      (subject) =>
        subject.kind === 'ServiceAccount' && subject.name === name && (subject.namespace ?? namespace) === namespace,
    );
    if (!isBound || roleRef === undefined) return [];
    const role = roles.objects.find(({ kind, metadata }) => kind === roleRef.kind && metadata.name === roleRef.name);
    const content = role
      ? `, with rules: ${toJson(role.rules)}`
      : roleRef.kind === 'Role'
        ? ', which does not exist'
        : '';
    return `${formatObjectRef(binding)} grants ${roleRef.kind} ${roleRef.name}${content}`;
  });
  const shown = lines.length > 0 ? lines : ['No RoleBinding in its namespace names it.'];
  return toSection('cluster', `roles of serviceaccount/${namespace}/${name}`, shown, { share: 700 });
}

/** Lists the policies that a new pod must meet. The API server reports only the first that it fails. */
async function describeAdmission(reader: ScopedReader, cluster: ClusterState, namespace: string): Promise<Section[]> {
  const policies = await Promise.all(
    (['ResourceQuota', 'LimitRange'] as const).map(async (kind) => {
      const result = await reader.read({ verb: 'list', kind, namespace });
      if (result.is !== 'objects') return [];
      if (result.objects.length === 0) return [`There is no ${kind}.`];
      return result.objects.map((object) => {
        const { used } = asRecord(object.status);
        return `${formatObjectRef(object)} spec: ${toJson(object.spec)}${used ? `, used: ${toJson(used)}` : ''}`;
      });
    }),
  );
  const owner = cluster.get({ kind: 'Namespace', name: namespace });
  const labels =
    owner.is === 'found' ? [`The namespace has the labels ${formatLabels(owner.object.metadata.labels)}`] : [];
  return toSection('cluster', `admission of pods in ${namespace}`, [...policies.flat(), ...labels], { share: 700 });
}
