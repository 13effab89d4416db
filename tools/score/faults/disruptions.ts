import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import type { V1Pod } from '@kubernetes/client-node';
import { defaultJobName } from './applications/hazards.ts';
import type { Disruption } from './case.ts';
import { applyManifest, getApiPath, ignoreNotFound } from './cluster.ts';
import type { Installation } from './installation.ts';
import { getField, type Manifest } from './manifests.ts';
import { getContainerPath } from './operators/fields.ts';
import { runInShell } from './shell.ts';

const run = promisify(execFile);

/** Only the kubelet's probes and requests from the node, which come from the gateway, still arrive. */
const dropTraffic = `iptables -A INPUT ! -i lo ! -s "$(ip route show default | cut -d' ' -f3)" -j DROP`;

function findPod(installation: Installation, { object }: Disruption): V1Pod {
  const prefix = `${object.split('/')[1]}-`;
  const pod = installation.listPods().find(({ metadata }) => metadata?.name?.startsWith(prefix));
  if (pod === undefined) throw new Error(`${object} has no pod.`);
  return pod;
}

function readProcessFile(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    // The process has ended.
    return '';
  }
}

/** Lists a container's processes by their IDs on the host. Its cgroup is named after its ID. */
function listProcesses(pod: V1Pod, container: string): { pid: number; isInit: boolean }[] {
  const status = pod.status?.containerStatuses?.find(({ name }) => name === container);
  const id = /[0-9a-f]{64}$/.exec(status?.containerID ?? '')?.[0];
  const pids = readdirSync('/proc').filter((pid) => id && readProcessFile(pid, 'cgroup').includes(id));
  if (pids.length === 0) throw new Error(`${container} is not running in ${pod.metadata?.name}.`);
  return pids.map((pid) => ({ pid: Number(pid), isInit: /^NSpid:.*\s1$/m.test(readProcessFile(pid, 'status')) }));
}

function exec({ cluster }: Installation, { metadata }: V1Pod, container: string, command: string) {
  const target = [`--kubeconfig=${cluster.kubeconfig}`, `--namespace=${metadata?.namespace}`, `${metadata?.name}`];
  return run('kubectl', ['exec', ...target, '-c', container, '--', 'sh', '-c', command], { timeout: 60_000 });
}

/** Ends a disruption as far as that is possible without a new pod. Returns false if its pod or Job was already gone or suspended. */
export type EndDisruption = () => Promise<boolean>;

async function disruptPod(installation: Installation, disruption: Disruption): Promise<EndDisruption> {
  const pod = findPod(installation, disruption);
  const { type, container = pod.spec?.containers[0]?.name ?? '' } = disruption;
  const processes = listProcesses(pod, container);
  if (type === 'exec') await exec(installation, pod, container, disruption.command);
  else if (type === 'drop-traffic')
    await run('nsenter', [`--target=${processes[0]?.pid}`, '--net', 'sh', '-c', dropTraffic]);
  else if (type === 'hang') for (const { pid } of processes) process.kill(pid, 'SIGSTOP');
  // The kubelet restarts a container whose first process ends, so that process is spared if there are others.
  else for (const { pid, isInit } of processes) if (!isInit || processes.length === 1) process.kill(pid, 'SIGKILL');
  return async () => {
    const isSamePod = installation.listPods().some(({ metadata }) => metadata?.uid === pod.metadata?.uid);
    if (type === 'hang' && isSamePod) for (const { pid } of listProcesses(pod, container)) process.kill(pid, 'SIGCONT');
    // The data of a StatefulSet outlasts its pod.
    if (type === 'exec' && disruption.undoCommand && (isSamePod || disruption.object.startsWith('StatefulSet/')))
      await exec(installation, findPod(installation, disruption), container, disruption.undoCommand);
    return isSamePod;
  };
}

/** Only new pods end it. Undoing a fault releases the old Secret again, so the end writes the new one once more. */
async function rotateSecret(
  installation: Installation,
  { secret, password, ...rest }: Extract<Disruption, { type: 'rotate-secret' }>,
): Promise<EndDisruption> {
  const { apiVersion, kind, metadata } = installation.getManifest(secret);
  const manifest = { apiVersion, kind, metadata, data: { password: btoa(password) } };
  async function write(): Promise<boolean> {
    await installation.cluster.send('PATCH', `${getApiPath(manifest)}?fieldManager=rotation&force=true`, manifest);
    return true;
  }
  await write();
  await disruptPod(installation, { ...rest, type: 'exec' });
  return write;
}

async function startJob(
  { cluster }: Installation,
  workload: Manifest,
  script: string,
  name = defaultJobName,
): Promise<EndDisruption> {
  const copy = (field: string) => getField(workload, [...getContainerPath(workload), field]) ?? null;
  const container = {
    name: name.replace(/.*-/, ''),
    image: copy('image'),
    env: copy('env'),
    command: ['sh', '-c', script],
  };
  const job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, namespace: workload.metadata.namespace ?? '' },
    spec: { template: { spec: { restartPolicy: 'Never', terminationGracePeriodSeconds: 1, containers: [container] } } },
  };
  await applyManifest(cluster, job);
  const path = `${getApiPath(job)}?propagationPolicy=Background`;
  return async () => {
    const live = await cluster.send('GET', getApiPath(job)).catch(ignoreNotFound);
    await cluster.send('DELETE', path).catch(ignoreNotFound);
    return live !== undefined && !JSON.parse(live).spec.suspend;
  };
}

/** Runs a script of a case as an administrator. Throws if it fails. */
export async function runScript(installation: Installation, script: string): Promise<void> {
  const { exitCode, output } = await runInShell(installation.localize(script), installation.cluster.kubeconfig);
  if (exitCode !== 0) throw new Error(`A script of the case failed: ${output.slice(-500)}`);
}

/** Starts a disruption. It ends with the installation at the latest. */
export async function startDisruption(installation: Installation, disruption: Disruption): Promise<EndDisruption> {
  const { partner, traffic, cleanups } = installation;
  switch (disruption.type) {
    case 'job':
      return startJob(installation, installation.getManifest(disruption.object), disruption.command, disruption.name);
    case 'rotate-secret':
      return rotateSecret(installation, disruption);
    case 'script':
      await runScript(installation, disruption.command);
      return () => runScript(installation, disruption.undoCommand).then(() => true);
    case 'partner':
      partner?.setFailure(disruption.failure);
      return async () => {
        partner?.setFailure(undefined);
        return true;
      };
    case 'load': {
      const send = () => traffic.send(disruption.url).catch(() => undefined);
      const timer = cleanups.use(setInterval(send, 1000 / disruption.perSecond));
      return async () => {
        clearInterval(timer);
        return true;
      };
    }
    default:
      return disruptPod(installation, disruption);
  }
}
