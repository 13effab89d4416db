import type { Instant } from '../../../contracts/common/time.ts';
import { Condition, type KubeObject } from '../../../contracts/kubernetes/core.ts';
import { listKnownEvents, shortenMessage } from '../cluster-state/events.ts';
import { asRecord } from '../cluster-state/parse.ts';
import { type Evidence, formatObjectRef } from '../finding.ts';
import { formatCondition } from '../format.ts';
import { ageSeconds, findCondition } from '../pods/pod-state.ts';
import type { ClusterState } from '../types.ts';

/** A current failure that a controller has recorded in a status condition or an event. */
export interface ControllerReport extends Evidence {
  reason: string;
  /** False if a retry may still resolve it, or if it concerns only a detail of the object. */
  isPersistent: boolean;
}
type Subject = Pick<KubeObject, 'kind' | 'metadata'> & { status?: unknown };

/** Controllers retry at least every 1000 s, and clients rate-limit repeated events. */
const RECENT_SECONDS = 1800;
const PERSISTENT_SECONDS = 120;
const MIN_OCCURRENCES = 3;
/** `Unknown` is the normal state while a resource is provisioned. */
const PROVISIONING_SECONDS = 600;
const HISTORY_SECONDS = 86_400;
const ONE_OFF_KIND = /(?:Backup|Restore|Request|Order|Run|Workflow|Job|Snapshot|Upload)$/;

/** Condition types follow naming conventions. Source: the Kubernetes API conventions and kstatus. */
const BAD_WHEN_TRUE =
  /^(?!No[A-Z]).{0,300}(?:Degraded|Failed|Failure|Failing|Error|Stalled|NotReady|Unavailable|Unhealthy|Denied|Terminal)$/;
const BAD_WHEN_FALSE =
  /(?:Ready|Available|Healthy|Synced|Reconciled|Accepted|Programmed|Succeeded|Success|Satisfied|Granted|Assigned|Allocated|Launched|Registered|Provisioned|Valid)$/;
/** Types that describe the whole object. */
const SUMMARY =
  /^(?:Ready|NotReady|Available|Healthy|Synced|Reconciled|ReconcileSuccess|Accepted|Degraded|Stalled|Launched|\w{0,40}Error|ACK\.Terminal|Failed)$/;
const INTENTIONAL = /Paus|Suspend|Disabled|Hibernat|Stopped|ScaledToZero|NoTraffic|Completed|Deleting/i;
const IN_PROGRESS = /Progressing|InProgress|Creating|Pending|Issuing|Updating|Upgrading|Reconciling|Provisioning$/;
/** Audit results and write conflicts do not mean that the object is failing. */
const HARMLESS_WARNING = /PolicyViolation|Deprecat|object has been modified/i;
const SUCCESS = /^(?:Success|Ensured|Synced$|Updated|Ready$|Valid$|Issued$|IPAllocated$|TriggeredScaleUp$)|Succeeded$/;

/** Lists the current failures of an object of any kind: conditions first, then the newest event of each reason. */
export function listControllerReports(cluster: ClusterState, subject: Subject): ControllerReport[] {
  // A pod's conditions only restate that it is not ready.
  return [
    ...(subject.kind === 'Pod' ? [] : listFailingConditions(subject, cluster.at)),
    ...listWarnings(cluster, subject),
  ];
}

const FAILED_PHASE = /^(?:failed|failure|error|degraded|invalid|unavailable|unhealthy)$/i;

/** Some controllers omit the status of a condition that holds. Others report only a phase, which is read as a condition. */
function listConditions({ status }: Subject) {
  const { conditions, state, phase = state, error, message = error } = asRecord(status);
  const items: unknown[] = Array.isArray(conditions) ? [...conditions] : [];
  if (typeof phase === 'string' && FAILED_PHASE.test(phase))
    items.push({ type: 'Failed', reason: phase, message, isPhase: true });
  return items.flatMap((item) => Condition.safeParse({ status: 'True', ...asRecord(item) }).data ?? []);
}

function listFailingConditions(subject: Subject, at: Instant): ControllerReport[] {
  const { generation = 0, creationTimestamp } = subject.metadata;
  return listConditions(subject).flatMap((condition) => {
    const { type, status, observedGeneration, lastTransitionTime } = condition;
    const reason = condition.reason || type;
    const age = ageSeconds(lastTransitionTime ?? creationTimestamp, at) ?? PROVISIONING_SECONDS;
    const isFailing = BAD_WHEN_TRUE.test(type) ? status === 'True' : BAD_WHEN_FALSE.test(type) && status !== 'True';
    const isOutdated = Number(observedGeneration || generation) < generation;
    const isSettling = (status === 'Unknown' || IN_PROGRESS.test(reason)) && !/Fail|Error/.test(reason);
    // One-off resources, such as backups and certificate requests, are kept after they have failed.
    const isHistory = age > HISTORY_SECONDS && ONE_OFF_KIND.test(subject.kind);
    if (!isFailing || isHistory || isOutdated || INTENTIONAL.test(reason) || (isSettling && age < PROVISIONING_SECONDS))
      return [];
    const isPersistent = SUMMARY.test(type) && age >= PERSISTENT_SECONDS;
    const text = condition.isPhase
      ? `status is ${reason}: ${condition.message ?? 'no message'}`
      : formatCondition(condition);
    return [{ from: formatObjectRef(subject), message: text, reason, isPersistent }];
  });
}

function listWarnings(cluster: ClusterState, subject: Subject): ControllerReport[] {
  const events = listKnownEvents(cluster, subject);
  if (events.length === 0) return [];
  const isReadyNow = findCondition(listConditions(subject), 'Ready')?.status === 'True';
  const resolvedAt = events.findLast(({ type, reason }) => type === 'Normal' && SUCCESS.test(reason))?.last ?? '';
  const reports = new Map<string, ControllerReport>();
  for (const { from, type, reason, message, count, last = cluster.at } of events.toReversed()) {
    // Cluster Autoscaler reports its refusal as a Normal event.
    if ((type !== 'Warning' && reason !== 'NotTriggerScaleUp') || HARMLESS_WARNING.test(reason + message)) continue;
    if (last < resolvedAt || (ageSeconds(last, cluster.at) ?? 0) > RECENT_SECONDS) continue;
    // Karpenter shares a reason with the scheduler, whose messages start with a node count.
    const key = `${reason} ${/^\d/.test(message)}`;
    const newest = reports.get(key);
    const isPersistent = !isReadyNow && (count >= MIN_OCCURRENCES || newest !== undefined);
    reports.set(key, {
      from,
      reason,
      message: `${reason} x${count}: ${shortenMessage(message)}`,
      ...newest,
      isPersistent,
    });
  }
  return [...reports.values()];
}
