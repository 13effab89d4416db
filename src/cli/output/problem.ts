import { toSentence } from '../../contracts/common/text.ts';
import type { PlanContext } from '../../contracts/decision/section.ts';
import type { OfflineResult } from '../../runtime/local/offline-diagnosis.ts';
import { listDetailBlocks, listExplanationBlocks, listFindingBlocks } from './finding.ts';
import { listPendingSections, listPlanBlocks, listShortPlanBlocks } from './plan.ts';
import { type Block, emptyLine, type FormatOptions, fitBlocks, joinBlocks, toBlocks } from './screen.ts';
import { listSummaryBlocks, optionalSections, toTitleBlock } from './summary.ts';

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
  const sections = listSummaryBlocks(
    shown,
    options,
    plans.map(({ plan }) => plan),
  );
  const next = sections.findIndex(({ name }) => name === 'Next');
  const blocks = [
    toTitleBlock(finding.rank, summary.title, options),
    ...sections.toSpliced(next, 0, ...listFindingBlocks(finding, options)),
    ...toBlocks('No plan', plans.length === 0 ? refusals : [], options),
    ...(options.verbose ? listDetailBlocks(finding, summary.next.text, options) : []),
    ...plans.flatMap((context) => layOutPlan(context, summary.next.text, options)),
  ];
  const all = [...result.plans, ...(result.options ?? [])];
  const isNew = (item: PlanContext) =>
    item.plan.diff === '' || item === all.find(({ plan }) => plan.diff === item.plan.diff);
  const requested = (result.options ?? [])
    .filter((item) => isOwn(item) && isNew(item))
    .flatMap((context) => {
      const heading = `Mendgate does not recommend "${context.plan.title}".`;
      return [emptyLine, ...toBlocks('Option', [heading], options), ...layOutPlan(context, heading, options)];
    });
  return joinBlocks([
    ...(options.verbose ? blocks : fitBlocks(blocks, optionalSections, height)),
    ...listExplanationBlocks(finding, options),
    ...requested,
  ]);
}

function layOutPlan(context: PlanContext, next: string, options: FormatOptions): Block[] {
  if (!options.verbose) return listShortPlanBlocks(context, next, listPendingSections(context.plan), options);
  // The summary has the title and the cause, but not an LLM's reason for a plan.
  const repeated = ['Title', 'Evidence', ...(context.plan.opinion ? [] : ['Cause'])];
  return [emptyLine, ...listPlanBlocks(context, options).filter(({ name }) => !repeated.includes(name))];
}
