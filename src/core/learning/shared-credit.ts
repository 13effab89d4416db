// If two plans were needed to end an incident, both get credit.

import type { Instant } from '../../contracts/common/time.ts';
import type { Episode } from '../../contracts/learning/episode.ts';
import { isHealthyAgain, type Remediation } from '../../contracts/remediation/remediation.ts';
import { mayHaveHelped } from '../../contracts/remediation/verification.ts';
import { truncateText } from '../../text/text.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { buildSystemEntry, type ChangeSet, commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems, requireItem } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { buildLearning } from './memory.ts';
import { getHealthyOutcome } from './observe.ts';
import { undoes } from './spent-fixes.ts';

type CreditPorts = Pick<Ports, 'store' | 'settings'>;

const step = 'close-remediation';

/**
 * If a remediation has ended its incident, gives its outcome to the earlier fixes that may have helped and are still in
 * effect. Each has its own transaction, because they update the same totals. A repeated call changes nothing.
 *
 * @param lateRecovery - The remediation as it is about to be stored, if it had ended before it recovered. Such a recovery
 * is reported for the earlier fixes too, but it adds to the record of none, because something else may have caused it.
 */
export async function shareCredit(
  ports: CreditPorts,
  { tenant, incident, remediation, now }: { tenant: string; incident: string; remediation: string; now: Instant },
  lateRecovery?: Remediation,
): Promise<void> {
  const { store } = ports;
  const stored = await loadItems(store, schemas.remediation, incidentPartition(tenant, incident), prefixes.remediation);
  const remediations = stored.map(({ value }) => value);
  const last = lateRecovery ?? remediations.find(({ id }) => id === remediation);
  if (!isHealthyAgain(last?.outcome) || last.recovery === 'unrelated') return;
  for (const earlier of remediations.filter(({ id }) => id !== last.id)) {
    if (isLeftInPlace(earlier) && !wasUndone(earlier, remediations))
      await commit(store, { tenant, incident }, () =>
        buildCredit(ports, earlier.id, last, { now, isLate: lateRecovery !== undefined }),
      );
  }
}

const isLeftInPlace = ({ status, outcome }: Remediation): boolean => status === 'ended' && outcome === 'kept';

const wasUndone = ({ proposal }: Remediation, remediations: readonly Remediation[]): boolean =>
  remediations.some(
    ({ source, outcome }) => source.type === 'undo' && source.proposal === proposal && outcome === 'undone',
  );

async function buildCredit(
  { store, settings }: CreditPorts,
  id: string,
  last: Remediation,
  { now, isLate }: { now: Instant; isLate: boolean },
): Promise<ChangeSet<null>> {
  const { tenant, incident } = last;
  const loadPlan = async ({ proposal }: Remediation) =>
    (await requireItem(store, schemas.proposal, keys.proposal(tenant, incident, proposal), `proposal ${proposal}`))
      .value.plan;
  const stored = await requireItem(
    store,
    schemas.remediation,
    keys.remediation(tenant, incident, id),
    `remediation ${id}`,
  );
  const { proposal } = stored.value;
  const verification = await loadItem(store, schemas.verification, keys.verification(tenant, incident, proposal));
  if (!isLeftInPlace(stored.value) || !verification || !mayHaveHelped(verification.value)) return { output: null };
  const [plan, lastPlan] = await Promise.all([loadPlan(stored.value), loadPlan(last)]);
  if (undoes(lastPlan, plan)) return { output: null };

  const recovery = plan.remainingCause === undefined ? 'fixed' : 'mitigated';
  const reason = `The problem ended after this fix and "${lastPlan.title}".`;
  const writes = [
    updateItem(schemas.remediation, stored, {
      ...stored.value,
      outcome: last.outcome,
      recovery,
      reason,
      completedBy: last.id,
    }),
  ];
  const episode = (await loadItem(store, schemas.episode, keys.episode(tenant, incident, proposal)))?.value;
  if (isLate || episode?.outcome !== 'unknown') return { output: null, writes };
  const learning = (await settings.read(tenant, 'learning')).value;
  const counted = await buildLearning(
    store,
    reviseEpisode(episode, getHealthyOutcome(recovery, last.outcome === 'recovered'), reason),
    learning,
    step,
  );
  const entry = buildSystemEntry(step, now, 'outcome_learned', proposal, {
    strategy: episode.strategy,
    message: reason,
  });
  return { output: null, writes: [...writes, ...counted.writes], log: [entry, ...counted.log] };
}

function reviseEpisode(episode: Episode, outcome: Episode['outcome'], reason: string): Episode {
  // The last plan's episode has the time to recovery, and the reflection was about an unknown result.
  const seconds = { ...episode.observation.seconds, verification: null, total: null };
  const observation = { ...episode.observation, message: truncateText(reason, 1000), seconds, anomalies: [] };
  // No measurement shows that the later fix needed this one, so it earns no autonomy.
  return { ...episode, outcome, isUnconfirmed: true, observation, reflection: undefined };
}
