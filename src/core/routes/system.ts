import { routes } from '../../contracts/api/routes/registry.ts';
import type { OpenApi } from '../../contracts/api/system.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import { buildOpenApiDocument } from '../../views/openapi/document.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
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
const checkReadiness: Handler<'health', 'readyz'> = async ({ store, site }) => {
  const hasLlm = site.getConfig().llm === true;
  try {
    // The LLM is not probed, because anonymous requests must not cost money.
    const health = await loadItem(store, schemas.llmHealth, keys.llmHealth());
    const llm = hasLlm ? (health?.value.status ?? 'unknown') : 'disabled';
    const degraded = !['ok', 'unknown', 'disabled'].includes(llm);
    const problem = site.getDiskProblem?.();
    if (problem !== undefined) return { status: 503, body: { ok: false, dependencies: { store: problem, llm } } };
    return ok({ ok: true, ...(degraded && { degraded }), dependencies: { store: 'ok', llm } });
  } catch (error) {
    return {
      status: 503,
      body: {
        ok: false,
        dependencies: { store: toMendgateError(error).message, llm: hasLlm ? 'unknown' : 'disabled' },
      },
    };
  }
};

/** Serves the liveness and readiness checks under their conventional paths. */
export const healthHandlers = defineHandlers('health', {
  healthz: checkLiveness,
  health: checkLiveness,
  readyz: checkReadiness,
  'api-health': checkReadiness,
});
