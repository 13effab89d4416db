import type { Instant } from '../../../../contracts/common/time.ts';
import { Condition, type KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../finding.ts';
import { formatCondition } from '../../format.ts';
import { listKnownEvents, nameEvent, shortenMessage } from '../../state/events.ts';
import { asRecord } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { ageSeconds, findCondition } from '../pods/pod-state.ts';

/** A current failure that a controller has recorded in a status condition or an event. */
export interface ControllerReport extends Evidence {
  reason: string;
  /** False if a retry may still resolve it, or if it concerns only a detail of the object. */
  isPersistent: boolean;
}
type Subject = Pick<KubeObject, 'kind' | 'metadata'> & { status?: unknown };

/** Controllers retry at least every 1000 s, and clients rate-limit repeated events. */
const recentSeconds = 1800;
const persistentSeconds = 120;
const minOccurrences = 3;
/** `Unknown` is the normal state while a resource is provisioned. */
const provisioningSeconds = 600;
const historySeconds = 86_400;
const oneOffKind = /(?:Backup|Restore|Request|Order|Run|Workflow|Job|Snapshot|Upload)$/;

/** Condition types follow naming conventions. Source: the Kubernetes API conventions and kstatus. */
const badWhenTrue =
  /^(?!No[A-Z]).{0,300}(?:Degraded|Failed|Failure|Failing|Error|Stalled|NotReady|Unavailable|Unhealthy|Denied|Terminal)$/;
const badWhenFalse =
  /(?:Ready|Available|Healthy|Synced|Reconciled|Accepted|Programmed|Succeeded|Success|Satisfied|Granted|Assigned|Allocated|Launched|Registered|Provisioned|Valid)$/;
/** Types that describe the whole object. */
const summary =
  /^(?:Ready|NotReady|Available|Healthy|Synced|Reconciled|ReconcileSuccess|Accepted|Degraded|Stalled|Launched|\w{0,40}Error|ACK\.Terminal|Failed)$/;
const intentional = /Paus|Suspend|Disabled|Hibernat|Stopped|ScaledToZero|NoTraffic|Completed|Deleting/i;
const inProgress = /Progressing|InProgress|Creating|Pending|Issuing|Updating|Upgrading|Reconciling|Provisioning$/;
/** Audit results and write conflicts do not mean that the object is failing. */
const harmlessWarning = /PolicyViolation|Deprecat|object has been modified/i;
const success = /^(?:Success|Ensured|Synced$|Updated|Ready$|Valid$|Issued$|IPAllocated$|TriggeredScaleUp$)|Succeeded$/;

/** Lists the current failures of an object of any kind: conditions first, then the newest event of each reason. */
export function listControllerReports(cluster: ClusterState, subject: Subject): ControllerReport[] {
  // A pod's conditions only restate that it is not ready.
  return [
    ...(subject.kind === 'Pod' ? [] : listFailingConditions(subject, cluster.at)),
    ...listWarnings(cluster, subject),
  ];
}

const failedPhase = /^(?:failed|failure|error|degraded|invalid|unavailable|unhealthy)$/i;

/** Some controllers omit the status of a condition that holds. Others report only a phase, which is read as a condition. */
function listConditions({ status }: Subject) {
  const { conditions, state, phase = state, error, message = error } = asRecord(status);
  const items: unknown[] = Array.isArray(conditions) ? [...conditions] : [];
  if (typeof phase === 'string' && failedPhase.test(phase))
    items.push({ type: 'Failed', reason: phase, message, isPhase: true });
  return items.flatMap((item) => Condition.safeParse({ status: 'True', ...asRecord(item) }).data ?? []);
}

function listFailingConditions(subject: Subject, at: Instant): ControllerReport[] {
  const { generation = 0, creationTimestamp } = subject.metadata;
  return listConditions(subject).flatMap((condition) => {
    const { type, status, observedGeneration, lastTransitionTime } = condition;
    const reason = condition.reason || type;
    const age = ageSeconds(lastTransitionTime ?? creationTimestamp, at) ?? provisioningSeconds;
    const isFailing = badWhenTrue.test(type) ? status === 'True' : badWhenFalse.test(type) && status !== 'True';
    const isOutdated = Number(observedGeneration || generation) < generation;
    const isSettling = (status === 'Unknown' || inProgress.test(reason)) && !/Fail|Error/.test(reason);
    // One-off resources, such as backups and certificate requests, are kept after they have failed.
    const isHistory = age > historySeconds && oneOffKind.test(subject.kind);
    if (!isFailing || isHistory || isOutdated || intentional.test(reason) || (isSettling && age < provisioningSeconds))
      return [];
    const isPersistent = summary.test(type) && age >= persistentSeconds;
    const text = condition.isPhase
      ? `status is ${reason}: ${condition.message ?? 'no message'}`
      : formatCondition(condition);
    return [{ from: citeObject(subject), message: text, reason, isPersistent }];
  });
}

function listWarnings(cluster: ClusterState, subject: Subject): ControllerReport[] {
  const events = listKnownEvents(cluster, subject);
  if (events.length === 0) return [];
  const ready = findCondition(listConditions(subject), 'Ready');
  const isReadyNow = ready?.status === 'True';
  const unreadySeconds = (ready?.status === 'False' && ageSeconds(ready.lastTransitionTime, cluster.at)) || 0;
  const resolvedAt = events.findLast(({ type, reason }) => type === 'Normal' && success.test(reason))?.last ?? '';
  const reports = new Map<string, ControllerReport>();
  for (const { from, type, reason, message, count, last = cluster.at } of events.toReversed()) {
    // Cluster Autoscaler reports its refusal as a Normal event.
    if ((type !== 'Warning' && reason !== 'NotTriggerScaleUp') || harmlessWarning.test(reason + message)) continue;
    if (last < resolvedAt || (ageSeconds(last, cluster.at) ?? 0) > Math.max(recentSeconds, unreadySeconds)) continue;
    // Karpenter shares a reason with the scheduler, whose messages start with a node count.
    const key = `${reason} ${/^\d/.test(message)}`;
    const newest = reports.get(key);
    const isPersistent = !isReadyNow && (count >= minOccurrences || newest !== undefined);
    reports.set(key, {
      from,
      reason,
      message: `${nameEvent({ reason, count })}: ${shortenMessage(message)}`,
      ...newest,
      isPersistent,
    });
  }
  return [...reports.values()];
}
