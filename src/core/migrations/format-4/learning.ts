import type { Strategy } from '../../../contracts/learning/strategy.ts';
import { getDecisionKey } from '../../learning/autonomy-decisions.ts';
import { getFixTitle } from '../../learning/fix-title.ts';
import type { Conversion } from '../migration.ts';

export const convertEpisode = (episode: { decision: string }): object =>
  episode.decision === 'manual' ? { ...episode, decision: 'fixed_another_way', isByUser: true } : episode;

export const convertReasoning = (reasoning: { solutions: { action: string }[] }): object => ({
  ...reasoning,
  solutions: reasoning.solutions.map((item) => ({ ...item, title: getFixTitle(item.action), looksHealthy: 0 })),
});

const addCount = <Counted extends { counts: object }>(record: Counted): Counted => ({
  ...record,
  counts: { ...record.counts, looksHealthy: 0 },
});

/** A grant of autonomy counts only with a record of the user's decision. */
export const convertStrategy: Conversion<Strategy> = (record) => {
  const { autonomy, fixes } = record.body;
  const strategy = { ...record, body: { ...addCount(record.body), fixes: fixes.map(addCount) } };
  if (autonomy?.status !== 'granted') return [strategy];
  const decision = { status: autonomy.status, by: autonomy.by ?? 'unknown', at: autonomy.at };
  return [strategy, { ...getDecisionKey(record.body), type: 'AUTONOMYDECISION', body: decision }];
};

/** A suspension of autonomy was a lock, which ended with its plan. A mark ends a day after the minute in its key. */
export const convertLock: Conversion<object> = (lock, { now }) =>
  lock.pk.includes('#SUSPENSION#')
    ? [{ pk: lock.pk, sk: now.slice(0, 16), type: 'SUSPENSION', body: { at: now } }]
    : [lock];
