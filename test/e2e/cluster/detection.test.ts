import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ChangeList } from '../../../src/contracts/api/changes.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import {
  type ControlPlane,
  createKubeClient,
  createWorkloadClient,
  type KubeClient,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../../tools/k8s/kube.ts';
import { appConfig, faults, healthyDeployment, simulatorAnnotationPrefix } from '../../support/cluster/faults.ts';
import { deploymentPath, patchDeployment } from '../../support/cluster/helpers.ts';
import { writeFastConfig } from '../../support/process/fast-config.ts';
import { createDataPath, type ServerProcess, startServerProcess } from '../../support/process/server-process.ts';

let controlPlane: ControlPlane;
let admin: KubeClient;
let server: ServerProcess;
beforeAll(async () => {
  controlPlane = await startControlPlane({ nodes: 1 });
  admin = createKubeClient(controlPlane.kubeconfigs.admin);
  const config = writeFastConfig({
    diagnosis: { ignoredAnnotations: [simulatorAnnotationPrefix, 'kwok.x-k8s.io/'] },
    history: { intervalSeconds: 5, detection: { enabled: true, forSeconds: 5 } },
  });
  const cluster = ['--kubeconfig', controlPlane.kubeconfigs.mendgate, '--context', 'reader', '--cluster', 'prod'];
  server = await startServerProcess(createDataPath(), [...cluster, '--default-config', config]);
  // What exists during the first read is not a change.
  const hasBegun = ({ gaps, to }: ChangeList) => gaps.every((gap) => gap.to < to);
  await pollUntil('the first read', async () => hasBegun(await server.get('/api/v1/changes')), { timeoutMs });
});
afterAll(async () => {
  await server?.kill('SIGTERM');
  if (controlPlane) await stopControlPlane({ dir: controlPlane.dir });
});

const timeoutMs = 150_000;
const listIncidents = async (namespace: string) =>
  (await server.get<ListResponse<Incident>>(`/api/v1/incidents?namespace=${namespace}`)).items;
const waitForIncident = (namespace: string, description: string, matches: (incident: Incident) => unknown) =>
  pollUntil(`${description} in ${namespace}`, async () => (await listIncidents(namespace)).find(matches), {
    timeoutMs,
  });

/** Creates a namespace with the healthy Deployment `cart`, and waits until that is in the history. */
async function install(namespace: string, replicas: number, spec: object = {}) {
  const kube = createWorkloadClient(admin, namespace, timeoutMs);
  const core = `/api/v1/namespaces/${namespace}`;
  await kube.create('/api/v1/namespaces', { metadata: { name: namespace } });
  await pollUntil('the ServiceAccount', () => kube.exists(`${core}/serviceaccounts/default`), { timeoutMs });
  await kube.create(`${core}/configmaps`, appConfig);
  const deployment = healthyDeployment('cart', replicas);
  Object.assign(deployment.spec ?? {}, spec);
  await kube.createHealthy(deployment);
  await pollUntil(
    'the recorded creation',
    async () => JSON.stringify(await server.get(`/api/v1/changes?namespace=${namespace}`)).includes('"name":"cart"'),
    { timeoutMs },
  );
  return kube;
}

test.concurrent.each([
  ['crashing', faults.exit1, 600, 'is in CrashLoopBackOff', 'env'],
  ['unready', faults.probe, 20, 'has a stuck rollout', 'readinessProbe'],
])(
  '%s pods open one incident that shows the change and closes after the fix',
  async (namespace, fault, deadline, title, field) => {
    await install(namespace, 2, { progressDeadlineSeconds: deadline });
    await patchDeployment(admin, namespace, 'cart', fault.inject);
    const opened = await waitForIncident(namespace, 'a diagnosis', ({ diagnosis }) => diagnosis);
    expect(opened).toMatchObject({ source: 'detection', title: `Deployment ${namespace}/cart ${title}` });
    const { changes } = await server.get<IncidentDetails>(`/api/v1/incidents/${opened?.id}`);
    expect(changes?.items[0]).toMatchObject({ isInFinding: true, fields: [{ name: expect.stringContaining(field) }] });

    await patchDeployment(admin, namespace, 'cart', fault.fix);
    // If the fix is the one that Mendgate has suggested, it is verified.
    await waitForIncident(
      namespace,
      'the end',
      ({ status, closedAs }) => closedAs === 'resolved' || status === 'looks_healthy',
    );
    expect(await listIncidents(namespace)).toMatchObject([{ alerts: 1 }]);
  },
);

test.concurrent('a failed Job opens an incident, and a rollout that outlasts its deadline but advances does not', async () => {
  const strategy = { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  const kube = await install('slow', 5, { minReadySeconds: 7, progressDeadlineSeconds: 30, strategy });
  await patchDeployment(admin, 'slow', 'cart', [{ op: 'add', path: '/spec/template/metadata/labels/v', value: '2' }]);
  await pollUntil(
    'the rollout',
    async () => {
      const { status } = JSON.parse((await admin('GET', deploymentPath('slow', 'cart'))).text);
      return status.observedGeneration === 2 && status.updatedReplicas === 5 && status.replicas === 5;
    },
    { timeoutMs },
  );
  const jobs = '/apis/batch/v1/namespaces/slow/jobs';
  const spec = { restartPolicy: 'Never', nodeSelector: { pool: 'none' }, containers: [{ name: 'app', image: 'a:1' }] };
  await kube.create(jobs, { metadata: { name: 'migrate' }, spec: { activeDeadlineSeconds: 1, template: { spec } } });
  await waitForIncident('slow', 'an incident', ({ workload }) => workload === 'migrate');
  await admin('DELETE', `${jobs}/migrate`);
  await waitForIncident('slow', 'the end', ({ closedAs }) => closedAs === 'resolved');
  expect(await listIncidents('slow')).toMatchObject([{ title: 'Job slow/migrate failed', alerts: 1 }]);
});
