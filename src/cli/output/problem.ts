import type { OfflineResult } from '../../runtime/local/offline-diagnosis.ts';
import { toSentence } from '../../text/text.ts';
import type { PlanContext } from '../../views/decision/section.ts';
import { describeWhy } from '../../views/incidents/header.ts';
import { listDetailBlocks, listExplanationBlocks, listFindingBlocks } from './finding.ts';
import { formatConfidence, listHeaderBlocks, listProgressBlocks, listTitleBlocks, optionalSections } from './header.ts';
import { listFixBlocks } from './plan.ts';
import { type Block, emptyLine, type FormatOptions, fitBlocks, joinBlocks, toBlocks } from './screen.ts';

type Problem = OfflineResult['summary']['problems'][number];

/**
 * Formats a problem that has no incident, with its plans.
 *
 * @param height - The lines that it should fit in, apart from what an option such as `--verbose` has asked for.
 */
export function formatProblem(problem: Problem, result: OfflineResult, height: number, options: FormatOptions): string {
  const { finding, summary } = problem;
  const isOwn = ({ rank }: { rank: number }) => rank === finding.rank;
  const plans = result.plans.filter(isOwn);
  const refusals = result.unplanned.filter(isOwn).map(({ reason }) => toSentence(reason));
  // The whole evidence and all observations take the place of those that the summary has selected.
  const shown = options.verbose ? { ...summary, evidence: [], seen: [] } : summary;
  // A plan takes the place of the next step, which only names it.
  const progress = listProgressBlocks(shown, options).filter(({ name }) => plans.length === 0 || name !== 'Next');
  const blocks = [
    ...listTitleBlocks(
      `${finding.rank}. ${summary.title}`,
      [summary.where, formatConfidence(summary.confidence)],
      options,
    ),
    ...listHeaderBlocks(describeWhy(shown, plans[0]?.plan), options),
    ...listFindingBlocks(finding, options),
    ...toBlocks('No plan', plans.length === 0 ? refusals : [], options),
    ...progress,
    ...(options.verbose ? listDetailBlocks(finding, summary.next.text, options) : []),
    ...plans.flatMap((context) => layOutPlan(context, options)),
  ];
  const all = [...result.plans, ...(result.options ?? [])];
  const isNew = (item: PlanContext) =>
    item.plan.diff === '' || item === all.find(({ plan }) => plan.diff === item.plan.diff);
  const requested = (result.options ?? [])
    .filter((item) => isOwn(item) && isNew(item))
    .flatMap((context) => [
      emptyLine,
      ...toBlocks('Option', ['Mendgate does not recommend this fix.'], options),
      ...layOutPlan(context, options),
    ]);
  return joinBlocks([
    ...(options.verbose ? blocks : fitBlocks(blocks, optionalSections, height)),
    ...listExplanationBlocks(finding, options),
    ...requested,
  ]);
}

/** The evidence of a plan is that of its finding. */
const layOutPlan = (context: PlanContext, options: FormatOptions): Block[] =>
  listFixBlocks(context, options).filter(({ name }) => name !== 'Evidence');
