import { formatDuration, secondsBetween } from '../../contracts/common/time.ts';
import type { StepId } from '../../contracts/deployment/wiring.ts';
import type { Episode } from '../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { Store } from '../ports.ts';
import { buildSystemEntry } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { schemas, updateItem } from '../store/schemas.ts';
import { buildLearning } from './memory.ts';

/**
 * Builds the transaction, in the episode's incident, that records the return of a problem. Unless someone had undone
 * the fix, its success becomes a failure, and its remediation no longer counts as recovered.
 */
export async function buildRecurrence(
  store: Store,
  episode: Episode,
  recurrence: NonNullable<Episode['recurrence']>,
  settings: LearningSettings,
  step: StepId,
) {
  const { at, incident, wasFixUndone } = recurrence;
  const revised: Episode = { ...episode, recurrence, outcome: wasFixUndone ? 'success' : 'recurred' };
  const { writes, log } = await buildLearning(store, revised, settings, step);
  const place = incident === episode.incident ? '' : ` in incident ${incident}`;
  const delay = formatDuration(secondsBetween(episode.at, at));
  const message = `the problem returned${place} within ${delay}, ${wasFixUndone ? 'after the fix was undone' : 'with the fix in place'}`;
  const remediation =
    episode.remediation === undefined || wasFixUndone
      ? undefined
      : await loadItem(
          store,
          schemas.remediation,
          keys.remediation(episode.tenant, episode.incident, episode.remediation),
        );
  if (remediation)
    writes.push(
      updateItem(schemas.remediation, remediation, { ...remediation.value, outcome: 'recurred', reason: message }),
    );
  return { writes, log: [buildSystemEntry(step, at, 'problem_recurred', episode.id, { message }), ...log] };
}
