import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { assetPaths } from '../../../../lib/paths.ts';
import { type ControlPlane, startControlPlane, stopControlPlane } from '../../../../tools/k8s/kube.ts';
import { startOpenSearch } from '../../../../tools/opensearch/server.ts';
import { createInvoker } from '../../../../tools/stack/demo/invoke.ts';
import { bootstrap, deploy, type Emulator, getMiniStackContext } from '../../../../tools/stack/deploy.ts';
import { account, region, startMiniStack } from '../../../../tools/stack/up.ts';
import { ensureMiniStackVenv } from '../../../../tools/stack/venv.ts';
import { simulatorAnnotationPrefix } from '../../../support/cluster/faults.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { writeFastConfig } from '../../../support/process/fast-config.ts';
import { type Issuer, startIssuer } from './issuer.ts';
import { llmFaultLogs, sitePrefix } from './llm-faults.ts';
import { answerModelRequest } from './models.ts';

export interface Timing {
  readonly label: string;
  readonly ms: number;
}

/** Appends a duration to a file, because tests and global setup run in different processes. */
export const recordTiming = (file: string, label: string, ms: number): void =>
  appendFileSync(file, `${JSON.stringify({ label, ms } satisfies Timing)}\n`);

export const readTimings = (file: string): Timing[] =>
  readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as Timing);

/** Connection details of the deployed stack. Must be serializable, because tests run in other processes. */
export interface DeploymentInfo {
  readonly endpoint: string;
  readonly outputs: Readonly<Record<string, string>>;
  readonly controlPlane: Pick<ControlPlane, 'dir' | 'kubeconfigs'>;
  readonly issuer: Issuer;
  /** The file that `recordTiming` appends to. */
  readonly timings: string;
  readonly emulator: Emulator;
  /** The CDK context of the deployment. */
  readonly context: Readonly<Record<string, string>>;
}
export interface RunningDeployment {
  readonly deployed: DeploymentInfo;
  /** Returns the tail of the emulator's log, including function output. */
  log(): string;
  close(): Promise<void>;
}

/** Longer search deadlines, so that a slow machine does not lose citations. */
function lengthenDeadlines(defaults: string) {
  const { profiles } = JSON.parse(readFileSync(join(defaults, 'knowledge.json'), 'utf8'));
  const entries = Object.entries<object>(profiles).map(([name, profile]) => [name, { ...profile, timeoutSeconds: 30 }]);
  return { profiles: Object.fromEntries(entries) };
}

/** The log of a pod that has lost its database. Like most drivers, it names only an IP address. */
const databaseLog = ['starting', 'FATAL dial tcp 10.0.4.9:5432: connect: connection refused'];

export const emailFrom = 'mendgate@example.com';

/** Writes the default configuration. It hides the simulator's annotations, which would reveal the fault. */
function writeTestConfig(config: Parameters<typeof writeFastConfig>[0] = {}): string {
  const defaults = join(assetPaths.root, 'layers', 'default-config');
  const diagnosis = { ignoredAnnotations: [simulatorAnnotationPrefix, 'kwok.x-k8s.io/'] };
  return writeFastConfig({ ...config, knowledge: lengthenDeadlines(defaults), diagnosis }, defaults);
}

/** Starts the emulator and the servers that the functions use, then deploys the stack. Cleans up on failure. */
export async function startDeployment(
  config: Parameters<typeof writeFastConfig>[0] = {},
  overrides: Record<string, string> = {},
): Promise<RunningDeployment> {
  const cleanups: (() => Promise<void>)[] = [];
  const close = async (): Promise<void> => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup().catch((error) => console.error(error));
  };
  try {
    const folder = mkdtempSync(join(tmpdir(), 'mendgate-deployed-'));
    cleanups.push(async () => rmSync(folder, { recursive: true, force: true }));
    const timings = join(folder, 'timings');
    const startTime = performance.now();
    ensureMiniStackVenv();
    recordTiming(timings, 'venv', performance.now() - startTime);
    const issuerServer = await startIssuer();
    cleanups.push(issuerServer.close);
    const controlPlane = await startControlPlane({ nodes: 3, extraLogs: { ...llmFaultLogs, database: databaseLog } });
    cleanups.push(async () => void (await stopControlPlane({ dir: controlPlane.dir })));
    recordTiming(timings, 'control plane', controlPlane.readyMs);
    const opensearch = await startOpenSearch();
    cleanups.push(opensearch.close);
    const models = await startScriptedServer(answerModelRequest);
    cleanups.push(models.close);
    const stack = await startMiniStack({ opensearch: opensearch.url, models: `${models.url}/v1` });
    cleanups.push(() => stack.close());
    recordTiming(timings, 'MiniStack up', stack.readyMs);
    const defaultConfig = writeTestConfig(config);
    cleanups.push(async () => rmSync(defaultConfig, { recursive: true, force: true }));
    const { issuer } = issuerServer;
    const context = {
      ...getMiniStackContext(stack),
      ...buildContext(controlPlane, issuer),
      defaultConfig,
      ...overrides,
    };
    await bootstrap(stack);
    const deployStart = performance.now();
    const outputs = await deploy(stack, context);
    recordTiming(timings, 'cdk deploy', performance.now() - deployStart);
    // The first sweep sets up the table, and its schedule would make the tests wait for up to a minute.
    await createInvoker(stack, overrides.stack ?? 'mendgate')('sweeper', {});
    const { dir, kubeconfigs } = controlPlane;
    const { endpoint } = stack;
    const log = () => readFileSync(join(stack.dir, 'ministack.log'), 'utf8').split('\n').slice(-150).join('\n');
    return {
      deployed: {
        endpoint,
        outputs,
        controlPlane: { dir, kubeconfigs },
        issuer,
        timings,
        emulator: { dir: stack.dir, endpoint },
        context,
      },
      log,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Uses only documented context keys. */
function buildContext(controlPlane: ControlPlane, issuer: Issuer): Record<string, string> {
  const identities = { reader: 'reader', dryRun: 'dry-run', executor: 'executor' };
  return {
    clusters: JSON.stringify([
      { kind: 'kubeconfig', id: 'prod', path: controlPlane.kubeconfigs.mendgate, ...identities },
    ]),
    awsRegions: JSON.stringify([region]),
    awsActions: JSON.stringify({ 'ecs.scale': [`arn:aws:ecs:${region}:${account}:service/${sitePrefix}*`] }),
    issuer: issuer.url,
    audience: issuer.audience,
    emailFrom,
  };
}
