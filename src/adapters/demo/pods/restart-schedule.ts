/**
 * Restarts with exponential back-off. Attempts are computed in closed form, so neither the cost nor the result depends
 * on how far or how often the clock advances.
 */
export interface RestartSchedule {
  from: number;
  /** Duration of the first attempt, or infinity if it never ends. */
  first: number;
  later: number;
  /** The delay after attempt n is `backOffFirst * 2^n`, up to `backOffCap`. */
  backOffFirst: number;
  backOffCap: number;
}

/** One run of a container, between `from` and `until`. The following run starts at `next`. */
export interface Attempt {
  index: number;
  from: number;
  until: number;
  next: number;
}

/** Counts the attempts before the back-off reaches its cap. Always includes the first, which has its own duration. */
function countRampUpAttempts(schedule: RestartSchedule): number {
  let count = 1;
  while (schedule.backOffFirst * 2 ** count < schedule.backOffCap && count < 60) count += 1;
  return count;
}

/** Returns the attempt with a zero-based index. */
export function getAttempt(schedule: RestartSchedule, index: number): Attempt {
  const rampUp = countRampUpAttempts(schedule);
  const doubled = Math.min(index, rampUp);
  const totalBackOff = sumBackOffs(schedule, doubled) + (index - doubled) * schedule.backOffCap;
  const from =
    index === 0 ? schedule.from : schedule.from + schedule.first + (index - 1) * schedule.later + totalBackOff;
  const until = from + (index === 0 ? schedule.first : schedule.later);
  return {
    index,
    from,
    until,
    next: until + Math.min(schedule.backOffFirst * 2 ** Math.min(index, 60), schedule.backOffCap),
  };
}

const sumBackOffs = (schedule: RestartSchedule, count: number): number => {
  let sum = 0;
  for (let index = 0; index < count; index += 1)
    sum += Math.min(schedule.backOffFirst * 2 ** index, schedule.backOffCap);
  return sum;
};

/** Returns the latest attempt that started at or before `at`, if any. */
export function findAttemptAt(schedule: RestartSchedule, at: number): Attempt | undefined {
  if (at < schedule.from) return undefined;
  const rampUp = countRampUpAttempts(schedule);
  for (let index = 0; index < rampUp; index += 1) {
    const attempt = getAttempt(schedule, index);
    if (at < attempt.next) return attempt;
  }
  const steady = getAttempt(schedule, rampUp);
  return getAttempt(schedule, rampUp + Math.floor((at - steady.from) / getPeriod(schedule)));
}

/** Returns the time between attempts once the back-off has reached its cap. */
export const getPeriod = (schedule: RestartSchedule): number => schedule.later + schedule.backOffCap;
/** Returns the time from which attempts are periodic. */
export const getSteadyStateStart = (schedule: RestartSchedule): number =>
  getAttempt(schedule, countRampUpAttempts(schedule)).from;
