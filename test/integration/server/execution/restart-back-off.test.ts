// @module-tag slow
// A volume is full, and its container waits in a restart back-off while the volume is expanded.
import { applyPatch } from 'rfc6902';
import { expect, test } from 'vitest';
import { buildAppTemplate } from '../../../../src/adapters/demo/scenarios.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { asRecord } from '../../../../src/core/evidence/state/parse.ts';
import { loadStrategies } from '../../../../src/core/learning/memory.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { crashLoopStatus, running } from '../../../support/builders/objects.ts';
import { persistentVolumeClaim } from '../../../support/builders/storage.ts';
import { startRunbookServer } from '../../../support/server/executions.ts';
import { findEndedIncident } from '../../../support/server/test-server.ts';

const template = buildAppTemplate('cart', { volumeMounts: [{ name: 'data', mountPath: '/data' }] });
template.spec.volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
const workload = { name: 'cart', replicas: 1, revisions: [{ secondsAgo: 86_400, template }], requirements: {} };

/** Approves the expansion. The container starts again after `backOffSeconds`, and a new pod starts at once. */
async function expandVolume(backOffSeconds: number, { crashesAgain = false, unreadableSeconds = 0 } = {}) {
  let readableAt: string | undefined;
  let claim = persistentVolumeClaim('data', { storageClassName: 'standard' }, 'Bound', { resourceVersion: '1' });
  claim.status = { phase: 'Bound', capacity: { storage: '10Gi' } };
  const server = await startRunbookServer({
    scenario: { namespace: 'shop', workloads: [workload] },
    config(config) {
      config.workflow.approvals = { low: 1, medium: 1, high: 1, critical: 1 };
      return config;
    },
    wrapPorts: (ports) => ({
      ...ports,
      clusters: { open: async (...args) => addVolume(await ports.clusters.open(...args)) },
    }),
  });
  const crashedAt = server.now();
  const startsAt = addSeconds(crashedAt, backOffSeconds);
  const podName = (await server.demo.cluster('reader').list('Pod', 'shop'))[0]?.metadata.name;
  const hasStarted = () => server.now() >= startsAt;
  const isDown = () => (crashesAgain || !hasStarted()) && server.appliedCount() === 0;

  function withStatus(object: KubeObject): KubeObject {
    const status = asRecord(object.status);
    if (isDown() && ['Deployment', 'ReplicaSet'].includes(object.kind))
      return { ...object, status: { ...status, readyReplicas: 0, availableReplicas: 0 } };
    if (object.metadata.name !== podName) return object;
    const exitAt = crashesAgain && hasStarted() ? startsAt : crashedAt;
    const lastState = {
      terminated: { exitCode: 1, reason: 'Error', startedAt: addSeconds(exitAt, -2), finishedAt: exitAt },
    };
    const restartCount = hasStarted() ? 8 : 7;
    const isReady = hasStarted() && !crashesAgain;
    const container = isReady
      ? running('app', { restartCount, lastState, state: { running: { startedAt: startsAt } } })
      : crashLoopStatus('app', 1, 'Error', restartCount, { lastState });
    const lastTransitionTime = isReady ? startsAt : addSeconds(crashedAt, -900);
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime }];
    return { ...object, status: { ...status, conditions, containerStatuses: [container] } };
  }

  function addVolume(cluster: Cluster): Cluster {
    return {
      ...cluster,
      async list(kind, namespace) {
        if (server.appliedCount() > 0) readableAt ??= addSeconds(server.now(), unreadableSeconds);
        if (readableAt && server.now() < readableAt) throw new MendgateError('Forbidden', 'no access', 'Allow it.');
        return kind === claim.kind ? [claim] : (await cluster.list(kind, namespace)).map(withStatus);
      },
      async get(ref) {
        const object = ref.kind === claim.kind ? claim : await cluster.get(ref);
        return object && withStatus(object);
      },
      async logs(query) {
        const hasError = query.pod === podName && (query.previous || isDown());
        return hasError
          ? 'FATAL could not write to file "/data/journal": No space left on device\n'
          : cluster.logs(query);
      },
      async patch(ref, ops, options) {
        if (ref.kind !== claim.kind) return cluster.patch(ref, ops, options);
        const object = structuredClone(claim);
        applyPatch(object, [...ops]);
        const capacity = asRecord(asRecord(object.spec).resources).requests;
        if (!options.dryRun) claim = { ...object, status: { phase: 'Bound', capacity } };
        return { object, warnings: [] };
      },
    };
  }

  await server.alert('KubePodCrashLooping', { namespace: 'shop', deployment: 'cart' });
  await server.answer(await server.nextRequest());
  const { id } = await server.incident();
  async function finish() {
    await server.until('the end of the incident', () => findEndedIncident(server));
    const details = IncidentDetails.parse(await server.call('GET', `incidents/${id}`));
    // A fix that is still failing is followed by another plan, which nobody approves.
    return {
      ...details,
      remediations: details.remediations.filter(({ outcome }) => outcome !== 'expired'),
      episodes: details.episodes?.filter(({ outcome }) => outcome !== 'not_run'),
    };
  }
  async function replacePod() {
    const target = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
    const steps = [{ name: 'Delete', uses: 'pod.delete', target, with: { pods: [podName] } }];
    await server.activate(JSON.stringify({ name: 'replace', title: 'Replace the pod', steps }));
    server.advance(1);
    await server.call('POST', 'executions', { runbook: 'replace', incident: id });
    await server.answer(await server.nextRequest());
    return finish();
  }
  return { server, startsAt, finish, replacePod };
}

test('a fix is not judged before the container has started with it', async () => {
  const { server, startsAt, finish } = await expandVolume(300);
  const { incident, episodes } = await finish();
  const verdicts = (await server.log(incident.id)).filter(({ event }) => event === 'verification_completed');
  expect(verdicts, incident.reason).toMatchObject([{ detail: { verdict: 'looks_healthy' } }]);
  expect(verdicts.filter(({ at }) => at < startsAt)).toEqual([]);
  expect(episodes).toMatchObject([{ strategy: 'pvc.expand', outcome: 'mitigated' }]);
});

test('a fix that takes effect only with a second plan shares the credit, once', async () => {
  const { server, finish, replacePod } = await expandVolume(86_400);
  expect((await finish()).episodes).toMatchObject([{ outcome: 'unknown' }]);
  const { incident, overview, remediations, episodes = [] } = await replacePod();
  expect(incident.status, incident.reason).toBe('looks_healthy');
  expect(remediations).toMatchObject([{ outcome: 'looks_healthy' }, { outcome: 'looks_healthy' }]);
  expect(overview.done[0]).toContain('together with a later fix');
  server.advance(600);
  await server.drain();
  const strategies = await loadStrategies(server.ports.store, episodes[0] ?? expect.unreachable());
  expect(strategies.find(({ name }) => name === 'pvc.expand')?.counts).toMatchObject({
    attempts: 1,
    mitigations: 1,
    failures: 0,
  });
});

test('a late recovery is reported for both fixes, and counted for neither', async () => {
  const { server, finish, replacePod } = await expandVolume(86_400, { unreadableSeconds: 200 });
  await finish();
  expect((await replacePod()).remediations).toMatchObject([{ outcome: 'kept' }, { outcome: 'unverified' }]);
  await server.until('the recovery', async () => (await server.incident()).status === 'looks_healthy' || undefined);
  const { remediations, episodes = [] } = await finish();
  expect(remediations).toMatchObject([{ outcome: 'looks_healthy' }, { outcome: 'looks_healthy' }]);
  expect(episodes.filter(({ outcome }) => outcome !== 'unknown')).toEqual([]);
});

test('a fix with which the container crashed again gets no credit', async () => {
  const { finish, replacePod } = await expandVolume(200, { crashesAgain: true });
  await finish();
  const { incident, episodes = [] } = await replacePod();
  expect(incident.status, incident.reason).toBe('looks_healthy');
  expect(episodes[0]).toMatchObject({ strategy: 'pvc.expand', outcome: 'failure' });
});
