import { MendgateError, NoResponseError, PostponedError } from '../../contracts/common/errors.ts';
import type { EvidenceClient, EvidenceReader, SignalBudget } from '../../core/platform/ports/evidence-sources.ts';
import { CredentialMask } from '../../shared/common/credential-mask.ts';
import { truncateText } from '../../text/text.ts';
import { createCallBudget } from '../shared/call-budget.ts';
import { createOutboundFetch } from '../shared/outbound-fetch.ts';
import { type EvidenceConfig, getEvidenceSource } from './registry.ts';
import { readSample } from './sample.ts';
import type { ReaderDefinition, SourceAccess, SourceContext } from './source.ts';
import { startTimeLimit, type TimeLimit } from './time-limit.ts';

/** Lets a source that stops at its budget return what it has read. */
const graceMilliseconds = 500;
/** Beyond `budget.calls`, which a source counts itself so that it can return a partial result. */
const spareRequests = 20;
const maxMessages = 500;
/** An error can quote a whole response, and callers redact its message before they shorten it. */
const maxErrorLength = 10_000;

/** Creates the clients of a cluster's `evidence`. They are named after their types: `prometheus`, `prometheus.2`. */
export const createClusterSources = <C extends EvidenceConfig>(
  configs: readonly C[],
  getAccess: (config: C) => SourceAccess,
): EvidenceClient[] =>
  configs.flatMap((config, index) => {
    const earlier = configs.slice(0, index).filter(({ type }) => type === config.type).length;
    const name = earlier === 0 ? config.type : `${config.type}.${earlier + 1}`;
    return createEvidenceClients(name, config, getAccess(config)).map((client, position) => ({
      ...client,
      address: JSON.stringify([position, { ...config, cluster: undefined }]),
      region: config.type === 'cloudwatch' ? config.region : undefined,
    }));
  });

/** Creates the client of one source and, if the source also has PromQL, the client for that. */
export function createEvidenceClients(name: string, config: EvidenceConfig, access: SourceAccess): EvidenceClient[] {
  const promql = createPromqlClient(`${name}.promql`, config, access);
  return [createEvidenceClient(name, config, access), ...(promql ? [promql] : [])];
}

/** Creates the client for a source's second reader, if it has one. */
export function createPromqlClient(name: string, config: EvidenceConfig, access: SourceAccess) {
  const { promql } = getEvidenceSource(config);
  return promql && createClient(name, promql, config, access);
}

/**
 * Creates the client of one source. Each call is limited to its budget, has the credential masked in its result, and
 * fails only with a `MendgateError`. Nothing is loaded or contacted before the first call.
 */
export function createEvidenceClient(name: string, config: EvidenceConfig, access: SourceAccess = {}): EvidenceClient {
  const source = getEvidenceSource(config);
  const client = createClient(name, source, config, access);
  return { ...client, test: (sample) => readSample(client, source.testQuery, sample) };
}

function createClient(
  name: string,
  source: ReaderDefinition,
  config: EvidenceConfig,
  access: SourceAccess,
): EvidenceClient {
  async function call<T>(
    budget: SignalBudget,
    run: (reader: EvidenceReader, mask: CredentialMask) => Promise<T>,
  ): Promise<T> {
    const mask = new CredentialMask();
    const controller = new AbortController();
    const { promise: timeout, reject } = Promise.withResolvers<never>();
    const hint = 'Check that the source is reachable and not overloaded, or raise `signals` in the diagnosis settings.';
    const timer = startTimeLimit(budget.seconds * 1000 + graceMilliseconds, () =>
      reject(new NoResponseError(`no answer within ${budget.seconds} seconds`, hint)),
    );
    try {
      const context = createContext(access, mask, budget, controller.signal, timer);
      const result = source.open(config, context).then((reader) => run(reader as EvidenceReader, mask));
      return mask.json(await Promise.race([result, timeout]));
    } catch (error) {
      throw toSourceError(name, error, mask);
    } finally {
      timer.stop();
      controller.abort();
    }
  }

  const methods: EvidenceReader = {
    read: (signal, { onIncomplete, ...query }) =>
      call(query.budget, async (reader, mask) => {
        const report = (reason: Error | string) =>
          onIncomplete?.(typeof reason === 'string' ? mask.text(reason) : toSourceError(name, reason, mask));
        const items = await reader.read(signal, { ...query, onIncomplete: report });
        if (signal === 'metrics' && items?.length === 0 && !access.isDefault)
          report(`source ${name} has no metrics for this scope. Check that it monitors this cluster.`);
        return items;
      }),
    queryMetrics: (query) => call(query.budget, (reader) => reader.queryMetrics(query)),
    countRequests: (query) => call(query.budget, (reader) => reader.countRequests(query)),
    locateRequestMetrics: (query) => call(query.budget, (reader) => reader.locateRequestMetrics(query)),
    findAlertRule: (query) => call(query.budget, (reader) => reader.findAlertRule(query)),
    sampleAlerts: (query) => call(query.budget, (reader) => reader.sampleAlerts(query)),
    searchLogs: (query) => call(query.budget, (reader) => reader.searchLogs(query)),
    readDatabase: (query) => call(query.budget, (reader) => reader.readDatabase(query)),
    readCatalog: (query) => call(query.budget, (reader) => reader.readCatalog(query)),
    queryCatalog: (query) => call(query.budget, (reader) => reader.queryCatalog(query)),
    listTools: (query) => call(query.budget, (reader) => reader.listTools(query)),
    callTool: (query) => call(query.budget, (reader) => reader.callTool(query)),
  };
  const supported = source.capabilities(config).map((method) => [method, methods[method]]);
  const { languages, canLimitMetrics, usdPerScannedGigabyte } = source;
  const described = {
    languages,
    canLimitMetrics,
    usdPerScannedGigabyte,
    periodSeconds: source.getPeriodSeconds?.(config),
    database: source.getDatabase?.(config),
    toolNames: source.listToolNames?.(config),
  };
  return { name, type: config.type, ...described, ...Object.fromEntries(supported) };
}

/** Creates the client of a source that cannot be used. It fails every read, so that it is not silently left out. */
export function createFailingClient(name: string, type: string, error: unknown): EvidenceClient {
  const fail = () => Promise.reject(toSourceError(name, error, new CredentialMask()));
  return { name, type, read: fail, test: fail };
}

function createContext(
  { readCredential, eksCluster, openAws = refuseAws }: SourceAccess,
  mask: CredentialMask,
  budget: SignalBudget,
  signal: AbortSignal,
  timer: TimeLimit,
): SourceContext {
  const callBudget = createCallBudget({
    requests: budget.calls + spareRequests,
    messages: maxMessages,
    bytes: budget.bytes,
  });
  const fetch = createOutboundFetch(callBudget, signal);
  let credential: Promise<string> | undefined;
  const readAndMask = async (read: () => Promise<string>) => {
    const value = await read();
    const [first = '', ...rest] = value.split(':');
    // A short first part is a user name, which may be an ordinary word.
    for (const part of [value, rest.join(':'), first.length >= 16 ? first : '']) mask.add(part);
    return value;
  };
  const openMaskedAws: SourceContext['openAws'] = (region) => {
    const identity = openAws(region);
    let resolved: ReturnType<typeof identity.credentials> | undefined;
    const credentials = async () => {
      resolved ??= identity.credentials();
      mask.add((await resolved).sessionToken ?? '');
      return resolved;
    };
    const { quotas } = identity;
    return {
      region: identity.region,
      credentials,
      quotas: quotas && { ...quotas, acquire: (...api) => timer.pauseDuring(quotas.acquire(...api)) },
    };
  };
  return {
    eksCluster,
    signal,
    fetch,
    callBudget,
    readCredential: readCredential && (() => (credential ??= readAndMask(readCredential))),
    openAws: openMaskedAws,
    signFetch(service, region) {
      const identity = openMaskedAws(region);
      return async (...args) => (await import('./sigv4.ts')).sendSigned(fetch, new Request(...args), service, identity);
    },
  };
}

function refuseAws(): never {
  throw new MendgateError(
    'Forbidden',
    'this source has no AWS identity',
    'Set up the AWS account under Settings > Integrations.',
  );
}

/** `extra.evidenceSource` lets an evidence gap name the source and give its remedy. */
function toSourceError(name: string, error: unknown, mask: CredentialMask): MendgateError {
  const message = truncateText(mask.text(error instanceof Error ? error.message : String(error)), maxErrorLength);
  const known = error instanceof MendgateError ? error : undefined;
  const hint = mask.text(known?.hint ?? "Check the source's address and options.");
  // Collection takes `NotFound` to mean that there is no such evidence, which would read as healthy.
  const code = known?.code === 'NotFound' ? 'Unprocessable' : (known?.code ?? 'Unavailable');
  // Callers tell these errors from others with the same code by their class.
  const Subclass = [NoResponseError, PostponedError].find((candidate) => error instanceof candidate);
  const mapped = Subclass ? new Subclass(message, hint) : new MendgateError(code, message, hint);
  Object.assign(mapped.extra, mask.json(known?.extra), { evidenceSource: name });
  return mapped;
}
