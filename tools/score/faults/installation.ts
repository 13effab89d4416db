import { randomInt } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { V1Pod } from '@kubernetes/client-node';
import type { Application, Checks } from './applications/application.ts';
import type { PushProgram } from './applications/images.ts';
import type { Delivery } from './case.ts';
import { applyChanges, type Change, hashJson } from './change.ts';
import { applyManifest, type Cluster, getApiPath, ignoreNotFound } from './cluster.ts';
import { type DeliveryTools, type Pipeline, pipelines } from './delivery.ts';
import { isBad, isOnSchedule, isRolledOut, type Sample, sampleIntervalMs, selectSamples } from './health.ts';
import { buildVolume, getField, getId, listChildren, type Manifest, suffixPlaceholder } from './manifests.ts';
import { type Partner, startPartner } from './partner.ts';
import { type Entrance, Traffic } from './traffic.ts';
import { getIngressHost, ingressController } from './variations/ingress.ts';

/** What installations share. */
export interface Platform extends DeliveryTools {
  pushProgram: PushProgram;
}

/** Server-side apply does not remove a key that was written as `stringData`. */
export function encodeSecret({ stringData, ...manifest }: Manifest): Manifest {
  if (stringData === undefined) return manifest as Manifest;
  const data = listChildren(stringData).map(([key, value]) => [key, Buffer.from(String(value)).toString('base64')]);
  return { ...manifest, data: Object.fromEntries(data) } as Manifest;
}

/** Returns a volume for each claim of a StatefulSet's first pod. */
function buildVolumes({ metadata: { name, namespace = '' }, spec }: Manifest): Manifest[] {
  return listChildren(getField(spec, ['volumeClaimTemplates'])).map(([, template]) =>
    buildVolume(namespace, `${getField(template, ['metadata', 'name'])}-${name}-0`),
  );
}

/** Suffixes are also ports, so they stay between those of the node's servers and the ephemeral ones. */
let nextSuffix = randomInt(20_000, 28_000);

/** One copy of an application in namespaces of its own, with steady traffic. Disposing it deletes them. */
export class Installation implements AsyncDisposable {
  readonly application: Application;
  readonly cluster: Cluster;
  /** The first one has the user-facing Service. */
  readonly namespaces: readonly string[];
  /** Oldest first. The first one is taken after the first release. */
  readonly samples: Sample[] = [];
  /** The changes of each release, oldest first. */
  readonly releases: (readonly Change[])[] = [];
  /** The errors of the latest sample, by check. */
  errors = new Map<string, string>();
  readonly traffic = new Traffic(() => this.#findEntrance());
  /** Disposed with the installation. */
  readonly cleanups = new AsyncDisposableStack();
  /** Set by the first release. */
  pipeline: Pipeline | undefined;
  partner: Partner | undefined;

  readonly #suffix = String(nextSuffix++);
  readonly #platform: Platform;
  readonly #delivery: Delivery;
  readonly #restarts = new Map<string, number>();
  readonly #infrastructure: Manifest[];
  #applied = new Map<string, Manifest>();
  #checks: Checks;
  #sampling = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;

  constructor(
    platform: Platform,
    application: Application,
    delivery = application.delivery,
    otherNamespaces: readonly string[] = [],
  ) {
    this.application = application;
    this.cluster = platform.cluster;
    this.#platform = platform;
    this.#delivery = delivery;
    this.#checks = application.createChecks();
    const manifests = this.localize(application.manifests);
    const declared = manifests.map(({ metadata }) => metadata.namespace ?? '');
    this.namespaces = [...new Set([...declared, ...this.localize(otherNamespaces)])];
    this.#infrastructure = [
      ...this.namespaces.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
      ...manifests.flatMap(buildVolumes),
    ];
  }

  /** Fills in the names of this installation's namespaces. */
  localize<T>(value: T): T {
    return JSON.parse(JSON.stringify(value).replaceAll(suffixPlaceholder, this.#suffix));
  }

  /** Whether an object belongs to this installation alone. Outside a namespace, its name ends with the suffix. */
  owns({ namespace, name }: { namespace?: string | undefined; name: string }): boolean {
    return namespace ? this.namespaces.includes(namespace) : name.endsWith(`-${this.#suffix}`);
  }

  /** Returns the manifest with this ID, as last released or else as the application declares it. */
  getManifest(id: string): Manifest {
    const manifest = this.#applied.get(id) ?? this.#render([]).get(id);
    if (manifest === undefined) throw new Error(`${this.application.name} has no ${id}.`);
    return manifest;
  }

  /** Applies the manifests with these changes and all earlier ones. The first release installs the application. */
  async release(changes: readonly Change[]): Promise<void> {
    for (const { build } of changes) if (build) await this.#platform.pushProgram(build, build.source);
    this.pipeline ??= await this.#prepare();
    this.releases.push(changes);
    this.#applied = this.#render(this.releases.flat());
    await this.pipeline.release([...this.#applied.values()], false);
    this.#timer ??= setInterval(() => this.#takeSample(), sampleIntervalMs);
  }

  /** Releases the manifests without the given changes. Edits by others are lost. */
  async revert(changes: readonly Change[]): Promise<void> {
    this.#applied = this.#render(this.releases.flat().filter((change) => !changes.includes(change)));
    await this.pipeline?.release([...this.#applied.values()], true);
  }

  /** Lists the live workloads, Services, Ingresses and ConfigMaps. */
  listObjects(): Manifest[] {
    const kinds = ['Deployment', 'StatefulSet', 'CronJob', 'Service', 'Ingress', 'ConfigMap'] as const;
    return kinds.flatMap((kind) => this.cluster.list(kind, this.namespaces) as Manifest[]);
  }

  /** Lists the pods that are not being deleted. */
  listPods(): V1Pod[] {
    return this.cluster.list('Pod', this.namespaces).filter(({ metadata }) => !metadata?.deletionTimestamp);
  }

  /** Deletes the pods of all servers, as a node replacement would, and waits until they are gone. */
  async replacePods(): Promise<void> {
    const pods = this.#listServerPods();
    for (const { metadata } of pods)
      await this.cluster
        .send('DELETE', `/api/v1/namespaces/${metadata?.namespace}/pods/${metadata?.name}`)
        .catch(ignoreNotFound);
    const uids = new Set(pods.map(({ metadata }) => metadata?.uid));
    const isGone = () => !this.cluster.list('Pod', this.namespaces).some(({ metadata }) => uids.has(metadata?.uid));
    await waitUntil(isGone, 60_000);
  }

  /** Makes the checks accept that earlier data is lost. */
  forgetData(): void {
    this.#checks = this.application.createChecks();
  }

  /** Waits for three good samples in a row. Returns false on a timeout. */
  waitUntilHealthy(timeoutMs = 150_000): Promise<boolean> {
    const start = Date.now();
    return waitUntil(() => {
      const latest = selectSamples(this.samples, start).slice(-3);
      return latest.length === 3 && !latest.some(isBad);
    }, timeoutMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.cleanups.disposeAsync();
    await this.pipeline?.[Symbol.asyncDispose]();
    for (const manifest of this.#infrastructure)
      await this.cluster.send('DELETE', getApiPath(manifest)).catch(ignoreNotFound);
  }

  #render(changes: readonly Change[]): Map<string, Manifest> {
    const manifests = [...applyChanges(this.application.manifests, changes)];
    return new Map(manifests.map(([id, manifest]) => [id, encodeSecret(this.localize(manifest))]));
  }

  async #prepare(): Promise<Pipeline> {
    for (const manifest of this.#infrastructure) await applyManifest(this.cluster, manifest);
    if (this.application.partnerClient) this.partner = this.cleanups.use(await startPartner(Number(this.#suffix)));
    return pipelines[this.#delivery](this.#platform, this.namespaces);
  }

  #findEntrance(): Entrance {
    if (this.#applied.has(`Ingress/${this.application.service}`))
      return { host: ingressController.address, headers: { host: getIngressHost(this.namespaces[0] ?? '') } };
    const services = this.cluster.list('Service', this.namespaces);
    return { host: services.find(({ metadata }) => metadata?.name === this.application.service)?.spec?.clusterIP };
  }

  #listServerPods(): V1Pod[] {
    return this.listPods().filter(({ metadata }) => metadata?.ownerReferences?.some(({ kind }) => kind !== 'Job'));
  }

  #getRevision(): string {
    const pods = this.#listServerPods().map(({ metadata }) => metadata?.uid);
    return hashJson([pods, this.listObjects().map(({ spec, data }) => spec ?? data)]).slice(0, 6);
  }

  #listStuckWorkloads(now: number): string[] {
    const servers = (['Deployment', 'StatefulSet'] as const).flatMap((kind) =>
      this.cluster.list(kind, this.namespaces),
    );
    const stuck = servers
      .filter((server) => !isRolledOut(server))
      .map(({ kind, metadata }) => `${kind}/${metadata?.name}`);
    // No request shows that a CronJob is missing, so the declared ones are checked.
    const onSchedule = this.cluster.list('CronJob', this.namespaces).filter((cronJob) => isOnSchedule(cronJob, now));
    const late = this.application.manifests.filter(
      ({ kind, metadata }) => kind === 'CronJob' && !onSchedule.some((live) => live.metadata?.name === metadata.name),
    );
    return [...stuck, ...late.map(getId)].sort();
  }

  #countRestarts(): number {
    for (const { metadata, status } of this.listPods())
      for (const { name, restartCount } of status?.containerStatuses ?? [])
        this.#restarts.set(`${metadata?.uid}/${name}`, restartCount);
    return [...this.#restarts.values()].reduce((sum, count) => sum + count, 0);
  }

  /** Checks overlap when they are slow, so that an outage does not thin out the samples. */
  #takeSample(): void {
    const at = Date.now();
    const state = {
      at,
      stuck: this.#listStuckWorkloads(at),
      restarts: this.#countRestarts(),
      revision: this.#getRevision(),
    };
    const checking = this.traffic.runChecks(this.#checks);
    this.#sampling = this.#sampling.then(async () => {
      this.errors = await checking;
      this.samples.push({ ...state, failed: [...this.errors.keys()].sort() });
    });
  }
}

/** Polls a condition that costs nothing to check. Returns false on a timeout. */
export async function waitUntil(condition: () => boolean, timeoutMs: number): Promise<boolean> {
  for (const deadline = Date.now() + timeoutMs; !condition(); await setTimeout(500))
    if (Date.now() > deadline) return false;
  return true;
}
