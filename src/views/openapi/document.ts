import type { Route } from '../../contracts/api/routes/registry.ts';
import type { OpenApi } from '../../contracts/api/system.ts';
import { EventName } from '../../contracts/incidents/audit-log.ts';
import { buildSharedResponses, problemExamples } from './errors.ts';
import { toOpenApiOperation, toOpenApiPath } from './operation.ts';
import { buildComponentSchemas } from './schemas.ts';
import { securitySchemes } from './security.ts';

const description = `Receive alerts, review and approve remediation plans, and read the audit log.

- Every error is a problem document (RFC 9457). Its \`title\` is the error code and its \`hint\` suggests what to do.
- An unsupported method gets status 405 and an \`Allow\` header.
- Rules that relate several fields, or depend on stored data, are not in the schemas. Violations get status 400 or 422.
- Lists return \`items\` and \`cursor\`. Pass the cursor to get the next page; it is null on the last page.
- POST requests with side effects accept an \`Idempotency-Key\`, which deduplicates retries for 24 hours.
- Editable resources have an \`ETag\`. Send it in \`If-Match\` to avoid overwriting concurrent changes. Where one request creates or replaces a resource, \`If-None-Match: *\` makes it only create.
- API changes are additive: responses may gain fields. Requests with unknown fields are rejected.`;

/** Request headers shared by several routes. */
const headerParameters = {
  IdempotencyKey: {
    name: 'Idempotency-Key',
    in: 'header',
    description:
      'A unique key that makes the request safe to retry: 1 to 255 visible ASCII characters. Reusing it for a different request is an error.',
    schema: { type: 'string', minLength: 1, maxLength: 255, pattern: '^[\\x21-\\x7e]+$' },
  },
  IfMatch: {
    name: 'If-Match',
    in: 'header',
    description: 'The `ETag` of the version being updated or deleted. If omitted, the request is unconditional.',
    schema: { type: 'string' },
  },
  IfMatchRequired: {
    name: 'If-Match',
    in: 'header',
    required: true,
    description: 'The `ETag` of the version being updated.',
    schema: { type: 'string' },
  },
} as const;

/** OpenAPI cannot describe WebSocket messages, so they are documented in prose. */
const eventStreamDescription = `### Live events

Get a single-use ticket from \`POST /api/v1/live/tickets\` and open a WebSocket at \`/live?ticket=…\` within a minute.
Each message is JSON with \`event\`, \`tenant\`, \`incident\`, \`seq\`, \`subject\` and \`at\`. Send \`ping\` to keep the connection open.
After reconnecting, fetch missed events from \`GET /api/v1/incidents/{incident}/log?after={seq}\`.

Event names: ${EventName.options.join(', ')}.`;

/** Generates the OpenAPI 3.1 document from the route table. The output is deterministic. */
export function buildOpenApiDocument(routes: readonly Route[]): OpenApi {
  const paths: OpenApi['paths'] = {};
  for (const route of routes) {
    const path = toOpenApiPath(route);
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: toOpenApiOperation(route) };
  }
  return {
    openapi: '3.1.1',
    info: {
      title: 'Mendgate',
      version: '1',
      description: `${description}\n\n${eventStreamDescription}`,
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: '/' }],
    tags: [...new Set(routes.map((route) => route.group))].map((name) => ({ name })),
    paths,
    components: {
      schemas: buildComponentSchemas(routes.flatMap((route) => route.body ?? [])),
      responses: buildSharedResponses(routes),
      // No operation returns 405: it is the response when no operation matches.
      examples: Object.fromEntries(Object.entries(problemExamples).filter(([code]) => code !== 'MethodNotAllowed')),
      parameters: headerParameters,
      headers: {
        ETag: { description: 'The version of the resource.', schema: { type: 'string', examples: ['"3"'] } },
      },
      securitySchemes,
    },
  };
}
