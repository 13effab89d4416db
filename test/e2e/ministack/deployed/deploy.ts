import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { assetPaths } from '../../../../lib/paths.ts';
import { type ControlPlane, startControlPlane, stopControlPlane } from '../../../../tools/k8s/kube.ts';
import { startOpenSearch } from '../../../../tools/opensearch/server.ts';
import { createInvoker } from '../../../../tools/stack/demo/invoke.ts';
import { bootstrap, deploy, type Emulator, getMiniStackContext } from '../../../../tools/stack/deploy.ts';
import { demoFunction } from '../../../../tools/stack/outages/outage.ts';
import { account, region, startMiniStack } from '../../../../tools/stack/up.ts';
import { ensureMiniStackVenv } from '../../../../tools/stack/venv.ts';
import { simulatorAnnotationPrefix } from '../../../support/cluster/faults.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { writeFastConfig } from '../../../support/process/fast-config.ts';
import { clusterName, createEksCluster, getTokenWebhook } from './eks-cluster.ts';
import { type Issuer, startIssuer } from './issuer.ts';
import { llmFaultLogs, sitePrefix } from './llm-faults.ts';
import { answerModelRequest } from './models.ts';
import { crashMessage, workload } from './runbook-fault.ts';

/** Connection details of the deployed stack. Must be serializable, because tests run in other processes. */
export interface DeploymentInfo {
  readonly endpoint: string;
  readonly outputs: Readonly<Record<string, string>>;
  readonly controlPlane: Pick<ControlPlane, 'dir' | 'kubeconfigs'>;
  readonly issuer: Issuer;
  readonly emulator: Emulator;
  /** The CDK context of the deployment. */
  readonly context: Readonly<Record<string, string>>;
}
export interface RunningDeployment {
  readonly deployed: DeploymentInfo;
  /** How long each part took to start, in milliseconds. */
  readonly timings: Readonly<Record<string, number>>;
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
    const timings: Record<string, number> = {};
    const startTime = performance.now();
    ensureMiniStackVenv();
    timings.venv = performance.now() - startTime;
    const issuerServer = await startIssuer();
    cleanups.push(issuerServer.close);
    const opensearch = await startOpenSearch();
    cleanups.push(opensearch.close);
    const models = await startScriptedServer(answerModelRequest);
    cleanups.push(models.close);
    const stack = await startMiniStack({ opensearch: opensearch.url, models: `${models.url}/v1`, enforceIam: true });
    cleanups.push(() => stack.close());
    timings['MiniStack up'] = stack.readyMs;
    const controlPlane = await startControlPlane({
      nodes: 3,
      extraLogs: { ...llmFaultLogs, database: databaseLog, [workload]: ['starting', `FATAL ${crashMessage}`] },
      tokenWebhook: getTokenWebhook(stack),
    });
    cleanups.push(async () => void (await stopControlPlane({ dir: controlPlane.dir })));
    timings['control plane'] = controlPlane.readyMs;
    await createEksCluster(stack, controlPlane);
    const defaultConfig = writeTestConfig(config);
    cleanups.push(async () => rmSync(defaultConfig, { recursive: true, force: true }));
    const { issuer } = issuerServer;
    const context = {
      ...getMiniStackContext(stack),
      ...buildContext(issuer),
      defaultConfig,
      ...overrides,
    };
    await bootstrap(stack);
    const deployStart = performance.now();
    const outputs = await deploy(stack, context);
    timings['cdk deploy'] = performance.now() - deployStart;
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
        emulator: { dir: stack.dir, endpoint },
        context,
      },
      timings,
      log,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Uses only documented context keys. */
function buildContext(issuer: Issuer): Record<string, string> {
  return {
    // The default source of evidence is CloudWatch, and the emulator cannot run its SEARCH expressions.
    clusters: JSON.stringify([{ kind: 'eks', id: clusterName, evidence: [] }]),
    awsRegions: JSON.stringify([region]),
    awsActions: JSON.stringify({
      'ecs.scale': [`arn:aws:ecs:${region}:${account}:service/${sitePrefix}*`],
      'lambda.set-configuration': [`arn:aws:lambda:${region}:${account}:function:${demoFunction}*`],
    }),
    issuer: issuer.url,
    audience: issuer.audience,
    emailFrom,
  };
}
