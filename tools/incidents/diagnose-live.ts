import { createKubernetesClusters } from '../../src/adapters/kubernetes/clusters.ts';
import { toInstant } from '../../src/contracts/common/time.ts';
import type { Diagnosis } from '../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../src/contracts/kubernetes/core.ts';
import { collectClusterState } from '../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../src/core/diagnosis/diagnose.ts';
import type { Cluster } from '../../src/core/ports.ts';
import { belongsToInstance } from './recorder/dump.ts';
import type { RecordingEnvironment } from './recorder/environment.ts';
import type { FaultedInstance } from './recorder/inject-fault.ts';
import { stripInstanceSuffix } from './recorder/instance.ts';
import { applyProgressDeadline, backdateOffsetMs, createTimeMapper, rewriteTimestamps } from './recorder/timeline.ts';
import type { Scenario } from './scenario.ts';

const settings = {
  ignoredAnnotations: ['fault.sim/', 'kwok.x-k8s.io/'],
  logLines: 200,
  maxFollowUpQueries: 200,
  maxRounds: 3,
};

/**
 * Diagnoses an instance on the running control plane with read-only permissions. All data comes from the API server,
 * except that timestamps are shifted and logs come from the scenario.
 */
export async function diagnoseInstance(
  environment: RecordingEnvironment,
  scenario: Scenario,
  faulted: FaultedInstance,
): Promise<Diagnosis> {
  const clusters = createKubernetesClusters([
    { kind: 'kubeconfig', id: 'live', path: environment.controlPlane.kubeconfigs.mendgate, reader: 'reader' },
  ]);
  const reader = await clusters.open('live', 'reader');
  const observedAt = Date.now();
  // Use the application's fixed observation time, which the scenario's log lines assume.
  const at = Date.parse(environment.application.at);
  const time = createTimeMapper({ ...faulted, observedAt, at, minutes: scenario.minutes ?? 18 });
  // Heartbeats get a constant offset. The scenario timeline would make them look like days of clock skew.
  const mapHeartbeatTime = (real: number): number => at - (observedAt - real);
  const shiftTimestamps = (object: KubeObject, text: string): string =>
    rewriteTimestamps(text, object.kind === 'Lease' ? mapHeartbeatTime : time);
  // Strip the instance suffix because analyzers identify add-ons by namespace.
  const normalize = (object: KubeObject): KubeObject =>
    applyProgressDeadline(
      JSON.parse(shiftTimestamps(object, stripInstanceSuffix(JSON.stringify(object)))) as KubeObject,
      at,
    );
  const { suffix, namespace: addSuffix } = faulted.instance;
  const cluster: Cluster = {
    ...reader,
    list: async (kind, namespace) =>
      (await reader.list(kind, namespace && addSuffix(namespace)))
        .filter((object) => belongsToInstance(object, suffix) && !isInstallationEvent(object, faulted))
        .map(normalize),
    get: async ({ kind, namespace, name }) => {
      const found = await reader.get({
        kind,
        name,
        ...(namespace !== undefined && { namespace: addSuffix(namespace) }),
      });
      return found && normalize(found);
    },
    logs: async ({ namespace, pod, container, previous }) => {
      const text = faulted.logs.get(`${addSuffix(namespace)}/${pod}/${container}${previous ? '.previous' : ''}`);
      return text && stripInstanceSuffix(text);
    },
  };
  const record = await collectClusterState({ cluster, source: 'live', at: toInstant(at), scope: {}, settings });
  return diagnose(record, {});
}

/** Whether an event dates from installation. The simulated cluster is days old, so it would have expired. */
function isInstallationEvent(object: KubeObject, { installedAt, injectedAt }: FaultedInstance): boolean {
  if (object.kind !== 'Event') return false;
  const { lastTimestamp } = object as { lastTimestamp?: string };
  const when = Date.parse(lastTimestamp ?? object.metadata.creationTimestamp ?? '');
  return when > installedAt - backdateOffsetMs / 2 && when < injectedAt;
}

/** Whether a scenario needs only a control plane: no overrides, extra objects, signals or failed reads. */
export const canRunLive = (scenario: Scenario): boolean =>
  [scenario.overrides, scenario.objects, scenario.metrics, scenario.calls, scenario.checks, scenario.refused].every(
    (field) => field === undefined,
  );
