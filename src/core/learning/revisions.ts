// Corrects the record of a fix whose verdict has been overturned since it was counted.

import type { Instant } from '../../contracts/common/time.ts';
import { type Episode, hasEndedSymptom } from '../../contracts/learning/episode.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import { getFailureMode, type Verification } from '../../contracts/remediation/verification.ts';
import { truncateText } from '../../text/text.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { buildLearning } from './memory.ts';

const step = 'learn';

/**
 * Counts the fixes of an incident that did not last as failures, and those whose verdict was overturned as unknown. Each
 * has its own transaction, because they update the same totals. A repeated call changes nothing.
 */
export async function reviseEpisodes(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  { tenant, incident, now }: { tenant: string; incident: string; now: Instant },
): Promise<void> {
  const learning = (await settings.read(tenant, 'learning')).value;
  const stored = await loadItems(store, schemas.remediation, incidentPartition(tenant, incident), prefixes.remediation);
  for (const { value: remediation } of stored.filter(({ value }) => ['recurred', 'unverified'].includes(value.outcome)))
    await commit(store, { tenant, incident }, async () => {
      const { proposal, reason: message } = remediation;
      const episode = await loadItem(store, schemas.episode, keys.episode(tenant, incident, proposal));
      const verification = await loadItem(store, schemas.verification, keys.verification(tenant, incident, proposal));
      const revised = episode && verification && revise(episode.value, remediation, verification.value, now);
      if (revised === undefined) return { output: null };
      const { writes, log } = await buildLearning(store, revised, learning, step);
      const entry =
        revised.outcome === 'recurred'
          ? buildSystemEntry(step, now, 'problem_recurred', proposal, { message })
          : buildSystemEntry(step, now, 'outcome_learned', proposal, { strategy: revised.strategy, message });
      return { output: null, writes, log: [entry, ...log] };
    });
}

function revise(
  episode: Episode,
  { outcome, reason }: Remediation,
  verification: Verification,
  at: Instant,
): Episode | undefined {
  const message = truncateText(redactText(reason), 1000);
  // The reflection was about the earlier result.
  const common = { ...episode, observation: { ...episode.observation, message }, reflection: undefined };
  if (outcome === 'unverified') {
    if (verification.reason !== 'overturned' || episode.outcome === 'unknown') return undefined;
    return { ...common, outcome: 'unknown', observation: { ...common.observation, failureMode: undefined } };
  }
  if (hasEndedSymptom(episode) && episode.recurrence === undefined)
    return { ...common, outcome: 'recurred', recurrence: { at, incident: episode.incident, wasFixUndone: false } };
  if (episode.outcome !== 'unknown') return undefined;
  const observation = { ...common.observation, failureMode: getFailureMode(verification), anomalies: [] };
  return { ...common, outcome: 'failure', observation };
}
