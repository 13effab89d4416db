import type { Instant } from '../../contracts/common/time.ts';
import type { CitedLine } from '../../contracts/diagnosis/evidence.ts';
import type { Observation, ObservationOf } from '../../contracts/diagnosis/observation.ts';
import { formatResource } from '../common/resource.ts';

/** Formats the time of day of an observation. */
export const formatTime = (at: Instant): string => `${at.slice(11, 16)} UTC`;

/** Describes an observation in one line, without its resource. */
export function formatObservation(observation: Observation): string {
  switch (observation.type) {
    case 'log':
      return `${observation.example} (${observation.isBeforeCrash ? 'before a crash, ' : ''}${describeOccurrences(observation)})`;
    case 'signal':
      return describeSignal(observation);
    case 'change': {
      const { summary, at, by } = observation;
      return `${summary} (at ${formatTime(at)}${by ? `, by ${by}` : ''})`;
    }
    default: {
      const { message, at, count = 1, outcome } = observation;
      const times =
        count > 1 ? `${count} times${at ? `, last at ${formatTime(at)}` : ''}` : at && `at ${formatTime(at)}`;
      const text = times ? `${message} (${times})` : message;
      return outcome ? `${text}; ${outcome}` : text;
    }
  }
}

function describeSignal(signal: ObservationOf<'signal'>): string {
  const { name, before, after, limit, since, until, ended } = signal;
  const state = ended ? 'was' : 'is';
  const change = before ? `${after.value > before.value ? 'rose' : 'fell'} from ${before.text} to` : state;
  const [start, end] = [since, until].map((at) => at && formatTime(at));
  const time = end ? ` between ${start} and ${end}` : start ? ` at ${start}` : '';
  const share = limit && limit.value > 0 ? `${Math.round((100 * after.value) / limit.value)} % of` : 'with';
  const use = limit ? `, ${share} the ${limit.name} of ${limit.text}` : '';
  const last = ended ? ` (${ended.hasData ? 'until' : 'no data after'} ${formatTime(ended.at)})` : '';
  return `${name} ${change} ${after.text}${time}${use}${last}`;
}

/** Separates what was logged from what Mendgate says about it, so that it can be shown as a quote. */
export const toQuote = (observation: Observation): Pick<CitedLine, 'message' | 'note'> =>
  observation.type === 'log'
    ? { message: observation.example, note: describeOccurrences(observation) }
    : { message: formatObservation(observation) };

/** Describes an observation in one line that starts with its resource. */
export const formatWithResource = (observation: Observation): string =>
  `${formatResource(observation.resource)}: ${formatObservation(observation)}`;

/** Says how often and when a pattern was logged, as in `logged 12 times since 07:46 UTC`. */
function describeOccurrences({ count, firstAt, lastAt, age, isOngoing, isPartial }: ObservationOf<'log'>): string {
  const [first, last] = [firstAt, lastAt].map((at) => at && formatTime(at));
  const period = isOngoing && count > 1 ? `since ${first}` : first === last ? `at ${last}` : `from ${first} to ${last}`;
  const times = `logged ${isPartial ? 'at least ' : ''}${count === 1 ? 'once' : `${count} times`}`;
  if (age === 'usual') return `${times}, and also before the failure`;
  return first && last ? `${times} ${period}` : times;
}
