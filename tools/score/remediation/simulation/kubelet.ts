import type { V1Pod } from '@kubernetes/client-node';
import { type KubeClient, patchTypes, requestOrThrow } from '../../../k8s/api.ts';
import { type Application, type ContainerContext, findFault, resolveEnv, startupLog } from './application.ts';
import type { NamespaceView } from './cluster-cache.ts';
import { type PodBehavior, runningPod } from './pods/behaviors.ts';
import { reportPod } from './pods/report.ts';
import { backdatedTimestamp, expandPlaceholders, getTargetContainer } from './pods/status.ts';

const running = runningPod({ log: startupLog });
const completed: PodBehavior = {
  phase: 'Succeeded',
  ready: false,
  state: { exitCode: 0, reason: 'Completed', minutesAgo: 0 },
};
/** Faults are reported again at this interval, so that their events stay recent. */
const reportIntervalMs = 240_000;

const now = (): string => `${new Date().toISOString().slice(0, 19)}Z`;

/** Whether a pod is assigned to a node and has not ended. */
export const isActive = ({ spec, status }: V1Pod): boolean =>
  spec?.nodeName !== undefined && status?.phase !== 'Succeeded' && status?.phase !== 'Failed';

/**
 * Runs the pods of one namespace. A pod's status is a function of its spec and the objects around it, so a fault lasts
 * exactly as long as its cause, whoever removes it and however.
 */
export class Kubelet {
  /** What the containers named `api` need. */
  application: Application = {};
  readonly #admin: KubeClient;
  readonly #view: NamespaceView;
  readonly #reports = new Map<unknown, { state: string; at: number }>();
  readonly #environments = new Map<unknown, ContainerContext['env']>();
  #originalPods: Set<unknown> | undefined;

  constructor(admin: KubeClient, view: NamespaceView) {
    this.#admin = admin;
    this.#view = view;
  }

  /** Ends the simulated past. Pods created from now on are reported with the real time. */
  markAlert(): void {
    this.#originalPods = new Set(this.#view.list('Pod').map((pod) => pod.metadata?.uid));
  }

  /** Returns how a pod fails at the moment, if it does. */
  findFault(pod: V1Pod): PodBehavior | undefined {
    const container = getTargetContainer(pod, running);
    const env = this.#environments.get(pod.metadata?.uid) ?? resolveEnv(container, this.#view);
    const context = { pod, container, env, view: this.#view, isOriginal: this.#isOriginal(pod) };
    const fault = findFault(context, container.name === 'api' ? this.application : {});
    // A process that keeps running does not see later changes to a ConfigMap.
    if (fault === undefined || fault.ready) this.#environments.set(pod.metadata?.uid, env);
    return fault;
  }

  /** Returns the current or previous log of a pod. */
  readLog(name: string, previous: boolean): string {
    const pod = this.#view.get('Pod', name);
    if (pod === undefined) return '';
    const behavior = this.findFault(pod) ?? running;
    const lines = (previous ? behavior.previousLog : behavior.log) ?? [];
    return expandPlaceholders(lines.map((line) => `${line}\n`).join(''), pod, getTargetContainer(pod, behavior));
  }

  /** Reports what has changed. A write that fails, as for a pod that was just deleted, is left to the next call. */
  async sync(): Promise<void> {
    const pods = this.#view.list('Pod').filter(isActive);
    await Promise.allSettled([...pods.map((pod) => this.#syncPod(pod)), this.#resizeVolumes()]);
  }

  #isOriginal(pod: V1Pod): boolean {
    return this.#originalPods?.has(pod.metadata?.uid) ?? true;
  }

  async #syncPod(pod: V1Pod): Promise<void> {
    const fault = this.findFault(pod);
    const isFailing = fault?.ready === false;
    const healthy = pod.spec?.restartPolicy === 'Always' ? running : completed;
    const behavior = isFailing ? fault : healthy;
    const state = JSON.stringify(behavior);
    const last = this.#reports.get(pod.metadata?.uid);
    if (last?.state === state && !(isFailing && Date.now() - last.at > reportIntervalMs)) return;
    await reportPod(this.#admin, pod, behavior, isFailing && this.#isOriginal(pod) ? backdatedTimestamp : now);
    this.#reports.set(pod.metadata?.uid, { state, at: Date.now() });
  }

  /** Completes the expansions that the API server has admitted, as a CSI driver would. */
  async #resizeVolumes(): Promise<void> {
    for (const { metadata, spec, status } of this.#view.list('PersistentVolumeClaim')) {
      const capacity = spec?.resources?.requests;
      if (status?.phase !== 'Bound' || status.capacity?.storage === capacity?.storage) continue;
      const path = `/api/v1/namespaces/${metadata?.namespace}/persistentvolumeclaims/${metadata?.name}/status`;
      await requestOrThrow(this.#admin, 'PATCH', path, { status: { capacity } }, { type: patchTypes.merge });
    }
  }
}
