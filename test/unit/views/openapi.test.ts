import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { Bytes } from '../../../src/contracts/api/common.ts';
import { type Route, routes } from '../../../src/contracts/api/routes/registry.ts';
import type { OpenApi } from '../../../src/contracts/api/system.ts';
import { namedSchemas } from '../../../src/contracts/common/schema-names.ts';
import { buildOpenApiDocument } from '../../../src/views/openapi/document.ts';
import { getSchemaName } from '../../../src/views/openapi/schemas.ts';
import { createSchemaLookup, OpenApiSpec } from '../../support/openapi-validation.ts';
import { readText } from '../../support/source-files.ts';

interface Operation {
  operationId: string;
  tags: string[];
  security: Record<string, string[]>[];
  parameters: { $ref?: string; name?: string; in?: string; required?: boolean }[];
  responses: Record<string, object>;
}
const table: readonly Route[] = routes;
const document = buildOpenApiDocument(routes);
const listOperations = ({ paths }: OpenApi) =>
  Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, item]) => ({ path, method, operation: item as unknown as Operation })),
  );

/** Lists structural errors, broken references and unused components. */
function findProblems(doc: OpenApi): string[] {
  const problems: string[] = [];
  const parsed = OpenApiSpec.safeParse(doc);
  if (!parsed.success) return [z.prettifyError(parsed.error)];
  const text = JSON.stringify(doc);
  const refs = new Set([...text.matchAll(/"\$ref":"([^"]+)"/g)].map(([, ref = '']) => ref));
  for (const ref of refs) if (!resolves(doc, ref)) problems.push(`${ref} is unresolved`);
  for (const [kind, members] of Object.entries(doc.components))
    for (const name of kind === 'securitySchemes' ? [] : Object.keys(members as object))
      if (!refs.has(`#/components/${kind}/${name}`)) problems.push(`unused component ${kind}/${name}`);
  const ids = new Set<string>();
  for (const { path, operation } of listOperations(doc)) {
    if (ids.has(operation.operationId)) problems.push(`duplicate operation ID ${operation.operationId}`);
    ids.add(operation.operationId);
    const inPath = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => name);
    const declared = operation.parameters
      .filter((item) => item.in === 'path' && item.required)
      .map((item) => item.name);
    if (JSON.stringify(inPath) !== JSON.stringify(declared)) problems.push(`${path}: ${declared} declared`);
    const schemes = Object.keys((doc.components.securitySchemes ?? {}) as object);
    for (const name of operation.security.flatMap(Object.keys))
      if (!schemes.includes(name)) problems.push(`unknown security scheme ${name}`);
    if (operation.security.length > 0 && operation.responses['401'] === undefined) problems.push(`${path}: no 401`);
    if (operation.responses['500'] === undefined) problems.push(`${path}: no 500`);
    const tags = (doc.tags as { name: string }[]).map(({ name }) => name);
    for (const tag of operation.tags) if (!tags.includes(tag)) problems.push(`unknown tag ${tag}`);
  }
  return problems;
}

function resolves(doc: OpenApi, ref: string): boolean {
  let node: unknown = doc;
  for (const part of ref.split('/').slice(1))
    node = typeof node === 'object' && node !== null ? (node as Record<string, unknown>)[part] : undefined;
  return node !== undefined;
}

test('the document is valid', () => {
  expect(findProblems(document)).toEqual([]);
});

test('the document is deterministic and matches docs/reference', () => {
  expect(buildOpenApiDocument(routes)).toEqual(document);
  expect(JSON.parse(readText('docs/reference/openapi.json'))).toEqual(JSON.parse(JSON.stringify(document)));
});

test('the document has exactly one operation per route', () => {
  expect(
    listOperations(document)
      .map(({ operation }) => operation.operationId)
      .toSorted(),
  ).toEqual(table.map((route) => route.id).toSorted());
});

describe('operations match their route definitions', () => {
  test.for(table.map((route) => [route.id, route] as const))('%s', ([id, route]) => {
    const { operation, method } = listOperations(document).find((item) => item.operation.operationId === id) ?? {};
    expect(method).toBe(route.method.toLowerCase());
    const headers = operation?.parameters.map(({ $ref }) => $ref?.split('/').at(-1)).filter(Boolean);
    expect(headers).toEqual([
      ...(['receipt', 'response', 'marker'].includes(String(route.idempotency)) ? ['IdempotencyKey'] : []),
      ...(route.ifMatch === 'required' ? ['IfMatchRequired'] : route.ifMatch === 'optional' ? ['IfMatch'] : []),
    ]);
    expect(operation).toMatchObject({ 'x-max-body-bytes': route.maxBodyBytes, 'x-roles': route.roles });
    for (const status of route.statuses) expect(operation?.responses).toHaveProperty(String(status));
    // A link token is sent in the body.
    expect(operation?.security.length === 0).toBe(route.auth === 'none' || route.auth === 'link');
  });

  test.for(table.map((route) => [route.id, route] as const))('%s: uses named schemas', ([, route]) => {
    for (const schema of [route.response, route.body, ...Object.values(route.errorSchemas ?? {})])
      if (schema !== undefined && schema !== Bytes && !(schema instanceof z.ZodNever))
        expect(getSchemaName(schema), 'call nameSchema for it').toBeDefined();
  });
});

describe('component schemas', () => {
  test('are valid JSON Schema', { tags: ['slow'] }, () => {
    const getSchema = createSchemaLookup(document);
    for (const { name } of namedSchemas.values()) expect(() => getSchema(name).safeParse({}), name).not.toThrow();
  });

  test('have distinct names', () => {
    const names = [...namedSchemas.values()].map(({ name }) => name);
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
  });

  test('allow unknown fields in responses but not in requests', () => {
    const getSchema = createSchemaLookup(document);
    const request = { verdict: 'approved', planHash: '0'.repeat(64) };
    expect(getSchema('DecisionRequest').safeParse(request).success).toBe(true);
    expect(getSchema('DecisionRequest').safeParse({ ...request, force: true }).success).toBe(false);
    expect(getSchema('Liveness').safeParse({ ok: true, since: 'yesterday' }).success).toBe(true);
    expect(getSchema('Liveness').safeParse({ ok: 'yes' }).success).toBe(false);
  });
});

describe('the validator detects', () => {
  const without = (path: string, from: OpenApi = document): OpenApi => {
    const copy = structuredClone(from) as unknown as Record<string, unknown>;
    const parts = path.split(' ');
    const last = parts.pop() ?? '';
    const parent = parts.reduce((node, part) => node[part] as Record<string, unknown>, copy);
    expect(parent).toHaveProperty([last]);
    if (Array.isArray(parent)) parent.splice(Number(last), 1);
    else delete parent[last];
    return copy as unknown as OpenApi;
  };
  const operationPath = 'paths /api/v1/approvals/{approvalRequest} get';
  test.for<[string, OpenApi, RegExp]>([
    ['a missing schema', without('components schemas ApprovalDetails'), /ApprovalDetails is unresolved/],
    ['a missing header', without('components headers ETag'), /ETag is unresolved/],
    ['an undeclared parameter', without(`${operationPath} parameters 0`), /approvals\/\{approvalRequest\}: .*declared/],
    ['an operation without responses', without(`${operationPath} responses`), /responses/],
    ['an authenticated operation without a 401 response', without(`${operationPath} responses 401`), /no 401/],
    ['an undefined security scheme', without('components securitySchemes bearer'), /unknown security scheme bearer/],
    [
      'a duplicate operation ID',
      { ...document, paths: { ...document.paths, '/again': document.paths['/healthz'] ?? {} } },
      /duplicate operation ID/,
    ],
    ['an unknown field', { ...document, surprise: 1 }, /surprise/],
    ['an unused component', withSchema('Unused'), /unused component schemas\/Unused/],
  ])('%s', ([, doc, expected]) => {
    expect(findProblems(doc).join('\n')).toMatch(expected);
  });
});

function withSchema(name: string): OpenApi {
  const { schemas } = document.components;
  return { ...document, components: { ...document.components, schemas: { ...schemas, [name]: {} } } };
}
