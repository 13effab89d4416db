import type { AwsStateOf } from '../../../../contracts/aws/resources.ts';
import { sum } from '../../../evidence/aws/metrics.ts';
import { defineAwsCause } from './define.ts';

/** Counts the targets that are in one of the states. */
export const countTargets = ({ targets }: AwsStateOf<'targetGroup'>, ...states: string[]): number =>
  targets.filter(({ state }) => states.includes(state)).reduce((total, { count }) => total + count, 0);

const unhealthyTargets = defineAwsCause('targetGroup', {
  id: 'elb.unhealthy-targets',
  title: 'Load balancer targets fail their health check',
  summary: 'has targets that fail their health check',
  isSymptom: true,
  detect({ state }) {
    const failing = state.targets.filter((target) => target.state === 'unhealthy');
    if (failing.length === 0) return undefined;
    return {
      confidence: 'likely',
      evidence: [
        `${countTargets(state, 'unhealthy')} of ${countTargets(state, 'healthy', 'unhealthy')} targets fail the check ${state.healthCheck}`,
        ...failing.slice(0, 3).map(({ count, reason }) => `${count} with ${reason}`),
      ],
      advice: failing.some(({ reason }) => reason.startsWith('Target.Timeout'))
        ? "Check that the targets' security group admits the load balancer, and that they are not overloaded"
        : 'Check that the application serves the health check port and path with the expected status',
    };
  },
});

const noTargets = defineAwsCause('targetGroup', {
  id: 'elb.no-targets',
  title: 'Target group has no usable targets',
  summary: 'has no target that can take requests',
  isSymptom: true,
  detect({ state, metrics, evidence, ref }) {
    // `unavailable` means that health checks are disabled.
    if (countTargets(state, 'healthy', 'unhealthy', 'initial', 'unavailable') > 0) return undefined;
    const isSubject = evidence.subject.name === ref.name;
    const isOnlyGroup = evidence.resources[0]?.related.length === 1;
    // One group of a blue/green pair is normally empty.
    if (!isSubject && !isOnlyGroup && sum(metrics.HealthyHostCount ?? []) === 0) return undefined;
    return {
      confidence: isSubject || isOnlyGroup ? 'confirmed' : 'weak',
      evidence: [
        'no target can receive requests',
        ...state.targets.slice(0, 3).map(({ count, reason }) => `${count} with ${reason}`),
      ],
      advice: 'Check the ECS service, Auto Scaling group or controller that registers the targets',
    };
  },
});

/** The causes for target groups. */
export const loadBalancerCauses = [unhealthyTargets, noTargets];
