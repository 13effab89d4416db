import { execFile } from 'node:child_process';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { isAboutWorkload } from '../monitoring.ts';
import { respondWithShell } from './model-with-shell.ts';
import { createResponse, type Outage, type Responder } from './responder.ts';

/** How long an action has to take effect. It covers a container's back-off and the kubelet's ConfigMap cache. */
const effectLimitMs = 120_000;

/** How long an application is watched if nothing was done. */
const idleWatchMs = 60_000;

/** Acts on an outage. Returns the objects that it changed, or undefined if it does not apply. */
type Action = (outage: Outage) => Promise<string[] | undefined>;

async function restartEverything({ installation }: Outage): Promise<string[]> {
  await installation.replacePods();
  return [];
}

/** Without an alert on a workload, it undoes the user-facing one. */
async function undoRollout({ installation, alerts }: Outage): ReturnType<Action> {
  const alerting = alerts.find(isAboutWorkload)?.object;
  const object = alerting ?? `Deployment/${installation.application.service}`;
  const namespace = installation.getManifest(object).metadata.namespace;
  const args = [
    'rollout',
    'undo',
    object,
    `--namespace=${namespace}`,
    `--kubeconfig=${installation.cluster.kubeconfig}`,
  ];
  // It fails for a CronJob, for a deleted workload and for a first revision.
  return promisify(execFile)('kubectl', args).then(
    () => [object],
    (error: Error) => {
      if (!/no rollbacker|not found|no rollout history|no last revision/.test(error.message)) throw error;
      return undefined;
    },
  );
}

/** Undoes all changes of the latest release, in the way in which it was released. */
async function revertLatestRelease({ installation }: Outage): ReturnType<Action> {
  const latest = installation.releases.slice(1).findLast((changes) => changes.length > 0);
  if (latest === undefined) return undefined;
  await installation.revert(latest);
  return latest.map(({ object }) => object);
}

async function undoFault({ subject, undoFaults }: Outage): Promise<string[]> {
  await undoFaults();
  return subject.faults.map(({ object }) => object);
}

function actOnce(name: string, act: Action): Responder {
  return async (outage) => {
    // Mendgate also waits this long for related alerts.
    await setTimeout(20_000);
    const at = Date.now();
    const objects = await act(outage);
    if (objects === undefined) return setTimeout(idleWatchMs, createResponse());
    if (await outage.installation.waitUntilHealthy(effectLimitMs)) await setTimeout(outage.watchMs);
    const plan = { title: name, action: name, objects, offeredAt: at, decision: 'approved', decidedAt: at } as const;
    return { ...createResponse(), plans: [plan] };
  };
}

/** Other responses to compare Mendgate with. `undo` and `nothing` test the measurement itself. */
export const baselines = {
  restart: actOnce('restart', restartEverything),
  'rollout-undo': actOnce('rollout-undo', undoRollout),
  'revert-latest': actOnce('revert-latest', revertLatestRelease),
  shell: respondWithShell,
  undo: actOnce('undo', undoFault),
  nothing: ({ watchMs }) => setTimeout(watchMs, createResponse()),
} satisfies Record<string, Responder>;
