import { addAbortListener } from 'node:events';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { Duplex } from 'node:stream';
import type Dockerode from 'dockerode';
import pRetry from 'p-retry';
import * as z from 'zod';
import { MendgateError, NoResponseError } from '../../contracts/common/errors.ts';
import { parseJson } from '../../contracts/common/json.ts';
import type { ContainerMetrics, ContainerState } from '../../contracts/probes/observations.ts';
import type { ContainerReader, Docker } from '../../core/platform/ports/probes.ts';
import { readWithinLimit } from '../../shared/common/streams.ts';
import { shortenAround } from '../../text/excerpt.ts';

type Call = <T>(send: (client: Dockerode, options: { abortSignal: AbortSignal }) => Promise<T>) => Promise<T>;

/** The members of docker-modem that its types leave out. */
interface Modem {
  protocol: string;
  agent?: HttpAgent;
  buildRequest(options: object, ...rest: unknown[]): void;
}

const logLines = 200;
const frameHeaderBytes = 8;
/** An executor must return within a minute. */
const writeTimeoutSeconds = 45;
const inspectTimeoutSeconds = 10;
/** The list of containers takes a few kilobytes for each. */
const maxResponseBytes = 16_000_000;

/** Opens the Docker or Podman API at `DOCKER_HOST` for GET requests only. */
export async function openContainerReader(timeoutSeconds: number): Promise<ContainerReader> {
  const call = await connect(undefined, timeoutSeconds);
  return {
    async list() {
      const containers = await call((client, options) => client.listContainers({ ...options, all: true }));
      return containers.map(({ Names, Image, Status }) => ({
        name: toName(Names[0] ?? ''),
        image: Image,
        status: Status,
      }));
    },
    async inspect(name) {
      const ids = name.includes('/') ? await findReplicas(call, name) : [name];
      const states = (await Promise.all(ids.map((id) => inspect(call, id)))).filter((state) => state !== undefined);
      return Promise.all(states.map((state) => addPreviousOomKill(call, state)));
    },
    async logs(id) {
      const query = { stdout: true, stderr: true, timestamps: true, tail: logLines, follow: false } as const;
      return decodeLog(
        Buffer.from(await call((client, options) => client.getContainer(id).logs({ ...options, ...query }))),
      );
    },
    metrics: (id) =>
      call(async (client, options) => toMetrics(await client.getContainer(id).stats({ ...options, stream: false }))),
  };
}

/** Creates the `Docker` port for `host` or `DOCKER_HOST`. It cannot create or remove containers, or run commands in them. */
export function createDocker(host: string | undefined): Docker {
  return {
    inspect: async (id) => inspect(await connect(host, inspectTimeoutSeconds), id),
    async control(id, operation) {
      const call = await connect(host, writeTimeoutSeconds);
      await call((client, options) => {
        const container: Record<typeof operation, (options: object) => Promise<unknown>> = client.getContainer(id);
        return container[operation](options).catch(ignoreStatus(304));
      });
    },
    async setMemoryLimit(id, bytes) {
      const call = await connect(host, writeTimeoutSeconds);
      await call(async (client, options) => {
        const container = client.getContainer(id);
        const { Memory = 0, MemorySwap = 0 } = (await container.inspect(options)).HostConfig;
        // MemorySwap includes the memory, and Docker refuses a limit above it.
        const limits = { Memory: bytes, ...(MemorySwap > 0 && { MemorySwap: MemorySwap - Memory + bytes }) };
        // If a container exits during the update, as one in a crash loop may, Docker keeps the old limits and answers 500.
        await pRetry(() => container.update({ ...options, ...limits }), {
          retries: 3,
          minTimeout: 500,
          shouldRetry: ({ error }) => 'statusCode' in error && error.statusCode === 500,
        });
      });
    },
  };
}

async function connect(host: string | undefined, timeoutSeconds: number): Promise<Call> {
  const { default: Client } = await import('dockerode');
  const timeout = AbortSignal.timeout(Math.ceil(timeoutSeconds * 1000));
  return async (send) => {
    const tooLarge = new AbortController();
    const abortSignal = AbortSignal.any([timeout, tooLarge.signal]);
    try {
      const client = new Client(toClientOptions(host));
      limitResponses(client, () => tooLarge.abort());
      const response = send(client, { abortSignal });
      // Over SSH, the client does not report that it has dropped a response.
      const aborted = new Promise<never>((_, reject) =>
        addAbortListener(abortSignal, () => reject(abortSignal.reason)),
      );
      return await Promise.race([response, aborted]);
    } catch (error) {
      if (tooLarge.signal.aborted)
        throw new NoResponseError(
          `cannot read from Docker: the response exceeds ${maxResponseBytes} bytes`,
          'Check that DOCKER_HOST names a Docker daemon.',
        );
      throw translateError(timeout.aborted ? new Error(`no response in ${timeoutSeconds} s`) : (error as Error));
    }
  };
}

/** The client buffers a response of any size, so the bytes are counted at its socket. */
function limitResponses({ modem }: Dockerode, onExceeded: () => void): void {
  const client = modem as unknown as Modem;
  if (client.protocol !== 'ssh') {
    client.agent = limitAgent(client.protocol === 'https' ? new HttpsAgent() : new HttpAgent(), onExceeded);
    return;
  }
  // The client formats an `ssh:` URL with a port in a way that Node.js refuses to parse. So it formats an `http:` URL,
  // and learns the real protocol only when it sends the request.
  const buildRequest = client.buildRequest.bind(Object.create(client, { protocol: { value: 'ssh' } }));
  client.protocol = 'http';
  // For SSH, the client puts an agent of its own into the options of each request.
  client.buildRequest = (options, ...rest) => {
    const set = (target: object, name: string | symbol, value: unknown) =>
      Reflect.set(target, name, value instanceof HttpAgent ? limitAgent(value, onExceeded) : value);
    buildRequest(new Proxy(options, { set }), ...rest);
  };
}

function limitAgent(agent: HttpAgent, onExceeded: () => void): HttpAgent {
  let bytes = 0;
  const watch = (socket: Duplex | null | undefined) =>
    socket?.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > maxResponseBytes) onExceeded();
    });
  const openSocket = agent.createConnection.bind(agent);
  // An agent either returns the socket, or passes it to the callback.
  agent.createConnection = (options, callback) =>
    watch(
      openSocket(options, (error, socket) => {
        callback?.(error, socket);
        watch(socket);
      }),
    );
  return agent;
}

function toClientOptions(host: string | undefined): Dockerode.DockerOptions {
  if (host === undefined) return {};
  const { protocol, hostname, port, pathname } = new URL(host);
  if (protocol === 'unix:') return { socketPath: pathname, host: undefined, protocol: 'http' };
  if (protocol === 'tcp:') return { host: hostname, port: port || 2375, socketPath: undefined };
  throw new Error(`${host} must start with unix:// or tcp://`);
}

function translateError({ statusCode, message }: Error & { statusCode?: number }): MendgateError {
  const unreachable = `cannot reach Docker: ${message}`;
  const hint = 'Start Docker and check that you may use its socket, or set DOCKER_HOST.';
  if (statusCode === undefined) return new NoResponseError(unreachable, hint);
  if (statusCode > 501) return new MendgateError('Unavailable', unreachable, hint);
  // Docker answers 500 for definite failures too, such as a port that is in use.
  return new MendgateError(
    statusCode === 403 ? 'Forbidden' : 'Unprocessable',
    `Docker refused the request: ${shortenAround(message.trim(), 500)}`,
    'Check the log of the Docker daemon and the rules of any socket proxy.',
  );
}

const ignoreStatus =
  (status: number) =>
  (error: { statusCode?: number }): undefined => {
    if (error.statusCode !== status) throw error;
  };

const toName = (path: string): string => path.replace(/^\//, '');

async function findReplicas(call: Call, name: string): Promise<string[]> {
  const [project, service] = name.split('/');
  const label = [`com.docker.compose.project=${project}`, `com.docker.compose.service=${service}`];
  const containers = await call((client, options) =>
    client.listContainers({ ...options, all: true, filters: { label } }),
  );
  return containers.filter(({ Labels }) => Labels['com.docker.compose.oneoff'] !== 'True').map(({ Id }) => Id);
}

function inspect(call: Call, name: string): Promise<ContainerState | undefined> {
  return call(async (client, options) => {
    const info = await client.getContainer(name).inspect(options).catch(ignoreStatus(404));
    if (info === undefined) return undefined;
    // Docker also matches ID prefixes, so a name such as "db" can return an unrelated container.
    return toName(info.Name) === name || name.length >= 12 ? toState(info) : undefined;
  });
}

const ContainerEvent = z.object({
  Action: z.string(),
  Actor: z.object({ Attributes: z.object({ exitCode: z.string().optional() }) }),
});

const maxEventBytes = 4_000_000;
const maxEvents = 1000;

/**
 * A restart clears `OOMKilled`, so a container with a restart policy rarely shows it. Only the daemon's last 256 events
 * tell how the previous run ended.
 */
async function addPreviousOomKill(call: Call, state: ContainerState): Promise<ContainerState> {
  if (state.status !== 'running' || state.restarts === 0) return state;
  const filters = { container: [state.id], event: ['start' as const, 'oom' as const, 'die' as const] };
  const query = { since: 1, until: Date.parse(state.startedAt) / 1000, filters };
  const events = await call(async (client, options) => {
    const chunks = await readWithinLimit(await client.getEvents({ ...options, ...query }), maxEventBytes);
    const lines = Buffer.concat(chunks?.map((chunk) => Buffer.from(chunk)) ?? [])
      .toString()
      .split('\n')
      .filter(Boolean);
    if (lines.length > maxEvents) return [];
    return lines.map((line) => ContainerEvent.parse(parseJson(line)));
    // A socket proxy may not allow events.
  }).catch(() => []);
  const run = events.slice(events.findLastIndex(({ Action }) => Action === 'start') + 1);
  const exitCode = run.find(({ Action }) => Action === 'die')?.Actor.Attributes.exitCode;
  return { ...state, exitCode: Number(exitCode ?? 0), oomKilled: run.some(({ Action }) => Action === 'oom') };
}

const toState = ({
  Id,
  Name,
  Config,
  State,
  RestartCount,
  HostConfig,
}: Dockerode.ContainerInspectInfo): ContainerState => ({
  id: Id,
  name: toName(Name),
  image: Config.Image,
  status: State.Status,
  exitCode: State.ExitCode,
  oomKilled: State.OOMKilled ?? false,
  error: State.Error ?? '',
  restarts: RestartCount ?? 0,
  startedAt: State.StartedAt,
  ...(State.Health?.Status && {
    health: { status: State.Health.Status, output: State.Health.Log?.at(-1)?.Output ?? '' },
  }),
  memoryLimitBytes: HostConfig.Memory ?? 0,
});

/** Without a TTY, each chunk has a header with its stream (0-2) and length. With one, the log starts with a timestamp. */
function decodeLog(log: Buffer): string {
  if ((log[0] ?? 0) > 2) return log.toString();
  const chunks: Buffer[] = [];
  for (let offset = 0; offset + frameHeaderBytes <= log.length;) {
    const start = offset + frameHeaderBytes;
    offset = start + log.readUInt32BE(offset + 4);
    chunks.push(log.subarray(start, offset));
  }
  return Buffer.concat(chunks).toString();
}

/** Uses the formulas of `docker stats`. */
function toMetrics({
  cpu_stats: cpu,
  precpu_stats: previous,
  memory_stats: memory,
  networks,
}: Dockerode.ContainerStats): ContainerMetrics {
  const used = cpu.cpu_usage.total_usage - previous.cpu_usage.total_usage;
  const percent = Math.round((used / (cpu.system_cpu_usage - previous.system_cpu_usage)) * cpu.online_cpus * 100);
  const interfaces = Object.values(networks ?? {});
  return {
    cpuPercent: Number.isFinite(percent) ? percent : 0,
    memoryBytes: (memory.usage ?? 0) - (memory.stats?.total_inactive_file ?? memory.stats?.inactive_file ?? 0),
    receivedBytes: interfaces.reduce((sum, { rx_bytes }) => sum + rx_bytes, 0),
    sentBytes: interfaces.reduce((sum, { tx_bytes }) => sum + tx_bytes, 0),
  };
}
