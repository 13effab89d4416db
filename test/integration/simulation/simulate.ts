import { openDemoCluster, type Scenario, scenarios } from '../../../src/adapters/demo/index.ts';
import { resolveScenario } from '../../../src/adapters/demo/scenarios.ts';
import { readDefaultConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { createAesEncryptor } from '../../../src/adapters/secrets/aes-encryptor.ts';
import { createSecretHasher } from '../../../src/adapters/secrets/secret-hasher.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import type { User } from '../../../src/contracts/auth/user.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { addSeconds, secondsBetween, toInstant, toMillis } from '../../../src/contracts/common/time.ts';
import type { DefaultConfig } from '../../../src/contracts/config/settings.ts';
import type { AuditEntry } from '../../../src/contracts/incidents/audit-log.ts';
import type { IncidentView } from '../../../src/contracts/incidents/incident.ts';
import { isSettled } from '../../../src/contracts/incidents/lifecycle.ts';
import { isHealthyAgain } from '../../../src/contracts/remediation/remediation.ts';
import { formatApprovalName, requireProposal } from '../../../src/core/approvals/requests.ts';
import { loadEpisodes, loadStrategies } from '../../../src/core/learning/memory.ts';
import { buildWebhookHeaders } from '../../../src/core/platform/access/auth/webhooks.ts';
import type { Secrets } from '../../../src/core/platform/ports/configuration.ts';
import type { EmailMessage } from '../../../src/core/platform/ports/notifications.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { verifyChain } from '../../../src/core/platform/store/audit-chain.ts';
import { deriveId } from '../../../src/core/platform/store/hash.ts';
import { incidentPartition, indexes, keys, prefixes, threadPartition } from '../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../src/core/platform/store/read.ts';
import { anyRequest, createItem, parseItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import type { ApiRequest, ApiResponse } from '../../../src/core/routes/handler.ts';
import { routeGroups } from '../../../src/core/routes/registry.ts';
import { defaultTenant, getDefaultWebhooks, upsertWebhook } from '../../../src/runtime/local/bootstrap.ts';
import { composeServer, type ServerComponents } from '../../../src/runtime/local/compose.ts';
import { toIncidentView } from '../../../src/views/incidents/status-reason.ts';
import { createSeededRandom } from '../../support/random.ts';
import { createIntermittentFault } from '../../support/server/intermittent.ts';
import { listPendingApprovals, type PendingRequest } from '../../support/server/pending-approvals.ts';
import { allowPreparation } from '../../support/server/plans.ts';
import { reduceScenario } from '../../support/server/reduce-scenario.ts';
import { shortLogs } from '../../support/server/short-logs.ts';
import { watchTransitions } from '../../support/server/transitions.ts';
import { auditSigner, signer } from '../../support/signers.ts';
import { type CrashInjector, createCrashInjector } from './crash-injector.ts';
import { createDisturbances, type DisturbanceKind } from './disturbances.ts';
import { formatWrite, type LastStep, listExpectedWrites, withMultiStepPlan } from './multi-step.ts';
import { createPager } from './pager.ts';
import { createSubscriber } from './subscriber.ts';
import { checkTeamLog, pickTeamCall, team, teamWorkflow } from './team.ts';

/** The result of one seed. `violations` lists the invariants that failed. */
export interface SimulationResult {
  seed: number;
  violations: string[];
  crashes: number;
  choices: number;
  status: string | undefined;
  appliedWrites: number;
  events: string[];
  /** With `paging`, the statuses, outcomes and kinds of overdue wait that occurred. */
  reached: string[];
  disturbances: DisturbanceKind[];
}
const revision: Scenario = scenarios['demo-revision'];
/** A release that crashes, and hides that the earlier version has since outgrown its memory limit. */
export const twoFaults: Scenario = {
  ...revision,
  workloads: revision.workloads.map((workload) =>
    workload.name === 'cart'
      ? {
          ...workload,
          spec: { strategy: { type: 'Recreate' } },
          requirements: { ...workload.requirements, memory: '300Mi', sinceSecondsAgo: 600 },
        }
      : workload,
  ),
};

export interface SimulationOptions {
  scenario: 'demo-memory' | 'demo-leak' | 'demo-command' | typeof twoFaults;
  /** The approver's decision. A `team` approves, schedules, edits, cancels and hesitates at random. */
  decision: 'approved' | 'rejected' | 'none' | 'team';
  /** In Assistant mode, the approver runs the fix instead of approving it, and only sometimes says so. */
  isAssistant?: boolean;
  /** The workload is fixed manually and the alert resolves while approval is pending. */
  fixedExternally?: boolean;
  /** Another fault replaces this one while approval is pending. The approver waits for the plan for the new one. */
  firstFault?: 'demo-revision';
  /** Runs a plan of four steps. Crashes then start only after its approval. */
  lastStep?: LastStep;
  /** What an approver keeps asking for once the plan has run. Crashes then start only with that request. */
  control?: 'roll_back' | 'keep' | 'undo';
  /**
   * The workload looks healthy when the first plan is decided, while its alert keeps firing. With `intermittent`, the
   * problem returns within half a minute. With `hidden`, it never does.
   */
  symptom?: 'intermittent' | 'hidden';
  crashes: number;
  /** After this many choices, the incident counts as stuck. Defaults to 6000. */
  maxChoices?: number;
  /** What else goes wrong once approval is requested. Any ending is then correct, as long as the invariants hold. */
  disturbances?: readonly DisturbanceKind[];
  /** The probability that sending an email fails. */
  emailFailureRate?: number;
  /** Adds subscribers of `escalated`. Users then act only when they are overdue, and any ending is correct. */
  paging?: {
    recovery?: Partial<DefaultConfig['recovery']>;
    triage?: Partial<DefaultConfig['triage']>;
    policy?: Partial<DefaultConfig['policy']>;
    isKillSwitchOn?: boolean;
    /** The workload breaks again after the first escalation. */
    relapses?: boolean;
    wrapPorts?: (ports: Ports) => Ports;
  };
  defaultConfig: string;
}

/** Retries are simulated with the plan of one step, which keeps the runs short. */
const getMaxAttempts = ({ lastStep, paging }: SimulationOptions): number =>
  (lastStep ?? paging) === undefined ? 2 : 1;
const getAttempts = (config: SimulationOptions): number =>
  config.scenario === 'demo-leak' ? getMaxAttempts(config) : 1;

const controlEvents: AuditEntry['event'][] = ['rollback_requested', 'keep_requested', 'plan_requested'];
const usualChoices = 300;
const startTime = '2026-03-01T08:00:00.000Z';
const approver: User = {
  id: 'ada',
  tenant: defaultTenant,
  roles: ['approver'],
  name: 'Ada',
  email: 'ada@example.com',
};
/** A second approver who never responds. */
const idleApprover: User = { ...approver, id: 'bob', name: 'Bob', email: 'bob@example.com' };
const secret = 'a-secret-of-the-simulation';
const secrets: Secrets = { read: async () => [secret] };

/**
 * Simulates one incident from alert to end. The seed determines event order, duplicate and late deliveries, stray
 * callbacks and crashes.
 */
export async function simulate(seed: number, config: SimulationOptions): Promise<SimulationResult> {
  const random = createSeededRandom(seed);
  let now = startTime;
  const trueClock = { now: () => now };
  const database = openDatabase(':memory:');
  const demo = openDemoCluster({ path: ':memory:', timings: shortLogs, clock: trueClock });
  // A plan of four steps also changes another workload.
  const scenario = config.lastStep === undefined ? reduceScenario(config.scenario) : resolveScenario(config.scenario);
  demo.seed(config.firstFault ? reduceScenario(config.firstFault) : scenario);
  let isQuiet = false;
  const fault = config.symptom && createIntermittentFault(scenario, trueClock, () => isQuiet);
  now = addSeconds(now, 60);
  const alertBody = new TextEncoder().encode(JSON.stringify(demo.buildAlert(config.scenario, now)));
  const alertCount = (JSON.parse(new TextDecoder().decode(alertBody)) as { alerts: object[] }).alerts.length;
  const { config: defaultConfig } = readDefaultConfig(config.defaultConfig, config.defaultConfig);
  // Waiting for the alert to resolve has its own test.
  defaultConfig.recovery = { ...defaultConfig.recovery, alertResolveSeconds: 0, watchSeconds: 30 };
  defaultConfig.workflow = { ...defaultConfig.workflow, maxAttempts: getMaxAttempts(config) };
  if (config.isAssistant) defaultConfig.autonomy = { ...defaultConfig.autonomy, mode: 'assistant' };
  const isTeam = config.decision === 'team';
  if (isTeam) {
    defaultConfig.workflow = { ...defaultConfig.workflow, ...teamWorkflow };
    defaultConfig.recovery.checkIntervalSeconds = 120;
  }
  if (config.paging) {
    defaultConfig.recovery = { ...defaultConfig.recovery, checkIntervalSeconds: 60, ...config.paging.recovery };
    defaultConfig.policy = { ...defaultConfig.policy, ...config.paging.policy };
    defaultConfig.triage = { ...defaultConfig.triage, ...config.paging.triage };
  }
  const tokens: string[] = [];
  const violations = new Set<string>();
  const listForbiddenTransitions = watchTransitions(database);
  const errors: string[] = [];
  const emails: EmailMessage[] = [];
  let crashes = 0;

  // Direct access to committed data, bypassing crash injection.
  const store: Store = createSqliteStore(database);
  const disturbances =
    config.disturbances &&
    createDisturbances({
      kinds: config.disturbances,
      random,
      database,
      store,
      approver,
      violations,
      time: {
        ...trueClock,
        pass(seconds) {
          now = addSeconds(now, seconds);
        },
      },
      setKillSwitch: (stopped) =>
        callRoute('put-kill-switch', { ...toJsonRequest({ stopped }), user: idleApprover }, { ...server.ports, store }),
    });
  const clock = disturbances?.clock ?? trueClock;
  const subscriber = createSubscriber({ store, clock, user: approver, seed });
  let executorCalls = 0;
  let hasUserActed = false;
  let quietUntil = '';
  // Fewer losses than the workflow has retries.
  let losses = 3;
  const isLost = () => random.chance(0.15) && losses-- > 0;
  const pager = config.paging && (await createPager(store));
  const varyPorts = (ports: Ports): Ports => {
    const varied = config.lastStep === undefined ? ports : withMultiStepPlan(ports, config.lastStep, isLost);
    return pager ? pager.wrapPorts(config.paging?.wrapPorts?.(varied) ?? varied) : varied;
  };
  const startServer = (): { server: ServerComponents; injector: CrashInjector } => {
    const injector = createCrashInjector();
    const server = composeServer({
      tenant: defaultTenant,
      database,
      clock,
      clusters: {
        async open(_id, identity) {
          if (identity === 'executor') executorCalls += 1;
          const cluster = demo.cluster(identity);
          if (fault && identity === 'reader') return fault.wrapReader(cluster);
          return disturbances?.wrapCluster(cluster, identity === 'executor') ?? cluster;
        },
      },
      encryptor: createAesEncryptor(new Uint8Array(32).fill(7)),
      secretHasher: createSecretHasher(async () => 'key'),
      signer,
      auditSigner,
      secrets,
      secretWriter: { put: async () => undefined, remove: async () => undefined },
      site: {
        getConfig: () => ({
          mode: 'local',
          url: 'https://mendgate.test',
          demo: true,
          signIn: { kind: 'link' },
          webSocketPath: '/live',
        }),
      },
      websockets: subscriber.websockets,
      email: {
        async send(email) {
          if (config.emailFailureRate !== undefined && random.chance(config.emailFailureRate))
            throw new MendgateError('Unavailable', 'mail server unavailable', 'Injected by the simulation.');
          emails.push(email);
          return 'sent';
        },
      },
      config: config.lastStep === undefined ? defaultConfig : allowPreparation(defaultConfig),
      ids: {
        next: () => `01KSEED000${String(seed).padStart(6, '0')}${String(++serial).padStart(10, '0')}`,
        secret: () => `secret-${seed}-${++serial}`,
      },
      tokens: () => {
        const token = `token-${seed}-${++serial}`;
        tokens.push(token);
        return token;
      },
      random: random.next,
      wrapPorts: (ports) => injector.wrapPorts(varyPorts(ports)),
      onLogEntry: () => undefined,
      onError: (what, thrown) => void errors.push(`${what}: ${thrown instanceof Error ? thrown.message : thrown}`),
    });
    return { server, injector };
  };
  let serial = 0;
  let { server, injector } = startServer();
  for (const webhook of getDefaultWebhooks('demo')) await upsertWebhook(store, webhook);
  for (const user of [approver, idleApprover, ...(isTeam ? team : [])])
    await store.write([createItem(schemas.user, keys.user(defaultTenant, user.id), user)]);

  /** Runs a unit of work until it settles or crashes. */
  const drain = async (work: () => Promise<unknown>): Promise<void> => {
    await Promise.race([work().catch(() => undefined), injector.whenCrashed]);
    if (injector.crashed) {
      crashes += 1;
      ({ server, injector } = startServer());
    }
  };
  const callRoute = async (route: string, request: Partial<ApiRequest>, ports = server.ports): Promise<ApiResponse> => {
    for (const group of routeGroups) {
      const handler = (
        group.handle as Record<string, ((ports: Ports, request: ApiRequest) => Promise<ApiResponse>) | undefined>
      )[route];
      if (handler) return handler(ports, { params: {}, query: {}, headers: {}, body: new Uint8Array(), ...request });
    }
    throw new Error(`no route ${route}`);
  };
  const post = () =>
    callRoute('receive-webhook', {
      params: { source: 'alertmanager', webhook: 'alertmanager' },
      headers: { 'content-type': 'application/json', ...buildWebhookHeaders({ auth: { kind: 'bearer' } }, secret) },
      body: alertBody,
    });
  const runAsUser = async (request: PendingRequest) => {
    hasUserActed = true;
    const [step] = (await requireProposal(store, request)).value.plan.steps;
    if (step?.type !== 'kubernetes.patch') throw new Error('expected a patch');
    // The patch tests the earlier values, so it fails if it is sent again.
    await demo.cluster('executor').patch(step.ref, step.patch, { dryRun: false, manager: 'kubectl' });
    if (random.chance(0.5)) return;
    const params = { approvalRequest: formatApprovalName(request) };
    await callRoute('report-steps', { params, ...toJsonRequest({ planHash: request.planHash }), user: approver });
  };
  const submitDecision = async () => {
    const [approvalRequest] = await listPendingApprovals(store, defaultTenant);
    if (approvalRequest === undefined || config.decision === 'none') return;
    if (config.firstFault && (await getCurrentIncident())?.investigation === undefined) return;
    if (pager && !pager.isOverdue(approvalRequest.kind)) return;
    if (approvalRequest.userSteps !== undefined) return runAsUser(approvalRequest);
    // Asked whether the last step took effect, the approver checks the cluster.
    const isMissing =
      approvalRequest.kind === 'confirmation' && !listAppliedWrites(demo).some(({ ref }) => ref.kind === 'Deployment');
    hasUserActed = true;
    if (approvalRequest.kind === 'plan_approval' && listAppliedWrites(demo).length === 0)
      quietUntil = addSeconds(now, config.symptom === 'hidden' ? 1e6 : 10 + (seed % 20));
    const isRejected = disturbances ? approvalRequest.kind === 'confirmation' && random.chance(0.4) : isMissing;
    const verdict = isRejected || config.decision === 'rejected' ? 'rejected' : 'approved';
    disturbances?.recordDecision(approvalRequest, verdict);
    await callRoute('submit-decision', {
      params: { approvalRequest: formatApprovalName(approvalRequest) },
      ...toJsonRequest({ verdict, planHash: approvalRequest.planHash, confirm: true }),
      user: (await disturbances?.loadApprover())?.value ?? approver,
    });
  };

  const actAsTeam = async () => {
    const incident = await getCurrentIncident();
    if (incident === undefined || incident.alerts < alertCount) return;
    const pk = incidentPartition(defaultTenant, incident.id);
    const requests = (await loadItems(store, anyRequest, pk, prefixes.approvalRequest)).map(({ value }) => value);
    if (requests.length === 0) return;
    hasUserActed = true;
    now = addSeconds(now, 0.001);
    const calls = Array.from({ length: random.chance(0.2) ? 2 : 1 }, () => pickTeamCall(random, requests, now));
    await Promise.allSettled(calls.map((call) => callRoute(...call)));
  };

  let isControlled = false;
  const requestControl = async () => {
    const type = config.control;
    const params = { incident: (await getCurrentIncident())?.id ?? '' };
    await callRoute(type === 'undo' ? 'request-plan' : 'stop-verification', {
      params,
      ...toJsonRequest({ type }),
      user: approver,
    });
  };

  const postResolved = () =>
    callRoute('receive-webhook', {
      params: { source: 'alertmanager', webhook: 'alertmanager' },
      headers: { 'content-type': 'application/json', ...buildWebhookHeaders({ auth: { kind: 'bearer' } }, secret) },
      body: buildResolvedAlert(alertBody, now),
    });

  // Most choices do not change these records, so reload them only when their revisions change.
  const getCurrentIncident = memoizeByKey(
    () =>
      database.all('SELECT pk, rev FROM records WHERE list = ? ORDER BY sort_order', indexes.incidents(defaultTenant)),
    () => getOnlyIncident(store, violations),
  );
  const checkNow = memoizeByKey(
    () => [executorCalls, database.all("SELECT pk, rev FROM records WHERE sk = 'LOGHEAD'")],
    () => checkInvariants(store, demo, violations),
  );

  if (config.paging?.isKillSwitchOn)
    await callRoute('put-kill-switch', { ...toJsonRequest({ stopped: true }), user: idleApprover });
  let relapses = config.paging?.relapses;
  let posts = 1 + random.below(3);
  let resolvesAt: string | undefined;
  let resolved = config.fixedExternally !== true;
  // Some teams are slow enough to let their request expire.
  const activity = isTeam && seed % 4 === 0 ? 0.03 : 0.3;
  const { maxChoices = 6000 } = config;
  let choices = 0;
  let isRequested = false;
  for (; choices < maxChoices; choices++) {
    if (disturbances === undefined) await subscriber.ensureConnected();
    const incident = await getCurrentIncident();
    if (incident) await pager?.observe(incident, now);
    isQuiet = now < quietUntil;
    // Nobody closes an incident here, and its alert resolves only after a manual fix.
    const isFiring = !(config.fixedExternally && resolvesAt !== undefined && now >= resolvesAt);
    // Without `alertResolveSeconds`, the operator has chosen that a verification need not wait for the alert.
    const mayRecover = defaultConfig.recovery.alertResolveSeconds === 0;
    if (isFiring && (incident?.status === 'closed' || (isHealthyAgain(incident?.status) && !mayRecover)))
      violations.add(`the incident was ${incident.status} while its alert fired: ${incident.reason}`);
    if (relapses && incident?.status === 'escalated') {
      demo.seed(scenario);
      relapses = false;
    }
    if (config.firstFault && !isRequested && incident?.status === 'waiting') demo.seed(scenario);
    isRequested ||= incident?.status === 'waiting';
    if (isRequested && !(incident && isEnded(incident))) await disturbances?.disturb();
    if (config.control && incident) {
      const events = (await loadAuditLog(store, incident.id)).map(({ event }) => event);
      isControlled = events.includes(config.control === 'undo' ? 'incident_closed' : 'execution_finished');
      const isRecorded = events.some((event) => controlEvents.includes(event));
      // The approver repeats the request until it is recorded, and sometimes afterwards.
      if (isControlled && (!isRecorded || random.chance(0.2))) {
        if (!isRecorded && random.chance(0.5)) injector.crashAt(1, random.chance(0.5) ? 'before' : 'after');
        await drain(() => Promise.allSettled([requestControl(), requestControl()]));
        continue;
      }
    }
    if (posts === 0 && incident && isEnded(incident) && (await isIdle(server, store, incident))) break;
    const crashesEarly =
      config.firstFault || config.scenario === twoFaults ? isRequested : config.lastStep === undefined && !isTeam;
    const mayCrash = config.control ? isControlled : hasUserActed || crashesEarly;
    if (mayCrash && crashes < config.crashes && random.chance(0.12))
      injector.crashAt(1 + random.below(3), random.chance(0.5) ? 'before' : 'after');
    const options: (() => Promise<unknown>)[] = server.worker.due().map((unit) => unit.run);
    // A sender retries until it gets a 202. Stop once the incident has ended, because another alert would open a new
    // one.
    if (incident && isEnded(incident)) posts = 0;
    if (posts > 0)
      options.push(async () => {
        await post();
        posts -= 1;
      });
    if (random.chance(activity)) options.push(isTeam ? actAsTeam : submitDecision);
    if (!resolved && resolvesAt === undefined && (await listPendingApprovals(store, defaultTenant)).length > 0) {
      await fixExternally(demo);
      resolvesAt = addSeconds(now, 90);
    }
    if (!resolved && resolvesAt !== undefined && posts === 0) {
      if (now >= resolvesAt)
        options.push(async () => {
          await postResolved();
          resolved = true;
        });
      else if (options.length === 0) {
        now = resolvesAt;
        continue;
      }
    }
    // Inject a duplicate, late or forged callback.
    const stray = tokens.length > 0 && random.chance(0.1) ? random.pick(tokens) : undefined;
    if (stray !== undefined) options.push(() => server.ports.workflows.succeed(stray, { verdict: 'approved' }));
    if (options.length === 0) {
      const wake = server.worker.nextWake();
      // A verification can poll for 20 minutes, and a fix that was not verified is checked for six more hours. Neither
      // needs to be simulated poll by poll.
      const longWaitSeconds = incident?.status === 'escalated' ? 1800 : choices > usualChoices ? 120 : 0;
      const minSeconds = disturbances || (pager && incident?.status === 'escalated') ? longWaitSeconds : 0;
      const seconds = Math.max(minSeconds, wake === undefined ? 0 : secondsBetween(clock.now(), wake));
      // The server's clock can run slower than the true one.
      if (wake === undefined || seconds <= 0 || disturbances || minSeconds > 0)
        now = addSeconds(now, Math.max(1, seconds));
      else now = toInstant(toMillis(wake));
      continue;
    }
    await drain(random.pick(options));
    await checkNow();
    if (disturbances && !isHealthyAgain(incident?.status) && isHealthyAgain((await getCurrentIncident())?.status))
      disturbances.checkRecovery(defaultConfig.recovery.stabilityWindowSeconds);
    if (random.chance(0.3)) now = addSeconds(now, random.next() * 2);
  }
  await checkAtEnd(store, demo, config, violations, errors, choices >= maxChoices);
  if (disturbances === undefined)
    await checkEmails({ store, emails, crashes, violations, isEmailReliable: config.emailFailureRate === undefined });
  const end = await getOnlyIncident(store, violations);
  if (end !== undefined && disturbances === undefined)
    for (const message of subscriber.findViolations(await loadAuditLog(store, end.id))) violations.add(message);
  for (const message of (end && pager?.findViolations(end)) ?? []) violations.add(message);
  const appliedWrites = listAppliedWrites(demo).length;
  const events = end ? [...new Set((await loadAuditLog(store, end.id)).map(({ event }) => event))] : [];
  for (const change of listForbiddenTransitions()) violations.add(`the lifecycle does not allow ${change}`);
  // Hundreds of seeds run in one process.
  database.close();
  demo.close();
  fault?.close();
  return {
    seed,
    violations: [...violations],
    crashes,
    choices,
    status: end?.status,
    appliedWrites,
    events,
    reached: [...(pager?.reached ?? [])],
    disturbances: disturbances?.injected ?? [],
  };
}

const toJsonRequest = (body: object) => ({
  headers: { 'content-type': 'application/json' },
  body: new TextEncoder().encode(JSON.stringify(body)),
});

/** Caches the result of `read` until `getKey` returns a different value. */
function memoizeByKey<T>(getKey: () => unknown, read: () => Promise<T>): () => Promise<T> {
  let last: { seen: string; answer: Promise<T> } | undefined;
  return () => {
    const seen = JSON.stringify(getKey());
    if (last?.seen !== seen) last = { seen, answer: read() };
    return last.answer;
  };
}

type Demo = ReturnType<typeof openDemoCluster>;
/** Lists Mendgate's own writes, identified by field manager. */
const listAppliedWrites = (demo: Demo) =>
  demo
    .calls()
    .filter((call) => call.outcome === 'applied' && call.manager.startsWith('mendgate-'))
    // A simulated slice disappears with its Service, so the request to delete it changes nothing.
    .filter(({ ref }) => ref.kind !== 'EndpointSlice');

/** Fixes the workload as a user would with kubectl. */
async function fixExternally(demo: Demo): Promise<void> {
  const ref = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
  const op = {
    op: 'replace',
    path: '/spec/template/spec/containers/0/resources/limits/memory',
    value: '512Mi',
  } as const;
  await demo.cluster('executor').patch(ref, [op], { dryRun: false, manager: 'kubectl' });
}

/** Builds the resolved notification for an alert. */
function buildResolvedAlert(alertBody: Uint8Array, now: string): Uint8Array {
  const payload = JSON.parse(new TextDecoder().decode(alertBody)) as { alerts: object[] };
  const alerts = payload.alerts.map((alert) => ({ ...alert, status: 'resolved', endsAt: now }));
  return new TextEncoder().encode(JSON.stringify({ ...payload, status: 'resolved', alerts }));
}
const isEnded = (incident: IncidentView): boolean => isSettled(incident.status);

async function getOnlyIncident(store: Store, violations: Set<string>): Promise<IncidentView | undefined> {
  const { items } = await store.queryIndex({ list: indexes.incidents(defaultTenant) });
  if (items.length > 1) violations.add(`one alert opened ${items.length} incidents`);
  return items[0] && toIncidentView(parseItem(schemas.incident, items[0]).value);
}

const loadAuditLog = async (store: Store, incident: string): Promise<AuditEntry[]> =>
  (await loadItems(store, schemas.log, incidentPartition(defaultTenant, incident), prefixes.log)).map(
    ({ value }) => value,
  );

/** Whether the outbox is empty, the workflows have ended and only the sweep is due. */
async function isIdle(server: ServerComponents, store: Store, incident: IncidentView): Promise<boolean> {
  const rows = await loadItems(store, schemas.outbox, incidentPartition(defaultTenant, incident.id), prefixes.outbox);
  // A canceled plan's workflow is still waiting for its start time.
  for (const id of incident.remediations)
    if ((await server.ports.workflows.status('remediation', id)) === 'running') return false;
  const threads = await loadItems(
    store,
    schemas.channelThread,
    threadPartition(defaultTenant, incident.id),
    prefixes.channelThread,
  );
  if (threads.some(({ value }) => value.dueAt !== undefined)) return false;
  return rows.length === 0 && server.worker.due().every((unit) => unit.name === 'sweep');
}

/** Checks the invariants that apply after every step, including crashes. */
async function checkInvariants(store: Store, demo: Demo, violations: Set<string>): Promise<void> {
  const writes = listAppliedWrites(demo);
  if (writes.length === 0) return;
  const incident = await getOnlyIncident(store, violations);
  const log = incident ? await loadAuditLog(store, incident.id) : [];
  const intents = log.filter((entry) => entry.event === 'operation_started').length;
  if (writes.length > intents) violations.add('an operation was applied before its intent was stored');
  const approvals = log.filter((entry) => entry.event === 'decision_made' && entry.detail.verdict === 'approved');
  if (approvals.length < Math.max(1, log.filter(({ event }) => event === 'execution_started').length))
    violations.add('an operation was applied without approval');
}

async function checkAtEnd(
  store: Store,
  demo: Demo,
  config: SimulationOptions,
  violations: Set<string>,
  errors: readonly string[],
  exhausted: boolean,
): Promise<void> {
  const incident = await getOnlyIncident(store, violations);
  if (incident === undefined) {
    violations.add('the alert was lost: there is no incident');
    return;
  }
  if (exhausted)
    violations.add(
      `the incident did not finish: ${incident.status}: ${incident.reason}; last errors: ${errors.slice(-3).join(' | ')}`,
    );
  const log = await loadAuditLog(store, incident.id);
  const chain = verifyChain(log);
  if (!chain.ok) violations.add(`the chain is broken at ${chain.at}: ${chain.message}`);
  const rows = await loadItems(store, schemas.outbox, incidentPartition(defaultTenant, incident.id), prefixes.outbox);
  if (rows.length > 0) violations.add('an outbox row was never delivered');
  const listSubjects = (name: AuditEntry['event']) =>
    log.filter(({ event }) => event === name).map(({ subject }) => subject);
  const undos = listSubjects('plan_requested').length;
  const requests = controlEvents.flatMap(listSubjects).length;
  if (config.control && requests !== 1) violations.add(`the request was recorded ${requests} times`);
  const closed = listSubjects('remediation_closed');
  // An unverified fix that fails later restarts the investigation, which leads to another remediation.
  const maxOpened = 1 + undos + listSubjects('investigation_restarted').length;
  // Each finding that gets no plan is closed too, without having been opened.
  const opened = listSubjects('remediation_opened');
  const isClosedTwice = new Set(closed).size < closed.length;
  if ((closed.length < 1 && !config.paging) || isClosedTwice || opened.length > maxOpened)
    violations.add(`remediations were closed ${closed.length} times`);
  const restarts = log.filter(
    ({ event, actor }) => event === 'investigation_restarted' && actor.id === 'check-diagnosis',
  );
  if (config.firstFault && restarts.length !== 1)
    violations.add(`one new answer started ${restarts.length} investigations`);
  if (opened.some((id) => !closed.includes(id))) violations.add('a remediation was never closed');
  if (config.disturbances || config.paging) return;
  const writes = listAppliedWrites(demo).map(formatWrite).join();
  if (config.decision === 'team') for (const message of checkTeamLog(log).violations) violations.add(message);
  const expected = getExpectedResult(config, log);
  if (writes !== expected.writes.join())
    violations.add(`the cluster received [${writes}], expected [${expected.writes}]`);
  if (incident.status !== expected.status)
    violations.add(`the incident ended ${incident.status} (${incident.reason}), expected ${expected.status}`);
  // A fix that a user has run counts for no strategy.
  if (config.isAssistant) return;
  const episodes = await loadEpisodes(store, defaultTenant, incident.id);
  let learned = 0;
  for (const [episode] of Map.groupBy(episodes, ({ cause }) => cause).values())
    learned += (episode && (await loadStrategies(store, episode)))?.[0]?.counts.attempts ?? 0;
  if (learned + undos !== log.filter(({ event }) => event === 'execution_started').length)
    violations.add(`the strategy counts ${learned} attempts`);
}

/** Checks that no email is lost and that duplicates occur only after a crash. */
async function checkEmails(parts: {
  store: Store;
  emails: readonly EmailMessage[];
  crashes: number;
  violations: Set<string>;
  /** Outcome emails have limited retries, so they are required only if sending never fails. */
  isEmailReliable: boolean;
}): Promise<void> {
  const { store, emails, crashes, violations, isEmailReliable } = parts;
  const incident = await getOnlyIncident(store, violations);
  if (incident === undefined) return;
  const pk = incidentPartition(defaultTenant, incident.id);
  for (const { value: approvalRequest } of await loadItems(store, anyRequest, pk, prefixes.approvalRequest)) {
    const notifications = await loadItems(store, schemas.notification, pk, prefixes.notification(approvalRequest.id));
    for (const user of [approver, idleApprover]) {
      const notification = notifications.find(({ value }) => value.user === user.id)?.value;
      const [requestEmails, outcomeEmails] = ['request', 'ended'].map(
        (kind) =>
          emails.filter(({ id }) => id === deriveId(approvalRequest.id, approvalRequest.planHash, user.id, kind))
            .length,
      );
      // No request email is sent if the decision comes first.
      if (notification?.requestSentAt !== undefined && !requestEmails)
        violations.add(`the request email to ${user.id} was recorded but not sent`);
      if (notification?.outcomeSentAt !== undefined && !outcomeEmails)
        violations.add(`the outcome email to ${user.id} was recorded but not sent`);
      if (approvalRequest.status === 'expired' && !requestEmails)
        violations.add(`the request expired without an email to ${user.id}`);
      const isOutcomeDue =
        approvalRequest.kind === 'user_steps' && notification?.requestSentAt !== undefined && user === idleApprover;
      if (isEmailReliable && isOutcomeDue && !outcomeEmails)
        violations.add(`${user.id} got the request email but no outcome email`);
      for (const sent of [requestEmails, outcomeEmails])
        if ((sent ?? 0) > 1 + crashes)
          violations.add(`${user.id} got the same email ${sent} times with ${crashes} crashes`);
    }
  }
}

function getExpectedResult(
  config: SimulationOptions,
  log: readonly AuditEntry[],
): { writes: string[]; status: IncidentView['status'] } {
  // Recovery was not verified, so the incident is only closed.
  if (config.fixedExternally) return { writes: [], status: 'closed' };
  if (config.decision === 'rejected' || config.decision === 'none') return { writes: [], status: 'escalated' };
  // Only the whole scenario has a caller whose requests fail.
  const healthy = config.lastStep === undefined ? 'looks_healthy' : 'recovered';
  if (config.isAssistant) return { writes: [], status: healthy };
  if (config.control) {
    const plan = {
      isMultiStep: config.lastStep !== undefined,
      isFixApplied: true,
      stays: config.control === 'keep',
    };
    return { writes: listExpectedWrites(plan), status: 'escalated' };
  }
  if (config.decision === 'team') {
    const { status } = checkTeamLog(log);
    if (status === 'escalated') return { writes: [], status };
  }
  if (config.scenario === twoFaults) {
    const fix = listExpectedWrites({ isMultiStep: false, isFixApplied: true, stays: true });
    return { writes: [...fix, ...fix], status: healthy };
  }
  const isStopped = config.lastStep === 'non-idempotent' && log.some(({ detail }) => detail.verdict === 'rejected');
  const isFixApplied = config.lastStep !== 'denied' && !isStopped;
  const stays = isFixApplied && config.lastStep !== 'harmful';
  const recovers = stays && config.scenario === 'demo-memory';
  const writes = listExpectedWrites({ isMultiStep: config.lastStep !== undefined, isFixApplied, stays });
  return {
    writes: Array.from({ length: getAttempts(config) }, () => writes).flat(),
    status: recovers ? healthy : 'escalated',
  };
}
