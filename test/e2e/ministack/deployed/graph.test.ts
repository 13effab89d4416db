// The emulator routes no traffic and runs no controller or database. So the test creates the target group and its
// binding, sends the alarm's events, and the simulated kubelet supplies the failures.
import { ElasticLoadBalancingV2 } from '@aws-sdk/client-elastic-load-balancing-v2';
import { RDS } from '@aws-sdk/client-rds';
import { SQS } from '@aws-sdk/client-sqs';
import type { V1Deployment } from '@kubernetes/client-node';
import { beforeAll, describe, inject, test } from 'vitest';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { createWorkloadClient, pollUntil, readAudit } from '../../../../tools/k8s/kube.ts';
import { account, region } from '../../../../tools/stack/up.ts';
import { appConfig, brokenDeployment, type ClusterFault, faults } from '../../../support/cluster/faults.ts';
import {
  buildAlertPayload,
  deploymentPath,
  deployWithFault,
  filterPersistedWrites,
  waitForSymptom,
} from '../../../support/cluster/helpers.ts';
import { buildAlarmStateChange, createDeploymentClient } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));
const { admin, config } = deployment;
const losesDatabase: ClusterFault = {
  ...faults.exit1,
  inject: [
    ...faults.exit1.inject,
    { op: 'add', path: '/spec/template/metadata/annotations/fault.sim~1log', value: 'database' },
  ],
};
const waitOptions = { timeoutMs: 120_000 };
/** A retried test needs new names. */
const createName = (prefix: string) => `${prefix}-${Date.now().toString(36)}`;
let approver: string;
beforeAll(async () => {
  approver = await deployment.createUser('graph-approver', 'approver');
});

/** Creates a target group behind a load balancer, binds it to a Service, and returns its CloudWatch dimensions. */
async function exposeService(namespace: string, service: string) {
  const elb = new ElasticLoadBalancingV2(config);
  const { LoadBalancerArn = '' } = (await elb.createLoadBalancer({ Name: namespace })).LoadBalancers?.[0] ?? {};
  const created = await elb.createTargetGroup({ Name: namespace, Protocol: 'HTTP', Port: 8080, TargetType: 'ip' });
  const { TargetGroupArn = '' } = created.TargetGroups?.[0] ?? {};
  const DefaultActions = [{ Type: 'forward' as const, TargetGroupArn }];
  await elb.createListener({ LoadBalancerArn, Port: 80, Protocol: 'HTTP', DefaultActions });
  await elb.registerTargets({ TargetGroupArn, Targets: [{ Id: '10.0.1.7' }] });
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  await admin('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'targetgroupbindings.elbv2.k8s.aws' },
    spec: {
      group: 'elbv2.k8s.aws',
      scope: 'Namespaced',
      names: { plural: 'targetgroupbindings', kind: 'TargetGroupBinding' },
      versions: [{ name: 'v1beta1', served: true, storage: true, schema }],
    },
  });
  const binding = {
    apiVersion: 'elbv2.k8s.aws/v1beta1',
    kind: 'TargetGroupBinding',
    metadata: { name: service },
    spec: { targetGroupARN: TargetGroupArn, serviceRef: { name: service, port: 80 } },
  };
  const path = `/apis/elbv2.k8s.aws/v1beta1/namespaces/${namespace}/targetgroupbindings`;
  await pollUntil('the binding', async () => (await admin('POST', path, binding)).code === 201, waitOptions);
  return { LoadBalancer: LoadBalancerArn.split(':loadbalancer/')[1], TargetGroup: TargetGroupArn.split(':')[5] };
}

function sendAlarm(alarmName: string, dimensions: object, value: string) {
  const metric = { namespace: 'AWS/ApplicationELB', name: 'HTTPCode_Target_5XX_Count', dimensions };
  const event = buildAlarmStateChange(alarmName, metric, value);
  const sqs = new SQS({ ...config, useQueueUrlAsEndpoint: false });
  return sqs.sendMessage({ QueueUrl: deployment.outputs.AlertsQueueUrl, MessageBody: JSON.stringify(event) });
}

describe.concurrent('one investigation across AWS and a cluster', { timeout: 420_000 }, () => {
  test('a 5xx alarm leads through the target group to a bad release, an approval and recovery', async ({ expect }) => {
    const namespace = createName('graph-alarm');
    await deployWithFault(admin, namespace, faults.exit1, 'cart');
    const dimensions = await exposeService(namespace, 'cart');
    await sendAlarm(namespace, dimensions, 'ALARM');

    const { incident, name, planHash, dryRun } = await deployment.waitForApprovalRequest(namespace, approver);
    const { proposals } = await deployment.get<IncidentDetails>(`/api/v1/incidents/${incident}`, approver);
    expect(proposals).toMatchObject([{ cluster: 'prod', plan: { target: { namespace, name: 'cart' } } }]);
    expect(JSON.stringify(proposals[0]?.plan.evidence)).toContain('according to TargetGroupBinding cart');
    expect(dryRun).toMatchObject({ ok: true });
    const listWrites = () => filterPersistedWrites(readAudit(deployment.controlPlane.dir), namespace);
    expect(listWrites()).toEqual([]);

    const body = { verdict: 'approved', planHash };
    await deployment.request('POST', `/api/v1/approvals/${name}/decision`, { token: approver, body });
    await pollUntil('the fix', async () => listWrites().length > 0, waitOptions);
    await sendAlarm(namespace, dimensions, 'OK');
    expect(await deployment.waitForIncidentEnd(namespace, approver, 180_000)).toMatchObject({ status: 'recovered' });
    const { spec } = await createWorkloadClient(admin, namespace).read<V1Deployment>(deploymentPath(namespace, 'cart'));
    expect(spec?.template.spec?.containers[0]?.env).toMatchObject([{ name: 'DATABASE_URL' }]);
  });

  test('failing pods lead to the restart of their database', async ({ expect }) => {
    const namespace = createName('graph-pods');
    const rds = new RDS(config);
    const database = { DBInstanceIdentifier: namespace };
    const login = { MasterUsername: 'app', MasterUserPassword: 'only-for-this-test' };
    await rds.createDBInstance({ ...database, ...login, Engine: 'postgres', DBInstanceClass: 'db.t3.micro' });
    const describeAvailable = async () =>
      (await rds.describeDBInstances(database)).DBInstances?.find((item) => item.DBInstanceStatus === 'available');
    const { Endpoint } = await pollUntil('the database', describeAvailable, waitOptions);

    const kube = createWorkloadClient(admin, namespace, 120_000);
    const base = `/api/v1/namespaces/${namespace}`;
    await kube.create('/api/v1/namespaces', { metadata: { name: namespace } });
    await pollUntil('the service account', () => kube.exists(`${base}/serviceaccounts/default`), waitOptions);
    await kube.create(`${base}/configmaps`, { ...appConfig, data: { DB_HOST: Endpoint?.Address } });
    await kube.create(`/apis/apps/v1/namespaces/${namespace}/deployments`, brokenDeployment('orders', losesDatabase));
    await waitForSymptom(admin, namespace, faults.exit1, 'orders');
    await rds.rebootDBInstance(database);
    await pollUntil('the restart', describeAvailable, waitOptions);

    await (await deployment.createWebhook(namespace))(buildAlertPayload(namespace, 'orders'));
    const { status, diagnosis } = await deployment.waitForIncidentEnd(namespace, approver, 180_000);
    expect(diagnosis?.findings).toMatchObject([
      { cause: { id: 'rds.restarted' }, object: { name: namespace, account, region }, affected: [{ name: 'orders' }] },
    ]);
    expect(JSON.stringify(diagnosis?.findings[0]?.evidence)).toMatch(
      /DB instance restarted.*connection refused.*DB_HOST/,
    );
    expect(status).toBe('escalated');
  });
});
