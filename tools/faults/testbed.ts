import { pushApplicationImages } from './applications/images.ts';
import { getApplication } from './applications/registry.ts';
import type { Case } from './case.ts';
import { connectToNode } from './cluster.ts';

import { Installation, type Platform } from './installation.ts';
import { startMonitoring } from './monitoring.ts';
import { startReference } from './reference.ts';
import type { MendgateServer } from './responders/mendgate-server.ts';
import type { Responder } from './responders/responder.ts';
import { runTrial, type Trial } from './trial.ts';

/** A node with the applications' images and monitoring. */
export interface Testbed extends Platform, AsyncDisposable {
  /** Whether the machine has failed to keep up since this time. */
  wasOverloadedSince(start: number): boolean;
  /** Runs a case on a new installation, and watches it for `watchMs` after the last verdict. */
  run(subject: Case, respond: Responder, watchMs: number): Promise<Trial>;
}

/**
 * Prepares the node of `kubeconfig`.
 *
 * @param directory - For the data and logs of Prometheus and Alertmanager.
 * @param server - Also receives the alerts. A fault waits until it has recorded the healthy application.
 */
export async function startTestbed(
  kubeconfig: string,
  directory: string,
  server?: Pick<MendgateServer, 'webhook' | 'waitUntilRecorded'>,
): Promise<Testbed> {
  await using cleanups = new AsyncDisposableStack();
  const cluster = cleanups.use(await connectToNode(kubeconfig));
  const platform = { cluster, pushProgram: await pushApplicationImages() };

  const monitoring = cleanups.use(await startMonitoring(directory, server?.webhook));
  const { wasOverloadedSince } = cleanups.use(await startReference(platform));
  const running = cleanups.move();
  return {
    ...platform,
    wasOverloadedSince,
    async run(subject, respond, watchMs) {
      await using installation = new Installation(platform, getApplication(subject.application));
      return await runTrial(installation, subject, {
        monitoring,
        respond,
        watchMs,
        wasOverloadedSince,
        waitUntilRecorded: server?.waitUntilRecorded,
      });
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
