import { MendgateError } from '../../contracts/common/errors.ts';
import { allowsModelSql, type ConnectionSpec, type ConnectionTest } from '../../contracts/connectors/connection.ts';
import type { ConnectorRequest, ConnectorResponse, ConnectorResult } from '../../contracts/connectors/request.ts';
import type { AccessScope } from '../../contracts/tenancy/project.ts';
import type { ConnectionLookup, Connectors } from '../../core/platform/ports/connectors.ts';
import { normalizeLine } from '../../text/text.ts';
import { formatAddress, toConnectionInfo } from '../../views/connectors/connection.ts';
import { systemResolver } from '../shared/outbound.ts';
import { Call, LimitError } from './call.ts';

const maxMessageLength = 1000;
/** The timeout is below that of the API. */
const testOptions = { readOnly: true, timeoutSeconds: 15, maxOutputBytes: 4 * 1024 * 1024 };

/** Loads a driver on first use, and sends the request with it. */
async function dispatch(spec: ConnectionSpec, request: ConnectorRequest, call: Call): Promise<ConnectorResult> {
  if (request.type === 'sql') {
    if (spec.type === 'postgres') return (await import('./postgres.ts')).runPostgres(spec, request, call);
    if (spec.type === 'mysql') return (await import('./mysql.ts')).runMysql(spec, request, call);
    if (spec.type === 'odbc') return (await import('./odbc.ts')).runOdbc(spec, request, call);
  } else if (request.type === 'http') {
    if ('url' in spec) return (await import('./http.ts')).runHttp(spec, request, call);
  } else if (spec.type === 'aws') {
    return (await import('./aws.ts')).runAws(spec, request, call);
  } else if (spec.type === 'ssh' && request.type === 'shell') {
    return (await import('./ssh.ts')).runSsh(spec, request, call);
  }
  throw new Error(`a connection of type ${spec.type} cannot run ${request.type} requests`);
}

/** A second check after the command guard, for the requests whose form shows that they write. */
function isWrite(request: ConnectorRequest): boolean {
  if (request.type === 'http') return !['GET', 'HEAD'].includes(request.method);
  return request.type === 'aws' && !/^(Describe|List|Get|Head|Filter|StartQuery$)/.test(request.operation);
}

function describeError(error: unknown): string {
  if (error instanceof MendgateError) return `${error.message}. ${error.hint}`;
  if (error instanceof AggregateError) return error.errors.map(describeError).join('; ');
  return error instanceof Error ? error.message : String(error);
}

/** Waits for a request within its limits, and removes secrets from whatever it returns or throws. */
async function settle(name: string, call: Call, running: Promise<ConnectorResult>): Promise<ConnectorResult> {
  const format = (message: string) => normalizeLine(`${name}: ${call.mask.text(message)}`, maxMessageLength);
  try {
    const result = await Promise.race([call.stopped, running]);
    if (result.is !== 'completed') return { ...result, message: format(result.message) };
    return {
      ...result,
      response: { ...call.mask.json(result.response), type: result.response.type } as ConnectorResponse,
    };
  } catch (error) {
    const message = format(describeError(error));
    if (!call.isSent && call.options.handle === undefined) return { is: 'rejected', message };
    if (error instanceof LimitError) return { is: 'aborted', message };
    throw new MendgateError(
      'Unavailable',
      message,
      'The request was sent. Check on the target whether it took effect.',
    );
  } finally {
    call.stop();
    // The result already says that the effect of the request is unknown.
    await call.cancel?.().catch(() => undefined);
  }
}

function buildTestRequest(spec: ConnectionSpec): ConnectorRequest {
  if (spec.type === 'ssh') return { type: 'shell', command: 'true' };
  if (spec.type === 'aws') return { type: 'aws', service: 'sts', operation: 'GetCallerIdentity', input: {} };
  if ('url' in spec) return { type: 'http', method: 'GET', url: spec.testPath ?? '', headers: {} };
  return { type: 'sql', text: 'SELECT 1', values: [] };
}

function toTestResult(spec: ConnectionSpec, result: ConnectorResult): ConnectionTest {
  if (result.is !== 'completed') return { ok: false, message: result.message };
  const { response } = result;
  if (response.type === 'http' && response.status >= 300)
    return {
      ok: false,
      message: `The server returned HTTP ${response.status}. Check the credential and the test path.`,
    };
  if (response.type === 'shell' && response.exitCode !== 0)
    return {
      ok: false,
      message: `A test command exited with ${response.exitCode}. The user needs a POSIX login shell.`,
    };
  return { ok: true, message: `Connected to ${formatAddress(spec)}` };
}

/** Creates the `Connectors` port. Each request has its own network connection, so requests share no session state. */
export function createConnectors(lookup: ConnectionLookup, resolve = systemResolver): Connectors {
  async function send(
    scope: AccessScope,
    name: string,
    request: ConnectorRequest,
    call: Call,
  ): Promise<ConnectorResult> {
    const spec = await lookup.findConnection(scope, name);
    if (spec === undefined)
      throw new Error('the connection does not exist. Add it with "mendgate integrations set connection"');
    if (spec.readOnly && (!call.options.readOnly || isWrite(request)))
      throw new Error('the connection is read-only. Use one that allows writes');
    if (request.type === 'sql' && request.fromModel && !allowsModelSql(spec))
      throw new Error("the connection does not allow a model's SQL");
    if (spec.credential !== undefined) {
      call.secret = await lookup.readSecret(scope.tenant, spec.credential);
      call.mask.addSecret(call.secret);
    }
    call.signal.throwIfAborted();
    return dispatch(spec, request, call);
  }
  const run: Connectors['run'] = (scope, name, request, options) => {
    const call = new Call(options, resolve);
    return settle(name, call, send(scope, name, request, call));
  };
  return {
    run,
    async describe(scope, name) {
      const spec = await lookup.findConnection(scope, name);
      return spec && toConnectionInfo({ name, spec });
    },
    async test(scope, name) {
      const spec = await lookup.findConnection(scope, name);
      if (spec === undefined) return { ok: false, message: `Connection ${name} does not exist.` };
      try {
        return toTestResult(spec, await run(scope, name, buildTestRequest(spec), testOptions));
      } catch (error) {
        return { ok: false, message: (error as Error).message };
      }
    },
  };
}
