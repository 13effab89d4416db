// Runs in the LLM worker, which can read runbooks but writes only to the incident's LLM partition.

import { stringify } from 'yaml';
import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import { hasRawParams } from '../../contracts/changes/revert.ts';
import { type Finding, splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Citation } from '../../contracts/knowledge/citation.ts';
import { isHealthyAgain, type Proposal } from '../../contracts/remediation/remediation.ts';
import { maxRunbookLength } from '../../contracts/runbooks/definition.ts';
import type { DraftingSettings, DraftJob, DraftSuggestion } from '../../contracts/runbooks/drafting.ts';
import type { Runbook, RunbookOrigin } from '../../contracts/runbooks/runbook.ts';
import { getIncidentScope, isInScope } from '../../contracts/tenancy/project.ts';
import { normalizeLine } from '../../text/text.ts';
import { findAction } from '../actions/registry.ts';
import { getCause } from '../diagnosis/causes/registry.ts';
import { toTargetKey } from '../evidence/format.ts';
import { loadIncidentDetails } from '../incidents/details.ts';
import {
  findIncidentPage,
  isAboutCauses,
  listCauses,
  listCitations,
  toCitation,
} from '../incidents/proposals/citations.ts';
import type { SearchPorts } from '../knowledge/retrieval/search.ts';
import { isSimulatedIncident } from '../learning/fixes.ts';
import type { LlmPorts } from '../llm/client.ts';
import { getIncidentVariables } from '../planning/runbooks/match.ts';
import { listRunbooks } from '../planning/runbooks/store.ts';
import type { Store } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { draftOutboxId, keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { getResourceMode } from '../policy/autonomy.ts';
import { loadCommandGuard } from '../policy/command-guard/guard.ts';
import { buildFromPage, buildFromPlan, buildFromProposal, type DraftBody, getSourceId } from './build.ts';
import { findPauseReason, pendingResult } from './jobs.ts';
import { requestInstructions } from './llm.ts';
import { findSimilarRunbook, namesAlert, toAlertPattern } from './similarity.ts';
import { toLiteral } from './text.ts';
import { findTopics, isRecord, type Problem, type Topic } from './topics.ts';

type DraftPorts = SearchPorts & LlmPorts;
type Suggestion = DraftSuggestion | { kind: 'none'; reason: string };

interface Context {
  details: IncidentDetails;
  cause: Finding['cause'] | undefined;
  request: DraftJob['request'];
  settings: DraftingSettings;
  /** All of the tenant's runbooks, and those that the incident's project can see. */
  runbooks: Runbook[];
  visible: Runbook[];
}

interface Draft {
  title: string;
  body: DraftBody;
  citations: Citation[];
  origin: Omit<RunbookOrigin, 'incident'>;
  comment: string;
}

/**
 * Finds or drafts a runbook if a user asked for one, or if the incident was escalated without one. An outbox row hands
 * the suggestion to `saveSuggestion`. A repeated job does nothing.
 */
export async function suggestRunbook(ports: DraftPorts, incident: Incident): Promise<void> {
  const { store } = ports;
  const { tenant, id } = incident;
  const key = keys.draftJob(tenant, id);
  const job = await loadItem(store, schemas.draftJob, key);
  const { value: settings } = await ports.settings.read(tenant, 'drafting');
  if (!isDue(incident, job?.value, settings)) return;
  const request = job?.value.request;
  const [details, runbooks] = await Promise.all([loadIncidentDetails(store, incident), listRunbooks(store, tenant)]);
  // Runbooks do not match causes that an LLM found.
  const cause = splitFindings(incident.diagnosis?.findings).find(
    (finding) => finding.origin !== 'llm' && getCause(finding.cause.id)?.category !== 'unknown',
  )?.cause;
  const visible = runbooks.filter(({ limitedTo }) => isInScope(getIncidentScope(incident), limitedTo));
  const suggestion = await findSuggestion(ports, { details, cause, request, settings, runbooks, visible });
  const at = ports.clock.now();
  const save = (value: DraftJob) => upsertItem(schemas.draftJob, key, job, value);
  // Conflicts are ignored: a newer request has its own job.
  if (suggestion.kind === 'none') {
    await store.write([save({ result: { status: 'skipped', message: suggestion.reason, at } })]);
    return;
  }
  const rowKey = keys.outbox(tenant, id, draftOutboxId);
  const row = await loadItem(store, schemas.outbox, rowKey);
  await store.write([
    save({ result: { ...pendingResult, at }, request, suggestion }),
    upsertItem(schemas.outbox, rowKey, row, { kind: 'draft', id: draftOutboxId, tenant, incident: id, at }),
  ]);
}

function isDue(incident: Incident, job: DraftJob | undefined, { automatic }: DraftingSettings): boolean {
  if (job?.result.status === 'pending') return job.suggestion === undefined;
  if (!automatic || incident.status !== 'escalated' || incident.runbook !== undefined) return false;
  if (incident.needsNoAction) return false;
  // A draft matches an alert's name. The title of a requested runbook or submitted plan is none.
  if (incident.alerts === 0) return false;
  return (
    job === undefined || (job.result.status === 'skipped' && job.result.at < (incident.investigation?.startedAt ?? ''))
  );
}

async function findSuggestion(ports: DraftPorts, context: Context): Promise<Suggestion> {
  const { details, cause, request, settings, runbooks, visible } = context;
  const ownFix = draftFromPlan(details, cause?.id);
  if (ownFix !== undefined) return toSuggestion(ownFix, context);
  const page = await findOwnPage(ports, context);
  if (request?.name === undefined) {
    // The runbook of a similar alert must not take the place of this alert's own page.
    const candidates = visible
      // A draft without a cause was made for the alert's name alone.
      .filter(({ latestMatch, origin }) => latestMatch?.causes?.includes(cause?.id ?? '') ?? !(cause && origin))
      .filter((runbook) => page === undefined || namesAlert(runbook, details.incident));
    const similar = await findSimilarRunbook(ports.embedder, candidates, details.incident, settings.minSimilarity);
    if (similar !== undefined) return { kind: 'similar', name: similar.name };
  }
  const pauseReason = request === undefined ? findPauseReason(runbooks, settings) : undefined;
  if (pauseReason !== undefined) return { kind: 'none', reason: pauseReason };
  const fromKnowledge = await suggestFromKnowledge(ports, context, page);
  if (fromKnowledge !== undefined && fromKnowledge.kind !== 'none') return fromKnowledge;
  const reason = 'No document or earlier fix has steps for this problem. Add a document and draft again.';
  return (await suggestFromEarlierFix(ports.store, context)) ?? fromKnowledge ?? { kind: 'none', reason };
}

/** The investigation has just searched, unless a user asked for the draft. */
const hasNoSources = ({ request, details: { reasoning } }: Context): boolean =>
  request === undefined && reasoning !== undefined && listCitations(reasoning).length === 0;

/** A draft is matched to the rules' cause, so it must be about that one. Without it, it must be about the LLM's. */
const isAboutCause = ({ chunks }: Pick<Topic, 'chunks'>, { cause, details }: Context): boolean =>
  isAboutCauses(chunks, cause ? [cause] : listCauses(details.incident).slice(0, 1));

async function findOwnPage(ports: DraftPorts, context: Context): Promise<Topic | undefined> {
  if (hasNoSources(context)) return undefined;
  const { incident, alerts } = context.details;
  const page = await findIncidentPage(
    ports,
    incident,
    alerts.map(({ alert }) => alert),
  );
  if (page === undefined) return undefined;
  // A user who asks for a draft can judge whether the alert's own page fits.
  const isChosen = context.request !== undefined && page.foundBy !== 'list';
  if (!isChosen && !isAboutCause(page, context)) return undefined;
  const { document, section, chunks } = page;
  return {
    id: section ? `${document.id}#${section}` : document.id,
    title: section ? `${document.title}: ${section.split(' > ').at(-1)}` : document.title,
    chunks,
    relevance: 1,
  };
}

async function suggestFromKnowledge(
  ports: DraftPorts,
  context: Context,
  page: Topic | undefined,
): Promise<Suggestion | undefined> {
  if (hasNoSources(context)) return undefined;
  const { incident, alerts } = context.details;
  const description = normalizeLine(toLiteral(alerts[0]?.alert.description ?? ''), 300);
  const problem = { alert: toAlertPattern(incident), cause: context.cause?.title, description };
  const allowsSamples = isSimulatedIncident(incident);
  const topics = (page ? [page] : await findTopics(ports, incident.tenant, { ...problem, allowsSamples })).filter(
    (topic) => topic === page || (topic.relevance >= context.settings.minRelevance && isAboutCause(topic, context)),
  );
  // If the closest page has no steps, the steps of the next one are for another problem.
  const best = topics.find((topic) => !isRecord(topic)) ?? topics[0];
  if (best === undefined) return undefined;
  const basis = hashJson([best.id, context.cause?.id ?? null]);
  const drafted = findByBasis(basis, context);
  if (drafted !== undefined) {
    const reason = `The closest document, "${best.title}", already has a runbook and fits this alert only in part.`;
    return best.relevance >= context.settings.minSimilarity ? drafted : { kind: 'none', reason };
  }
  const sources = [...new Set([best, ...topics.filter(isRecord)])];
  const draft = await draftFromTopics(ports, context, { problem, best, sources, basis });
  return 'kind' in draft ? draft : toSuggestion(draft, context);
}

/** A draft costs two requests to the strong model. Only Assistant mode, whose purpose is drafts, pays for them unasked. */
async function mayUseModel({ llm, settings }: DraftPorts, { request, details }: Context): Promise<boolean> {
  if (llm.models === undefined) return false;
  const { tenant, cluster = '', namespace, workload, resource } = details.incident;
  const autonomy = (await settings.read(tenant, 'autonomy')).value;
  const mode = getResourceMode(autonomy, cluster, { namespace, name: workload ?? resource?.name });
  return request !== undefined || mode === 'assistant';
}

async function draftFromTopics(
  ports: DraftPorts,
  context: Context,
  { problem, best, sources, basis }: { problem: Problem; best: Topic; sources: Topic[]; basis: string },
): Promise<Draft | Suggestion> {
  const { incident, alerts } = context.details;
  const reply = (await mayUseModel(ports, context)) && (await requestInstructions(ports, incident, problem, sources));
  const written = reply && 'instructions' in reply ? reply : undefined;
  if (written && written.topic === undefined)
    return { kind: 'none', reason: explainNoSteps(best, 'has no steps for this problem, according to the LLM') };
  const guard = await loadCommandGuard((await ports.settings.read(incident.tenant, 'guard')).value);
  const topic = written?.topic ?? best;
  const body = written
    ? buildFromProposal(written, topic.chunks, guard)
    : buildFromPage(topic.chunks, guard, getIncidentVariables(incident, alerts[0]?.alert));
  if (body === undefined)
    return {
      kind: 'none',
      reason: explainNoSteps(topic, 'has no command that could run as a step, so there is no draft'),
    };
  const { prerequisites, steps, verification, leftOut = [] } = body;
  const cited = [
    ...prerequisites,
    ...steps,
    ...steps.flatMap(({ rollback }) => rollback ?? []),
    ...verification,
    ...leftOut,
  ].flatMap((item) => item.sources ?? []);
  const citations = sources.flatMap(({ chunks, relevance }) =>
    chunks
      .filter((chunk) => cited.includes(getSourceId(chunk)))
      .map((chunk) => toCitation({ ...chunk, score: relevance }, getSourceId(chunk))),
  );
  const notes = [
    `Drafted from "${topic.chunks[0]?.document.title}".`,
    body.leftOut && `Left out for review: ${body.leftOut.length}.`,
    reply && 'failure' in reply && `The LLM was not used: ${reply.failure}.`,
  ];
  return {
    title: topic.title,
    body,
    citations,
    origin: {
      method: written ? 'llm' : 'document',
      basis,
      relevance: topic.relevance,
      consistency: written?.consistency,
    },
    comment: notes.filter(Boolean).join(' '),
  };
}

function explainNoSteps({ title, chunks }: Topic, reason: string): string {
  const quote = (text = '') => normalizeLine(toLiteral(text), 150);
  return `"${quote(title)}" ${reason}. Read ${quote(chunks[0]?.document.path)} and choose what to do.`;
}

function draftFromPlan({ remediations, proposals }: IncidentDetails, cause: string | undefined): Draft | undefined {
  const worked = remediations
    .filter(({ outcome, recovery }) => isHealthyAgain(outcome) && recovery !== 'unrelated')
    .map(({ proposal }) => proposal);
  const proposal = proposals.find(
    ({ id, plan }) => worked.includes(id) && (cause === undefined || plan.pattern === cause),
  );
  const action = proposal && findAction(proposal.plan.action.id);
  if (proposal === undefined || action === undefined || hasRawParams(action.id)) return undefined;
  return {
    title: action.title,
    body: buildFromPlan(proposal, action.title),
    citations: [],
    origin: {
      method: 'plan',
      basis: hashJson([action.id, proposal.plan.pattern]),
      relevance: proposal.plan.confidence,
    },
    comment: `Drafted from the fix of incident ${proposal.incident}.`,
  };
}

async function suggestFromEarlierFix(store: Store, context: Context): Promise<Suggestion | undefined> {
  const { details, cause } = context;
  const solution = details.reasoning?.solutions.find((item) => item.cause === cause?.id && item.successRate > 0.5);
  const use = solution?.recent.find(({ outcome }) => isHealthyAgain(outcome));
  // The same action has just failed to resolve this incident.
  if (
    use === undefined ||
    details.proposals.some(({ plan }) => solution?.action.replace(/^llm:/, '') === plan.action.id)
  )
    return undefined;
  const earlier = await loadItem(store, schemas.incident, keys.incident(details.incident.tenant, use.incident));
  if (earlier === undefined) return undefined;
  const fixed = await loadIncidentDetails(store, earlier.value);
  const proposals = fixed.proposals.filter((proposal) => appliesTo(proposal, details.incident));
  const draft = draftFromPlan({ ...fixed, proposals }, cause?.id);
  return draft && toSuggestion(draft, context);
}

/** A revision, an image or a reference belongs to one resource. Only amounts and defaults suit another of its kind. */
function appliesTo({ plan, cluster }: Proposal, incident: Incident): boolean {
  const fixed = plan.preconditions[0]?.object ?? plan.target;
  const object = splitFindings(incident.diagnosis?.findings).find(({ cause }) => cause.id === plan.pattern)?.object;
  if (object?.kind !== fixed.kind) return false;
  if (cluster === incident.cluster && toTargetKey(object) === toTargetKey(fixed)) return true;
  return Object.values(plan.sources).every((source) => ['calculation', 'estimate', 'default'].includes(source));
}

function findByBasis(basis: string, { visible, request }: Context): Suggestion | undefined {
  const runbook = request?.name === undefined ? visible.find(({ origin }) => origin?.basis === basis) : undefined;
  return runbook && { kind: 'similar', name: runbook.name };
}

function toSuggestion({ body, origin, citations, ...draft }: Draft, context: Context): Suggestion {
  const { details, cause, request } = context;
  const title = normalizeLine(toLiteral(draft.title), 200);
  // Several projects can each draft from the same shared document.
  const { project } = details.incident;
  const suffix = project === undefined ? origin.basis : hashJson([origin.basis, project]);
  const name = request?.name ?? chooseName(title, suffix, context.runbooks);
  // The values of a fix, such as a memory limit, suit only one resource. For others, the template is run by hand.
  const resource = origin.method === 'plan' ? details.incident.resource : undefined;
  const match = {
    alerts: [toAlertPattern(details.incident)],
    causes: cause && [cause.id],
    if: resource && `resource.name == ${JSON.stringify(resource.name)}`,
  };
  const source = stringify({ name, title, match, ...body }, { lineWidth: 0, aliasDuplicateObjects: false });
  if (source.length > maxRunbookLength)
    return { kind: 'none', reason: `"${title}" is too long for one runbook. Split it.` };
  const drafted = findByBasis(origin.basis, context);
  if (drafted !== undefined) return drafted;
  const namesake = request === undefined && context.visible.find((runbook) => runbook.title === title);
  if (namesake)
    return { kind: 'none', reason: `Runbook ${namesake.name} has the same title. Edit it if it applies here.` };
  const comment = normalizeLine(draft.comment, 500);
  return { kind: 'new', source, citations, comment, origin: { ...origin, incident: details.incident.id } };
}

function chooseName(title: string, suffix: string, runbooks: readonly Runbook[]): string {
  const slug = (
    title
      .toLowerCase()
      .slice(0, 50)
      .match(/[a-z\d]+/g) ?? []
  ).join('-');
  return slug === '' || runbooks.some(({ name }) => name === slug)
    ? `${slug || 'runbook'}-${suffix.slice(0, 6)}`
    : slug;
}
