// A Mendgate server on a real control plane, and what its users do.

import { afterAll, beforeAll, onTestFinished, vi } from 'vitest';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { isSettled } from '../../../src/contracts/incidents/lifecycle.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import {
  type ControlPlane,
  type ControlPlaneOptions,
  createKubeClient,
  type KubeClient,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../../tools/k8s/kube.ts';
import { type Script, startScriptedServer } from '../llm/scripted-server.ts';
import { writeFastConfig } from '../process/fast-config.ts';
import { createDataPath, type ServerProcess, startServerProcess } from '../process/server-process.ts';
import { simulatorAnnotationPrefix } from './faults.ts';

/** Runs a control plane for the tests of a file. The returned values can be used in its tests and in later hooks. */
export function useControlPlane(options: ControlPlaneOptions) {
  const controlPlane = {} as ControlPlane;
  let client: KubeClient;
  beforeAll(async () => {
    Object.assign(controlPlane, await startControlPlane(options));
    client = createKubeClient(controlPlane.kubeconfigs.admin);
  });
  afterAll(async () => {
    if (controlPlane.dir) await stopControlPlane(controlPlane);
  });
  const admin: KubeClient = (...args) => client(...args);
  return { controlPlane, admin };
}

/** Opens a control plane with Mendgate's reader identity, as the cluster `prod`. */
export async function openReader({ kubeconfigs }: ControlPlane): Promise<Cluster> {
  const path = kubeconfigs.mendgate;
  const clusters = createKubernetesClusters([{ kind: 'kubeconfig', id: 'prod', path, reader: 'reader' }]);
  return { ...(await clusters.open('prod', 'reader')), getRedactionKey: async () => 'key' };
}

interface Options {
  /** Such as the `env` of a scripted model. */
  env?: Record<string, string>;
  config?: Parameters<typeof writeFastConfig>[0];
  /** Gives the server only the reader's identity. */
  isReadOnly?: boolean;
}

/** Starts a server with all three identities of a control plane, which it knows as `prod`. The caller must kill it. */
export async function startClusterServer(
  { kubeconfigs }: ControlPlane,
  { env = {}, config, isReadOnly }: Options = {},
) {
  // The simulator's annotations would reveal the injected fault.
  const diagnosis = { ignoredAnnotations: [simulatorAnnotationPrefix, 'kwok.x-k8s.io/'], ...config?.diagnosis };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  const server = await startServerProcess(createDataPath(), [
    ...['--kubeconfig', kubeconfigs.mendgate, '--cluster', 'prod'],
    ...[
      '--context',
      'reader',
      ...(isReadOnly ? [] : ['--dry-run-context', 'dry-run', '--executor-context', 'executor']),
    ],
    ...['--default-config', writeFastConfig({ ...config, diagnosis })],
  ]).finally(() => vi.unstubAllEnvs());
  return withUserActions(server);
}

/** Starts a server that ends with the current test, and on which one user can approve any plan. A script is its model. */
export async function startServerForTest(controlPlane: ControlPlane, script?: Script, config?: Options['config']) {
  const model = script && (await startScriptedServer(script));
  onTestFinished(() => model?.close());
  const server = await startClusterServer(controlPlane, {
    ...(model && { env: model.env }),
    config: { workflow: { approvals: { low: 1, medium: 1, high: 1, critical: 1 } }, ...config },
  });
  onTestFinished(async () => void (await server.kill('SIGTERM')));
  return server;
}

/** Adds to a server what its users wait for and do. */
export function withUserActions(server: ServerProcess) {
  const findIncident = async (namespace: string): Promise<Incident | undefined> =>
    (await server.get<ListResponse<Incident>>('/api/v1/incidents?limit=100')).items.find(
      (incident) => incident.namespace === namespace,
    );

  /** Polls until a value is found. The error shows the incident and the server's output. */
  async function until<T>(what: string, namespace: string, find: (incident: Incident) => Promise<T | undefined>) {
    const check = async () => {
      const incident = await findIncident(namespace);
      return incident && find(incident);
    };
    const found = await pollUntil(what, check, { timeoutMs: 120_000 }).catch(() => undefined);
    if (found) return found;
    throw new Error(
      `Timed out waiting for ${what}: ${JSON.stringify(await findIncident(namespace))}\n${server.output()}`,
    );
  }

  const post = ({ name, planHash }: ApprovalDetails, action: string, body: object = {}) =>
    server.send('POST', `/api/v1/approvals/${name}/${action}`, { planHash, ...body });

  return {
    ...server,
    findIncident,
    /** Waits for an open request of the incident in a namespace, other than `previous`. */
    waitForRequest: (namespace: string, previous?: ApprovalDetails) =>
      until(`a request in ${namespace}`, namespace, async ({ id }) =>
        (await server.get<ListResponse<ApprovalDetails>>('/api/v1/approvals')).items.find(
          ({ incident, name }) => incident === id && name !== previous?.name,
        ),
      ),
    waitForEnd: (namespace: string) =>
      until(`the end of the incident in ${namespace}`, namespace, async (incident) =>
        isSettled(incident.status) ? incident : undefined,
      ),
    approve: (request: ApprovalDetails, body: { confirm?: boolean } = {}) =>
      post(request, 'decision', { verdict: 'approved', ...body }),
    /** Says "I ran it". */
    report: (request: ApprovalDetails) => post(request, 'report'),
  };
}

export type ClusterServer = ReturnType<typeof withUserActions>;
