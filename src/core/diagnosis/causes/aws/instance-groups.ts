import * as z from 'zod';
import type { AwsStateOf } from '../../../../contracts/aws/resources.ts';
import { formatMetricHistory, formatRecent } from '../../../evidence/aws/metrics.ts';
import { type AwsView, findRecent, formatEvent, isSustained, listRelated } from '../../../evidence/aws/view.ts';
import type { WithFacts } from '../cause.ts';
import { type AwsDetection, defineAwsCause, saturationPercent } from './define.ts';
import { restoreSize, sizeForCpu } from './sizing.ts';
import { findStatedReason } from './stated-reasons.ts';

type Group = AwsView<AwsStateOf<'autoScalingGroup'>>;

const describeSize = ({ state }: Group): string =>
  `${state.inService} in service, desired ${state.desired}, maximum ${state.max}`;
const isSaturated = (view: Group): boolean =>
  isSustained(view, 'CPUUtilization', (value) => value >= saturationPercent);

const hasCapacity = (view: Group): boolean =>
  view.state.desired > 0 &&
  view.state.inService >= view.state.desired &&
  isSustained(view, 'CPUUtilization', (value) => value < saturationPercent);

const shortageFacts = { desired: z.number(), max: z.number() };

function detectShortage(view: Group): (AwsDetection & WithFacts<typeof shortageFacts>) | undefined {
  const { desired, max, inService } = view.state;
  // Instances that are still launching may be enough.
  if (desired > 0 && (inService < desired || !isSaturated(view))) return undefined;
  return {
    confidence: 'likely',
    evidence: [
      describeSize(view),
      `desired capacity: ${formatMetricHistory(view, 'GroupDesiredCapacity')}`,
      `CPUUtilization: ${formatRecent(view, 'CPUUtilization')}`,
    ],
    advice: 'Raise the size of the group, unless it was reduced on purpose',
    facts: { desired, max },
  };
}

const launchFailing = defineAwsCause('autoScalingGroup', {
  id: 'autoscaling.launch-failing',
  title: 'Auto Scaling group cannot launch instances',
  summary: 'cannot launch instances',
  failsClients: true,
  detect(view) {
    const { inService, desired, isLaunchSuspended } = view.state;
    const [failure] = findRecent(view, 'events', /^(Failed|Cancelled)/);
    if (inService >= desired || (failure === undefined && !isLaunchSuspended)) return undefined;
    const stated = failure && findStatedReason(failure.message);
    return {
      confidence: 'confirmed',
      evidence: [failure ? formatEvent(failure) : 'the Launch process is suspended', describeSize(view)],
      summary: stated?.summary,
      advice:
        stated?.advice ?? (failure ? 'Correct what the activity gives as the reason' : 'Resume the Launch process'),
    };
  },
});

const levels = ['CPUUtilization', 'Capacity', 'Instances'];

const groupTooSmall = defineAwsCause('autoScalingGroup', {
  id: 'autoscaling.group-too-small',
  title: 'Auto Scaling group has too few instances',
  summary: 'has too few instances',
  levels,
  facts: shortageFacts,
  fix: {
    action: 'autoscaling.set-size',
    derive: (view, context) =>
      restoreSize(view, 'GroupDesiredCapacity', view.state.desired) ?? sizeForCpu(view, view.state.desired, context),
  },
  detect: (view) => (view.state.managedBy === 'EKS' ? undefined : detectShortage(view)),
  isRecovered: hasCapacity,
});

const nodeGroupTooSmall = defineAwsCause('nodeGroup', {
  id: 'eks.node-group-too-small',
  title: 'EKS node group has too few nodes',
  summary: 'has too few nodes',
  levels,
  facts: shortageFacts,
  fix: {
    action: 'eks.set-node-group-size',
    // High CPU alone is no reason to add nodes: idle ones would lower the average without helping any pod.
    derive(view) {
      const [group] = listRelated(view, 'autoScalingGroup');
      return group && restoreSize(group, 'GroupDesiredCapacity', group.state.desired);
    },
  },
  detect: (view) => listRelated(view, 'autoScalingGroup').map(detectShortage)[0],
  isRecovered: (view) => view.state.status === 'ACTIVE' && listRelated(view, 'autoScalingGroup').some(hasCapacity),
});

const instanceDown = defineAwsCause('instance', {
  id: 'instance.down',
  title: 'EC2 instance is stopped or fails its status checks',
  summary: 'is stopped or fails its status checks',
  failsClients: true,
  detect({ state: { status, statusReason, failedChecks = [] }, events }) {
    const isUp = status === 'running' || status === 'pending';
    if (isUp && failedChecks.length === 0) return undefined;
    const reason = isUp ? `failed status checks: ${failedChecks.join(', ')}` : statusReason;
    return {
      confidence: 'confirmed',
      evidence: [`status ${status}${reason ? ` (${reason})` : ''}`, ...events.slice(0, 2).map(formatEvent)],
      advice: isUp
        ? 'Replace the instance, or stop and start it so that it moves to another host'
        : 'Start or replace the instance, unless it was stopped on purpose',
    };
  },
});

/** The causes for instances, Auto Scaling groups and node groups. */
export const instanceGroupCauses = [instanceDown, launchFailing, groupTooSmall, nodeGroupTooSmall];
