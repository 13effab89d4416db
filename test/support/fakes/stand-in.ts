import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Ajv } from 'ajv';
import { expect, onTestFinished } from 'vitest';

interface Operation {
  request: object;
  /** By HTTP status. */
  responses: Record<string, object>;
}

/**
 * Loads a vendor's API description from test/fixtures/api-descriptions/.
 *
 * @returns A function that says how a request, or a response with a status, differs from it.
 */
export function loadDescription(vendor: 'aws' | 'datadog', additions: Record<string, Operation> = {}) {
  const file = new URL(`../../fixtures/api-descriptions/${vendor}.json`, import.meta.url);
  const { operations, definitions } = JSON.parse(readFileSync(file, 'utf8'));
  // Some of AWS's patterns are not valid with the `u` flag.
  const ajv = new Ajv({ strict: false, unicodeRegExp: false }).addSchema({ definitions }, 'api');
  const checks = new Map<object, ReturnType<typeof ajv.compile>>();
  return (name: string, part: 'request' | number, value: unknown): string[] => {
    const operation: Operation | undefined = operations[name] ?? additions[name];
    const schema = part === 'request' ? operation?.request : operation?.responses[part];
    if (schema === undefined) return [`${name} has no ${part}`];
    const check = checks.get(schema) ?? ajv.compile(JSON.parse(JSON.stringify(schema).replaceAll('"#/', '"api#/')));
    checks.set(schema, check);
    return check(JSON.parse(JSON.stringify(value))) ? [] : [`${name} ${part}: ${JSON.stringify(check.errors)}`];
  };
}

/** A response of a stand-in. */
export interface Reply {
  status?: number;
  headers?: Record<string, string>;
  body: unknown;
}

/** Starts a JSON server for one test. The test fails if `respond` throws or adds to `violations`. */
export async function startStandIn(respond: (request: IncomingMessage, body: string, violations: string[]) => Reply) {
  const violations: string[] = [];
  const server = createServer(async (request, response) => {
    let text = '';
    for await (const chunk of request) text += chunk;
    try {
      const { status = 200, headers, body } = respond(request, text, violations);
      response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
    } catch (error) {
      violations.push(String(error));
      response.writeHead(500).end();
    }
  });
  await new Promise<void>((done) => void server.listen(0, '127.0.0.1', done));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
    expect(violations).toEqual([]);
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
