import {
  ActivateRunbookRequest,
  DraftRunbookRequest,
  RunbookDiffQuery,
  RunbookQuery,
  RunbookSource,
  SaveRunbookRequest,
} from '../../contracts/api/runbooks.ts';
import { loadCommandGuard } from '../command-guard/guard.ts';
import { loadDraftResult, requestDraft } from '../drafting/jobs.ts';
import type { Clock, Ports } from '../ports.ts';
import { parseRunbook } from '../runbooks/parse.ts';
import { diffVersions, renderMarkdown } from '../runbooks/render.ts';
import {
  activateRunbook,
  deactivateRunbook,
  listRunbooks,
  listVersions,
  type RunbookChange,
  requireRunbook,
  requireRunbookVersion,
  saveRunbook,
} from '../runbooks/store.ts';
import { recordChange } from '../store/audit/record-change.ts';
import { type ApiRequest, defineHandlers, getCaller, getPathParam, ok, parseBody, parseQuery } from './handler.ts';

/** Handlers for drafting, editing and activating runbooks. */
export const runbookHandlers = defineHandlers('runbooks', {
  'list-runbooks': async ({ store }, request) => ok({ items: await listRunbooks(store, getCaller(request).tenant) }),
  'get-runbook': async ({ store, settings }, request) => {
    const { tenant } = getCaller(request);
    const query = parseQuery(request, RunbookQuery);
    const { value: runbook } = await requireRunbook(store, tenant, getPathParam(request, 'runbook'));
    const number = query.version ?? runbook.latestVersion;
    const version = await requireRunbookVersion(store, tenant, runbook.name, number);
    const problems = await findProblems(settings, tenant, version.source);
    return ok({
      runbook,
      version,
      problems,
      history: await listVersions(store, runbook),
      markdown: renderMarkdown(version),
    });
  },
  'diff-runbook': async ({ store }, request) => {
    const { tenant } = getCaller(request);
    const query = parseQuery(request, RunbookDiffQuery);
    const { name, latestVersion, active } = (await requireRunbook(store, tenant, getPathParam(request, 'runbook')))
      .value;
    const to = await requireRunbookVersion(store, tenant, name, query.to ?? latestVersion);
    const baseline = active !== undefined && active.version !== to.version ? active.version : to.parent;
    const from = await requireRunbookVersion(store, tenant, name, query.from ?? baseline ?? to.version);
    return ok({ from: from.version, to: to.version, diff: diffVersions(from, to) });
  },
  'save-runbook': async ({ store, clock }, request) => {
    const { source, ...options } = parseBody(request, SaveRunbookRequest);
    return ok(await saveRunbook(store, source, toChange(request, clock), options));
  },
  'validate-runbook': async ({ settings }, request) => {
    const { source } = parseBody(request, RunbookSource);
    return ok({ problems: await findProblems(settings, getCaller(request).tenant, source) });
  },
  'activate-runbook': async (ports, request) => {
    const selected = { name: getPathParam(request, 'runbook'), ...parseBody(request, ActivateRunbookRequest) };
    return ok(await activateRunbook(ports, selected, toChange(request, ports.clock)));
  },
  'deactivate-runbook': async ({ store, clock }, request) =>
    ok(await deactivateRunbook(store, { name: getPathParam(request, 'runbook') }, toChange(request, clock))),
  'archive-runbook': async ({ store, clock }, request) =>
    ok(
      await deactivateRunbook(
        store,
        { name: getPathParam(request, 'runbook'), archive: true },
        toChange(request, clock),
      ),
    ),
  'draft-runbook': async (ports, request) => {
    const scope = { tenant: getCaller(request).tenant, incident: getPathParam(request, 'incident') };
    const draft = await requestDraft(ports, scope, parseBody(request, DraftRunbookRequest));
    await recordChange(ports, getCaller(request), 'draft_requested', scope.incident);
    return { status: 202, body: { draft } };
  },
  'get-runbook-draft': async (ports, request) => {
    const scope = { tenant: getCaller(request).tenant, incident: getPathParam(request, 'incident') };
    return ok({ draft: await loadDraftResult(ports, scope) });
  },
});

function toChange(request: ApiRequest, clock: Clock): RunbookChange {
  const { tenant, id } = getCaller(request);
  return { tenant, actor: { kind: 'user', id }, now: clock.now() };
}

async function findProblems(settings: Ports['settings'], tenant: string, source: string) {
  const guard = await loadCommandGuard((await settings.read(tenant, 'guard')).value);
  return parseRunbook(source, guard).problems;
}
