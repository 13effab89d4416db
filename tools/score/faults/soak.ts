// Lets Mendgate's own detection watch healthy applications with noisy logs.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import * as z from 'zod';
import { allApplications } from './applications/registry.ts';
import { applyManifest } from './cluster.ts';
import { isBad, selectSamples } from './health.ts';
import { Installation } from './installation.ts';
import { listRoutineChanges } from './operators/harmless.ts';
import { releaseNoisyLogs } from './operators/releases.ts';
import { createRandom } from './random.ts';
import { startMendgate } from './responders/mendgate-server.ts';
import type { Testbed } from './testbed.ts';

/** The result of a soak. */
export const Soak = z.strictObject({
  minutes: z.number(),
  /** The incidents that were opened for the healthy applications. */
  incidents: z.array(z.string()),
  /** Whether a Job that fails on purpose opened one, which shows that detection ran. */
  detectedControl: z.boolean(),
  /** The share of samples with a failed check or a rollout in progress. */
  badShare: z.number(),
});
export type Soak = z.infer<typeof Soak>;

const releaseIntervalMs = 300_000;
const control = 'soak-control';
const failingJob = {
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'control', namespace: control },
  spec: {
    backoffLimit: 0,
    template: {
      spec: { restartPolicy: 'Never', containers: [{ name: 'false', image: 'busybox:1.35', command: ['false'] }] },
    },
  },
};

/** Runs a soak with a server of its own, which sees only these namespaces, so that trials can run meanwhile. */
export async function runSoak(testbed: Testbed, seed: string, minutes: number): Promise<Soak> {
  await using cleanups = new AsyncDisposableStack();
  const random = createRandom(`${seed} soak`);
  const installations = allApplications.map((item) => cleanups.use(new Installation(testbed, item, 'apply')));
  for (const installation of installations) {
    await installation.release([releaseNoisyLogs(installation.application, random)]);
    if (!(await installation.waitUntilHealthy(300_000)))
      throw new Error(`${installation.application.name} did not start for the soak.`);
  }
  const namespaces = installations.flatMap((installation) => installation.namespaces);
  await applyManifest(testbed.cluster, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: control } });
  const directory = join(testbed.directory, 'soak');
  mkdirSync(directory);
  const { kubeconfig } = testbed.cluster;
  const server = cleanups.use(
    await startMendgate(directory, kubeconfig, false, true, { watched: [...namespaces, control] }),
  );
  await applyManifest(testbed.cluster, failingJob);

  const start = Date.now();
  const end = start + minutes * 60_000;
  while (Date.now() < end) {
    const installation = random.pick(installations);
    // A new image would end the noise.
    await installation.release([
      random.pick(listRoutineChanges(installation.application).filter(({ build }) => !build)),
    ]);
    await setTimeout(Math.min(releaseIntervalMs, Math.max(0, end - Date.now())));
  }
  const samples = installations.flatMap((installation) => selectSamples(installation.samples, start));
  const incidents = await server.listIncidents(namespaces);
  return {
    minutes,
    incidents: incidents.map(({ incident }) => `${incident.namespace}: ${incident.title}`),
    detectedControl: (await server.listIncidents([control])).length > 0,
    badShare: samples.filter(isBad).length / samples.length,
  };
}

/** Formats the result of a soak as Markdown. */
export function formatSoak({ minutes, incidents, detectedControl, badShare }: Soak): string {
  return [
    `Detection opened ${incidents.length} incidents in ${minutes} minutes on healthy, noisy applications.`,
    `${(badShare * 100).toFixed(1)} % of their samples were bad.`,
    detectedControl ? 'It found the control.' : 'Invalid: it did not find the Job that fails on purpose.',
    ...incidents.map((incident) => `\n- ${incident}`),
  ].join(' ');
}
