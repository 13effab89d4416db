import { Json } from '../../contracts/common/json.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import { Deployment, type KubeObject, type PodTemplate, Service } from '../../contracts/kubernetes/core.ts';
import { advanceSimulation } from './controllers/deployment.ts';
import { applyDeploymentDefaults, applyServiceDefaults, applyTemplateDefaults } from './defaults.ts';
import { formatTimestamp, generateClusterIp, generateUid } from './identifiers.ts';
import { patchObject } from './patch.ts';
import type { Behavior } from './pods/behavior.ts';
import type { Scenario } from './scenarios.ts';
import { type DemoState, getNamespacedName } from './state.ts';
import type { Timings } from './timings.ts';

/** The field manager of seeded objects. */
const deployer = 'deploy-pipeline';

/** Adds a Deployment and schedules its first reconciliation. */
function createDeployment(
  clusterState: DemoState,
  options: {
    namespace: string;
    name: string;
    replicas: number;
    template: PodTemplate;
    behavior: Behavior;
    spec?: object;
  },
  at: number,
): void {
  const { namespace, name, replicas, behavior } = options;
  clusterState.objectCounter += 1;
  const labels = { app: name };
  const object = applyDeploymentDefaults(
    Deployment.parse({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: {
        name,
        namespace,
        uid: generateUid('Deployment', namespace, name, clusterState.objectCounter),
        generation: 1,
        creationTimestamp: formatTimestamp(at),
        labels,
        managedFields: [
          {
            manager: deployer,
            operation: 'Update',
            apiVersion: 'apps/v1',
            time: formatTimestamp(at),
            fieldsType: 'FieldsV1',
            fieldsV1: { 'f:spec': {} },
          },
        ],
      },
      spec: { ...options.spec, replicas, selector: { matchLabels: labels }, template: options.template },
    }),
  );
  clusterState.add({
    is: 'Deployment',
    object,
    behavior,
    changedAt: at,
    writes: 0,
    syncAt: at,
    reconciledAt: at,
    actedAt: at,
    observedGeneration: 0,
    counts: { updated: 0, old: 0, available: 0 },
    progress: { ok: true, reason: 'NewReplicaSetCreated', since: at, updatedAt: at },
    available: { status: false, since: at },
  });
}

/** Replaces the pod template of a Deployment, which starts a new revision. */
function updateTemplate(
  clusterState: DemoState,
  namespace: string,
  name: string,
  template: PodTemplate,
  at: number,
): void {
  const deployment = clusterState.deployments.get(`Deployment/${namespace}/${name}`);
  if (deployment === undefined) return;
  deployment.object.spec.template = applyTemplateDefaults(template);
  deployment.object.metadata.generation = (deployment.object.metadata.generation ?? 1) + 1;
  deployment.changedAt = at;
  deployment.writes += 1;
  deployment.syncAt = at;
}

/** Adds a ClusterIP Service that selects pods by their `app` label. */
function createService(
  clusterState: DemoState,
  options: { namespace: string; name: string; port: number; targetPort: number | string },
  at: number,
): void {
  const { namespace, name, port, targetPort } = options;
  clusterState.objectCounter += 1;
  const clusterIP = generateClusterIp(namespace, name);
  const object = applyServiceDefaults(
    Service.parse({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: {
        name,
        namespace,
        uid: generateUid('Service', namespace, name, clusterState.objectCounter),
        creationTimestamp: formatTimestamp(at),
        labels: { app: name },
      },
      spec: {
        selector: { app: name },
        clusterIP,
        clusterIPs: [clusterIP],
        ipFamilies: ['IPv4'],
        ipFamilyPolicy: 'SingleStack',
        internalTrafficPolicy: 'Cluster',
        ports: [{ name: 'http', port, targetPort }],
      },
    }),
  );
  clusterState.add({ is: 'Service', object, changedAt: at, writes: 0 });
}

/** Replaces a namespace with a scenario, simulating its history from the first revision until `now`. */
export function seedScenario(clusterState: DemoState, scenario: Scenario, now: number, timings: Timings): void {
  const { namespace, workloads } = scenario;
  for (const record of clusterState.listRecords())
    if (getNamespacedName(record).namespace === namespace) clusterState.remove(record);
  const createdAt = now - Math.max(0, ...workloads.map(({ revisions }) => revisions[0]?.secondsAgo ?? 0)) * 1000;
  for (const [name, data] of Object.entries(scenario.configMaps ?? {})) {
    const uid = generateUid('ConfigMap', namespace, name, ++clusterState.objectCounter);
    const metadata = { name, namespace, uid, creationTimestamp: formatTimestamp(createdAt) };
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { ...data } };
    clusterState.add({ is: 'ConfigMap', object, changedAt: now, writes: 0 });
  }
  const revisions = workloads
    .flatMap((workload) =>
      workload.revisions.map(({ secondsAgo, template }, index) => ({
        workload,
        index,
        template,
        at: now - secondsAgo * 1000,
      })),
    )
    .sort((a, b) => a.at - b.at);
  for (const { workload, index, template, at } of revisions) {
    advanceSimulation({ clusterState, timings }, at);
    const { name, replicas, spec, requirements } = workload;
    if (index > 0) updateTemplate(clusterState, namespace, name, structuredClone(template), at);
    else {
      const { sinceSecondsAgo, ...rest } = requirements;
      const behavior = {
        app: { ...rest, ...(sinceSecondsAgo !== undefined && { since: now - sinceSecondsAgo * 1000 }) },
      };
      createDeployment(
        clusterState,
        { namespace, name, replicas, template: structuredClone(template), behavior, ...(spec && { spec }) },
        at,
      );
      createService(clusterState, { namespace, name, port: 80, targetPort: 'http' }, at);
    }
  }
  advanceSimulation({ clusterState, timings }, now);
}

/** A rollout that happened before its scenario was loaded, so that no read of the cluster could see it. */
export interface PastRelease {
  at: Instant;
  by: string;
  before: KubeObject;
  after: KubeObject;
}

/** Lists the revisions of a scenario's workloads that followed their first. */
export const listPastReleases = ({ namespace, workloads }: Scenario, now: Instant): PastRelease[] =>
  workloads.flatMap(({ name, revisions }) => {
    const toObject = (template: PodTemplate) => ({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name, namespace },
      spec: { template: applyTemplateDefaults(structuredClone(template)) },
    });
    return revisions.flatMap(({ secondsAgo, template }, index) => {
      const previous = revisions[index - 1];
      const at = addSeconds(now, -secondsAgo);
      return previous ? { at, by: deployer, before: toObject(previous.template), after: toObject(template) } : [];
    });
  });

/** Makes the edits of a loaded scenario as their authors would, and starts the rollouts that follow from them. */
export function applyEdits(
  clusterState: DemoState,
  { namespace, edits = [] }: Scenario,
  now: number,
  timings: Timings,
): void {
  const controller = { clusterState, timings: { ...timings, controller: 0 } };
  for (const { by: manager, kind, name, path, value } of edits)
    patchObject(controller, now, {
      ref: { kind, namespace, name },
      ops: [{ op: 'add', path, value: Json.parse(value) }],
      options: { manager, dryRun: false },
    });
  advanceSimulation({ clusterState, timings }, now);
}
