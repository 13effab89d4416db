import { routes } from '../../contracts/api/routes/registry.ts';
import type { OpenApi } from '../../contracts/api/system.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import { buildOpenApiDocument } from '../../contracts/openapi/document.ts';
import { hashJson } from '../store/hash.ts';
import { defineHandlers, type Handler, ok } from './handler.ts';

/** Serves the public configuration of the console. */
export const configHandlers = defineHandlers('config', {
  'get-config': async ({ site }) => ok(site.getConfig()),
});

/** Generated on the first request. */
let cachedOpenApi: { document: OpenApi; etag: string } | undefined;

/** Serves the OpenAPI document. */
export const openApiHandlers = defineHandlers('openapi', {
  'get-openapi': async () => {
    if (cachedOpenApi === undefined) {
      const document = buildOpenApiDocument(routes);
      cachedOpenApi = { document, etag: `"${hashJson(document as Json).slice(0, 16)}"` };
    }
    return ok(cachedOpenApi.document, { etag: cachedOpenApi.etag });
  },
});

const checkLiveness: Handler<'health', 'healthz'> = async () => ok({ ok: true });
const checkReadiness: Handler<'health', 'readyz'> = async ({ store }) => {
  try {
    await store.get({ pk: '*#READY', sk: 'READY' });
    return ok({ ok: true, dependencies: { store: 'ok' } });
  } catch (error) {
    return { status: 503, body: { ok: false, dependencies: { store: toMendgateError(error).message } } };
  }
};

/** Serves the liveness and readiness checks under their conventional paths. */
export const healthHandlers = defineHandlers('health', {
  healthz: checkLiveness,
  health: checkLiveness,
  readyz: checkReadiness,
  'api-health': checkReadiness,
});
