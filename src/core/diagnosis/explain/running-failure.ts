// Selects the component and the error that stand for a failure whose source runs.

import { formatValue } from '../../../views/alerts/query.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { isAboutContainer } from '../../evidence/logs/error-kinds.ts';
import { isAwsComponent } from '../graph/aws-component.ts';
import {
  type Component,
  isCertainlyFailing,
  isFailing,
  listMainErrors,
  listNeighbors,
  listReachable,
} from '../graph/component.ts';
import type { Graph } from '../graph/graph.ts';
import { hasOwnCause } from '../graph/source.ts';
import { isWorkload } from '../graph/workload.ts';
import { type Failure, listMembers } from '../locate.ts';
import type { Alerting } from '../symptoms.ts';
import { quoteObservations, type RunningFailure } from './explanation.ts';

/** Describes the last component that shows a failure itself. Undefined if that does not run, because the rules explain those. */
export function observeFailure(
  { cluster }: Graph,
  failure: Failure,
  firing: Alerting['firing'],
): RunningFailure | undefined {
  const { reason, onset, start } = failure;
  const members = listMembers(failure).filter(isFailing);
  const source = hasOwnCause(failure.source) ? failure.source : (members.at(-1) ?? start);
  const hasImpact = reason === 'alert' || members.some(isCertainlyFailing);
  if (source.health === 'down' || source.isRoute || (reason === 'report' && (hasOwnCause(source) || !hasImpact)))
    return undefined;
  const errors = listMainErrors(source);
  // One failed request often logs a general line beside the one with the reason.
  const error = errors.find((item) => item.callee !== undefined || isAboutContainer(item)) ?? errors[0];
  const isAlike = (component: Component) => isWorkload(component) === isWorkload(source);
  return {
    cluster,
    onset,
    components: listReachable([failure.isSecondFault ? source : start], 'calls', 'feeds').filter(isAlike),
    relays: members.filter((member) => member !== source && isAlike(member)),
    source,
    error,
    callee: error?.callee,
    hasImpact,
    backlog: source === start ? findBacklog(source, firing) : undefined,
  };
}

/** How exporters name the work that waits in a queue. */
const backlogName =
  /backlog|lag|depth|ready_?messages|messages_?ready|queue_?(?:length|size|messages)|key_size|waiting|pending/i;

/** Quotes the signal or the alert that shows work to be waiting in a queue. */
function findBacklog(queue: Component, firing: Alerting['firing']): Evidence | undefined {
  if (listNeighbors(queue, 'feeds').length === 0) return undefined;
  if (isAwsComponent(queue)) {
    const names = queue.signals.flatMap(({ name, role, isWorse }) => (role === 'backlog' && isWorse ? name : []));
    return quoteObservations(queue, (item) => item.type === 'signal' && names.includes(item.name))[0];
  }
  const [line] = firing.flatMap(({ title = '', query }) => {
    const { rule, violation } = query?.result ?? {};
    const value = violation?.value === undefined ? '' : `, with a median of ${formatValue(violation.value)}`;
    return backlogName.test(`${title} ${rule?.measures[0]?.query}`) ? `${title || query?.title} is firing${value}` : [];
  });
  return line === undefined ? undefined : { from: { label: 'alert' }, message: line };
}
