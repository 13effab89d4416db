import type { Suspect } from '../../contracts/changes/suspect.ts';
import { compareByTime, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { StepId } from '../../contracts/deployment/wiring.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Episode, Problem } from '../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { Strategy } from '../../contracts/learning/strategy.ts';
import { toSentence } from '../../text/text.ts';
import { formatDuration } from '../../views/common/time.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { ClusterState } from '../evidence/types.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { queueFollowUp } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { wasUndone } from './fixes.ts';
import { buildLearning, loadEpisodes, loadStrategies } from './memory.ts';

/** A problem that returns within this time is a recurrence. */
const recurrenceSeconds = 86_400;

/** What is known about a problem when a plan is selected. */
export interface History {
  /** The strategies in the problem's scopes. */
  strategies: readonly Strategy[];
  /** The earlier attempts of this remediation, oldest first. */
  attempts: readonly Episode[];
  /** Those, and the incident's other attempts on the same resource since a user last restarted its investigation. */
  earlier: readonly Episode[];
  thread?: string | undefined;
  settings: LearningSettings;
  now: Instant;
}

/** The remediation that a plan is selected for. `cluster` shows whether an earlier fix is still in place. */
export interface Selection {
  incident: Incident;
  remediation: string;
  cluster?: ClusterState;
  /** The changes that the diagnosis blames. */
  blamed?: readonly Pick<Suspect, 'at'>[];
  /** Set if the incident is investigated again because its plans ended without success. */
  isFollowUp?: boolean;
  now: string;
}

/** Loads what is known about a problem. If it was fixed only recently, the recurrence is recorded first. */
export async function loadHistory(
  { store, settings: documents }: Pick<Ports, 'store' | 'settings'>,
  problem: Problem,
  selection: Selection,
): Promise<History> {
  const { incident, remediation, now } = selection;
  const settings = (await documents.read(problem.tenant, 'learning')).value;
  const known = await loadStrategies(store, problem);
  const hasRecurred = await recordRecurrence(store, known, selection, settings);
  const episodes = await loadEpisodes(store, problem.tenant, incident.id);
  const isAttempt = (episode: Episode) => episode.remediation === remediation;
  const isRelevant = ({ resource, recurrence, at }: Episode) =>
    toTargetKey(resource) === toTargetKey(problem.resource) && (recurrence?.at ?? at) > (incident.restartedAt ?? '');
  return {
    strategies: hasRecurred ? await loadStrategies(store, problem) : known,
    attempts: episodes.filter(isAttempt),
    earlier: episodes.filter((episode) => isAttempt(episode) || isRelevant(episode)),
    thread: incident.thread,
    settings,
    now,
  };
}

async function recordRecurrence(
  store: Store,
  strategies: readonly Strategy[],
  { incident, cluster, blamed = [], now }: Selection,
  settings: LearningSettings,
): Promise<boolean> {
  const { tenant, investigation, openedAt } = incident;
  const results = strategies.flatMap(({ fixes }) => fixes.flatMap(({ last }) => last ?? []));
  const latest = results.sort(compareByTime).at(-1);
  if (!latest?.worked) return false;
  const age = secondsBetween(latest.at, investigation?.startedAt ?? openedAt);
  if (age < 0 || age >= recurrenceSeconds) return false;
  return commit<boolean>(store, { tenant, incident: latest.incident }, async () => {
    const episode = (await loadItem(store, schemas.episode, keys.episode(tenant, latest.incident, latest.episode)))
      ?.value;
    if (episode === undefined || episode.recurrence !== undefined) return { output: false };
    const proposal = await loadItem(store, schemas.proposal, keys.proposal(tenant, episode.incident, episode.id));
    // Runbook selection reads no cluster, so it cannot tell whether an action's change is still in place.
    if (cluster === undefined && proposal?.value.plan.runbook === undefined) return { output: false };
    const wasFixUndone = cluster !== undefined && proposal !== undefined && wasUndone(proposal.value.plan, cluster);
    // A change that was made after the fix is a new problem.
    if (!wasFixUndone && blamed.some(({ at }) => at !== undefined && at > latest.at)) return { output: false };
    const recurrence = { at: now, incident: incident.id, wasFixUndone };
    return { output: true, ...(await buildRecurrence(store, episode, recurrence, settings, 'plan-remediation')) };
  });
}

/**
 * Builds the transaction, in the episode's incident, that records the return of a problem. Unless someone had undone
 * the fix, its success becomes a failure, and its remediation no longer counts as recovered.
 */
async function buildRecurrence(
  store: Store,
  episode: Episode,
  recurrence: NonNullable<Episode['recurrence']>,
  settings: LearningSettings,
  step: StepId,
) {
  const { at, incident, wasFixUndone } = recurrence;
  const revised: Episode = { ...episode, recurrence, outcome: wasFixUndone ? episode.outcome : 'recurred' };
  const { writes, log } = await buildLearning(store, revised, settings, step);
  const place = incident === episode.incident ? '' : ` in incident ${incident}`;
  const delay = formatDuration(secondsBetween(episode.at, at));
  const message = `the problem returned${place} within ${delay}, ${wasFixUndone ? 'after the fix was undone' : 'with the fix in place'}`;
  if (!wasFixUndone) writes.push(...(await withdrawVerdict(store, episode, message, at)));
  return { writes, log: [buildSystemEntry(step, at, 'problem_recurred', episode.id, { message }), ...log] };
}

/** Builds the writes that take a recovery from its remediation, its verification and the incident's document. */
async function withdrawVerdict(store: Store, episode: Episode, reason: string, at: Instant): Promise<Write[]> {
  const { tenant, incident, id } = episode;
  if (episode.remediation === undefined) return [];
  const remediation = await loadItem(
    store,
    schemas.remediation,
    keys.remediation(tenant, incident, episode.remediation),
  );
  const verification = await loadItem(store, schemas.verification, keys.verification(tenant, incident, id));
  if (remediation === undefined) return [];
  const relapse = {
    verdict: 'still_failing',
    reason: 'relapse',
    phase: 'ended',
    recheckUntil: undefined,
    message: toSentence(reason),
  } as const;
  return [
    updateItem(schemas.remediation, remediation, { ...remediation.value, outcome: 'recurred', reason }),
    ...(verification ? [updateItem(schemas.verification, verification, { ...verification.value, ...relapse })] : []),
    queueFollowUp('index', { tenant, incident, at }, id),
  ];
}
