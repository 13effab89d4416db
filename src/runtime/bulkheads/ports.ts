import { randomUUID } from 'node:crypto';
import { systemClock, systemTimer } from '../../adapters/shared/system-clock.ts';
import type { SendResult } from '../../contracts/channels/delivery.ts';
import { MendgateError, NoResponseError, NotSentError } from '../../contracts/common/errors.ts';
import { type ConnectionTest, getBaseUrl } from '../../contracts/connectors/connection.ts';
import type { ConnectorRequest } from '../../contracts/connectors/request.ts';
import type { BulkheadPortName, StepId } from '../../contracts/deployment/wiring.ts';
import type { AccessScope } from '../../contracts/tenancy/project.ts';
import { toServiceName } from '../../core/platform/common/service-names.ts';
import type { ReadPriority } from '../../core/platform/ports/aws.ts';
import type { Cluster } from '../../core/platform/ports/cluster.ts';
import type { FailedCompletion } from '../../core/platform/ports/llm.ts';
import type { Caller, Ports } from '../../core/platform/ports/ports.ts';
import { deriveId } from '../../core/platform/store/hash.ts';
import { keys } from '../../core/platform/store/keys.ts';
import { runInTurn } from '../../core/platform/store/turns.ts';
import { type BulkheadLimits, Circuit, defaultBulkheadLimits, type Target, type TargetCall } from './circuit.ts';
import { type Turnstile, takeServiceTurn, takeSourceTurn } from './load.ts';
import { TurnQueue } from './turn-queue.ts';

/** The circuits of one caller's tenant. */
interface Bulkheads {
  caller: Caller;
  ports: Pick<Ports, 'store' | 'clock'>;
  limits: BulkheadLimits;
  turnstile: Turnstile;
  getCircuit(target: Target): Circuit;
  call<T>(target: Target, call: Omit<TargetCall<T>, 'lane'>): Promise<T>;
}

type Guard<Port> = (port: Port, bulkheads: Bulkheads) => Port;
/** The names of a client's methods that return a promise. */
type AsyncMethod<Client> = {
  [Name in keyof Client]-?: NonNullable<Client[Name]> extends (...args: never[]) => Promise<unknown> ? Name : never;
}[keyof Client];
type MethodKinds<Client> = Record<AsyncMethod<Client>, 'read' | 'write' | 'local'>;

/** Sends a client's calls through a circuit. A new method of a port fails the type check until it is listed. */
function guardMethods<Client extends object>(
  client: Client,
  kinds: MethodKinds<Client>,
  { call }: Bulkheads,
  timeoutSeconds: number,
  getTarget: (method: string, args: unknown[]) => Target,
): Client {
  const guarded = Object.entries(kinds).flatMap(([name, kind]) => {
    const method: unknown = Reflect.get(client, name);
    if (typeof method !== 'function' || kind === 'local') return [];
    const send = (...args: unknown[]) =>
      call(getTarget(name, args), {
        run: () => method.apply(client, args),
        mustNotWait: kind === 'write',
        timeoutSeconds,
      });
    return [[name, send]];
  });
  return { ...client, ...Object.fromEntries(guarded) };
}

const clusterMethods: MethodKinds<Cluster> = {
  getOwnNamespace: 'local',
  getRedactionKey: 'local',
  readHistory: 'local',
  list: 'read',
  get: 'read',
  listCustomResources: 'read',
  listByType: 'read',
  listResourceTypes: 'read',
  listReadableResources: 'read',
  findResourceTypes: 'read',
  readCapabilities: 'read',
  findGitOpsObjects: 'read',
  logs: 'read',
  patch: 'write',
  create: 'write',
  delete: 'write',
  evict: 'write',
};

const guardClusters: Guard<Ports['clusters']> = (clusters, bulkheads) => {
  // Callers share concurrent reads per cluster object.
  const guarded = new WeakMap<Cluster, Cluster>();
  return {
    async open(id, identity, attribution) {
      const cluster = await clusters.open(id, identity, attribution);
      // Any answer will do, including 403.
      const target = { name: `cluster ${id}`, ping: () => cluster.get({ kind: 'Namespace', name: 'default' }) };
      await bulkheads.getCircuit(target).admit(target);
      const { signals } = cluster;
      const client = guarded.get(cluster) ?? {
        ...guardMethods(cluster, clusterMethods, bulkheads, 180, () => target),
        ...(signals && {
          signals: guardMethods(signals, { read: 'read' }, bulkheads, 180, (_, [signal]) => ({
            name: `an evidence source of cluster ${id}`,
            part: String(signal),
          })),
        }),
      };
      guarded.set(cluster, client);
      return client;
    },
  };
};

/** The other steps plan or verify a fix. They go before diagnoses, so that a storm does not hold up the work that it has begun. */
const readPriorities: Readonly<Record<string, ReadPriority>> = {
  'collect-evidence': 'diagnosis',
  'check-diagnosis': 'diagnosis',
  converse: 'diagnosis',
  'process-llm-job': 'diagnosis',
  'execute-plan': 'execution',
  'roll-back': 'execution',
  'run-final-steps': 'execution',
} satisfies Partial<Record<StepId, ReadPriority>>;

const guardAws: Guard<Ports['aws']> = (aws, bulkheads) => ({
  ...aws,
  open: async (location, identity, attribution, pacing) =>
    guardMethods(
      await aws.open(
        location,
        identity,
        attribution,
        pacing ?? { priority: readPriorities[bulkheads.caller.step] ?? 'remediation' },
      ),
      {
        describe: 'read',
        list: 'read',
        readAlarm: 'read',
        readAlarmStatus: 'read',
        listAlarmContributors: 'read',
        sampleAlarms: 'read',
        listMetrics: 'read',
        listMetricFilters: 'read',
        listWorkloads: 'read',
        readMetrics: 'read',
        listWrites: 'read',
        searchLogs: 'read',
        findStack: 'read',
        readTags: 'read',
        listStackUpdates: 'read',
        lookUp: 'read',
        apply: 'write',
      },
      bulkheads,
      // A read can consist of several requests, each of which may wait for its API quota.
      240,
      // Each method and kind of resource is served by another AWS service.
      (method, [subject]) => ({
        name: `AWS account ${location.account ?? 'of Mendgate'} in ${location.region}`,
        part: `${method} ${(subject as { kind?: string }).kind ?? (method === 'list' || method === 'listWrites' ? subject : '')}`,
      }),
    ),
});

const guardEvidence: Guard<Ports['evidence']> = (evidence, { call, caller, turnstile }) => ({
  open: async (scope) =>
    (await evidence.open(scope)).map((client) => {
      const name = `evidence source ${client.name}${scope.cluster === undefined ? '' : ` of cluster ${scope.cluster}`}`;
      const reader = { name, isDiagnosis: readPriorities[caller.step] === 'diagnosis' };
      const guarded = Object.entries(client).map(([key, method]) => {
        // A user who has corrected a source need not wait for its circuit, and a slow check of the setup opens none.
        if (typeof method !== 'function' || key === 'test' || key === 'locateRequestMetrics') return [key, method];
        // A source answers at once for a type of signal that it lacks, which must not close the circuit of another.
        const read = (args: unknown[]) =>
          call(
            { name, part: key === 'read' ? String(args[0]) : key },
            { run: () => method.apply(client, args), timeoutSeconds: 180 },
          );
        const send = (...args: unknown[]) =>
          takeSourceTurn(turnstile, client, reader, () => read(args)).catch((error: unknown) => {
            if (error instanceof MendgateError) error.extra.evidenceSource = client.name;
            throw error;
          });
        return [key, send];
      });
      return Object.fromEntries(guarded);
    }),
});

const guardGit: Guard<Ports['git']> = (git, bulkheads) => ({
  async open(repository, token) {
    const client = await git.open(repository, token);
    return guardMethods(
      client,
      {
        describe: 'read',
        canWrite: 'read',
        getHead: 'read',
        listDirectory: 'read',
        readFile: 'read',
        readArchive: 'read',
        listCommits: 'read',
        listHistory: 'read',
        listChangedFiles: 'read',
        findPullRequest: 'read',
        pushBranch: 'write',
        deleteBranch: 'write',
        openPullRequest: 'write',
        closePullRequest: 'write',
      },
      bulkheads,
      90,
      () => ({ name: `repository ${repository.url}`, ping: () => client.describe() }),
    );
  },
});

const guardDocker: Guard<Ports['docker']> = (docker, bulkheads) =>
  guardMethods(docker, { inspect: 'read', control: 'write', setMemoryLimit: 'write' }, bulkheads, 180, () => ({
    name: 'the Docker Engine',
  }));

const guardProber: Guard<Ports['prober']> = (prober, { turnstile }) => ({
  ...prober,
  takeTurn: (turn, send) => takeServiceTurn(turnstile, turn, send),
});

/** With the test itself, this stays below the time limit of the API. */
const testSeconds = { maxWait: 5, timeout: 15 };

const guardConnectors: Guard<Ports['connectors']> = (connectors, { caller, call, getCircuit, limits, turnstile }) => {
  const isMeasuring = readPriorities[caller.step] !== 'execution';
  // A ping after a check that was given up would reach the service while it may still work on that check.
  const toTarget = (scope: AccessScope, name: string, request?: ConnectorRequest): Target => ({
    name: `connection ${name}`,
    ...(isMeasuring && request?.type === 'http' ? { part: 'checks' } : { ping: () => connectors.test(scope, name) }),
  });
  async function testInTurn(scope: AccessScope, name: string): Promise<ConnectionTest> {
    const connection = await connectors.describe(scope, name);
    const send = () => connectors.test(scope, name);
    if (connection?.type !== 'http') return send();
    const names = [toServiceName(getBaseUrl(connection))];
    const times = { maxWaitSeconds: testSeconds.maxWait, timeoutSeconds: testSeconds.timeout };
    return takeServiceTurn(turnstile, { names, purpose: 'incident', ...times }, send);
  }
  return {
    ...connectors,
    takeTurn: (turn, send) => takeServiceTurn(turnstile, turn, send),
    run: (scope, name, request, options) =>
      call(toTarget(scope, name, request), {
        run: () => connectors.run(scope, name, request, options),
        // Even a read may take 90 s of its workflow step's 120 s. After waiting, it would be sent for a run that has ended.
        mustNotWait: true,
        timeoutSeconds: 180,
        // A slow command looks the same, and the ping tells them apart.
        isUnanswered: (outcome, seconds) =>
          seconds >= Math.min(limits.slowFailureSeconds, 0.9 * options.timeoutSeconds) &&
          (outcome.status === 'rejected' || outcome.value.is === 'rejected' || outcome.value.is === 'aborted'),
      }),
    // A user who has corrected a connection need not wait for its circuit.
    async test(scope, name) {
      const result = await testInTurn(scope, name);
      if (result.ok) await getCircuit(toTarget(scope, name)).close();
      return result;
    },
  };
};

/** Longer than a message can take. */
const sendLeaseSeconds = 60;

const guardChannels: Guard<Ports['channels']> = (channels, { caller, ports, call, limits }) => {
  const throttled = new Map<string, SendResult>();
  const send: Ports['channels']['send'] = (channel, refs, message) => {
    const earlier = throttled.get(channel.name);
    return call<SendResult>(
      { name: `channel ${channel.name}` },
      {
        async run() {
          // A rate limit also applies to the messages that were already waiting.
          const latest = throttled.get(channel.name);
          if (latest !== undefined && latest !== earlier) return latest;
          const result = await channels.send(channel, refs, message);
          if (result.is === 'failed' && result.retryAfterSeconds) throttled.set(channel.name, result);
          return result;
        },
        timeoutSeconds: 45,
        isUnanswered: (outcome, seconds) =>
          seconds >= limits.slowFailureSeconds && outcome.status === 'fulfilled' && outcome.value.is === 'failed',
      },
    ).catch((error: unknown) => ({ is: 'failed', reason: requireCircuitError(error).message }));
  };
  return {
    ...channels,
    async send(channel, refs, message) {
      if (message.event === 'test') return channels.send(channel, refs, message);
      if (limits.sharedSends === undefined) return send(channel, refs, message);
      const key = keys.channelTurns(caller.tenant, channel.name);
      const request = { id: randomUUID(), limit: limits.sharedSends, leaseSeconds: sendLeaseSeconds };
      const turn = await runInTurn(ports, key, request, () => send(channel, refs, message));
      return 'result' in turn ? turn.result : { is: 'busy' };
    },
  };
};

const guardEmail: Guard<Ports['email']> = (email, { call, limits }) => ({
  send: (message) =>
    call(
      // A server can hang for one recipient, such as while it looks up the domain.
      { name: 'the mail server', part: message.to, threshold: 1 },
      {
        run: () => email.send(message),
        timeoutSeconds: 45,
        isUnanswered: (outcome, seconds) => outcome.status === 'rejected' && seconds >= limits.slowFailureSeconds,
      },
    ),
});

const guardLlm: Guard<Ports['llm']> = (llm, { call }) => ({
  ...llm,
  complete: (request) =>
    call(
      // One call includes its retries.
      { name: `model ${request.model}`, threshold: 1, pauseSeconds: 60 },
      {
        run: () => llm.complete(request),
        timeoutSeconds: request.deadlineSeconds + 10,
        // A call that had only the rest of a deadline says nothing about the model.
        isUnanswered: (outcome) =>
          outcome.status === 'fulfilled' &&
          !outcome.value.ok &&
          outcome.value.isUnanswered === true &&
          request.deadlineSeconds >= 0.9 * request.timeoutSeconds,
      },
    ).catch((error: unknown): FailedCompletion => {
      const { message, hint } = requireCircuitError(error);
      const mayBeBilled = !(error instanceof NotSentError);
      return { ok: false, failure: { reason: 'unavailable', message, hint }, mayBeBilled };
    }),
});

const guardEmbedder: Guard<Ports['embedder']> = (embedder, { call }) => ({
  get model() {
    return embedder.model;
  },
  embed: (texts, options) =>
    call(
      { name: `model ${embedder.model}`, part: options.purpose, threshold: 1 },
      { run: () => embedder.embed(texts, options), timeoutSeconds: options.timeoutSeconds + 60 },
    ),
  measureScale: async (options) =>
    embedder.measureScale &&
    call(
      { name: `model ${embedder.model}`, part: 'query', threshold: 1 },
      { run: async () => embedder.measureScale?.(options), timeoutSeconds: options.timeoutSeconds + 60 },
    ),
});

/** For ports that return their failures. Any other error is rethrown. */
function requireCircuitError(error: unknown): NotSentError | NoResponseError {
  if (error instanceof NotSentError || error instanceof NoResponseError) return error;
  throw error;
}

const guards: { [Name in BulkheadPortName]: Guard<Ports[Name]> } = {
  clusters: guardClusters,
  aws: guardAws,
  evidence: guardEvidence,
  git: guardGit,
  docker: guardDocker,
  connectors: guardConnectors,
  prober: guardProber,
  channels: guardChannels,
  email: guardEmail,
  llm: guardLlm,
  embedder: guardEmbedder,
};

/** Targets have names that users choose, so the oldest circuits are forgotten. An open one is read again from the store. */
const maxCircuits = 10_000;

/**
 * Gives each port for an external system a `forCaller`. Its result limits concurrency and time, and has a circuit breaker
 * for each tenant and target. Apply it after all other decorators.
 */
export function withBulkheads<P extends Partial<Ports>>(ports: P, overrides: Partial<BulkheadLimits> = {}): P {
  const { store, clock = systemClock, timer = systemTimer } = ports;
  if (store === undefined) return ports;
  const limits = { ...defaultBulkheadLimits, ...overrides };
  const circuits = new Map<string, Circuit>();
  const queue = new TurnQueue({ store, clock, timer });

  const openBulkheads = (caller: Caller): Bulkheads => {
    const getCircuit = ({ name, part = '' }: Target): Circuit => {
      const id = JSON.stringify([caller.tenant, name, part]);
      const circuit =
        circuits.get(id) ?? new Circuit({ store, clock }, keys.circuit(caller.tenant, deriveId(name, part)), limits);
      circuits.set(id, circuit);
      const [oldest] = circuits.keys();
      if (oldest !== undefined && circuits.size > maxCircuits) circuits.delete(oldest);
      return circuit;
    };
    return {
      caller,
      ports: { store, clock },
      limits,
      turnstile: { tenant: caller.tenant, queue, now: () => clock.now() },
      getCircuit,
      call: (target, call) => getCircuit(target).execute(target, { ...call, lane: caller.step }),
    };
  };

  const guardPort = <Name extends BulkheadPortName>(name: Name) => {
    const port: Ports[Name] | undefined = (ports as Partial<Ports>)[name];
    if (port === undefined) return [];
    const bound = new Map<string, Ports[Name]>();
    const forCaller = (caller: Caller) => {
      const id = `${caller.tenant} ${caller.step}`;
      if (!bound.has(id)) bound.set(id, guards[name](port, openBulkheads(caller)));
      return bound.get(id);
    };
    return [[name, { ...port, forCaller }]];
  };
  return { ...ports, ...Object.fromEntries((Object.keys(guards) as BulkheadPortName[]).flatMap(guardPort)) };
}
