// Finds the members at fault, for an alert on a whole cluster, service or account.

import { isViolation, type Threshold } from '../../../../contracts/alerts/query.ts';
import type { AwsMetric, Datapoints } from '../../../../contracts/aws/evidence.ts';
import { findResourceType } from '../../../../contracts/aws/resource-types/registry.ts';
import { addSeconds, type Instant } from '../../../../contracts/common/time.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { median, sum } from '../../../evidence/aws/metrics.ts';
import type { AwsReader } from '../../../platform/ports/aws.ts';
import { getRange, reportOmitted } from '../reads.ts';
import type { Match, Search } from './search.ts';

const limits = { series: 200, members: 3 };
const minutes = { recent: 10, usualUntil: 30 };
const latestPoints = 3;
const minFactor = 1.5;

/** A resource with one of its series of the alert's metric. */
export type Member = Match & { metric: AwsMetric };

/** The comparison of an alert. It has a value only if that applies to the members' series, and not to a formula. */
export type Comparison = { [K in keyof Threshold]?: Threshold[K] | undefined };

/**
 * Selects the members that violate the alert's threshold. If none does, as with a sum over all of them, it selects those
 * whose metric has moved most or, if none has moved, those that are far from the others.
 */
export async function selectAtFault(
  { account, evidence, at, isTrial }: Omit<Search, 'account'> & { account: AwsReader },
  all: readonly Member[],
  { operator, value }: Comparison,
): Promise<Match[]> {
  const count = new Set(all.map(({ ref }) => formatAwsRef(ref))).size;
  function select(members: readonly Member[], reason: string): Match[] {
    const groups = [...Map.groupBy(members, ({ ref }) => formatAwsRef(ref)).values()];
    reportOmitted(evidence, 'members at fault', groups.length - limits.members);
    return groups
      .slice(0, limits.members)
      .flatMap((group) => group.slice(0, 1))
      .map((match) => ({ ...match, assumption: `The alert names no single resource. ${reason}` }));
  }
  if (count <= 1) return select(all, 'Only one has its metric and its tags.');
  if (isTrial) return select(all.slice(0, 1), `Of ${count}, those in which its metric stands out are examined.`);
  const members = all.slice(0, limits.series);
  if (all.length > members.length)
    evidence.gaps.push({ source: 'members', reason: `${all.length - members.length} more series were not compared` });
  const queries = members.map(({ ref, metric }) => ({
    ...metric,
    statistic: metric.statistic ?? findResourceType(ref.kind)?.signals[metric.name]?.statistic ?? 'Sum',
  }));
  const results = await account.readMetrics(queries, getRange('metrics', at));
  const levels = members.map((member, index) => ({
    member,
    ...measure(results[index] ?? [], queries[index]?.statistic === 'Sum', at),
  }));
  const getMove = ({ recent, usual }: (typeof levels)[number]) => Math.abs(recent - usual) || 0;
  const violating = levels
    .filter(({ latest }) => operator && value !== undefined && isViolation(latest, { operator, value }))
    .sort((a, b) => getMove(b) - getMove(a))
    .map(({ member }) => member);
  if (violating.length > 0) return select(violating, `Of ${count}, those that violate its threshold are examined.`);
  const rank = (getUsual: (level: (typeof levels)[number]) => number) => {
    const scored = levels.map((level) => ({ ...level, score: score(getUsual(level), level.recent, operator) }));
    const best = Math.max(...scored.map((item) => item.score));
    const faulty = scored.filter((item) => item.score > 0 && item.score >= best / 2);
    return faulty.sort((a, b) => b.score - a.score).map(({ member }) => member);
  };
  const moved = rank(({ usual }) => usual);
  const values = levels.map(({ recent }) => recent).filter(Number.isFinite);
  const typical = values.sort((a, b) => a - b)[Math.floor((values.length - (operator?.[0] === '<' ? 0 : 1)) / 2)];
  if (moved.length > 0) return select(moved, `Of ${count}, those in which its metric moved most are examined.`);
  const isOneMetric = new Set(members.map(({ metric }) => metric.name)).size === 1;
  const outliers = isOneMetric && operator ? rank(() => typical ?? Number.NaN) : [];
  return select(outliers, `Of ${count}, those in which its metric is worst are examined, although it has not moved.`);
}

/** A count has no datapoint for a minute without events. The level of another metric is NaN without datapoints. */
function measure(points: Datapoints, isCount: boolean, now: Instant) {
  const recent = points.filter(({ at }) => at >= addSeconds(now, -60 * minutes.recent));
  const usual = points.filter(({ at }) => at < addSeconds(now, -60 * minutes.usualUntil));
  const missing = isCount ? 0 : Number.NaN;
  return {
    latest: median(recent.slice(-latestPoints)) ?? missing,
    recent: recent.length > 0 ? sum(recent) / recent.length : missing,
    usual: median(usual) ?? missing,
  };
}

/** Returns the size of a clear change for the worse, or zero. */
function score(usual: number, recent: number, operator = ''): number {
  const hasRisen = !operator.startsWith('<') && recent > minFactor * usual;
  const hasFallen = !operator.startsWith('>') && minFactor * recent < usual;
  return hasRisen || hasFallen ? Math.abs(recent - usual) : 0;
}
