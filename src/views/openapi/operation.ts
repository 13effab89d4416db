import { Bytes } from '../../contracts/api/common.ts';
import type { Route } from '../../contracts/api/routes/registry.ts';
import { isAbbreviatedParam } from '../../contracts/api/routes/route.ts';
import { buildErrorResponses, findErrorResponse } from './errors.ts';
import { describePathParameter } from './path-parameters.ts';
import { type JsonSchema, toJsonSchema } from './schemas.ts';
import { getSecurityRequirements } from './security.ts';

/** Converts a route path to OpenAPI syntax, such as `/api/v1/users/{user}`. */
export const toOpenApiPath = (route: Pick<Route, 'path'>): string => route.path.replace(/:(\w+)/g, '{$1}');

/** Converts a route to an OpenAPI operation. Details that OpenAPI has no field for become `x-` extensions. */
export function toOpenApiOperation(route: Route): { operationId: string; [field: string]: unknown } {
  return {
    operationId: route.id,
    summary: route.summary,
    ...(route.description !== undefined && { description: route.description }),
    tags: [route.group],
    security: getSecurityRequirements(route),
    parameters: [...buildPathParameters(route), ...buildQueryParameters(route), ...buildHeaderParameters(route)],
    ...buildRequestBody(route),
    responses: buildResponses(route),
    'x-roles': route.roles,
    'x-max-body-bytes': route.maxBodyBytes,
    ...(route.only !== undefined && { 'x-only': route.only }),
  };
}

function buildPathParameters(route: Route): object[] {
  return [...route.path.matchAll(/:(\w+)/g)].map(([, name = '']) => {
    const { schema, description } = describePathParameter(name);
    const note = isAbbreviatedParam(name) ? ', or a unique prefix of at least four characters' : '';
    return { name, in: 'path', required: true, schema: toJsonSchema(schema), description: description + note };
  });
}

function buildQueryParameters(route: Route): object[] {
  if (route.query === undefined) return [];
  const { properties = {}, required = [] } = toJsonSchema(route.query) as {
    properties?: Record<string, JsonSchema>;
    required?: string[];
  };
  return Object.entries(properties).map(([name, schema]) => ({
    name,
    in: 'query',
    required: required.includes(name),
    schema,
  }));
}

function buildHeaderParameters(route: Route): object[] {
  const headers: object[] = [];
  if (route.idempotency !== undefined && route.idempotency !== 'inherent')
    headers.push({ $ref: '#/components/parameters/IdempotencyKey' });
  if (route.ifMatch === 'required') headers.push({ $ref: '#/components/parameters/IfMatchRequired' });
  if (route.ifMatch === 'optional') headers.push({ $ref: '#/components/parameters/IfMatch' });
  return headers;
}

function buildRequestBody(route: Route): { requestBody?: object } {
  if (route.body !== undefined)
    return { requestBody: { required: true, content: { 'application/json': { schema: toJsonSchema(route.body) } } } };
  // The alert source defines the payload format.
  return route.maxBodyBytes === 0
    ? {}
    : { requestBody: { content: { [route.mediaType ?? 'application/json']: { schema: {} } } } };
}

function buildResponses(route: Route): Record<string, object> {
  const responses: Record<string, object> = buildErrorResponses(route);
  for (const status of route.statuses) {
    // A status can have both kinds of body: 503 is a readiness result or an Unavailable error.
    const errorResponse = findErrorResponse(route, status);
    responses[status] = {
      ...errorResponse,
      description: errorResponse?.description ?? route.summary,
      ...(route.etag && { headers: { ETag: { $ref: '#/components/headers/ETag' } } }),
      content: { ...buildContent(route), ...errorResponse?.content },
    };
  }
  return responses;
}

const buildContent = ({ response }: Route): object =>
  response === Bytes ? { 'application/octet-stream': {} } : { 'application/json': { schema: toJsonSchema(response) } };
