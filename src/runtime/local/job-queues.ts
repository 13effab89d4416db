import pLimit, { type LimitFunction } from 'p-limit';
import type { Database } from '../../adapters/store/sqlite/database.ts';
import { createSqliteQueue, type LocalQueue } from '../../adapters/store/sqlite/queue.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { KnowledgeMessage } from '../../contracts/knowledge/ingestion.ts';
import type { Ports } from '../../core/platform/ports/ports.ts';
import type { Clock } from '../../core/platform/ports/time.ts';
import { checkDiagnosis } from '../../core/steps/check-diagnosis.ts';
import { checkTemporaryChange } from '../../core/steps/check-temporary-change.ts';
import { processChannelJob } from '../../core/steps/process-channel-job.ts';
import { processKnowledgeJob } from '../../core/steps/process-knowledge-job.ts';
import { processLlmJob } from '../../core/steps/process-llm-job.ts';
import { processProbeJob } from '../../core/steps/process-probe-job.ts';
import { toLogContext, withLogContext } from '../telemetry/logger.ts';

/** A queue of background work. It shows no messages while it is processing as many as it may. */
export interface JobQueue<P = Ports> extends Pick<LocalQueue, 'send' | 'hasVisibleMessages' | 'nextVisible'> {
  readonly name: string;
  /** Processes the oldest visible message, if any. On failure, schedules a retry and rethrows. */
  processNext(ports: P): Promise<void>;
}

const maxReceives = 8;
const maxRetrySeconds = 900;
/** For jobs that mostly wait for different targets. The bulkheads limit the calls to each. */
const maxWaitingJobs = 1000;
/** For each tenant and kind of job. An answer can take minutes, and must not make every other question wait. */
const maxLlmJobs = 4;

function createJobQueue<P>(
  database: Database,
  clock: Clock,
  name: string,
  step: { invoke(ports: P, payload: unknown): Promise<unknown> },
  concurrency = 1,
): JobQueue<P> {
  const queue = createSqliteQueue(database, clock, { name, maxReceives });
  // There is one consumer, so a message needs no visibility timeout and resumes at once after a restart.
  const running = new Set<string>();
  const nextVisible = () => (running.size < concurrency ? queue.nextVisible(running) : undefined);
  return {
    ...queue,
    name,
    nextVisible,
    hasVisibleMessages(now) {
      const first = nextVisible();
      return first !== undefined && first <= now;
    },
    async processNext(ports) {
      const [message] = queue.receive({ limit: 1, visibilityTimeoutSeconds: 0, except: running });
      if (message === undefined) return;
      running.add(message.id);
      try {
        const input: unknown = parseTrustedJson(message.body);
        await withLogContext(toLogContext(input), () => step.invoke(ports, input));
        queue.acknowledge(message.id);
      } catch (error) {
        queue.retryLater(message.id, Math.min(maxRetrySeconds, 3 ** message.receives));
        throw error;
      } finally {
        running.delete(message.id);
      }
    },
  };
}

/** Returns the step of the LLM queue. A job waits only for those of the same tenant and kind. */
function createLlmStep(): Pick<typeof processLlmJob, 'invoke'> {
  const lanes = new Map<string, LimitFunction>();
  return {
    async invoke(ports, payload) {
      const job = processLlmJob.input.safeParse(payload).data;
      const name = `${job?.tenant} ${job?.kind}`;
      const lane = lanes.get(name) ?? pLimit(maxLlmJobs);
      lanes.set(name, lane);
      return lane(() => processLlmJob.invoke(ports, payload));
    },
  };
}

/** Runs the step that a check names, as the function on AWS does. */
const checkStep = {
  invoke(ports: Ports, { step, ...job }: { step?: string }) {
    return (step === checkTemporaryChange.name ? checkTemporaryChange : checkDiagnosis).invoke(ports, job);
  },
};

/** Creates the job queues and their ports. Embedding has its own queue, so a slow model never delays keyword indexing. */
export function createJobQueues(database: Database, clock: Clock) {
  const ingestion = createJobQueue(database, clock, 'ingestion', processKnowledgeJob);
  const embedding = createJobQueue(database, clock, 'embedding', processKnowledgeJob);
  const llm = createJobQueue(database, clock, 'llm', createLlmStep(), maxWaitingJobs);
  const probes = createJobQueue(database, clock, 'probes', processProbeJob, maxWaitingJobs);
  const channels = createJobQueue(database, clock, 'channels', processChannelJob, maxWaitingJobs);
  const checks = createJobQueue(database, clock, 'checks', checkStep, maxWaitingJobs);
  const ports: Pick<Ports, 'knowledgeJobs' | 'llmJobs' | 'channelJobs' | 'probeJobs' | 'checkJobs'> = {
    knowledgeJobs: {
      send: (body, options) =>
        (KnowledgeMessage.parse(parseTrustedJson(body)).kind === 'embed' ? embedding : ingestion).send(body, options),
    },
    llmJobs: { send: llm.send },
    channelJobs: { send: channels.send },
    probeJobs: { send: probes.send },
    checkJobs: { send: checks.send },
  };
  return { queues: { channels, ingestion, embedding, llm, probes, checks }, ports };
}
