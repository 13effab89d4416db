import { expect, test } from 'vitest';
import type { ClusterStateRecord } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import {
  isResourceInScope,
  limitObject,
  type Ownership,
  type ReadScope,
  resolveReadScope,
} from '../../../../src/core/llm/investigation/reads/scope.ts';
import { at, buildObject, listShopProjects } from '../../../support/llm/shop-cluster.ts';

const record: ClusterStateRecord = { schema: 'mendgate.cluster-state/1', source: 'test', at, reads: [] };
const platform = { id: 'PLATFORM', description: '', connections: [], scopes: [{ cluster: 'prod' }] };
const projects = [...listShopProjects('prod'), platform];
const resolve = (namespace: string | undefined, ownership: Partial<Ownership>) =>
  resolveReadScope({ namespace }, record, { projects, cluster: 'prod', ...ownership });

const shared = { namespaces: ['kube-system', 'payroll'], clusterResources: true };
/** SHOP owns `shop` and `data`, HR owns `payroll`, and PLATFORM owns the rest of the cluster. */
const scopes = {
  namespace: resolve('shop', { project: 'SHOP' }),
  project: resolve(undefined, { project: 'SHOP' }),
  opened: resolve('shop', { project: 'SHOP', shared }),
  platform: resolve(undefined, { project: 'PLATFORM' }),
  unowned: resolve(undefined, { projects: listShopProjects('prod') }),
  connected: resolve('shop', { projects: [], connected: ['shop', 'data'] }),
  tenant: resolve('shop', { projects: [] }),
  outsider: resolve('shop', { project: 'SHOP', shared, user: { roles: ['viewer'], projects: ['HR'] } }),
};
const everyone = Object.keys(scopes);
const shopReaders = ['namespace', 'project', 'opened', 'connected', 'tenant'];
const clusterReaders = ['platform', 'unowned', 'connected', 'tenant'];

const listReaders = (canRead: (scope: ReadScope) => boolean): string[] =>
  Object.entries(scopes).flatMap(([name, scope]) => (canRead(scope) ? [name] : []));
const buildVolume = (namespace: string) =>
  buildObject('PersistentVolume', 'disk', { spec: { claimRef: { namespace } } });
const buildBinding = (subject: object) =>
  buildObject('ClusterRoleBinding rbac.authorization.k8s.io/v1', 'readers', { subjects: [subject] });

test.each([
  ['a pod in shop', shopReaders, buildObject('Pod', 'shop/web')],
  ['a pod in data', shopReaders, buildObject('Pod', 'data/db')],
  ['a pod in payroll', ['tenant'], buildObject('Pod', 'payroll/api')],
  ['a pod in kube-system', ['opened', 'platform', 'unowned', 'tenant'], buildObject('Pod', 'kube-system/dns')],
  ['the namespace shop', shopReaders, buildObject('Namespace', 'shop')],
  ['the namespace payroll', ['tenant'], buildObject('Namespace', 'payroll')],
  ['a volume of shop', shopReaders, buildVolume('shop')],
  ['a volume of data', shopReaders, buildVolume('data')],
  ['a volume of payroll', ['tenant'], buildVolume('payroll')],
  ['a volume without a claim', clusterReaders, buildObject('PersistentVolume', 'spare')],
  [
    'an event about a volume',
    ['tenant'],
    buildObject('Event', 'default/a', { involvedObject: { kind: 'PersistentVolume' } }),
  ],
  ['a node', everyone, buildObject('Node', 'worker')],
  ['a storage class', everyone, buildObject('StorageClass storage.k8s.io/v1', 'fast')],
  [
    'a custom kind that is named Node',
    ['opened', ...clusterReaders],
    buildObject('Node.example.com example.com/v1', 'worker'),
  ],
  ['a binding of a group', clusterReaders, buildBinding({ name: 'admins' })],
  ['a binding in payroll', ['tenant'], buildBinding({ name: 'api', namespace: 'payroll' })],
  ["a binding of payroll's accounts", ['tenant'], buildBinding({ name: 'system:serviceaccounts:payroll' })],
])('%s can be read in the scopes %j', (_, readers, object) => {
  expect(listReaders((scope) => limitObject(scope, object) !== undefined)).toEqual(readers);
});

test.each([
  [{ kind: 'Deployment', namespace: 'shop', name: 'web' }, shopReaders],
  [{ kind: 'Deployment', namespace: 'payroll', name: 'api' }, ['tenant']],
  [{ kind: 'Namespace', name: 'payroll' }, ['tenant']],
  [{ kind: 'Node', name: 'worker' }, everyone],
])('a finding about %j is shown in the scopes %j', (resource, readers) => {
  expect(listReaders((scope) => isResourceInScope(scope, resource))).toEqual(readers);
});

test('a node does not list the images and volumes of other projects', () => {
  const status = { conditions: [], images: ['payroll'], volumesInUse: ['payroll'], volumesAttached: ['payroll'] };
  expect(limitObject(scopes.project, buildObject('Node', 'worker', { status }))?.status).toEqual({ conditions: [] });
});

test("only the cluster's owner reads the configuration of a cluster-scoped custom resource", () => {
  const issuer = buildObject('ClusterIssuer cert-manager.io/v1', 'acme', { spec: { acme: { email: 'private' } } });
  expect(limitObject(scopes.platform, issuer)).toEqual(issuer);
  expect(JSON.stringify(limitObject(scopes.project, issuer))).not.toContain('private');
});
