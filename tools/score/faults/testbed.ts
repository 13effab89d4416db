import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ArgoCd, startArgoCd } from '../../node/argo-cd.ts';
import { type Gitea, startGitea } from '../../node/gitea.ts';
import { pushApplicationImages } from './applications/images.ts';
import { getApplication } from './applications/registry.ts';
import type { Case } from './case.ts';
import { connectToNode } from './cluster.ts';
import { connectDatabase, createMonitoringUser } from './database-source.ts';
import type { DisturbanceSchedule } from './disturbances/schedule.ts';
import { Installation, type Platform } from './installation.ts';
import type { ModelRequest } from './model/proxy.ts';
import { type Monitoring, startMonitoring } from './monitoring.ts';
import { startReference } from './reference.ts';
import type { MendgateServer } from './responders/mendgate-server.ts';
import type { Responder } from './responders/responder.ts';
import { runTrial, type Trial } from './trial.ts';

/** A node with the applications' images and monitoring. */
export interface Testbed extends Platform, AsyncDisposable {
  monitoring: Monitoring;
  /** Whether the machine has failed to keep up since this time. */
  wasOverloadedSince(start: number): boolean;
  /** Runs a case on a new installation, and watches it for `watchMs` after the last verdict. */
  run(subject: Case, respond: Responder, watchMs: number, extras?: TrialExtras): Promise<Trial>;
}

/** What only some trials have. */
interface TrialExtras {
  schedule?: DisturbanceSchedule | undefined;
  /** Returns the requests to the model that are about these namespaces, as a list that grows. */
  trackRequests?: ((namespaces: readonly string[]) => readonly ModelRequest[]) | undefined;
}

async function startArgoCdInScratch(cleanups: AsyncDisposableStack): Promise<ArgoCd> {
  // Argo CD needs a short path.
  const scratch = mkdtempSync(join(tmpdir(), 'mendgate-argo-'));
  cleanups.defer(() => rmSync(scratch, { recursive: true, maxRetries: 3 }));
  return cleanups.use(await startArgoCd(scratch));
}

/**
 * Prepares the node of `kubeconfig`.
 *
 * @param directory - For the data and logs of Prometheus, Alertmanager and Gitea.
 * @param server - Also receives the alerts. A fault waits until it has recorded the healthy application.
 */
export async function startTestbed(
  kubeconfig: string,
  directory: string,
  server?: Pick<
    MendgateServer,
    'api' | 'setDatabase' | 'webhook' | 'waitUntilRecorded' | 'connectRepository' | 'grantKinds'
  >,
): Promise<Testbed> {
  await using cleanups = new AsyncDisposableStack();
  const cluster = cleanups.use(await connectToNode(kubeconfig));
  const gitOpsServers = cleanups.use(new AsyncDisposableStack());
  let gitea: Promise<Gitea> | undefined;
  let argo: Promise<ArgoCd> | undefined;
  const platform: Platform = {
    cluster,
    directory,
    pushProgram: await pushApplicationImages(),
    connectRepository: server?.connectRepository,
    getGitea: () => (gitea ??= startGitea(join(directory, 'gitea')).then((started) => gitOpsServers.use(started))),
    getArgoCd: () => (argo ??= startArgoCdInScratch(gitOpsServers)),
  };

  const monitoring = cleanups.use(await startMonitoring(directory, kubeconfig, server?.webhook));
  const { wasOverloadedSince } = cleanups.use(await startReference(platform));
  const running = cleanups.move();
  return {
    ...platform,
    monitoring,
    wasOverloadedSince,
    async run(subject, respond, watchMs, { schedule, trackRequests } = {}) {
      await using installation = new Installation(
        platform,
        getApplication(subject.application),
        subject.delivery,
        subject.namespaces,
      );
      const requests = trackRequests?.(installation.namespaces);
      const trial = await runTrial(installation, subject, {
        monitoring,
        respond,
        watchMs,
        schedule,
        wasOverloadedSince,
        waitUntilRecorded: server?.waitUntilRecorded,
        grantKinds: server?.grantKinds,
        connectDatabase: server ? (item) => connectDatabase(server, item) : createMonitoringUser,
      });
      return { ...trial, ...(requests && { modelRequests: [...requests] }) };
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
