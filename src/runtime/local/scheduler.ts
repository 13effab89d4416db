import { toMillis } from '../../contracts/common/time.ts';
import type { Clock } from '../../core/platform/ports/time.ts';
import { withLogContext } from '../telemetry/logger.ts';
import type { Worker, WorkerJob } from './worker.ts';

/** Controls the loop that runs background jobs. */
export interface Scheduler {
  /** Checks for due jobs immediately. */
  wake(): void;
  /** Stops starting jobs and waits for the running ones, up to the shutdown timeout. */
  stop(): Promise<void>;
}

/** How many investigations, and how many remediations, advance in one turn of the event loop. */
const executionsPerTurn = 4;
/** Caps the delay because timers are unreliable when the host is suspended. */
const maxSleepMs = 15_000;

/**
 * Selects the jobs for one turn. Executions are taken from both ends of their list, so that a storm delays neither the
 * incidents before it nor those after it.
 */
function selectJobs(due: readonly WorkerJob[]): WorkerJob[] {
  const half = executionsPerTurn / 2;
  return [...Map.groupBy(due, ({ name, machine }) => machine ?? name).values()].flatMap((jobs) =>
    jobs.length > executionsPerTurn ? [...jobs.slice(0, half), ...jobs.slice(-half)] : jobs,
  );
}

/**
 * Starts a loop that runs the worker's due jobs, then sleeps until the next job is due or `wake` is called.
 *
 * It limits how many jobs start in one turn of the event loop, and not how many are running. A job that outlasts its
 * turn is waiting for something, so it holds nothing that other jobs need. The bulkheads limit the calls to each target.
 */
export function startScheduler(worker: Worker, clock: Clock, shutdownTimeoutMs = 5_000): Scheduler {
  let stopping = false;
  let running = 0;
  let timer: NodeJS.Timeout | undefined;
  let scheduled = false;
  let onIdle: (() => void) | undefined;

  const wake = () => {
    if (scheduled || stopping) return;
    scheduled = true;
    setImmediate(() => {
      scheduled = false;
      tick();
    });
  };
  const tick = () => {
    if (stopping) return;
    clearTimeout(timer);
    const jobs = selectJobs(worker.due());
    if (jobs.length > 0) wake();
    for (const job of jobs) {
      running += 1;
      // A job must not inherit the incident of the work that woke the scheduler.
      void withLogContext({}, job.run).finally(() => {
        running -= 1;
        if (stopping && running === 0) onIdle?.();
        wake();
      });
    }
    const wakeAt = worker.nextWake();
    const delayMs = wakeAt === undefined ? maxSleepMs : toMillis(wakeAt) - toMillis(clock.now());
    timer = setTimeout(tick, Math.min(maxSleepMs, Math.max(1, delayMs)));
    timer.unref();
  };
  wake();
  return {
    wake,
    async stop() {
      stopping = true;
      clearTimeout(timer);
      if (running === 0) return;
      const drained = new Promise<void>((resolve) => {
        onIdle = resolve;
      });
      // Abandon jobs that hang. Crash recovery resumes them on the next start.
      const timeout = new Promise<void>((resolve) => setTimeout(resolve, shutdownTimeoutMs).unref());
      await Promise.race([drained, timeout]);
    },
  };
}
