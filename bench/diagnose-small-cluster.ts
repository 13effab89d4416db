import { Diagnosis } from '../src/contracts/diagnosis/diagnosis.ts';
import { diagnoseOffline } from '../src/runtime/local/offline-diagnosis.ts';
import { type ControlPlane, pollUntil } from '../tools/k8s/kube.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { spawnNode, waitForExit } from './support/process.ts';
import { listedKinds, measureRawLists } from './support/raw-lists.ts';
import { launcher } from './support/server.ts';
import { brokenDeployments, deployments, namespace, replicas, withSmallCluster } from './support/small-cluster.ts';

const runs = 7;

/** Measures diagnosis of 200 pods, in process and through the CLI. */
export const benchmarkSmallCluster = async (): Promise<Measurement[]> => {
  const load = await sampleSystemLoad();
  return withSmallCluster((controlPlane) => measure(controlPlane, load));
};

async function measure({ kubeconfigs }: ControlPlane, load: Measurement['load']): Promise<Measurement[]> {
  const source = { kubeconfig: kubeconfigs.mendgate, context: 'reader' };
  const values: number[] = [];
  const baseline: number[] = [];
  const cliTimes: number[] = [];
  let bytes = 0;
  // Events and revisions lag behind pod status, so wait for the cluster to stabilize.
  const hasAllFindings = async () => {
    const { diagnosis } = await diagnoseOffline(source, { namespace }, { plans: false });
    return diagnosis.findings.length === brokenDeployments.length;
  };
  await pollUntil('all faults can be diagnosed', hasAllFindings, { timeoutMs: 60_000 });
  // The first run is a warm-up.
  for (let run = 0; run <= runs; run += 1) {
    const raw = await measureRawLists(kubeconfigs.reader, namespace);
    const startTime = performance.now();
    const { diagnosis } = await diagnoseOffline(source, { namespace }, { plans: false });
    const ms = performance.now() - startTime;
    assertExpectedFindings(diagnosis);
    const cliMs = await measureCli(source);
    bytes = raw.bytes;
    if (run === 0) continue;
    baseline.push(raw.ms);
    values.push(ms);
    cliTimes.push(cliMs);
  }
  const raw = { description: 'raw list requests, one connection', values: baseline };
  const notes = [
    `${deployments * replicas} pods, ${brokenDeployments.length} of ${deployments} Deployments broken; ${listedKinds.length} lists, ${(bytes / 1e6).toFixed(1)} MB`,
  ];
  return [
    createMeasurement({
      id: 'diagnose',
      description: 'diagnose 200 pods: collect and analyze',
      unit: 'ms',
      values,
      baseline: raw,
      load,
      notes,
    }),
    createMeasurement({
      id: 'diagnose-command',
      description: '`mendgate diagnose`, whole process',
      unit: 'ms',
      values: cliTimes,
      baseline: raw,
      load,
    }),
  ];
}

async function measureCli({ kubeconfig, context }: { kubeconfig: string; context: string }): Promise<number> {
  const args = ['diagnose', '--kubeconfig', kubeconfig, '--context', context, '-n', namespace, '--format', 'json'];
  const child = spawnNode([launcher, ...args]);
  const { code, wallMs } = await waitForExit(child, 60_000);
  // Exit code 1 means that there are findings.
  if (code !== 1) throw new Error(`mendgate diagnose exited with code ${code}: ${child.output().stderr.slice(-1000)}`);
  assertExpectedFindings(Diagnosis.parse(JSON.parse(child.output().stdout)));
  return wallMs;
}

/** Rejects a run whose findings are incomplete, because its timing would be misleading. */
function assertExpectedFindings({ findings, evidenceGaps }: Diagnosis): void {
  const found = findings.map(({ object }) => object.name).sort();
  if (found.join() !== [...brokenDeployments].sort().join())
    throw new Error(
      `diagnosed ${found.join(', ') || 'nothing'} instead of ${brokenDeployments.join(', ')}; ${JSON.stringify(evidenceGaps)}`,
    );
}
