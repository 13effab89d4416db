import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { openDemoCluster } from '../../adapters/demo/index.ts';
import { recordedLlm } from '../../adapters/demo/model/index.ts';
import type { DemoMonitor } from '../../adapters/demo/monitor.ts';
import { openDataDirectory } from '../../adapters/filesystem/data-directory.ts';
import { assertConfigDirectory, readDefaultConfig } from '../../adapters/filesystem/default-config.ts';
import { assertRoomForKnowledge, getFreeBytes, withSpareSpace } from '../../adapters/filesystem/disk-check.ts';
import { getDataLayout } from '../../adapters/filesystem/layout.ts';
import { createFileSecrets } from '../../adapters/filesystem/secrets.ts';
import { createFileUploadStore } from '../../adapters/filesystem/upload-store.ts';
import { createAesEncryptor } from '../../adapters/secrets/aes-encryptor.ts';
import { createKeyFileSigner } from '../../adapters/secrets/key-signer.ts';
import { createSecretHasher } from '../../adapters/secrets/secret-hasher.ts';
import { systemClock } from '../../adapters/shared/system-clock.ts';
import { type Database, openDatabase } from '../../adapters/store/sqlite/database.ts';
import { createSqliteKnowledgeIndex } from '../../adapters/store/sqlite/knowledge-index.ts';
import { createPendingWrites } from '../../adapters/store/sqlite/pending-writes.ts';
import { openReserveFile } from '../../adapters/store/sqlite/reserve-file.ts';
import { createSocketRegistry } from '../../adapters/websocket/local.ts';
import type { SiteConfig } from '../../contracts/api/system.ts';
import type { Installation } from '../../contracts/api/users.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { SettingName } from '../../contracts/config/settings.ts';
import { getIdentityName, redactionSecretName } from '../../contracts/deployment/clusters.ts';
import { AuditEntry } from '../../contracts/incidents/audit-log.ts';
import { linkSecretName } from '../../core/approvals/link.ts';
import { assertValidPolicy } from '../../core/approvals/policy-review/validate.ts';
import { requestEmbedding } from '../../core/knowledge/ingestion/embedding.ts';
import { removeAllConnections } from '../../core/notifications/event-stream/connections.ts';
import { recordApproverGroups } from '../../core/platform/access/auth/owners.ts';
import { createSignInCode, ownSignInCodeTtlSeconds } from '../../core/platform/access/auth/tokens.ts';
import { forEachTenant } from '../../core/platform/access/tenancy/tenants.ts';
import { readRedactionKey, withRedactionKey } from '../../core/platform/common/evidence-redactor.ts';
import { assertValidPatterns, withOwnPatterns } from '../../core/platform/common/secrets/own-patterns.ts';
import type { Clock } from '../../core/platform/ports/time.ts';
import { withPriority } from '../../core/platform/store/commit.ts';
import { loadStoredSetting } from '../../core/platform/store/settings.ts';
import { openParser } from '../parser/open.ts';
import { disableWebAssemblyOptimization } from '../parser/webassembly.ts';
import type { Log } from '../telemetry/logger.ts';
import { type AwsOptions, readAwsAccess } from './aws.ts';
import {
  bootstrapOwner,
  defaultTenant,
  generateSecret,
  getDefaultWebhooks,
  ownerUserId,
  setUpWebhook,
} from './bootstrap.ts';
import { openSteadyClock } from './clock/steady-clock.ts';
import type { LocalCluster } from './cluster-file.ts';
import { createLocalClusters, describeClusters, listClusterSources } from './clusters.ts';
import { composeServer } from './compose.ts';
import { openDemoMonitor, removeDemoKnowledge, runDemo } from './demo/run.ts';
import { startDiskMonitor } from './disk-monitor.ts';
import { createMailerFactory, type EmailOptions } from './email.ts';
import { limitHeapGrowth } from './heap.ts';
import { type NetworkOptions, parseNetwork } from './http/listener.ts';
import { parseMetricsToken } from './http/metrics.ts';
import { parsePublicUrl } from './http/origin.ts';
import { startHttpServer } from './http/server.ts';
import { createSearchModels, type SearchModelOptions } from './knowledge.ts';
import { limitKnowledgeWrites } from './knowledge-writes.ts';
import { createLocalLlm } from './llm.ts';
import { migrateDirectory } from './migration.ts';
import { findPackageRoot } from './package-root.ts';
import type { HostAccess } from './probes/ports.ts';
import { applyDeployedConfiguration, type ProvisioningOptions, readDeployedConfiguration } from './provisioning.ts';
import { type Scheduler, startScheduler } from './scheduler.ts';
import { createSignInMailer, createSingleSignOn, type OidcOptions } from './sign-in.ts';
import { formatEvent, loadEventDetails } from './terminal-output.ts';
import { createBurstDetector, withWakeOnWrite } from './wake-on-write.ts';
import { restrictWorker } from './worker.ts';

const clockSyncMs = 5000;

/** Options of `mendgate start`. */
export interface StartOptions extends EmailOptions {
  data: string;
  port: number;
  network?: NetworkOptions;
  /** How long `stop` waits for running jobs, and then for requests. */
  shutdownTimeoutMs?: number;
  demo: boolean;
  demoReset: boolean;
  search?: SearchModelOptions;
  /** The first is the default of the built-in webhooks. */
  clusters?: readonly LocalCluster[];
  aws?: AwsOptions;
  oidc?: OidcOptions;
  hostAccess?: HostAccess;
  /** Runs only these remediations. Other work is left to a server that has the clusters and models for it. */
  onlyRemediations?: ReadonlySet<string>;
  defaultConfig?: string;
  provisioning?: ProvisioningOptions;
  /** The source of the `LLM_*` variables. No LLM is used if omitted. */
  llmEnv?: NodeJS.ProcessEnv;
  /** Public URL, if the server is behind a proxy. */
  url?: string;
  /** CLI invocation to use in suggested commands, such as `npx mendgate`. */
  command: string;
  /** Decides which commands the console shows. */
  installation?: Omit<Installation, 'command'>;
  metricsToken?: string | undefined;
  /** Nothing is logged by default. */
  log?: Log;
  /** Omits the summary of each incident, which is meant for a person at a terminal. */
  isQuiet?: boolean;
  /** Prints a message to the terminal. */
  print(text: string): void;
  onError(operation: string, error: unknown): void;
}

/** A started server. */
export interface ServerHandle {
  address: string;
  /** Single-use console sign-in link for the owner. */
  signInUrl: string;
  /** The settings that have no document in the `defaultConfig` directory. */
  defaulted: string[];
  /** The configured LLM models, if any. */
  models: string[];
  stop(): Promise<void>;
}

const demoStabilitySeconds = 30;

async function resolveOptions(options: StartOptions) {
  const bundledDir = join(findPackageRoot(), 'layers', 'default-config');
  if (options.defaultConfig !== undefined) assertConfigDirectory(options.defaultConfig);
  const defaults = readDefaultConfig(options.defaultConfig ?? bundledDir, bundledDir);
  assertValidPolicy(defaults.config.policy);
  assertValidPatterns(defaults.config.masking);
  // Simulated pods fail within 25 seconds or never. A server with real targets keeps the full window.
  const hasRealTargets = (options.clusters ?? []).length > 0 || options.aws?.awsRegion !== undefined;
  if (options.demo && !hasRealTargets && options.defaultConfig === undefined)
    defaults.config.recovery = { ...defaults.config.recovery, stabilityWindowSeconds: demoStabilitySeconds };
  return {
    ...defaults,
    configuration: options.provisioning && (await readDeployedConfiguration(options.provisioning, defaults.config)),
    aws: readAwsAccess(options.aws ?? {}),
    createMailer: createMailerFactory(options),
    sso: await createSingleSignOn(options.oidc),
    url: options.url === undefined ? undefined : parsePublicUrl(options.url),
    network: parseNetwork(options.network),
    metricsToken: parseMetricsToken(options.metricsToken),
    searchModels: await createSearchModels(options.search ?? {}, options.print),
  };
}

/** Validates the options as `startServer` does, without opening the data directory or the port. */
export async function checkServerOptions(options: StartOptions): Promise<Pick<ServerHandle, 'defaulted'>> {
  createLocalLlm(options.llmEnv ?? {});
  const { defaulted, searchModels } = await resolveOptions(options);
  searchModels.close();
  return { defaulted };
}

/**
 * Starts the local server and resumes any unfinished work in its data directory.
 *
 * @throws MendgateError `InvalidInput` for invalid options, or `Conflict` if the port is in use.
 */
export async function startServer(options: StartOptions): Promise<ServerHandle> {
  disableWebAssemblyOptimization();
  limitHeapGrowth();
  const { config, defaulted, configuration, ...resolved } = await resolveOptions(options);
  const { aws, createMailer, sso, url, network, metricsToken, searchModels } = resolved;
  const directory = openDataDirectory(options.data);
  const cleanups: (() => void | Promise<void>)[] = [() => directory.close()];
  try {
    await migrateDirectory(directory.path, { clock: systemClock, print: options.print });
    const database = withSpareSpace(directory.path, () => openDatabase(directory.databasePath));
    cleanups.push(() => database.close());
    const clock = startClock(database, options, cleanups);
    const { telemetry, onError } = await openTelemetry(database, clock, options);
    const knowledge = withSpareSpace(directory.path, () =>
      createSqliteKnowledgeIndex(getDataLayout(directory.path).knowledge),
    );
    cleanups.push(() => knowledge.close());
    const demoPath = join(directory.path, 'demo.db');
    const demo = options.demo ? openDemoCluster({ path: demoPath, clock }) : undefined;
    if (demo !== undefined) cleanups.push(() => demo.close());
    if (options.demoReset) demo?.reset();
    const monitor: DemoMonitor | undefined = demo && openDemoMonitor(demo, directory.path, () => ports);
    const clusters = createLocalClusters(demo, options.clusters ?? []);
    const connectedClusters = describeClusters(options.demo, options.clusters ?? []);
    // Report kubeconfig errors early but keep running: alerts are still accepted, and the file can be fixed without a
    // restart.
    for (const { id, identities = [] } of connectedClusters) {
      for (const identity of identities)
        await clusters
          .open(id, identity)
          .catch((error) => onError(`cluster ${id}, ${getIdentityName(identity)}`, error));
    }
    const secrets = createFileSecrets(directory.secretsPath);
    const configuredLlm = createLocalLlm(options.llmEnv ?? {}, secrets);
    const llm = options.demo && configuredLlm.models === undefined ? recordedLlm : configuredLlm;
    const email = createMailer(secrets);
    const hasEmail = options.smtp !== undefined;
    let siteInfo: SiteConfig = {
      mode: 'local',
      demo: options.demo,
      ...(llm.models !== undefined && { llm: true }),
      signIn: { kind: 'link', ...(hasEmail && { email: true }), ...(sso && { sso: true }) },
      webSocketPath: '/live',
      ...(url !== undefined && { url }),
    };
    let scheduler: Scheduler | undefined;
    const pendingWrites = createPendingWrites(openReserveFile(getDataLayout(directory.path).reserve));
    const pending = { isEmpty: pendingWrites.isEmpty, store: (): Promise<unknown> => ports.store.write([]) };
    const disk = startDiskMonitor(directory.path, options, pending, () => scheduler?.wake());
    cleanups.push(disk.stop);
    const sockets = createSocketRegistry({ clock });
    const parser = openParser();
    cleanups.push(parser.close);
    const burst = createBurstDetector(() => performance.now());
    const { ports, worker, slackSockets } = composeServer({
      scheduleFlush: setImmediate,
      isBurstActive: burst.isActive,
      tenant: defaultTenant,
      database,
      pendingWrites,
      parser,
      ...limitKnowledgeWrites({ uploads: createFileUploadStore(directory.path), knowledge }, () =>
        assertRoomForKnowledge(directory.path),
      ),
      clock,
      clusters: withRedactionKey(clusters, secrets),
      connectedClusters,
      listClusterSources: (id) => listClusterSources(options.clusters ?? [], id),
      recordsChanges: connectedClusters.length > 0 || aws !== undefined,
      aws: aws && { ...aws, getRedactionKey: () => readRedactionKey(secrets) },
      hostAccess: options.hostAccess,
      llm,
      embedder: searchModels.embedder,
      reranker: searchModels.reranker,
      encryptor: createAesEncryptor(directory.encryptionKey),
      secretHasher: createSecretHasher(async () => directory.encryptionKey),
      signer: createKeyFileSigner(directory.approvalKeyPath),
      auditSigner: createKeyFileSigner(directory.auditKeyPath),
      secrets,
      secretWriter: secrets,
      websockets: sockets,
      site: {
        getConfig: () => siteInfo,
        hasEmail,
        installation: { command: options.command, ...options.installation },
        getDiskProblem: disk.getProblem,
        getFreeBytes: () => getFreeBytes(directory.path),
        findPendingWrite: pendingWrites.find,
        ...(sso && { sso }),
        ...(hasEmail && { sendSignInEmail: createSignInMailer(email, onError) }),
      },
      email,
      config,
      telemetry,
      onLogEntry: async ({ item }) => {
        if (options.isQuiet) return;
        const entry = AuditEntry.parse(item.body);
        const text = formatEvent(entry, await loadEventDetails(ports, entry), options.command);
        if (text !== undefined) options.print(text);
      },
      onError,
      // The jobs must not inherit the patterns of the request that woke them.
      wrapPorts: (basePorts) => withWakeOnWrite(basePorts, burst, () => withOwnPatterns([], () => scheduler?.wake())),
    });
    // The server must start on a full disk, so that the kill switch can be turned on before space is freed.
    const startPorts = { ...ports, store: withPriority(ports.store, 'urgent') };
    await bootstrapOwner(startPorts.store, directory.ownerToken, clock.now());
    await recordApproverGroups(startPorts.store, defaultTenant, sso);
    const { onlyRemediations } = options;
    const webhooks = getDefaultWebhooks(connectedClusters[0]?.id);
    for (const webhook of onlyRemediations ? [] : webhooks) await setUpWebhook(startPorts, webhook);
    // A command that runs one plan is not a deployment.
    if (configuration && !onlyRemediations)
      await applyDeployedConfiguration(startPorts, configuration, { print: options.print, onError });
    for (const name of [linkSecretName, redactionSecretName])
      if ((await secrets.read(name)).length === 0) await secrets.put(name, generateSecret());
    const hasLeftDemo = existsSync(demoPath) && !connectedClusters.some(({ id }) => id === 'demo');
    await forEachTenant(ports.store, defaultTenant, async (tenant) => {
      await removeAllConnections(startPorts.store, tenant);
      // The server must start, because a setting is replaced through the API.
      for (const name of SettingName.options) {
        const problem = (await loadStoredSetting(ports.store, tenant, name))?.problem;
        if (problem) onError(`tenant ${tenant}`, problem);
      }
      if (hasLeftDemo && !onlyRemediations)
        await removeDemoKnowledge(ports, tenant).catch((error) => onError('demo documents', error));
      // Fills in the vectors that are missing after a model change or an outage.
      if (!onlyRemediations) await requestEmbedding(ports, tenant).catch((error) => onError('embedding', error));
    });
    const metrics = { telemetry, token: metricsToken, isExposed: url !== undefined || network.isExposed };
    const server = await startHttpServer(ports, options.port, onError, sockets, network, metrics, monitor);
    // Links in notifications need a base URL. Default to the listen address.
    siteInfo = { url: server.address, ...siteInfo };
    // Closes after the jobs have finished, so that alerts and the kill switch are accepted until then.
    cleanups.push(() => server.close(options.shutdownTimeoutMs));
    scheduler = startScheduler(
      disk.guard(onlyRemediations ? restrictWorker(worker, onlyRemediations, clock) : worker),
      clock,
      options.shutdownTimeoutMs,
    );
    const running = scheduler;
    cleanups.push(() => running.stop());
    // Runs before the scheduler stops, so that shutdown does not wait for a download or a batch of passages.
    cleanups.push(searchModels.close);
    if (!onlyRemediations) void slackSockets.start();
    cleanups.push(() => slackSockets.stop());
    directory.writeServerInfo({ address: server.address, startedAt: clock.now() });
    if (monitor !== undefined) cleanups.push(await runDemo(ports, monitor, options));
    const actor = { kind: 'system', id: 'start' } as const;
    const { code } = await createSignInCode(startPorts, {
      tenant: defaultTenant,
      user: ownerUserId,
      seconds: ownSignInCodeTtlSeconds,
      by: actor,
    });
    const signInUrl = `${siteInfo.url ?? server.address}/sign-in#${code}`;
    return {
      address: server.address,
      signInUrl,
      defaulted,
      models: [...new Set(Object.values(llm.models ?? {}).flat())],
      stop: () => closeAll(cleanups),
    };
  } catch (error) {
    await closeAll(cleanups);
    throw error;
  }
}

/** Opens the server's clock, and keeps it in step with the host's until the server stops. */
function startClock(database: Database, { onError }: StartOptions, cleanups: (() => void | Promise<void>)[]): Clock {
  const clock = openSteadyClock(database);
  const sync = () => {
    try {
      const warning = clock.sync();
      if (warning !== undefined) onError('clock', new MendgateError('Unavailable', warning, 'Check its time service.'));
    } catch {
      // The disk monitor reports a full disk, and the next call tries again.
    }
  };
  sync();
  const timer = setInterval(sync, clockSyncMs).unref();
  cleanups.push(() => {
    clearInterval(timer);
    sync();
  });
  return clock;
}

/** Creates the metrics, and an error handler that also counts. Other commands do not load prom-client. */
async function openTelemetry(database: Database, clock: Clock, { data, log = () => {}, onError }: StartOptions) {
  const { createServerTelemetry } = await import('./telemetry/prometheus.ts');
  const telemetry = createServerTelemetry({ database, dataPath: data, tenant: defaultTenant, clock, log });
  return {
    telemetry,
    onError(operation: string, error: unknown) {
      telemetry.record('errors_total', { source: 'server' });
      onError(operation, error);
    },
  };
}

/** Runs all cleanups in reverse order, even if some fail. */
async function closeAll(cleanups: (() => void | Promise<void>)[]): Promise<void> {
  for (const close of cleanups.toReversed()) {
    try {
      await close();
    } catch {
      // Safe to ignore: the next start recovers from the committed state.
    }
  }
}
