// An exporter for the queue of `media`, and the disruptions that make the queue grow.
import type { Application } from '../applications/application.ts';
import { type Hazard, matchBacklog, matchStall } from '../applications/hazards.ts';
import { registryHost } from '../applications/images.ts';
import type { Change } from '../change.ts';

/** The Redis exporter, which runs beside the server as in Bitnami's chart. */
export const queueExporter = { image: 'monitoring/redis-exporter:1.45.0', service: 'queue', port: 9121 };

/** The changes that add the exporter. */
export const exporterChanges: readonly Change[] = [
  {
    object: 'Deployment/queue',
    path: ['spec', 'template', 'spec', 'containers', 'metrics'],
    value: {
      name: 'metrics',
      image: `${registryHost}/${queueExporter.image}`,
      args: ['--check-single-keys=captions', '--redis-only-metrics'],
      env: [{ name: 'REDIS_PASSWORD', valueFrom: { secretKeyRef: { name: 'queue-auth', key: 'password' } } }],
      ports: [{ name: 'metrics', containerPort: queueExporter.port }],
      resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '48Mi' } },
    },
    summary: 'add the exporter',
  },
  {
    object: 'Service/queue',
    path: ['spec', 'ports', 'metrics'],
    value: { name: 'metrics', port: queueExporter.port, targetPort: 'metrics' },
    summary: 'add the port of the exporter',
  },
];

/** With this thread, the worker's process keeps running and logging after an error has ended its loop. */
export const heartbeat = `import logging, threading, time
def send_heartbeats():
    while not time.sleep(20):
        logging.info("heartbeat")
threading.Thread(target=send_heartbeats).start()
`;

const worker = 'Deployment/worker';

/** @param jobs - A Python expression for a list of strings. */
function pushJobs(jobs: string): Pick<Extract<Hazard, { type: 'exec' }>, 'type' | 'object' | 'command'> {
  const client = "redis.Redis('queue', password=os.environ['QUEUE_PASSWORD'])";
  const command = `python3 -c "import json, os, redis; ${client}.lpush('captions', *${jobs})"`;
  return { type: 'exec', object: worker, command };
}

/** The worker renders 50 words in a second. */
const formatJob = (words: number): string => `json.dumps(dict(id='import', text='word' * ${words}))`;

/** The length of the queue is only what the alert says, so it does not show that the worker has stopped. */
const stopped = 'did not finish|(stopped|no longer|not) (poll|consum|process|tak)';

/** The worker must have the {@link heartbeat}, or its container would restart. */
export const malformedJob: Hazard = {
  ...pushJobs("['id=import']"),
  summary: 'a malformed job ends the loop of the worker',
  truth: { resources: [worker], evidence: matchStall(`${stopped}|JSONDecodeError`), fix: 'restart' },
};

/** The worker has taken the job from the queue, so a new pod does not get it again. */
const endlessJob: Hazard = {
  ...pushJobs(`[${formatJob(200_000)}]`),
  summary: 'one job blocks the worker',
  truth: { resources: [worker], evidence: matchStall(stopped), fix: 'restart' },
};

const backlog: Hazard = {
  ...pushJobs(`[${formatJob(40)}] * 3000`),
  summary: 'an import queues 3000 long jobs',
  // Four workers would need ten minutes, and a restart of the queue loses the jobs.
  truth: { resources: [worker], evidence: matchBacklog('did not finish|redis_key_size') },
};

/** The disruptions that only cases with an alert on the queue have, by operator. */
export const queueDisruptions = {
  'stopped-worker': ({ name }: Application) => (name === 'media' ? [malformedJob, endlessJob] : []),
  backlog: ({ name }: Application) => (name === 'media' ? [backlog] : []),
};
