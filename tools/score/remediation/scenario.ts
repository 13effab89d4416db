import { nodeManifest } from '../../k8s/components.ts';
import type { Change } from './changes.ts';
import { buildComponent, buildManifest, type ComponentOptions, type Manifest } from './manifests.ts';
import { type Application, imageOf } from './simulation/application.ts';
import type { NamespaceView } from './simulation/cluster-cache.ts';

/** A revision of a workload. By default it is the Deployment `api`, with one replica and a Service on port 8080. */
export type Workload = Partial<Omit<ComponentOptions, 'kind' | 'namespace'>> & {
  kind?: ComponentOptions['kind'] | 'Job' | 'CronJob';
};

/** A write to the cluster. `deploy` creates or replaces a workload. In all strings, `$ns` stands for the namespace. */
export type Step = Change | { deploy: Workload } | { settle: true };

interface BaseScenario {
  name: string;
  /** The healthy state, nine days old. If it does not deploy `api`, there is no earlier revision. */
  install?: readonly Step[];
  /** The fault, 18 minutes old. */
  inject: readonly Step[];
  /** What `api` needs in order to work, from the injection on. Mendgate cannot read it. */
  application?: Application;
  /** The object that the alert names, such as `Ingress api`. Defaults to the workload `api`. */
  alert?: string;
  /** What the approver enters if the plan asks for a value. */
  answer?: string;
  /** A condition of health in addition to the general ones. */
  isFixed?: (view: NamespaceView) => boolean;
}

/**
 * A fault to inject. `decidedBy` says what determines whether it is fixed:
 *
 * - `controllers`: the real API server, scheduler and controllers.
 * - `simulation`: the simulated kubelet and network. It must survive a restart and the `wrongFix`.
 * - `process`: the state of a simulated process, which any new pod clears. These are not in the total.
 */
export type Scenario = BaseScenario &
  ({ decidedBy: 'controllers' | 'process' } | { decidedBy: 'simulation'; wrongFix: readonly Step[] });

/** Creates or replaces a workload. */
export const deploy = (workload: Workload = {}): Step => ({ deploy: workload });

/** Creates an object, such as `ConfigMap $ns/settings`. */
export const create = (...args: Parameters<typeof buildManifest>): Step => ({ create: buildManifest(...args) });

/** Applies a strategic merge patch to the spec of an object. */
export const patchSpec = (target: string, spec: object): Step => ({ target, patch: { spec } });

/** Waits until the controllers have processed the preceding steps. */
export const settle: Step = { settle: true };

/** Keeps the pods of other scenarios off the nodes of this one. */
export const poolTaint = { key: 'pool', value: '$ns', effect: 'NoSchedule' };

/** Pod spec fields that select the scenario's own nodes. */
export const inPool = { nodeSelector: { pool: '$ns' }, tolerations: [poolTaint] };

/** Creates the node `$ns-SUFFIX` in the scenario's own pool. */
export function addNode(suffix: string, labels: Record<string, string> = {}): Step {
  const node = nodeManifest(`$ns-${suffix}`) as Manifest;
  node.metadata.labels = { ...(node.metadata.labels as object), pool: '$ns', ...labels };
  return { create: { ...node, spec: { taints: [poolTaint] } } };
}

/** Builds the manifests of a workload and, unless it is a batch workload, its Service. */
export function buildWorkload(
  namespace: string,
  { kind = 'Deployment', name = 'api', ...fields }: Workload,
): Manifest[] {
  const options = { namespace, name, image: imageOf(name), service: 8080, ...fields };
  if (kind !== 'Job' && kind !== 'CronJob') return buildComponent({ ...options, kind });
  return buildComponent({ ...options, port: 0, pod: { restartPolicy: 'Never', ...fields.pod } }).map((manifest) => {
    const job = { backoffLimit: 0, template: (manifest.spec as { template: object }).template };
    const spec = kind === 'Job' ? job : { schedule: '* * * * *', jobTemplate: { spec: job } };
    return { ...manifest, apiVersion: 'batch/v1', kind, spec: { ...spec, ...fields.spec } };
  });
}

/** Lists the revisions of `api` that a scenario deploys, oldest first. */
export const listRevisions = ({ install = [], inject }: Scenario): Workload[] =>
  [...install, ...inject].flatMap((step) => ('deploy' in step && step.deploy.name === undefined ? [step.deploy] : []));
