// A world as an AWS account. `cart` is a function or an ECS service with a target group, and the others are functions.

import {
  AwsDescription,
  type AwsMetricQuery,
  type Datapoints,
  type TimeRange,
} from '../../../src/contracts/aws/evidence.ts';
import { type AwsRef, awsKinds } from '../../../src/contracts/aws/resources.ts';
import type { Aws, AwsAccount } from '../../../src/core/platform/ports/aws.ts';
import {
  assertAnswers,
  getMetricsEnd,
  isLost,
  refuse,
  reportFailures,
  type Scene,
  toWorldInstant,
  toWorldTime,
} from './sources.ts';
import {
  countRequests,
  findServing,
  getRetirement,
  listCrashes,
  type Revision,
  type Service,
  services,
} from './truth.ts';
import type { World } from './world.ts';

/** The account and Region of every world. */
export const awsLocation = { account: '111122223333', region: 'eu-west-1' };
/** CloudWatch has one datapoint for each minute. */
const datapointSeconds = 60;
/** ECS replaces a task that has stopped this often. */
const taskRetrySeconds = 30;
/** The services have existed since this time. A longer history would only make a world slower. */
const firstDatapoint = -2100;
const targetGroup = { kind: awsKinds.targetGroup, name: 'targetgroup/cart/1' };

/** Returns the resource that runs a service. */
export const toAwsRef = ({ platform }: World, name: Service): AwsRef =>
  platform === 'ecs' && name === 'cart'
    ? { kind: awsKinds.service, namespace: 'shop', name }
    : { kind: awsKinds.function, name };

function listStops({ world, now }: Scene, revision: Revision): number[] {
  const end = revision === 'old' ? Math.min(now, getRetirement(world) - 1) : now;
  return listCrashes(world, revision, end).flatMap(({ from, to }) =>
    Array.from({ length: Math.ceil((to - from) / taskRetrySeconds) }, (_, index) => from + index * taskRetrySeconds),
  );
}

function describeService(scene: Scene) {
  const { world, now } = scene;
  const serving = findServing(world, now);
  const isComplete = now >= getRetirement(world);
  const revisions: Revision[] = now > 0 ? ['new'] : [];
  if (!isComplete) revisions.push('old');
  const deployments = revisions.map((revision) => ({
    id: revision,
    taskDefinition: revision === 'old' ? 'cart:1' : 'cart:2',
    createdAt: toWorldInstant(revision === 'old' ? world.fault.from : 1),
    rollout: revision === 'new' && !isComplete ? 'IN_PROGRESS' : 'COMPLETED',
    running: Number(serving === revision),
    failed: listStops(scene, revision).length,
  }));
  const events = [...listStops(scene, 'old'), ...listStops(scene, 'new')].map((time) => ({
    at: toWorldInstant(time),
    message: 'Task stopped: Essential container in task exited',
  }));
  if (isComplete)
    events.push({ at: toWorldInstant(world.fix.readyAt), message: '(service cart) has reached a steady state.' });
  return {
    state: { desired: 1, running: Number(serving !== undefined), isDaemon: false, controller: 'ECS', deployments },
    events: events.sort((a, b) => b.at.localeCompare(a.at)).slice(0, 8),
    related: [targetGroup],
  };
}

function describe(scene: Scene, { kind }: AwsRef) {
  if (kind === awsKinds.service) return describeService(scene);
  if (kind === awsKinds.function) return { state: { timeoutSeconds: 3, memoryMb: 128 } };
  const targets = findServing(scene.world, scene.now) ? [{ state: 'healthy', reason: '', count: 1 }] : [];
  return { state: { loadBalancer: 'app/shop/1', healthCheck: 'HTTP 80 /', targets } };
}

/** CloudWatch also returns the minute that it is still receiving, with what it has of it so far. */
function readMetric(scene: Scene, { name, dimensions }: AwsMetricQuery, range: TimeRange): Datapoints {
  const { world } = scene;
  const isTraffic = name === 'Invocations' || name === 'RequestCount';
  if (!isTraffic && name !== 'Errors' && name !== 'HTTPCode_Target_5XX_Count') return [];
  const service = services.find((item) => item === dimensions.FunctionName) ?? 'cart';
  const firstMinute = Math.floor(Math.max(firstDatapoint, toWorldTime(range.from)) / datapointSeconds);
  const start = firstMinute * datapointSeconds - world.secondOfMinute;
  const end = getMetricsEnd(scene);
  const datapoints: Datapoints = [];
  for (let from = start; from < Math.min(end, toWorldTime(range.to)); from += datapointSeconds) {
    const { total, failed } = countRequests(world, service, { from, to: Math.min(end, from + datapointSeconds) });
    const value = isTraffic ? total : reportFailures(scene, failed);
    // A function reports that it had no errors, but a load balancer does not.
    const isReported = total > 0 && (value !== 0 || name === 'Errors');
    if (isReported && !isLost(world, from)) datapoints.push({ at: toWorldInstant(from), value });
  }
  return datapoints;
}

/** Creates the read-only AWS port of a world. */
export function createAws(scene: Scene): Aws {
  const refs = services.map((service) => toAwsRef(scene.world, service));
  const account: AwsAccount = {
    id: awsLocation.account,
    async describe(ref) {
      assertAnswers(scene, 'api');
      const { state, ...rest } = describe(scene, ref);
      return AwsDescription.parse({ ...rest, state: { ...state, kind: ref.kind, arn: `arn:${ref.name}` } });
    },
    async readMetrics(queries, range) {
      assertAnswers(scene, 'metrics');
      return queries.map((query) => readMetric(scene, query, range));
    },
    list: async (kind) => ({ refs: refs.filter((ref) => ref.kind === kind), isPartial: false }),
    listWorkloads: async () => ({ workloads: [], isPartial: false }),
    listMetrics: async () => [],
    readAlarm: async () => undefined,
    searchLogs: async () => ({ events: [], isPartial: false }),
    readAlarmStatus: async () => undefined,
    listAlarmContributors: async () => [],
    sampleAlarms: refuse,
    listMetricFilters: refuse,
    listWrites: refuse,
    findStack: refuse,
    readTags: refuse,
    listStackUpdates: refuse,
    lookUp: refuse,
    apply: refuse,
  };
  return { actions: [], regions: [awsLocation.region], open: async () => account };
}
