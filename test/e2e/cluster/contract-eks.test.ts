// @module-tag smoke
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createEksConnector } from '../../../src/adapters/eks/connections.ts';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import type { ClusterIdentity } from '../../../src/contracts/deployment/clusters.ts';
import { type ClusterConfigOf, clusterIdentities, getRbacGroup } from '../../../src/contracts/deployment/clusters.ts';
import type { ObjectRef } from '../../../src/contracts/kubernetes/core.ts';
import type { Attribution, Clusters } from '../../../src/core/platform/ports/cluster.ts';
import {
  type ControlPlane,
  createKubeClient,
  pollUntil,
  readAudit,
  startControlPlane,
  stopControlPlane,
} from '../../../tools/k8s/kube.ts';
import { type FakeAws, startFakeAws } from '../../support/fakes/fake-eks.ts';
import { clustersContract } from '../../support/port-contracts/clusters-contract.ts';
import { createContractFixtures } from './contract-workloads.ts';
import { startEksAuthenticator } from './eks-authenticator.ts';

const roleArn = (name: string) => `arn:aws:iam::111122223333:role/mendgate-us-east-1-${name}`;
const config: ClusterConfigOf<'eks'> = {
  kind: 'eks',
  id: 'real',
  name: 'prod',
  region: 'eu-central-1',
  reader: roleArn('reader'),
  dryRun: roleArn('dryRun'),
  executor: roleArn('executor'),
};
const eksClusters: Record<string, { endpoint: string; authority: string }> = {};
let controlPlane: ControlPlane;
let aws: FakeAws;
let authenticator: Awaited<ReturnType<typeof startEksAuthenticator>>;

/** Starts a real control plane that authenticates STS tokens as EKS does. */
beforeAll(async () => {
  const roles = [...clusterIdentities, 'stranger'].map(roleArn);
  aws = await startFakeAws({ roles, clusters: eksClusters });
  const entries = Object.fromEntries(
    clusterIdentities.map((identity) => [roleArn(identity), [getRbacGroup(identity)]]),
  );
  authenticator = await startEksAuthenticator({ cluster: 'prod', verifyToken: aws.verifyToken, entries });
  controlPlane = await startControlPlane({ nodes: 2, tokenWebhook: authenticator.url });
  const authority = await readFile(join(controlPlane.dir, 'certs', 'apiserver.crt'), 'utf8');
  for (const name of ['prod', 'staging']) eksClusters[name] = { endpoint: controlPlane.server, authority };
});
afterAll(async () => {
  if (controlPlane) await stopControlPlane({ dir: controlPlane.dir });
  authenticator?.close();
  aws?.close();
});

const createEksClusters = (overrides: Partial<ClusterConfigOf<'eks'>> = {}, now: () => number = Date.now): Clusters => {
  const eks = createEksConnector({ sts: aws.sts, eksEndpoint: aws.endpoint, now });
  return createKubernetesClusters([{ ...config, ...overrides }], {}, { eks });
};
const open = (
  identity: ClusterIdentity,
  caller?: Attribution,
  overrides: Partial<ClusterConfigOf<'eks'>> = {},
  now?: () => number,
) => createEksClusters(overrides, now).open('real', identity, caller);

clustersContract('clusters in EKS', async () => {
  const clusters = createEksClusters();
  return {
    ...createContractFixtures(createKubeClient(controlPlane.kubeconfigs.admin)),
    cluster: (identity) => clusters.open('real', identity, { session: `contract-of-${identity}` }),
    // The tests below reuse the control plane.
    close: async () => {},
  };
});

test('records the proposal in the Kubernetes audit log and the approver in the STS session', async () => {
  const ref: ObjectRef = { kind: 'Deployment', namespace: 'contract-1', name: 'cart-1' };
  const executor = await open('executor', { session: '01KAW0T0REPROPOSAL', approver: 'ada@example.com' });
  const ops = [{ op: 'add', path: '/metadata/annotations/seen', value: 'yes' }] as const;
  await executor.patch(ref, ops, { dryRun: false, manager: 'mendgate-01KAW0T0REPROPOSAL' });
  const user = 'arn:aws:sts::111122223333:assumed-role/mendgate-us-east-1-executor/01KAW0T0REPROPOSAL';
  const findPatchEvent = () =>
    readAudit(controlPlane.dir).find((event) => event.verb === 'patch' && event.user === user);
  await pollUntil('the audit event for the patch', async () => findPatchEvent() !== undefined, { timeoutMs: 120_000 });
  expect(findPatchEvent()).toMatchObject({ resource: 'deployments', name: 'cart-1', dryRun: false, code: 200 });
  expect(aws.assumed().filter(({ source }) => source !== undefined)).toEqual([
    expect.objectContaining({ role: roleArn('executor'), name: '01KAW0T0REPROPOSAL', source: 'ada@example.com' }),
  ]);
});

test.each<[string, Partial<ClusterConfigOf<'eks'>>, number, string]>([
  ['a role without an access entry', { reader: roleArn('stranger') }, 0, 'no access entry'],
  ['a token for another cluster', { name: 'staging' }, 0, 'the signature does not match the session and cluster'],
  ['a token older than 15 minutes', {}, 15 * 60_000 + 1_000, 'expired'],
])('rejects %s with an access entry hint', async (_case, overrides, tokenAgeMs, reason) => {
  const cluster = await open('reader', undefined, overrides, () => Date.now() - tokenAgeMs);
  const failure = await cluster.list('Pod').catch((error: unknown) => error);
  expect(failure).toMatchObject({
    code: 'Forbidden',
    hint: expect.stringMatching(/create-access-entry .*--kubernetes-groups mendgate:readers$/),
  });
  expect(authenticator.rejections.at(-1)).toBe(reason);
});
