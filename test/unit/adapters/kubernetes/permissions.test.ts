import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { buildManifests, renderManifestsYaml } from '../../../../src/adapters/kubernetes/manifests.ts';
import type { PlanStep } from '../../../../src/contracts/remediation/step.ts';
import { resolveReads } from '../../../../src/core/planning/kind-grants.ts';
import { describeMissingGrants, listActionGroups, resolveGrants } from '../../../../src/core/planning/permissions.ts';
import { readText } from '../../../support/source-files.ts';

/** Lists the writes that the manifests allow a Kubernetes group, as `verb resource in scope`. */
function listWrites(subject: string, requests: string[]): string[] {
  const manifests = buildManifests(resolveGrants(requests));
  return manifests
    .filter(({ subjects }) => JSON.stringify(subjects)?.includes(subject))
    .flatMap(({ metadata, roleRef }) => {
      const role = manifests.find(
        (item) => item.kind === 'ClusterRole' && item.metadata.name === (roleRef as { name: string }).name,
      );
      const rules = role?.rules as { resources: string[]; verbs: string[] }[];
      return rules.flatMap(({ resources, verbs }) =>
        verbs.map((verb) => `${verb} ${resources} in ${metadata.namespace ?? 'cluster'}`),
      );
    })
    .filter((permission) => !/^(get|list) /.test(permission));
}

test('no identity can write by default, and the reader never can', () => {
  expect(listWrites('mendgate:', [])).toEqual([]);
  expect(listWrites('mendgate:readers', ['all'])).toEqual([]);
});

test('a grant covers only its group and namespaces', () => {
  expect(listWrites('mendgate:executors', ['storage=a', 'storage=b,a', 'nodes'])).toEqual([
    'patch persistentvolumeclaims in a',
    'patch persistentvolumeclaims in b',
    'patch nodes in cluster',
    'create pods/eviction in cluster',
  ]);
  expect(listWrites('mendgate:', ['all=shop']).join()).not.toContain('in cluster');
});

test('a kind can be written and read only in the namespaces of its grant', () => {
  const requests = ['caches.example.com=a', 'configmaps=b'];
  expect(listWrites('mendgate:executors', requests)).toEqual([
    ...['patch caches in a', 'create caches in a', 'delete caches in a'],
    ...['patch configmaps in b', 'create configmaps in b', 'delete configmaps in b'],
  ]);
  expect(listWrites('mendgate:readers', requests)).toEqual([]);
  expect(
    buildManifests(resolveGrants(requests)).filter(({ metadata }) => metadata.name.includes('reader-caches')),
  ).toMatchObject([
    { rules: [{ apiGroups: ['example.com'], resources: ['caches'], verbs: ['get', 'list'] }] },
    { kind: 'RoleBinding', metadata: { namespace: 'a' } },
  ]);
});

test.each([
  ['secrets=shop', 'cannot be granted'],
  ['secrets.core=shop', 'cannot be granted'],
  ['rolebindings.rbac.authorization.k8s.io=shop', 'cannot be granted'],
  ['mutatingadmissionpolicies.admissionregistration.k8s.io=shop', 'never writes'],
  ['namespaces=shop', 'cluster-scoped'],
  ['caches.example.com', 'names no namespaces'],
  ['*.example.com=shop', 'neither an action group nor a kind'],
  ['pods/exec.core=shop', 'neither an action group nor a kind'],
])('refuses to grant the kind %s', (request, message) => expect(() => resolveGrants([request])).toThrow(message));

test.each(['secrets', '*.example.com', 'caches'])('refuses to let the reader read %s', (name) => {
  expect(() => resolveReads([name])).toThrow(expect.objectContaining({ code: 'InvalidInput' }));
});

test('no group reaches Secrets or roles or deletes data, and only the dry run creates pods', () => {
  expect(listWrites('mendgate:executors', ['all']).join()).not.toMatch(
    /\*|secrets|role|webhook|create pods |delete (persistent|namespaces|nodes)/,
  );
  // The rollback of a recreation deletes the workload again.
  const others = listActionGroups().filter((group) => group !== 'recreate-workloads');
  expect(listWrites('mendgate:executors', others).join()).not.toMatch(/delete (statefulsets|deployments)/);
  expect(listWrites('mendgate:dry-run', ['workloads=shop'])).toContain('create pods in shop');
});

test.each(['unknown', 'nodes=shop', 'routing=', 'routing=a,', 'routing=*', 'routing=a=b'])('rejects %s', (request) => {
  expect(() => resolveGrants([request])).toThrow(expect.objectContaining({ code: 'InvalidInput' }));
});

test.each([
  ['service.set-port', 'Service', ['Service'], 'routing=shop'],
  ['change.revert', 'Service', ['Service'], 'routing=shop'],
  ['change.revert', 'ConfigMap', ['Pod', 'Pod', 'Deployment'], 'workloads=shop configuration=shop'],
  ['change.recreate', 'Deployment', ['Deployment'], 'recreate-workloads=shop'],
])('names the grant that %s on a %s lacks once', (id, target, denied, grant) => {
  const toRef = (kind: string) => ({ kind, namespace: 'shop', name: 'cart' });
  const steps = denied.map((kind) => ({ type: 'kubernetes.patch', ref: toRef(kind) }) as PlanStep);
  const plan = { action: { id, params: {}, risk: 'low' }, target: toRef(target) } as const;
  expect(describeMissingGrants(plan, steps)).toContain(`"--allow ${grant}"`);
});

test('the reference describes every group', () => {
  for (const group of listActionGroups())
    expect(readText('docs/reference/kubernetes-changes.md')).toContain(`| \`${group}\` |`);
});

test.each(['no', 'on', 'y', '0o17', '1e3'])('kubectl reads the namespace %s as a string', (namespace) => {
  const access = { namespaces: [namespace], serviceAccounts: namespace };
  // Its parser accepts the forms of both YAML versions.
  for (const version of ['1.1', '1.2'] as const) {
    const documents = parseAllDocuments(renderManifestsYaml([], access), { version });
    expect(documents.map((document) => document.toJS())).toEqual(buildManifests([], access));
  }
});
