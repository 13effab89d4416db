import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Diagnosis } from '../src/contracts/diagnosis/diagnosis.ts';
import { diagnose } from '../src/core/diagnosis/diagnose.ts';
import { collectOfflineState, diagnoseOffline, takeSnapshot } from '../src/runtime/local/offline-diagnosis.ts';
import { type ControlPlane, createKubeClient, type KubeClient, pollUntil } from '../tools/k8s/kube.ts';
import { brokenDeployments, podCount, withLargeCluster } from './support/large-cluster.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { spawnNode, waitForExit, withTempDir } from './support/process.ts';
import { measureRawLists } from './support/raw-lists.ts';
import { launcher } from './support/server.ts';

/**
 * Returns a function that forces garbage collection here and in the API server. Otherwise garbage from one run can add
 * a second to the next.
 */
function createGcTrigger(admin: KubeClient): () => Promise<void> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  return async () => {
    collect();
    const { code } = await admin('GET', '/debug/pprof/heap?gc=1');
    if (code !== 200) throw new Error(`Failed to trigger garbage collection in the API server: status ${code}`);
  };
}

const runs = 9;

/** Measures diagnosis of 5,000 pods. Targets: 2.5 times the raw list time, and 450 MB. */
export const benchmarkLargeCluster = (): Promise<Measurement[]> => withLargeCluster(measure);

async function measure({ kubeconfigs }: ControlPlane): Promise<Measurement[]> {
  const source = { kubeconfig: kubeconfigs.mendgate, context: 'reader' };
  const collectGarbage = createGcTrigger(createKubeClient(kubeconfigs.admin));
  await pollUntil(
    'all faults can be diagnosed',
    async () => hasExpectedFindings((await runDiagnosis(source)).diagnosis),
    { timeoutMs: 120_000 },
  );
  const load = await sampleSystemLoad();
  const values = {
    total: [] as number[],
    process: [] as number[],
    memory: [] as number[],
    podsPerSecond: [] as number[],
  };
  const baseline: number[] = [];
  const snapshots: number[] = [];
  let bytes = 0;
  for (let run = 0; run < runs; run += 1) {
    await collectGarbage();
    const raw = await measureRawLists(kubeconfigs.reader);
    bytes = raw.bytes;
    baseline.push(raw.ms);
    await collectGarbage();
    const startTime = performance.now();
    const { diagnosis } = await runDiagnosis(source);
    values.total.push(performance.now() - startTime);
    if (!hasExpectedFindings(diagnosis))
      throw new Error(`Unexpected findings: ${listFindingNames(diagnosis).join(', ')}`);
    const cliResult = await measureCli(source);
    values.process.push(cliResult.wallMs);
    values.memory.push(cliResult.megabytes);
    snapshots.push(
      await withTempDir(async (folder) => {
        const snapshotStart = performance.now();
        await takeSnapshot(source, join(folder, 'snapshot'), undefined);
        return performance.now() - snapshotStart;
      }),
    );
  }
  const clusterState = await collectOfflineState(source, {});
  for (let run = 0; run <= runs; run += 1) {
    // Clone the state, because analysis results are memoized by object identity.
    const fresh = structuredClone(clusterState);
    const before = process.threadCpuUsage();
    diagnose(fresh, {});
    const { user, system } = process.threadCpuUsage(before);
    // Analysis does no I/O, and CPU time is more stable than wall-clock time.
    if (run > 0) values.podsPerSecond.push(podCount / ((user + system) / 1e6));
  }
  const raw = { description: 'raw list requests, one connection', values: baseline };
  const common = { load, baseline: raw };
  return [
    createMeasurement({
      ...common,
      id: 'diagnose-large',
      description: 'diagnose 5,000 pods: collect and analyze',
      unit: 'ms',
      values: values.total,
      target: { maxRatio: 2.5 },
      notes: [
        `found exactly the ${brokenDeployments.length} broken Deployments out of 500; ${(bytes / 1e6).toFixed(0)} MB listed`,
      ],
    }),
    createMeasurement({
      ...common,
      id: 'diagnose-large-command',
      description: '`mendgate diagnose`, whole process',
      unit: 'ms',
      values: values.process,
    }),
    createMeasurement({
      load,
      id: 'diagnose-large-memory',
      description: '`mendgate diagnose`, peak memory',
      unit: 'MB',
      values: values.memory,
      target: { max: 450 },
    }),
    createMeasurement({
      load,
      id: 'analyze-large',
      description: 'pods analyzed per CPU second',
      unit: 'per s',
      values: values.podsPerSecond,
    }),
    createMeasurement({
      ...common,
      id: 'snapshot-large',
      description: '`mendgate snapshot` of 5,000 pods',
      unit: 'ms',
      values: snapshots,
    }),
  ];
}

type ClusterSource = { kubeconfig: string; context: string };
const runDiagnosis = (source: ClusterSource) => diagnoseOffline(source, {}, { plans: false });
const listFindingNames = ({ findings }: Diagnosis): string[] =>
  findings.map(({ object }) => `${object.namespace ?? ''}/${object.name}`).sort();
const hasExpectedFindings = (diagnosis: Diagnosis): boolean =>
  listFindingNames(diagnosis).join() === [...brokenDeployments].sort().join();

async function measureCli({ kubeconfig, context }: ClusterSource): Promise<{ wallMs: number; megabytes: number }> {
  const args = ['diagnose', '--kubeconfig', kubeconfig, '--context', context, '--format', 'json', '--timing'];
  const child = spawnNode([launcher, ...args]);
  const { code, wallMs } = await waitForExit(child, 60_000);
  const { stderr } = child.output();
  const peakMemory = /(\d+) MB/.exec(stderr)?.[1];
  // Exit code 1 means that there are findings.
  if (code !== 1 || peakMemory === undefined)
    throw new Error(`mendgate diagnose exited with code ${code}: ${stderr.slice(-1000)}`);
  return { wallMs, megabytes: Number(peakMemory) };
}
