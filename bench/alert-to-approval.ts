import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { readLayerConfig } from '../src/adapters/filesystem/default-config.ts';
import type { ListResponse } from '../src/contracts/api/common.ts';
import { toMillis } from '../src/contracts/common/time.ts';
import type { AuditEntry, EventName } from '../src/contracts/incidents/audit-log.ts';
import type { Incident } from '../src/contracts/incidents/incident.ts';
import { createDeploymentClient } from '../test/e2e/ministack/deployed/client.ts';
import { startDeployment } from '../test/e2e/ministack/deployed/deploy.ts';
import { buildServerArgs } from '../test/e2e/storm/workloads.ts';
import { faults } from '../test/support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault } from '../test/support/cluster/helpers.ts';
import { createKubeClient, type KubeClient, startControlPlane, stopControlPlane } from '../tools/k8s/kube.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { pollUntil } from './support/process.ts';
import { deliver, root, withServer } from './support/server.ts';

const runs = 5;
const pollIntervalMs = 3000;
const { groupWaitSeconds } = readLayerConfig(join(root, 'layers', 'default-config')).workflow;

/** An audit entry has the time at which its step started, so each stage ends at the entry of the next step. */
const stages: readonly { id: string; description: string; endsAt: EventName[] }[] = [
  { id: 'receive', description: 'receiving, starting the workflow and triage', endsAt: ['evidence_collected'] },
  { id: 'collect', description: 'collecting evidence', endsAt: ['incident_diagnosed'] },
  { id: 'diagnose', description: 'diagnosing and searching the knowledge base', endsAt: ['plan_created'] },
  { id: 'plan', description: 'planning, dry run and policy', endsAt: ['approval_requested'] },
  // The local server has no mail server, so it skips the email.
  {
    id: 'notify',
    description: 'storing the request and starting its notifications',
    endsAt: ['approvers_notified', 'notification_skipped'],
  },
];

/** A running Mendgate and its cluster. */
interface Deployment {
  admin: KubeClient;
  sendAlert(namespace: string): Promise<void>;
  get<T>(path: string): Promise<T>;
}

/** Measures the time from an alert to its approval request in local mode, and its stages. */
export async function benchmarkLocalApproval(): Promise<Measurement[]> {
  const plane = await startControlPlane({ nodes: 3 });
  try {
    return await withServer(buildServerArgs(plane, groupWaitSeconds), (server) =>
      measure('local', 'local mode', {
        admin: createKubeClient(plane.kubeconfigs.admin),
        sendAlert: (namespace) => deliver(server, buildAlertPayload(namespace, 'cart').alerts),
        get: server.get,
      }),
    );
  } finally {
    await stopControlPlane({ dir: plane.dir });
  }
}

/** Like {@link benchmarkLocalApproval}, on the AWS emulator. */
export async function benchmarkEmulatorApproval(): Promise<Measurement[]> {
  const { deployed, close } = await startDeployment({ workflow: { groupWaitSeconds } });
  try {
    const client = createDeploymentClient(deployed);
    const post = await client.createWebhook('bench');
    const token = await client.createUser('bench-approver', 'approver');
    return await measure('aws', 'AWS emulator', {
      admin: client.admin,
      async sendAlert(namespace) {
        const { status } = await post(buildAlertPayload(namespace, 'cart'));
        if (status !== 202) throw new Error(`The webhook returned status ${status}`);
      },
      get: (path) => client.get(path, token),
    });
  } finally {
    await close();
  }
}

/** Each run has its own broken workload. The first run includes cold starts, so it is reported apart. */
async function measure(id: string, name: string, deployment: Deployment): Promise<Measurement[]> {
  const namespaces = Array.from({ length: runs + 1 }, (_, run) => `bench-${run}`);
  await Promise.all(namespaces.map((namespace) => deployWithFault(deployment.admin, namespace, faults.pull, 'cart')));
  const load = await sampleSystemLoad();
  const samples: number[][] = [];
  for (const namespace of namespaces) samples.push(await measureStages(deployment, namespace));
  const [cold = [], ...warm] = samples;
  const getTotal = (durations: number[]) => durations.reduce((sum, ms) => sum + ms, 0);
  const summarize = (part: string, description: string, values: number[], notes: string[] = []) =>
    createMeasurement({ id: `approval-${id}-${part}`, description, unit: 'ms', values, load, notes });
  return [
    summarize('total', `${name}: alert to approval request`, warm.map(getTotal), [
      'the total is the sum of the stages',
      `the first alert after the start took ${getTotal(cold)} ms`,
    ]),
    ...stages.map((stage, index) =>
      summarize(
        stage.id,
        `${name}: ${stage.description}`,
        warm.map((durations) => durations[index] ?? 0),
      ),
    ),
  ];
}

/** Sends an alert, and returns the milliseconds of each stage from the incident's audit log. */
async function measureStages({ sendAlert, get }: Deployment, namespace: string): Promise<number[]> {
  const sentAt = Date.now();
  await sendAlert(namespace);
  // Requests compete with the workflow for CPU time, so few are sent.
  await wait(pollIntervalMs);
  async function readEndTimes(): Promise<number[]> {
    const { items } = await get<ListResponse<Incident>>('/api/v1/incidents');
    const incident = items.find((item) => item.namespace === namespace);
    const log = await get<ListResponse<AuditEntry>>(`/api/v1/incidents/${incident?.id}/log`);
    return stages.map(({ endsAt }) => {
      const entry = log.items.find(({ event }) => endsAt.includes(event));
      if (entry === undefined) throw new Error(`The log has only ${log.items.map(({ event }) => event).join(', ')}`);
      return toMillis(entry.at);
    });
  }
  const ends = await pollUntil(`the notification for ${namespace}`, readEndTimes, {
    timeoutMs: 120_000,
    intervalMs: pollIntervalMs,
  });
  return ends.map((end, index) => end - (ends[index - 1] ?? sentAt));
}
