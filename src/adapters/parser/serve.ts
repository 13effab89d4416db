import { serialize } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { withOwnPatterns } from '../../core/platform/common/secrets/own-patterns.ts';
import type { ParserTask, TaskHost } from '../../core/platform/ports/parser.ts';
import {
  type Answer,
  type Call,
  fromPlainError,
  memoryDescriptor,
  type ParserLimits,
  type Reply,
  type Request,
  timeoutSignal,
  toPlainError,
} from './protocol.ts';

const mib = 1024 * 1024;
const replyBytes = 256 * 1024;
/** The server handles a result or a call on its event loop. */
const maxMessageBytes = 32 * mib;
/** Each call may be a request to a Git host or a run of Helm. */
const maxCalls = 2000;

/** Runs in a thread, because a busy task blocks timers. It also ends a worker whose server was killed. */
const watchdog = `
const { deadline, maxBytes, parent, timeoutSignal } = process.getBuiltinModule('worker_threads').workerData;
let reported;
setInterval(() => {
  const { user, system } = process.cpuUsage();
  const bytes = process.memoryUsage.rss();
  if (bytes > maxBytes || process.ppid !== parent) process.kill(process.pid, 'SIGKILL');
  const line = Math.ceil(bytes / ${mib}) + '\\n';
  if (line !== reported) process.getBuiltinModule('fs').write(${memoryDescriptor}, line, () => {});
  reported = line;
  if ((user + system) / 1000 > deadline[0]) process.kill(process.pid, timeoutSignal);
}, 20);`;

/** Runs the tasks that the parent process requests, one at a time, until it disconnects. */
export async function serveParserTasks(tasks: readonly ParserTask<never, unknown, never>[]): Promise<never> {
  const limits = parseTrustedJson(process.argv[2] ?? '') as ParserLimits;
  const maxBytes = limits.memoryMegabytes * mib;
  /** The CPU time in milliseconds at which the process ends. */
  const deadline = new Uint32Array(new SharedArrayBuffer(4)).fill(-1);
  new Worker(watchdog, { eval: true, workerData: { deadline, maxBytes, parent: process.ppid, timeoutSignal } }).unref();
  process.on('disconnect', () => process.exit());
  process.on('message', (message: Request | Answer) =>
    message.type === 'answer' ? openCalls.get(message.id)?.(message) : onRequest?.(message),
  );

  async function run({ task: name, input, hostMethods }: Extract<Request, { type: 'start' }>): Promise<Reply> {
    const task = tasks.find((candidate) => candidate.name === name);
    if (task === undefined) throw new Error(`the parser has no task ${name}`);
    const { user, system } = process.cpuUsage();
    let megabytes = 0;
    let hasEnded = false;
    const setDeadline = () => {
      const seconds = Math.min(limits.maxSeconds, limits.seconds + megabytes * limits.secondsPerMegabyte);
      deadline[0] = (user + system) / 1000 + seconds * 1000;
    };
    async function* read(): AsyncGenerator<Uint8Array> {
      while (!hasEnded) {
        const request = await exchange({ type: 'read' });
        if (request.type !== 'bytes' || request.bytes === undefined) return;
        megabytes += request.bytes.length / mib;
        setDeadline();
        yield request.bytes;
      }
    }
    let calls = 0;
    const call = async (method: string, args: unknown[]) => {
      if (hasEnded || ++calls > maxCalls) throw toCallsError();
      return callHost(method, args);
    };
    const host: TaskHost = Object.fromEntries(hostMethods.map((method) => [method, (...args) => call(method, args)]));
    setDeadline();
    let results: Uint8Array[] = [];
    let size = 0;
    for await (const result of task.run(input as never, read(), host as never)) {
      const bytes = toMessage(result);
      results.push(bytes);
      size += bytes.length;
      if (size < replyBytes) continue;
      await exchange({ type: 'results', results });
      [results, size] = [[], 0];
    }
    // The task may have taken the error for a file that does not exist.
    if (calls > maxCalls) throw toCallsError();
    // Work that the task abandoned must not use the next task's file or host.
    hasEnded = true;
    // Memory that this task leaves behind must not count against the next one.
    return { type: 'end', results, isReusable: openCalls.size === 0 && process.memoryUsage.rss() < maxBytes / 2 };
  }

  for (let request = await receive(); ;) {
    const start = request as Extract<Request, { type: 'start' }>;
    request = await exchange(await withOwnPatterns(start.patterns, () => run(start)).catch(toErrorReply));
  }
}

const toCallsError = () =>
  new MendgateError('TooLarge', `reading it takes more than ${maxCalls} requests`, 'Split it.');

function toMessage(value: unknown): Uint8Array {
  const bytes = serialize(value);
  if (bytes.length <= maxMessageBytes) return bytes;
  throw new MendgateError('TooLarge', `the input expands to more than ${maxMessageBytes / mib} MiB`, 'Split it.');
}

let onRequest: ((request: Request) => void) | undefined;

const receive = (): Promise<Request> =>
  new Promise((resolve) => {
    onRequest = resolve;
  });

const openCalls = new Map<number, (answer: Answer) => void>();
const callsByError = new WeakMap<object, number>();
let lastCall = 0;

async function callHost(method: string, args: unknown[]): Promise<unknown> {
  const id = ++lastCall;
  process.send?.({ type: 'call', id, method, args: toMessage(args) } satisfies Call);
  const answer = await new Promise<Answer>((resolve) => openCalls.set(id, resolve));
  openCalls.delete(id);
  if ('value' in answer) return answer.value;
  const error = fromPlainError(answer.error);
  callsByError.set(error, id);
  throw error;
}

/** A decompression stream reads ahead while results are sent, so exchanges are queued. */
let lastExchange: Promise<unknown> = Promise.resolve();

function exchange(reply: Reply): Promise<Request> {
  const request = lastExchange.then(() => {
    process.send?.(reply);
    return receive();
  });
  lastExchange = request;
  return request;
}

const toErrorReply = (thrown: object): Reply => ({
  type: 'error',
  error: toPlainError(thrown),
  call: callsByError.get(thrown),
});
