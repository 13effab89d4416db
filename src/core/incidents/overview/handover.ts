import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import type { ChangeReport } from '../../../contracts/changes/report.ts';
import { isApplicationResource, isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { hasFiringAlerts } from '../../../contracts/incidents/incident.ts';
import type { IncidentOverview } from '../../../contracts/incidents/overview.ts';
import { AnyKind } from '../../../contracts/kubernetes/core.ts';
import { awaitsOtherFault, isFailedCommand } from '../../../contracts/remediation/remediation.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { quoteShellWord, toSentence } from '../../../text/text.ts';
import { summarizeChanges } from '../../../views/changes/sentence.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { describeGap, getUnexplained, isUnexplained } from '../../../views/diagnosis/gaps.ts';
import { controlLabels } from '../../../views/incidents/control.ts';
import { findMatchingPage } from '../../../views/incidents/matching-page.ts';
import { isTestIncident } from '../../../views/setup/test-alert.ts';
import { isRejected, listControls, listRequestableCalls } from '../controls/list.ts';
import { isFailedUndo } from '../status.ts';
import { listUselessFixes } from '../useless-fixes.ts';
import { type CurrentPlan, listCurrentPlans, type OverviewFacts } from './facts.ts';
import { namesNoCause } from './observations.ts';
import { describeLackOfFix, findMitigation, listRemedies } from './remedies.ts';

const maxGaps = 3;
const undoneNotice = 'The fix is no longer in effect.';

/** Appends untrusted arguments to a command. */
export const formatCommand = (command: string, ...words: string[]): string =>
  [command, ...words.map(quoteShellWord)].join(' ');

/** Returns the resource that is broken: the object of the cause, or else what the alerts are about. */
export function findSubject({ diagnosis, resource, located, namespace, workload }: Incident): Resource | undefined {
  const unexplained = diagnosis?.evidenceGaps.find(isUnexplained);
  const named = workload === undefined ? undefined : { kind: 'Workload', namespace, name: workload };
  const alerting =
    located?.resource ??
    resource ??
    named ??
    (namespace === undefined ? undefined : { kind: 'Namespace', name: namespace });
  const unhealthy = unexplained && getUnexplained(unexplained).object;
  // An alert rarely states the kind of its workload. A gap does not state the Region of an AWS resource.
  const isSame = unhealthy !== undefined && unhealthy.name === alerting?.name && !isAwsResource(unhealthy);
  return diagnosis?.findings[0]?.object ?? (isSame ? unhealthy : alerting);
}

/** Tells the user who takes over an escalated incident where to start. */
export function describeHandover(facts: OverviewFacts) {
  const { incident, evidence } = facts;
  const plans = listCurrentPlans(facts);
  const commands = [
    ...(evidence.length > 0 && !incident.notExamined
      ? [formatCommand('mendgate incidents evidence', incident.id)]
      : []),
    ...listInspections(incident),
  ];
  // Only a delivery that could not be read is counted as an alert without leaving one.
  if (incident.webhook && incident.alerts > 0 && facts.alerts.length === 0 && !incident.diagnosis && !incident.erasedAt)
    return {
      state: 'escalated' as const,
      label: 'Alerts not read',
      text: 'Alerts may have been missed. Read the rejected deliveries, correct the sender or the mapping, and replay those that were stored.',
      commands: ['mendgate alerts dead-letters list'],
    };
  if (incident.waitEndsAt && plans.length === 0) {
    const text = `The failure may have ended after the last fix. If it has not by ${formatUtcMinute(incident.waitEndsAt)}, Mendgate escalates the incident.`;
    return { state: 'escalated', label: 'Checking the last fix', text, commands } as const;
  }
  if (isTestIncident(incident) && plans.length === 0)
    return { state: 'escalated' as const, label: 'Test alert', text: 'No action is needed.', commands: [] };
  const unverified = plans.find(({ remediation }) => remediation.outcome === 'unverified');
  if (plans.some(({ remediation }) => isFailedUndo(remediation))) {
    const text = 'Check the current state, and undo the fix by hand if that is still needed. Then close the incident.';
    return { state: 'escalated', label: 'Undo failed', text, commands } as const;
  }
  const failed = facts.operations.find(
    (record) => isFailedCommand(record) && plans.some(({ proposal }) => proposal.id === record.proposal),
  );
  if (failed)
    return {
      state: 'escalated' as const,
      label: 'Command failed',
      text: `Find out why step ${failed.step + 1} failed. Then investigate again, to get this plan again or choose another.`,
      commands: [formatCommand('mendgate incidents investigate', incident.id), ...commands],
    };
  const rolledBack = plans.filter(({ remediation }) => remediation.outcome === 'rolled_back');
  const isUndone = plans.some(({ remediation }) => remediation.outcome === 'undone');
  if (isUndone || (!unverified && rolledBack.some(({ proposal }) => proposal.stopRequest)))
    return {
      state: 'escalated' as const,
      label: isUndone ? 'Fix undone' : 'Fix rolled back',
      text: `${undoneNotice} Investigate again for another fix, or close the incident.`,
      commands: [formatCommand('mendgate incidents investigate', incident.id), ...commands],
    };
  if (unverified) {
    const { id } = unverified.proposal;
    const canUndo = listControls(facts).some((control) => control.type === 'undo' && control.id === id);
    const text = `Check that the problem is over, then close the incident${canUndo ? `, or choose "${controlLabels.undo}"` : ''}.`;
    if (canUndo) commands.push(formatCommand('mendgate incidents undo', incident.id, id));
    const reason = facts.canQuote ? ` ${describeLatestCheck(facts, unverified)}` : '';
    return { state: 'escalated', label: 'Not verified', text: text + reason, commands } as const;
  }
  const [waiting] = plans.every(({ remediation }) => remediation.recovery)
    ? plans.filter(({ remediation }) => awaitsOtherFault(remediation))
    : [];
  if (waiting) {
    const reason = facts.canQuote ? `${describeLatestCheck(facts, waiting)} ` : '';
    const text = `${reason}Mendgate ends the incident when the other fault has ended.`;
    if (!incident.waitEndsAt) commands.unshift(formatCommand('mendgate incidents investigate', incident.id));
    return { state: 'escalated', label: 'Another fault remains', text, commands } as const;
  }
  // An alert that resolved while the fix was in place suggests that the problem is over.
  const looksResolved = incident.alerts > 0 && !hasFiringAlerts(incident);
  const [useless] = listUselessFixes(facts);
  if (useless) commands.unshift(formatCommand('mendgate incidents undo', incident.id, useless.id));
  const rejected = (facts.rejections ? listRequestableCalls(facts) : []).find(({ call, record }) =>
    isRejected(call, record.analysis.object, facts),
  );
  if (rejected) commands.unshift(formatCommand('mendgate incidents plan', incident.id, rejected.id));
  const option = plans.length === 0 ? findMitigation(incident.diagnosis?.findings[0]) : undefined;
  if (option) commands.push(formatCommand('mendgate incidents controls', incident.id));
  const text = [
    ...(rolledBack.length > 0 && looksResolved ? [undoneNotice] : []),
    ...listAdvice(facts),
    ...(option ? [`You can also ask for the plan "${option.message}", which may not help.`] : []),
    ...(rejected ? ['If the rejected fix is right after all, ask for its plan.'] : []),
    ...(useless ? [`Consider undoing "${useless.plan.title}", which did not end the fault.`] : []),
  ].join(' ');
  if (incident.diagnosis?.findings.length || plans.length > 0 || incident.alerts === 0)
    return {
      state: 'escalated',
      label: labelFailure(plans),
      text,
      commands,
    } as const;
  if (!incident.diagnosis?.starting?.length || !hasFiringAlerts(incident))
    return { state: 'unexplained', label: 'Cause unknown', text, commands } as const;
  const advice = 'Give the pods time to start. Mendgate checks them again, and tells you if it finds a cause.';
  return { state: 'unexplained', label: 'Still starting', text: advice, commands } as const;
}

/** A remediation's reason is that of its verdict. While checks continue, they can show something else. */
function describeLatestCheck({ verifications }: OverviewFacts, { proposal, remediation }: CurrentPlan): string {
  const { message, recheckUntil } = verifications.get(proposal.id) ?? {};
  if (recheckUntil === undefined) return toSentence(remediation.reason);
  return `${message} Checks continue until ${formatUtcMinute(recheckUntil)}.`;
}

function labelFailure(plans: readonly CurrentPlan[]): string {
  if (plans.length === 0) return 'Mendgate has no fix';
  const isKept = plans.some(({ remediation }) => remediation.outcome === 'kept' && !awaitsOtherFault(remediation));
  return isKept ? 'Still failing' : 'Not fixed';
}

/** Says what ends the cause. A document is only a fallback, and a draft is never the next step. */
function listAdvice(facts: OverviewFacts): string[] {
  const { incident, reasoning } = facts;
  const [finding] = incident.diagnosis?.findings ?? [];
  const plans = listCurrentPlans(facts);
  const hasExpired = plans.some(({ remediation }) => remediation.outcome === 'expired');
  const remedies = finding ? listRemedies(finding, facts) : [];
  const page = findMatchingPage(incident, reasoning)?.document;
  const advice = [
    ...remedies,
    ...(hasExpired ? ['Investigate again to get a new plan.'] : []),
    ...(page && remedies.length === 0 ? [`Read "${page.title}", which is about this alert.`] : []),
  ];
  if (advice.length > 0) return advice;
  if (plans.some(({ remediation }) => remediation.outcome === 'refused' || remediation.outcome === 'stopped'))
    return ['Remove what kept the plan from running and investigate again, or fix the cause another way.'];
  if (finding) return [describeLackOfFix(finding, plans.length > 0)];
  // A user's report never resolves by itself.
  if (incident.source === 'manual' && incident.health === 'healthy')
    return [
      'Nothing that Mendgate examined is unhealthy. If you see no problem either, close the incident.',
      'Otherwise, investigate it manually or run a runbook for it.',
    ];
  return ['Look for the cause in the evidence, or run a runbook for it.'];
}

/** Summarizes what the investigation has and has not established. */
export function describeFindings({
  incident,
  changes,
}: OverviewFacts): Pick<IncidentOverview, 'changes' | 'ruledOut' | 'notChecked'> {
  const { diagnosis, health, notExamined } = incident;
  const subject = findSubject(incident);
  const gaps = notExamined ? [] : (diagnosis?.evidenceGaps ?? []).filter((gap) => !isUnexplained(gap));
  const ruledOut: string[] = [];
  // A diagnosis stays on the incident when another alert fires, and when a later investigation fails.
  const isCurrent = changes !== undefined && changes.until >= (incident.lastAlertAt ?? '');
  // With any gap, a rule may have lacked the evidence that it needs.
  const isComplete = isCurrent && gaps.length === 0 && !notExamined && !diagnosis?.starting?.length;
  if (subject && isComplete && diagnosis?.findings.length === 0) {
    const hasPods = isApplicationResource(subject) && subject.kind !== 'Service';
    if (health === 'healthy' && hasPods) ruledOut.push(`No pod of ${subject.name} was failing.`);
  }
  // A change that was not recorded could only be the cause if none is known.
  const [finding] = diagnosis?.findings ?? [];
  const changeGaps = finding && !namesNoCause(finding) ? [] : (changes?.gaps ?? []);
  return {
    changes: changes ? describeChanges(changes) : [],
    ruledOut,
    notChecked: [
      ...(diagnosis?.missingSignals ?? []),
      ...gaps.slice(0, maxGaps).map((gap) => shortenAround(describeGap(gap), 300)),
      ...(gaps.length > maxGaps ? [`${gaps.length - maxGaps} more evidence gaps.`] : []),
      ...changeGaps.slice(0, maxGaps).map((gap) => `Changes may be missing: ${gap}`),
    ],
  };
}

/** No source has every kind of change, so a change is never ruled out. A gap says itself what was searched. */
function describeChanges(report: ChangeReport): string[] {
  if (report.items.length > 0) return summarizeChanges(report);
  if (report.gaps.length > 0 || report.omitted > 0) return [];
  return [
    `The cluster's history has none in the day up to ${formatUtcMinute(report.until)}. It leaves out Secrets, some other kinds and changes outside the cluster.`,
  ];
}

const kindsWithLogs = new Set(['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'Job', 'Pod']);

/** Quoting is not enough: a name could still be read as an option, or by the AWS CLI as a `file://` to load. */
const isPlainName = (name: string | undefined): boolean => name === undefined || /^\w[\w.-]{0,252}$/.test(name);

/** Lists read-only commands that show the broken resource. They name the same context as a plan's commands. */
function listInspections(incident: Incident): string[] {
  const subject = findSubject(incident);
  if (subject === undefined) return [];
  const { kind, name, region } = subject;
  const { cluster, kubeContext = cluster, diagnosis } = incident;
  const namespace = kind === 'Namespace' ? name : subject.namespace;
  if (![name, namespace, region].every(isPlainName)) return [];
  if (isAwsResource(subject)) {
    const { command, parentOption: parent } = findResourceType(kind)?.inspect ?? {};
    const options = [...(parent && namespace ? [parent, namespace] : []), ...(region ? ['--region', region] : [])];
    return command ? [formatCommand(`aws ${command}`, name, ...options)] : [];
  }
  const canDescribe = AnyKind.safeParse(kind).success && kind !== 'Namespace';
  if (kubeContext === undefined || !isPlainName(cluster) || (namespace === undefined && kind !== 'Node')) return [];
  const kubectl = formatCommand('kubectl --context', kubeContext, ...(namespace ? ['-n', namespace] : []));
  const object = `${kind.toLowerCase()}/${name}`;
  const hasCrashed = diagnosis?.findings[0]?.evidence.some(({ ref }) => ref?.type === 'log' && ref.previous);
  return [
    ...(namespace ? [`${kubectl} get pods -o wide`] : []),
    ...(canDescribe ? [`${kubectl} describe ${object}`] : []),
    ...(kindsWithLogs.has(kind)
      ? [`${kubectl} logs ${object} --all-containers --tail=100${hasCrashed ? ' --previous' : ''}`]
      : []),
    ...(namespace && !canDescribe ? [`${kubectl} events --types=Warning`] : []),
  ];
}
