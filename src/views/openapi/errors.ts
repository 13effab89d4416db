import { errorDescriptions } from '../../contracts/api/common.ts';
import type { Route } from '../../contracts/api/routes/registry.ts';
import { listRouteErrors } from '../../contracts/api/routes/route.ts';
import { type ErrorCode, errorCodes } from '../../contracts/common/errors.ts';
import { toJsonSchema } from './schemas.ts';

const allCodes = Object.keys(errorCodes) as ErrorCode[];
const problem = { $ref: '#/components/schemas/Problem' };

/** An example problem document for each error code. */
export const problemExamples: Record<string, object> = Object.fromEntries(
  allCodes.map((code) => [
    code,
    {
      summary: errorDescriptions[code].message,
      value: {
        type: `urn:mendgate:error:${code.toLowerCase()}`,
        title: code,
        status: errorCodes[code].status,
        detail: errorDescriptions[code].message,
        hint: errorDescriptions[code].hint,
      },
    },
  ]),
);

/** An OpenAPI response object for an error status. */
export interface ErrorResponse {
  description: string;
  content: object;
}

/** Builds a route's error responses by HTTP status. Several error codes can share a status. */
export function buildErrorResponses(route: Route): Record<string, { $ref: string } | ErrorResponse> {
  return Object.fromEntries(
    groupErrorsByStatus(route).map(([status, codes]) => [
      String(status),
      codes.some((code) => route.errorSchemas?.[code])
        ? buildErrorResponse(codes, route)
        : { $ref: `#/components/responses/${getResponseName(codes)}` },
    ]),
  );
}

/** Returns the inline error response for a status, or undefined if the route has no error with that status. */
export function findErrorResponse(route: Route, status: number): ErrorResponse | undefined {
  const found = groupErrorsByStatus(route).find(([candidate]) => candidate === status);
  return found && buildErrorResponse(found[1], route);
}

/** Builds the reusable error responses that the routes reference. */
export function buildSharedResponses(routes: readonly Route[]): Record<string, ErrorResponse> {
  return Object.fromEntries(
    routes.flatMap((route) =>
      groupErrorsByStatus(route).map(([, codes]) => [getResponseName(codes), buildErrorResponse(codes, {})] as const),
    ),
  );
}

const getResponseName = (codes: readonly ErrorCode[]): string => codes.join('Or');

function groupErrorsByStatus(route: Route): [number, ErrorCode[]][] {
  const routeCodes = allCodes.filter((code) => listRouteErrors(route).includes(code));
  return [...Map.groupBy(routeCodes, (code) => errorCodes[code].status)];
}

function buildErrorResponse(codes: readonly ErrorCode[], { errorSchemas }: Pick<Route, 'errorSchemas'>): ErrorResponse {
  const customSchemas = codes.flatMap((code) => errorSchemas?.[code] ?? []).map(toJsonSchema);
  return {
    description: codes.map((code) => `${code}: ${errorDescriptions[code].message}`).join(' '),
    content: {
      'application/problem+json': {
        schema: customSchemas.length === 0 ? problem : { anyOf: [...customSchemas, problem] },
        examples: Object.fromEntries(codes.map((code) => [code, { $ref: `#/components/examples/${code}` }])),
      },
    },
    ...{ 'x-error-codes': codes, 'x-retryable': codes.some((code) => errorCodes[code].retryable) },
  };
}
