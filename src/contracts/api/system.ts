import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { defineRoutes } from './routes/route.ts';

/** The parts of an OpenAPI 3.1 document that Mendgate itself reads. */
export const OpenApi = z.looseObject({
  openapi: z.literal('3.1.1'),
  info: z.looseObject({ title: z.string(), version: z.string() }),
  paths: z.record(z.string(), z.record(z.string(), z.looseObject({ operationId: z.string() }))),
  components: z.looseObject({ schemas: z.record(z.string(), z.looseObject({})) }),
});
export type OpenApi = z.infer<typeof OpenApi>;
nameSchema({ OpenApi }, 'This document.');

/** The response of the liveness check. */
export const Liveness = z.strictObject({ ok: z.literal(true) });
nameSchema({ Liveness }, 'The result of a liveness check.');

/** The response of the readiness check: `ok` or an error message for each dependency. */
export const Readiness = z.strictObject({
  ok: z.boolean(),
  /** Set if the LLM is failing. The server is still ready, because rule-based diagnosis continues. */
  degraded: z.literal(true).optional(),
  dependencies: z.strictObject({
    store: z.string(),
    /** `disabled`, `unknown` before the first call, `ok`, or the reason why the most recent call failed. */
    llm: z.string(),
  }),
});
export type Readiness = z.infer<typeof Readiness>;
nameSchema({ Readiness }, 'The status of each dependency.');

/** `oidc`: the browser holds the issuer's tokens. `link`: the server starts sessions from links, and by email or SSO if set. */
const SignInMethod = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('oidc'), issuer: z.url(), client: z.string().min(1) }),
  z.strictObject({ kind: z.literal('link'), email: z.boolean().optional(), sso: z.boolean().optional() }),
]);
nameSchema({ SignInMethod }, 'How users sign in.');

/** The public configuration that the console loads before sign-in. */
export const SiteConfig = z.strictObject({
  mode: z.enum(['aws', 'local']),
  /** The public URL without a trailing slash, if the server knows it. */
  url: z.url().optional(),
  /** Whether the server uses the demo cluster. */
  demo: z.boolean(),
  /** Whether an LLM is configured. */
  llm: z.boolean().optional(),
  signIn: SignInMethod,
  /** The path of the WebSocket endpoint. */
  webSocketPath: z.string().startsWith('/'),
});
export type SiteConfig = z.infer<typeof SiteConfig>;
nameSchema({ SiteConfig }, 'The public configuration of the console.');

/** The route that configures the console. */
export const configRoutes = defineRoutes('config', ['site'], {
  'get-config': {
    endpoint: 'GET /config.json',
    summary: 'Get the public configuration of the console',
    access: 'none',
    response: SiteConfig,
  },
});

/** The route that describes the API. */
export const openApiRoutes = defineRoutes('openapi', [], {
  'get-openapi': {
    endpoint: 'GET /api/v1/openapi.json',
    summary: 'Get the OpenAPI 3.1 document',
    access: 'none',
    etag: true,
    response: OpenApi,
  },
});

/** Liveness and readiness checks. */
export const healthRoutes = defineRoutes('health', ['store', 'site'], {
  health: {
    endpoint: 'GET /health',
    summary: 'Liveness check (alias of /healthz)',
    access: 'none',
    response: Liveness,
  },
  'api-health': {
    endpoint: 'GET /api/v1/health',
    summary: 'Readiness check (alias of /readyz)',
    access: 'none',
    response: Readiness,
    statuses: [200, 503],
  },
  healthz: {
    endpoint: 'GET /healthz',
    summary: 'Liveness check',
    access: 'none',
    response: Liveness,
  },
  readyz: {
    endpoint: 'GET /readyz',
    summary: 'Readiness check with the status of each dependency',
    access: 'none',
    response: Readiness,
    statuses: [200, 503],
  },
});
