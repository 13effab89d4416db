// A world as a Kubernetes cluster, with one pod for each revision of a service.

import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import * as build from '../builders/objects.ts';
import { assertAnswers, getClockError, refuse, type Scene, toWorldInstant, toWorldTime } from './sources.ts';
import { getRetirement, listCrashes, listRequests, type Service, services } from './truth.ts';
import { isDuring, type Span } from './world.ts';

interface Replica {
  service: Service;
  revision: number;
  createdAt: number;
  readyAt: number;
  crashes: Span[];
}

const longAgo = -86_400;
const backOffSeconds = { first: 10, max: 300 };

const toTimestamp = (time: number): string => build.ago(-time);
const getPodName = ({ service, revision }: Replica): string => `${build.replicaSetName(service, revision)}-x2k8p`;
const isReady = ({ readyAt, crashes }: Replica, now: number): boolean =>
  now >= readyAt && !isDuring(crashes.at(-1), now);

function listReplicas({ world, now }: Scene, service: Service): Replica[] {
  const first = { service, revision: 1, createdAt: longAgo, readyAt: longAgo, crashes: [] };
  if (service !== 'cart') return [first];
  const replicas: Replica[] = [];
  if (now < getRetirement(world)) replicas.push({ ...first, crashes: listCrashes(world, 'old', now) });
  if (now > 0)
    replicas.push({
      service,
      revision: 2,
      createdAt: 1,
      readyAt: world.fix.readyAt,
      crashes: listCrashes(world, 'new', now),
    });
  return replicas;
}

const buildContainer = (service: Service, revision: number) => ({
  name: 'app',
  image: `registry.example/${service}:${revision}`,
  ...(service === 'web' && { env: [{ name: 'CART_URL', value: 'http://cart' }] }),
});

/** Lists when a container exited. While it is down, the kubelet starts it again with a growing delay. */
function listExits({ from, to }: Span): number[] {
  const exits: number[] = [];
  for (let time = from; time < to; time += Math.min(backOffSeconds.max, backOffSeconds.first * 2 ** (exits.length - 1)))
    exits.push(time);
  return exits;
}

function buildPod(replica: Replica, now: number): KubeObject {
  const { service, revision, createdAt, readyAt, crashes } = replica;
  const container = buildContainer(service, revision);
  const ready = isReady(replica, now);
  const exits = crashes.flatMap(listExits);
  const lastExit = exits.at(-1);
  const changedAt = ready ? (crashes.at(-1)?.to ?? readyAt) : (crashes.at(-1)?.from ?? createdAt);
  const reason = lastExit === undefined ? 'ContainerCreating' : 'CrashLoopBackOff';
  const status = {
    name: container.name,
    image: container.image,
    ready,
    started: ready,
    restartCount: ready ? exits.length : Math.max(0, exits.length - 1),
    state: ready ? { running: { startedAt: toTimestamp(changedAt) } } : { waiting: { reason } },
    ...(lastExit !== undefined && { lastState: build.terminatedState(1, 'Error', -lastExit) }),
  };
  return build.pod(getPodName(replica), {
    set: build.replicaSetName(service, revision),
    containers: [container],
    statuses: [status],
    phase: now < readyAt ? 'Pending' : 'Running',
    conditions: [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: toTimestamp(changedAt) }],
    metadata: { creationTimestamp: toTimestamp(createdAt) },
    status: { startTime: toTimestamp(createdAt) },
  });
}

function buildObjects(scene: Scene, service: Service): KubeObject[] {
  const { world, now } = scene;
  const replicas = listReplicas(scene, service);
  const ready = replicas.filter((replica) => isReady(replica, now));
  const revisions = (service === 'cart' && now > 0 ? [1, 2] : [1]).map((number) => ({
    number,
    template: build.template(service, [buildContainer(service, number)]),
    replicas: replicas.filter(({ revision }) => revision === number).length,
    available: ready.filter(({ revision }) => revision === number).length,
    age: number === 1 ? -longAgo : -1,
  }));
  const counts = {
    replicas: replicas.length,
    updatedReplicas: 1,
    readyReplicas: ready.length,
    availableReplicas: ready.length,
  };
  return [
    ...build.deployment(service, revisions, {
      spec: { replicas: 1, strategy: { type: world.fix.strategy } },
      status: { ...counts, conditions: [] },
    }),
    ...replicas.map((replica) => buildPod(replica, now)),
    ...(service === 'cart'
      ? [build.service(service, service, { ports: [{ port: 80 }] }), buildEndpoints(replicas, now)]
      : []),
  ];
}

const buildEndpoints = (replicas: readonly Replica[], now: number): KubeObject => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 'cart-1', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'cart' } },
  ports: [{ port: 80 }],
  endpoints: replicas.map((replica) => ({
    conditions: { ready: isReady(replica, now) },
    targetRef: { kind: 'Pod', name: getPodName(replica) },
  })),
});

/** The kubelet keeps the log of a container only from its latest start. */
function readLog(scene: Scene, { pod, previous, period, lines, timestamps }: Parameters<Cluster['logs']>[0]) {
  const { world, now } = scene;
  const replica = services.flatMap((service) => listReplicas(scene, service)).find((item) => getPodName(item) === pod);
  if (replica === undefined || now < replica.readyAt || (previous && replica.crashes.length === 0)) return undefined;
  if (previous || !isReady(replica, now) || !world.hasAccessLogs) return '';
  const end = period?.at === undefined ? now : toWorldTime(period.at);
  const startedAt = replica.crashes.at(-1)?.to ?? replica.readyAt;
  const from = Math.max(startedAt, end - (period?.sinceSeconds ?? 3600));
  const to = Math.min(now, end - (period?.untilSeconds ?? 0));
  return listRequests(world, replica.service, { from, to })
    .slice(-lines)
    .map(({ at, hasFailed }) => {
      const prefix = timestamps ? `${toWorldInstant(at).replace('Z', '000000Z')} ` : '';
      return `${prefix}"GET /items HTTP/1.1" ${hasFailed ? 502 : 200} 12\n`;
    })
    .join('');
}

/** Creates a read-only client for the cluster of a world. */
export function createCluster(scene: Scene): Cluster {
  let built: { at: number; objects: KubeObject[] } | undefined;
  const list: Cluster['list'] = async (kind, namespace = 'shop') => {
    assertAnswers(scene, 'api');
    if (built?.at !== scene.now)
      built = { at: scene.now, objects: services.flatMap((service) => buildObjects(scene, service)) };
    return built.objects.filter((object) => object.kind === kind && object.metadata.namespace === namespace);
  };
  return {
    list,
    get: async ({ kind, namespace, name }) =>
      (await list(kind, namespace)).find(({ metadata }) => metadata.name === name),
    async logs(query) {
      assertAnswers(scene, 'api');
      assertAnswers(scene, 'logs');
      return readLog(scene, query);
    },
    toClusterTime: (at) => addSeconds(at, -getClockError(scene)),
    getRedactionKey: async () => 'key',
    patch: refuse,
    create: refuse,
    delete: refuse,
    evict: refuse,
  };
}
