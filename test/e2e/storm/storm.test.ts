import type { V1Pod } from '@kubernetes/client-node';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import {
  type ControlPlane,
  createKubeClient,
  type KubeClient,
  patchTypes,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../../tools/k8s/kube.ts';
import { startSmtpServer, type TestSmtpServer } from '../../support/fakes/smtp-server.ts';
import { createDataPath, type ServerProcess, startServerProcess } from '../../support/process/server-process.ts';
import { type Alertmanager, startAlertmanager } from './alertmanager.ts';
import {
  buildPodAlert,
  buildServerArgs,
  deployMany,
  deployOutOfMemory,
  listAll,
  patience,
  waitForPods,
} from './workloads.ts';

let controlPlane: ControlPlane;
let admin: KubeClient;
let smtp: TestSmtpServer;
let server: ServerProcess;
let alertmanager: Alertmanager;

beforeAll(async () => {
  controlPlane = await startControlPlane({ nodes: 3 });
  admin = createKubeClient(controlPlane.kubeconfigs.admin);
  smtp = await startSmtpServer({ disabledCommands: ['STARTTLS'] });
  server = await startServerProcess(createDataPath(), [
    ...buildServerArgs(controlPlane, 1),
    ...['--smtp', `smtp://127.0.0.1:${smtp.port}`, '--email-from', 'mendgate@example.com'],
  ]);
  const user = { id: 'ada', name: 'Ada', roles: ['approver'], email: 'ada@example.com' };
  expect(await server.send('POST', '/api/v1/users', user)).toMatchObject({ status: 201 });
  alertmanager = await startAlertmanager(server);
});
afterAll(async () => {
  await alertmanager?.stop();
  await server?.kill('SIGTERM');
  await smtp?.close();
  if (controlPlane) await stopControlPlane({ dir: controlPlane.dir });
});

/** Waits until the incidents have this many alerts and all investigations have ended. Returns those not closed. */
function waitForIncidents(alerts: number, matches: (incident: Incident) => boolean = () => true) {
  const probe = async () => {
    const incidents = (await listAll<Incident>(server, '/api/v1/incidents')).filter(matches);
    const total = incidents.reduce((sum, incident) => sum + incident.alerts, 0);
    if (total < alerts || incidents.some(({ status }) => status === 'open')) return undefined;
    return incidents.filter(({ status }) => status !== 'closed');
  };
  // Listing every incident is costly, so frequent polling would slow the investigations down.
  return pollUntil('the investigations to end', probe, { ...patience, intervalMs: 3000 });
}

const isReady = ({ status }: V1Pod) => status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True';

/** Takes the node away from the simulator, and sets the status that the node controller would after its grace period. */
async function stopKubelet(node: string): Promise<void> {
  const patch = (path: string, body: object) =>
    admin('PATCH', `/api/v1/nodes/${node}${path}`, body, { type: patchTypes.merge });
  await patch('', { metadata: { annotations: { 'fault.sim/played': 'yes' } } });
  const since = new Date(Date.now() - 600_000).toISOString();
  const unknown = {
    type: 'Ready',
    status: 'Unknown',
    reason: 'NodeStatusUnknown',
    message: 'Kubelet stopped posting node status.',
  };
  await patch('/status', {
    status: { conditions: [{ ...unknown, lastHeartbeatTime: since, lastTransitionTime: since }] },
  });
}

test('2,000 alerts from a dead node end as one open incident with one notification', async () => {
  const node = 'node-0';
  const names = await deployMany(admin, 'outage', 50, [
    // Without a kubelet, evicted pods stay in Terminating. The simulator would delete them.
    { op: 'add', path: '/spec/template/metadata/finalizers', value: ['example.com/kubelet'] },
    { op: 'add', path: '/spec/template/spec/nodeSelector', value: { 'kubernetes.io/hostname': node } },
    {
      op: 'add',
      path: '/spec/template/spec/tolerations',
      value: [{ key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 0 }],
    },
  ]);
  await waitForPods(admin, 'outage', 50, isReady);
  await stopKubelet(node);
  await waitForPods(admin, 'outage', 50, ({ status }) => status?.conditions?.[0]?.reason === 'Unschedulable');

  const alerts = names.flatMap((name) =>
    Array.from({ length: 40 }, (_, replica) => buildPodAlert('outage', name, replica)),
  );
  await alertmanager.post([...alerts, { labels: { alertname: 'KubeNodeNotReady', node, severity: 'critical' } }]);

  expect(await waitForIncidents(2001)).toMatchObject([
    {
      alerts: 2001,
      title: expect.stringContaining(node),
      triage: { severity: 'critical' },
      diagnosis: { findings: [{ cause: { id: 'node.kubelet-stopped' }, object: { kind: 'Node', name: node } }] },
    },
  ]);
  await pollUntil('the notification', async () => smtp.delivered.length > 0, patience);
  expect(smtp.delivered.map(({ email }) => email.subject)).toHaveLength(1);
  expect(await alertmanager.countFailures()).toBe(0);
});

test('100 independent faults get 100 correct plans', async () => {
  const names = await deployOutOfMemory(admin, 'faults', 100);
  await alertmanager.post(names.map((name) => buildPodAlert('faults', name)));
  const incidents = await waitForIncidents(100, ({ namespace }) => namespace === 'faults');
  expect(incidents.map(({ workload }) => workload).sort()).toEqual(names.sort());

  for (const { id, workload } of incidents) {
    const { incident, proposals } = await server.get<IncidentDetails>(`/api/v1/incidents/${id}`);
    expect(incident.status, incident.reason).toBe('waiting');
    const plan = {
      pattern: 'pod.memory-limit-exceeded',
      target: { namespace: 'faults', name: workload },
      diff: expect.stringContaining('128Mi'),
    };
    expect(proposals).toMatchObject([{ plan, dryRun: { ok: true } }]);
  }
});
