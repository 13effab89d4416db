// The trusted side of drafting: it queues requests and saves what the LLM worker suggests. See decision 0048.

import { MendgateError } from '../../contracts/common/errors.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { LlmJob } from '../../contracts/llm/reasoning.ts';
import type { DraftingSettings, DraftJob, DraftResult, DraftSuggestion } from '../../contracts/runbooks/drafting.ts';
import type { Runbook } from '../../contracts/runbooks/runbook.ts';
import { getIncidentScope, isInScope } from '../../contracts/tenancy/project.ts';
import { parseYamlDocument } from '../../shared/common/parse-yaml.ts';
import { refuseIfErased, requireIncident } from '../incidents/transitions.ts';
import { parseRunbook, requireValidRunbook } from '../planning/runbooks/parse.ts';
import { buildVersion, listRunbooks, type RunbookChange, requireRunbookVersion } from '../planning/runbooks/store.ts';
import { listProjects } from '../platform/access/tenancy/projects.ts';
import { isJobOverdue } from '../platform/common/job-timeout.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { type ChangeSet, commit } from '../platform/store/commit.ts';
import { draftOutboxId, keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { deleteItem, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { namesAlert, toAlertPattern } from './similarity.ts';

interface Scope {
  tenant: string;
  incident: string;
}
type Outcome = Omit<ChangeSet<null>, 'output'> & { result: Omit<DraftResult, 'at'> };

/** Further similar alerts only link to the runbook until a user has reviewed it. */
const maxUnreviewedVersions = 5;

/** The result while a draft is queued or being written. */
export const pendingResult = { status: 'pending', message: 'Looking for a runbook.' } as const;

/**
 * Queues a draft for an incident.
 *
 * @throws MendgateError `NotFound` for an unknown incident, or `Conflict` if it was erased or the name is in use.
 */
export async function requestDraft(
  { store, clock, llmJobs }: Pick<Ports, 'store' | 'clock' | 'llmJobs'>,
  scope: Scope,
  request: NonNullable<DraftJob['request']>,
): Promise<DraftResult> {
  refuseIfErased((await requireIncident(store, scope)).value);
  if (request.name !== undefined && (await store.get(keys.runbook(scope.tenant, request.name))))
    throw new MendgateError('Conflict', `runbook ${request.name} already exists`, 'Choose another name.');
  const key = keys.draftJob(scope.tenant, scope.incident);
  const result = { ...pendingResult, at: clock.now() };
  await commit(store, scope, async () => ({
    output: null,
    writes: [upsertItem(schemas.draftJob, key, await loadItem(store, schemas.draftJob, key), { result, request })],
  }));
  await llmJobs.send(JSON.stringify({ kind: 'draft', ...scope } satisfies LlmJob));
  return result;
}

/** Returns an incident's latest drafting result. Throws `NotFound` for an unknown incident. */
export async function loadDraftResult(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  scope: Scope,
): Promise<DraftResult | null> {
  await requireIncident(store, scope);
  const result = (await loadItem(store, schemas.draftJob, keys.draftJob(scope.tenant, scope.incident)))?.value.result;
  if (result?.status === 'pending' && isJobOverdue(result.at, clock.now()))
    return { ...result, status: 'skipped', message: 'Drafting did not finish in time. Try again.' };
  return result ?? null;
}

/** Returns the reason why automatic drafting is paused, if it is. */
export function findPauseReason(runbooks: readonly Runbook[], { maxUnreviewed }: DraftingSettings): string | undefined {
  if (runbooks.filter(({ unreviewed }) => unreviewed > 0).length < maxUnreviewed) return undefined;
  return `The limit of ${maxUnreviewed} unreviewed drafts is reached. Activate, edit or archive some.`;
}

/**
 * Saves an incident's suggestion. It can create an inactive runbook, or a version that adds the incident's alert to an
 * existing one. Safe to retry.
 */
export async function saveSuggestion(
  { store, clock, settings }: Pick<Ports, 'store' | 'clock' | 'settings'>,
  scope: Scope,
): Promise<void> {
  const { tenant, incident } = scope;
  const change: RunbookChange = { tenant, actor: { kind: 'system', id: 'mendgate' }, now: clock.now() };
  const { value: drafting } = await settings.read(tenant, 'drafting');
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const row = await loadItem(store, schemas.outbox, keys.outbox(tenant, incident, draftOutboxId));
    const job = await loadItem(store, schemas.draftJob, keys.draftJob(tenant, incident));
    const done = row === undefined ? [] : [deleteItem(row)];
    if (job?.value.suggestion === undefined) return { output: null, writes: done };
    const { suggestion, request } = job.value;
    const {
      result,
      writes = [],
      log = [],
    } = await applySuggestion(store, suggestion, { scope, request, drafting, change }).catch(skipIfInvalid);
    const finished = updateItem(schemas.draftJob, job, { result: { ...result, at: change.now } });
    return { output: null, log, writes: [...writes, ...done, finished] };
  });
}

function skipIfInvalid(error: unknown): Outcome {
  if (!(error instanceof MendgateError) || !['Unprocessable', 'NotFound'].includes(error.code)) throw error;
  return { result: { status: 'skipped', message: `The draft was not saved: ${error.message}.` } };
}

interface SaveContext {
  scope: Scope;
  request: DraftJob['request'];
  drafting: DraftingSettings;
  change: RunbookChange;
}

async function applySuggestion(
  store: Store,
  suggestion: DraftSuggestion,
  { scope, request, drafting, change }: SaveContext,
): Promise<Outcome> {
  const { value: incident } = await requireIncident(store, scope);
  const runbooks = await listRunbooks(store, scope.tenant);
  const { name } = suggestion.kind === 'similar' ? suggestion : requireValidRunbook(suggestion.source);
  // Concurrent drafts from one source have the same name.
  const existing = runbooks.find((runbook) => runbook.name === name);
  if (existing !== undefined && !isInScope(getIncidentScope(incident), existing.limitedTo))
    return { result: { status: 'skipped', message: 'The name of the draft is in use. Draft it again.' } };
  if (existing !== undefined) return addAlert(store, existing, incident, change);
  if (suggestion.kind === 'similar')
    return { result: { status: 'skipped', message: `Runbook ${name} does not exist.` } };
  const pauseReason = request === undefined ? findPauseReason(runbooks, drafting) : undefined;
  if (pauseReason !== undefined) return { result: { status: 'skipped', message: pauseReason } };
  const { output, ...changes } = await buildVersion(store, suggestion.source, change, {
    ...suggestion,
    // The sources of a draft are its incident and what that incident may cite.
    limitedTo: incident.project === undefined ? [] : [incident.project],
    base: { name, version: 0 },
  });
  return {
    ...changes,
    result: { status: 'created', message: suggestion.comment, runbook: { name, version: output.version } },
  };
}

async function addAlert(store: Store, runbook: Runbook, incident: Incident, change: RunbookChange): Promise<Outcome> {
  const { tenant, name, latestVersion: version } = runbook;
  const link = (message: string): Outcome => ({ result: { status: 'existing', message, runbook: { name, version } } });
  if (runbook.archived) return link('A similar runbook was archived, so it is not drafted again.');
  if (namesAlert(runbook, incident)) return link('A runbook for this alert already exists.');
  const unchanged = link('A similar runbook exists. Edit its match conditions if it applies to this alert.');
  // Without a list of alerts, adding one would narrow the conditions.
  if (runbook.latestMatch?.alerts === undefined || runbook.unreviewed >= maxUnreviewedVersions) return unchanged;
  // The new version names the incident and its alert, so all who can read it must have access to the incident.
  const readers = runbook.limitedTo ?? (await listProjects(store, tenant)).map(({ id }) => id);
  if (readers.some((project) => project !== incident.project)) return unchanged;
  const { document } = parseYamlDocument((await requireRunbookVersion(store, tenant, name, version)).source);
  document.addIn(['match', 'alerts'], toAlertPattern(incident));
  const source = document.toString({ lineWidth: 0, flowCollectionPadding: false });
  if (parseRunbook(source).definition === undefined) return unchanged;
  const comment = `Added the similar alert of incident ${incident.id}.`;
  const { output, ...changes } = await buildVersion(store, source, change, { comment, base: { name, version } });
  const message = 'This alert was added to a similar runbook, as a version for review.';
  return { ...changes, result: { status: 'updated', message, runbook: { name, version: output.version } } };
}
