import * as z from 'zod';
import type { Instant } from '../../../../../contracts/common/time.ts';
import { isKnownBuiltInKind, isKnownKind } from '../../../../../contracts/kubernetes/any-kind.ts';
import { Condition, type KubeObject } from '../../../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../../../shared/kubernetes/quantity.ts';
import { formatKind } from '../../../../../views/common/resource.ts';
import { analyzeCandidate } from '../../../../diagnosis/analyze-candidate.ts';
import { getCustomWorkload } from '../../../../diagnosis/revalidate.ts';
import { isLongRunning, isWorkloadKind } from '../../../../evidence/cluster/workloads/kinds.ts';
import { listOperatedWorkloads } from '../../../../evidence/cluster/workloads/operated-workloads.ts';
import { getController } from '../../../../evidence/cluster/workloads/ownership.ts';
import { toTarget } from '../../../../evidence/finding.ts';
import { asRecord, asRecords, parsePods } from '../../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../../evidence/types.ts';
import type { TargetState } from '../target-state.ts';
import { combineStates } from '../target-state.ts';
import { countReadyEndpoints } from './namespace-health.ts';
import { describeStartError, isSince, toPassedCheck } from './workload.ts';

/** What the check of one object needs besides the object. */
export interface ObjectContext {
  clusterState: ClusterState;
  /** That of the plan, if it has only one. */
  namespace?: string | undefined;
  startedAt: Instant;
  /** Whether the plan changed the object's pod template. */
  hasNewRevision: boolean;
}
type ObjectCheck = (object: KubeObject, context: ObjectContext) => TargetState;

const checksByKind = new Map<string, ObjectCheck>([
  ['Job', checkJob],
  // Its runs have an indicator of their own.
  ['CronJob', () => passed],
  ['Rollout', checkArgoRollout],
  ['Service', checkService],
  ['Ingress', checkIngress],
  ['PersistentVolumeClaim', checkVolumeClaim],
  ['Node', (node) => requireConditions(node, 'Ready')],
  ['HorizontalPodAutoscaler', (autoscaler) => requireConditions(autoscaler, 'AbleToScale', 'ScalingActive')],
]);

/** Looks for positive evidence that an object works. Kinds without a status, such as ConfigMap, always pass. */
export function checkObject(object: KubeObject, context: ObjectContext): TargetState {
  if (object.metadata.deletionTimestamp) return waitFor(object, 'is being deleted');
  const check = checksByKind.get(object.kind);
  if (check !== undefined) return check(object, context);
  if (isWorkloadKind(object.kind)) return checkPods(object, context);
  return isKnownKind(object.kind) ? passed : checkCustomResource(object, context);
}

const passed: TargetState = { is: 'passed' };
const describe = ({ kind, metadata }: KubeObject, text: string): string =>
  `${formatKind(kind)} ${metadata.name} ${text}`;
const waitFor = (object: KubeObject, text: string, progress = 0): Extract<TargetState, { is: 'waiting' }> => ({
  is: 'waiting',
  message: describe(object, text),
  progress,
});
const toUnknown = ({ source, reason }: { source: string; reason: string }): TargetState => ({
  is: 'unknown',
  message: `${source}: ${reason}`,
});
const toCount = (value: unknown): number => (typeof value === 'number' ? value : 0);

const Conditions = z.array(Condition).catch([]);
/** Returns the condition of one type in an object's status. */
export const getCondition = (object: KubeObject, type: string) =>
  Conditions.parse(asRecord(object.status).conditions).find((condition) => condition.type === type);

function requireConditions(object: KubeObject, ...types: string[]): TargetState {
  const unmet = types.find((type) => getCondition(object, type)?.status !== 'True');
  if (unmet === undefined) return passed;
  return waitFor(object, `is not ${unmet}: ${getCondition(object, unmet)?.reason ?? 'no status was reported'}`);
}

function checkPods(workload: KubeObject, { clusterState }: ObjectContext): TargetState {
  if (asRecord(workload.status).phase === 'Succeeded') return passed;
  const { view } = analyzeCandidate(clusterState, workload, []);
  if (view === undefined || view.pods.length === 0) return waitFor(workload, 'has no running pods');
  const ready = view.pods.length - view.unready.length;
  if (view.unready.length === 0 && view.shortfall === undefined) return toPassedCheck(view.pods);
  return waitFor(workload, `has only ${ready} ready pods`, ready);
}

/** Waits until the operator has seen the present spec, reports no failure, and has healthy workloads for it. */
function checkCustomResource(resource: KubeObject, context: ObjectContext): TargetState {
  const summary = getCondition(resource, 'Ready') ?? getCondition(resource, 'Available');
  const observed = asRecord(resource.status).observedGeneration ?? asRecord(summary).observedGeneration;
  if (Number(observed) < Number(resource.metadata.generation))
    return waitFor(resource, 'has not been observed by its controller');
  const workloads = listOperatedWorkloads(context.clusterState, toTarget(resource), context.namespace)
    .filter((item) => (isLongRunning(item) || !isKnownBuiltInKind(item.kind)) && asRecord(item.spec).replicas !== 0)
    .map((item) => checkPods(item, context));
  const state = combineStates(workloads);
  // Without a measure of progress, this does not keep pods that go on failing from ending the wait.
  if (state.is === 'waiting') return { is: 'waiting', message: state.message };
  if (summary === undefined || summary.status === 'True') return state;
  const reason = summary.reason ?? 'no reason was reported';
  return { is: 'waiting', message: describe(resource, `is not ${summary.type}: ${reason}`) };
}

function checkJob(job: KubeObject, { startedAt }: ObjectContext): TargetState {
  if (getCondition(job, 'Complete')?.status === 'True') return passed;
  const failure = getCondition(job, 'Failed');
  if (failure?.status !== 'True') return waitFor(job, 'has not completed', toCount(asRecord(job.status).succeeded));
  const message = describe(job, `failed: ${failure.reason ?? 'no reason was reported'}`);
  // A Job that started before the fix may have used up its retries by then.
  return isSince(job.metadata.creationTimestamp, startedAt) ? { is: 'failed', message } : { is: 'waiting', message };
}

function checkArgoRollout(rollout: KubeObject, context: ObjectContext): TargetState {
  const status = asRecord(rollout.status);
  // Argo Rollouts reports the observed generation as a string.
  if (String(status.observedGeneration) !== String(rollout.metadata.generation))
    return waitFor(rollout, 'has not been observed by its controller');
  if (status.phase === 'Healthy') {
    // A Rollout may have no template of its own, so diagnosis infers the workload from its pods.
    const workload = getCustomWorkload(context.clusterState, { ...rollout.metadata, kind: rollout.kind });
    if (workload.is === 'unknown') return toUnknown(workload);
    return workload.is === 'found' ? checkPods(workload.object, context) : waitFor(rollout, 'has no running pods');
  }
  const state = [status.phase ?? 'Progressing', status.message].filter(Boolean).join(': ');
  if (context.hasNewRevision && status.abort === true && isSince(status.abortedAt, context.startedAt))
    return { is: 'failed', message: describe(rollout, `is ${state}`) };
  const progress = toCount(status.updatedReplicas) + toCount(status.currentStepIndex);
  const startError = context.hasNewRevision ? findRolloutStartError(rollout, context) : undefined;
  if (startError === undefined) return waitFor(rollout, `is ${state}`, progress);
  return { is: 'waiting', message: describe(rollout, `is ${state}: ${startError}`), progress, hasError: true };
}

/** By default, a Rollout does not abort when its new pods crash or cannot start. */
function findRolloutStartError({ metadata, status }: KubeObject, { clusterState }: ObjectContext): string | undefined {
  const pods = clusterState.list('Pod', metadata.namespace);
  const replicaSet = `${metadata.name}-${asRecord(status).currentPodHash}`;
  return parsePods(pods.is === 'found' ? pods.objects : [])
    .valid.filter((pod) => getController(pod)?.name === replicaSet)
    .map(describeStartError)
    .find((error) => error !== undefined);
}

function checkService(service: KubeObject, { clusterState }: ObjectContext): TargetState {
  if (asRecord(service.spec).type === 'ExternalName') return passed;
  const slices = clusterState.list('EndpointSlice', service.metadata.namespace);
  if (slices.is === 'unknown') return toUnknown(slices);
  return countReadyEndpoints(service.metadata.name, slices.objects) > 0
    ? passed
    : { ...waitFor(service, 'has no ready endpoints'), followsPods: true };
}

function checkIngress(ingress: KubeObject, context: ObjectContext): TargetState {
  const spec = asRecord(ingress.spec);
  const paths = asRecords(spec.rules).flatMap((rule) => asRecords(asRecord(rule.http).paths));
  for (const backend of [spec.defaultBackend, ...paths.map((path) => path.backend)]) {
    const { name, port } = asRecord(asRecord(backend).service);
    // The AWS Load Balancer Controller uses this port name for actions that have no Service.
    if (typeof name !== 'string' || asRecord(port).name === 'use-annotation') continue;
    const service = context.clusterState.get({ kind: 'Service', namespace: ingress.metadata.namespace, name });
    if (service.is === 'unknown') return toUnknown(service);
    if (service.is === 'absent') return waitFor(ingress, `routes to Service ${name}, which does not exist`);
    const check = checkService(service.object, context);
    if (check.is !== 'passed') return check;
  }
  return passed;
}

function checkVolumeClaim(pvc: KubeObject): TargetState {
  const status = asRecord(pvc.status);
  if (status.phase !== 'Bound') return waitFor(pvc, 'is not bound');
  const requested = asRecord(asRecord(asRecord(pvc.spec).resources).requests).storage;
  const capacity = asRecord(status.capacity).storage;
  const isResized = (parseQuantity(capacity) ?? 0n) >= (parseQuantity(requested) ?? 0n);
  return isResized ? passed : waitFor(pvc, `has ${capacity ?? 'none'} of the requested ${requested}`);
}
