import type { PlanContext } from '../../src/views/decision/section.ts';
import { describeDecision } from '../../src/views/decision/view.ts';

/** Lists what the view of a decision shows besides plain facts and remarks. */
export const listNotices = (context: PlanContext) =>
  [describeDecision(context)]
    .flatMap(({ background, notices, runner }) => [...background, ...notices, ...runner])
    .flatMap(({ level, label, lines }) => (level ? { level, title: label, text: lines.join(' ') } : []));
