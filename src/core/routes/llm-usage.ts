import { readIncidentUsage, readUsageReport } from '../llm/usage.ts';
import { keys, prefixes } from '../store/keys.ts';
import { parseList, requireItem } from '../store/read.ts';
import { schemas } from '../store/schemas.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers for reading LLM calls and their cost. */
export const llmUsageHandlers = defineHandlers('llm-usage', {
  'get-llm-usage': async ({ clock, store, settings }, { user, query }) => {
    const { tenant } = user;
    const report = await readUsageReport(store, tenant, clock.now(), query.days);
    return ok({ ...report, budget: (await settings.read(tenant, 'llm')).value.budget });
  },
  'list-llm-calls': async ({ store, settings }, { user, params, query }) => {
    const { tenant } = user;
    const incident = params.incident;
    const { limit, cursor } = query;
    await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
    const { pk, sk: after } = keys.llmCall(tenant, incident, Number(cursor ?? 0));
    const page = await store.query({ pk, prefix: prefixes.llmCall, after, limit });
    const items = parseList(schemas.llmCall, page.items).map(({ value }) => value);
    return ok({
      items,
      cursor: page.cursor === undefined ? null : (items.at(-1)?.seq.toString() ?? null),
      usage: await readIncidentUsage(store, tenant, incident),
      budget: (await settings.read(tenant, 'llm')).value.budget,
    });
  },
});
