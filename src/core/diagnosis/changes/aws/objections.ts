// The reasons why a change that came before a failure is not its cause.

import type { FieldDiff } from '../../../../contracts/changes/change.ts';
import { median, sum } from '../../../evidence/aws/metrics.ts';
import { isViewOf } from '../../../evidence/aws/view.ts';
import type { Onset } from '../../../evidence/logs/rates.ts';
import { type AwsComponent, listSymptoms } from '../../graph/aws.ts';
import { isFailing } from '../../graph/component.ts';
import { getSetting, isLowered } from './changes.ts';
import type { FitContext } from './failure.ts';
import { findFailedCall } from './failure.ts';

interface Case extends FitContext {
  /** Absent if the fields of the change are not known. */
  field: FieldDiff | undefined;
  /** The resource in which the failure starts. */
  source: AwsComponent;
  isDated: boolean;
  /** Set if such a change causes known errors, and others are logged. */
  hasOtherErrors: boolean;
}

const objections: readonly [clause: string, applies: (item: Case) => boolean][] = [
  ['requests succeeded after it', ({ wasHealthyAfter }) => wasHealthyAfter],
  // The lines that an alarm counts need not be errors.
  [
    'nothing shows that requests fail',
    ({ components, path }) => components.some(({ view }) => view.countedLogs) && !path.some(isFailing),
  ],
  ['the errors are of another kind', ({ hasOtherErrors }) => hasOtherErrors],
  ['the errors are those of a server that it does not concern', hasFailingServer],
  [
    'nothing is sent to the queue',
    ({ components, source, onset }) => isIdle(source, onset) && listFeeders(components, source).some(hasLostTraffic),
  ],
  [
    'it cannot stop requests from arriving',
    (item) => item.field !== undefined && isIdle(item.source, item.onset) && !controlsDelivery(item),
  ],
  ['the failure starts in another resource', startsElsewhere],
  [
    'it does not limit what is throttled',
    ({ source }) => listSymptoms(source).some(({ role }) => role === 'throttles') && source.errors.length === 0,
  ],
  ['the load rose as the failure began', hasMoreLoad],
  ['it is much older than the alert', ({ isDated, change, onset }) => !isDated && change.at < onset.earliest],
];

/** Returns the first reason against blaming a change for its time alone, as a clause. */
export const findObjection = (item: Case): string | undefined => objections.find(([, applies]) => applies(item))?.[0];

const controlsDelivery = ({ component, field }: Case): boolean =>
  field !== undefined && getSetting(component.view, field).controlsDelivery === true;

function hasFailingServer(item: Case): boolean {
  const call = findFailedCall(item.source);
  // A limit that is too low also ends in timeouts, which then name no server.
  return call !== undefined && (call.callee !== undefined || !(item.field && isTight(item, item.field)));
}

/** Whether a limit was lowered to about what was in use. Without a metric of that, whether it was at least halved. */
export function isTight({ component: { view, signals }, change }: FitContext, field: FieldDiff): boolean {
  const { limits, caps } = getSetting(view, field);
  if (limits === undefined || !isLowered(field)) return false;
  if (limits.includes('throttles')) return signals.some(({ role, isWorse }) => role === 'throttles' && isWorse);
  const used = median((view.metrics[caps?.signal ?? ''] ?? []).filter(({ at }) => at < change.at));
  const limit = Number(field.after);
  return caps && used !== undefined ? limit * caps.scale < 2 * used : 2 * limit <= Number(field.before);
}

function startsElsewhere(item: Case): boolean {
  const { component, source, hasCause } = item;
  const isLinked = source.callees.includes(component) || (controlsDelivery(item) && component.callees.includes(source));
  return source !== component && (hasCause || source.errors.length > 0) && !isLinked;
}

/** Retries raise the traffic too, but they follow errors. */
function hasMoreLoad({ path, source, onset }: Case): boolean {
  const traffic = path.flatMap(({ signals }) => signals).filter(({ role }) => role === 'traffic');
  const hasRisen = traffic.some(({ before, after, since }) => after >= 2 * before && since <= onset.latest);
  return hasRisen && source.errors.length === 0;
}

/** Lists the queues that a resource takes its work from, or is. */
const listFeeders = (components: readonly AwsComponent[], source: AwsComponent): AwsComponent[] =>
  components.filter((item) => isViewOf(item.view, 'queue') && (item === source || item.callees.includes(source)));

const hasLostTraffic = ({ signals }: AwsComponent): boolean =>
  signals.some(({ role, before, after }) => role === 'traffic' && after < before / 2);

/** Whether a function or a queue has done no work since the failure began, and shows no errors. */
function isIdle(component: AwsComponent, { latest }: Onset): boolean {
  const { view } = component;
  const work = isViewOf(view, 'queue') ? view.metrics.NumberOfMessagesReceived : view.metrics.Invocations;
  const isQuiet = component.errors.length === 0 && listSymptoms(component).every(({ role }) => role === 'backlog');
  return isQuiet && work !== undefined && work.length > 0 && sum(work.filter(({ at }) => at >= latest)) === 0;
}
