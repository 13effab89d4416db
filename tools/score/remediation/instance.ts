import { type KubeClient, requestOrThrow } from '../../k8s/api.ts';
import { pollUntil } from '../../k8s/poll.ts';
import { applyChange, createObject, getObjectPath } from './changes.ts';
import { countReadyPods, type Health, isAvailable, isRouted, listPods } from './health.ts';
import { buildManifest } from './manifests.ts';
import { buildWorkload, type Scenario, type Step, type Workload } from './scenario.ts';
import type { NamespaceView } from './simulation/cluster-cache.ts';
import { isActive, Kubelet } from './simulation/kubelet.ts';

/** A namespace has settled once nothing in it has changed for this long. */
const quietMs = 3000;

/** A scenario running in a namespace of its own, whose name does not reveal the fault. */
export class Instance {
  readonly scenario: Scenario;
  readonly namespace: string;
  readonly view: NamespaceView;
  readonly kubelet: Kubelet;
  readonly #admin: KubeClient;
  /** What the owners last deployed, by name. */
  readonly #workloads = new Map<string, Workload>();

  constructor(admin: KubeClient, scenario: Scenario, namespace: string, view: NamespaceView) {
    this.scenario = scenario;
    this.namespace = namespace;
    this.view = view;
    this.kubelet = new Kubelet(admin, view);
    this.#admin = admin;
  }

  /** Creates the namespace in its healthy state. */
  async install(): Promise<void> {
    await createObject(this.#admin, buildManifest(`Namespace ${this.namespace}`));
    await this.waitFor('the ServiceAccount', () => this.view.get('ServiceAccount', 'default') !== undefined);
    await this.#apply(this.scenario.install ?? []);
    await this.waitFor('the installation', () => this.#isRolledOut());
    // After nine days, these events would have expired.
    await requestOrThrow(this.#admin, 'DELETE', `/api/v1/namespaces/${this.namespace}/events`);
  }

  /** Starts the fault. */
  async inject(): Promise<void> {
    this.kubelet.application = this.scenario.application ?? {};
    await this.#apply(this.scenario.inject);
  }

  /** Waits until the controllers and the kubelet have nothing left to do. */
  async settle(): Promise<void> {
    const startedAt = Date.now();
    const isQuiet = () => Date.now() - Math.max(startedAt, this.view.changedAt()) > quietMs;
    await this.waitFor('the controllers', () => this.#isObserved() && this.#hasTriedPods() && isQuiet());
  }

  /** Returns the current health of the namespace. */
  checkHealth(): Health {
    const { view } = this;
    const health: Health = { problems: [], readyPods: {} };
    for (const [name, workload] of this.#workloads) {
      const isFailing = listPods(view, name).some((pod) => isActive(pod) && this.kubelet.findFault(pod));
      if (isFailing || !isAvailable(view, workload)) health.problems.push(`${name} is unhealthy`);
      health.readyPods[name] = countReadyPods(view, workload);
    }
    if (!view.list('Ingress').every((ingress) => isRouted(view, ingress)))
      health.problems.push('the Ingress is broken');
    if (this.scenario.isFixed?.(view) === false) health.problems.push('the condition of the scenario is not met');
    return health;
  }

  /** Applies `steps`, replaces every pod, and returns whether the fault is present in the new pods. */
  async survives(steps: readonly Step[]): Promise<boolean> {
    await this.#apply(steps);
    await this.waitFor('the controllers', () => this.#isObserved());
    const oldPods = new Set(this.view.list('Pod').map((pod) => pod.metadata?.uid));
    // Without their ReplicaSets, earlier revisions cannot come back and fail in place of the latest one.
    await requestOrThrow(this.#admin, 'DELETE', `/apis/apps/v1/namespaces/${this.namespace}/replicasets`);
    await requestOrThrow(this.#admin, 'DELETE', `/api/v1/namespaces/${this.namespace}/pods`);
    await this.waitFor('new pods', () => {
      const pods = this.view.list('Pod');
      if (pods.some((pod) => oldPods.has(pod.metadata?.uid))) return false;
      return pods.some((pod) => this.kubelet.findFault(pod)?.ready === false) || this.#isRolledOut();
    });
    await this.settle();
    return this.checkHealth().problems.length > 0;
  }

  /** Polls a condition on the cached objects. */
  async waitFor(description: string, check: () => boolean, timeoutMs = 300_000): Promise<void> {
    await pollUntil(`${description} of ${this.scenario.name}`, async () => check(), { timeoutMs, intervalMs: 250 });
  }

  #isRolledOut(): boolean {
    return [...this.#workloads.values()].every(
      (workload) => workload.kind === 'CronJob' || isAvailable(this.view, workload),
    );
  }

  /** Whether the controllers have seen every workload and HPA, and the scheduler or the kubelet every pod. */
  #isObserved(): boolean {
    const workloads = [...this.view.list('Deployment'), ...this.view.list('DaemonSet')];
    const isReported = this.view.list('Pod').every(({ spec, status }) => {
      if (spec?.nodeName !== undefined) return status?.containerStatuses !== undefined;
      return spec?.schedulerName !== 'default-scheduler' || status?.conditions !== undefined;
    });
    const isScaled = this.view.list('HorizontalPodAutoscaler').every(({ status }) => status?.conditions);
    return (
      isReported &&
      isScaled &&
      workloads.every(({ metadata, status }) => metadata?.generation === status?.observedGeneration)
    );
  }

  /** Whether each Deployment and CronJob that wants pods has one, or has been refused one. */
  #hasTriedPods(): boolean {
    const deployments = this.view
      .list('Deployment')
      .filter(
        ({ spec, status }) =>
          spec?.replicas !== 0 && !status?.conditions?.some(({ type }) => type === 'ReplicaFailure'),
      );
    const cronJobs = this.view.list('CronJob').filter(({ spec }) => !spec?.suspend);
    return [...deployments, ...cronJobs].every(({ metadata }) => listPods(this.view, metadata?.name ?? '').length > 0);
  }

  async #apply(steps: readonly Step[]): Promise<void> {
    for (const step of JSON.parse(JSON.stringify(steps).replaceAll('$ns', this.namespace)) as Step[]) {
      if ('deploy' in step) await this.#deploy(step.deploy);
      else if ('settle' in step) await this.settle();
      else await applyChange(this.#admin, step);
    }
  }

  async #deploy(workload: Workload): Promise<void> {
    const { name = 'api' } = workload;
    for (const manifest of buildWorkload(this.namespace, workload)) {
      const path = getObjectPath(`${manifest.kind} ${this.namespace}/${name}`);
      if (!this.#workloads.has(name)) await createObject(this.#admin, manifest);
      else if (manifest.kind !== 'Service') await requestOrThrow(this.#admin, 'PUT', path, manifest);
    }
    this.#workloads.set(name, workload);
  }
}
