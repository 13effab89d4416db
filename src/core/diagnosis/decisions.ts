// What the stages of diagnosis record about a finding, and the sentences with which `diagnose --explain` shows that.

import { likelySuspect } from '../../contracts/changes/suspect.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { ExplanationLine } from '../../contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { formatResource } from '../../views/common/resource.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import type { Grade } from '../evidence/finding.ts';
import type { Category } from './causes/cause.ts';
import { confidences } from './causes/confidence.ts';
import type { Edge } from './graph/component.ts';

/** From the most urgent to the least. */
export const urgencies = ['outage', 'possible-outage', 'contained', 'chronic', 'latent'] as const;
export type Urgency = (typeof urgencies)[number];

/** What decides the order of two findings. */
export type RankCriterion = 'urgency' | 'category' | 'confidence' | 'affected' | 'name' | 'unrated' | 'indirect';

/** One thing that a stage did. */
export type Decision =
  /** The search for the source went from one component to the next. */
  | { type: 'followed'; from: Target; to: Target; basis: Edge['basis'] }
  /** No error leads to the finding, but an alerting resource depends on its object. */
  | {
      type: 'linked';
      /** Set for a node on which pods of the alerting workloads fail. */
      hasFailingPods?: true;
      via: 'path' | 'infrastructure';
    }
  /** A rule or an explainer produced the finding. */
  | { type: 'found'; cause: string; category: Category; grade: Grade }
  /** The finding is on another object than the one in which the failure starts. */
  | { type: 'moved'; from: Target; to: Target }
  /** The finding reports a change, because no other finding says more about the failure. */
  | { type: 'from-change' }
  /** It has replaced a result that only shows its effect. */
  | { type: 'replaced'; object: Target; title: string }
  /** A recent change was weighed. `why` is a clause. */
  | { type: 'weighed'; object: Target; field: string | undefined; at: Instant; confidence: number; why: string }
  /** It was compared with the finding before it or, if it is the first, with the one after it. */
  | { type: 'ranked'; urgency: Urgency | undefined; isFirst: boolean; criterion: RankCriterion | undefined };

const edgeReasons: Record<Edge['basis'], string> = {
  rule: 'a rule holds the second responsible for the failure of the first',
  error: 'the errors of the first point to the second, which fails too',
  status: 'the failing pods of the first run on or wait for the second, which has a fault',
  signal: 'the metrics, traces or checks of the first point to the second',
  configuration: 'no known cause is in the log of the first, and it depends on the second, which fails too',
};

const categoryMeanings: Record<Category, string> = {
  cause: 'The evidence points to a known cause',
  inferred: 'The cause is inferred from the lack of another',
  symptom: 'The finding says how the failure shows, and not why',
  unknown: 'No known cause fits, so the finding only says where the failure starts',
};

const gradeMeanings: Record<Grade, string> = {
  confirmed: 'the platform or the failing program reports this cause, or both the fault and its effect were seen',
  likely: 'the fault or an error that it typically causes was seen, and nothing confirms it',
  possible: 'what was seen fits this cause, but it also fits others or may be harmless',
  weak: 'only a symptom or an indirect sign was seen',
};

const urgencyMeanings: Record<Urgency, string> = {
  outage: 'Its urgency is "outage", because workloads or their clients fail',
  'possible-outage':
    'Its urgency is "possible outage", because it is about a pod without a controller, or its impact or its cause is not known',
  contained: 'Its urgency is "contained", because no workload that serves requests relies on its object',
  chronic: 'Its urgency is "chronic", because it has lasted for more than a day',
  latent: 'Its urgency is "latent", because nothing is known to be affected yet',
};

/** What the earlier of two findings has over the later. */
const advantages: Record<RankCriterion, string> = {
  urgency: 'is more urgent',
  category: 'says more about the cause',
  confidence: 'is as urgent and has a higher confidence',
  affected: 'is as urgent and as certain, and affects more objects',
  name: 'comes first by name or in the list of causes, while all else is equal',
  unrated: 'keeps its place, since one of the two has no urgency',
  indirect: 'says why the alerting workloads fail, or names a fault of what they run on where the other names no cause',
};

const formatPercent = (confidence: number): string => `${Math.round(100 * confidence)}%`;

/** Puts the decisions about a finding into sentences, in the order of the stages that made them. */
export function explainDecisions(decisions: readonly Decision[]): ExplanationLine[] {
  const lines = new Map(decisions.map(describeDecision).map((line) => [line.message, line]));
  const stages = ExplanationLine.shape.stage.options;
  return [...lines.values()].sort((a, b) => stages.indexOf(a.stage) - stages.indexOf(b.stage));
}

function describeDecision(decision: Decision): ExplanationLine {
  switch (decision.type) {
    case 'followed': {
      const [from, to] = [decision.from, decision.to].map(formatResource);
      return {
        stage: 'locate',
        message: `The search went from ${from} to ${to}, because ${edgeReasons[decision.basis]}.`,
      };
    }
    case 'linked': {
      const message =
        decision.via === 'path'
          ? 'No error leads here, but the alerting resources depend on this object.'
          : 'No error leads here, but the alerting resources run on this object. The confidence was lowered for that.';
      return { stage: 'locate', message };
    }
    case 'found': {
      const { cause, category, grade } = decision;
      const rating = `Its grade is "${grade}" (${formatPercent(confidences[grade])}): ${gradeMeanings[grade]}`;
      const message = `${categoryMeanings[category]} (${cause}). ${rating}.`;
      return { stage: 'explain', message };
    }
    case 'moved': {
      const [from, to] = [decision.from, decision.to].map(formatResource);
      return { stage: 'explain', message: `The failure shows first in ${from}, but its explanation is in ${to}.` };
    }
    case 'from-change':
      return {
        stage: 'explain',
        message: 'No rule names a cause, so the most likely change is the finding, with its own confidence.',
      };
    case 'replaced':
      return {
        stage: 'explain',
        message: `"${decision.title}" on ${formatResource(decision.object)} is an effect of it.`,
      };
    case 'weighed': {
      const { object, field, at, confidence, why } = decision;
      const changed = field === undefined ? formatResource(object) : `${field} of ${formatResource(object)}`;
      const conclusion = `${confidence >= likelySuspect ? 'is' : 'is not'} blamed (${formatPercent(confidence)})`;
      return {
        stage: 'blame',
        message: `The change to ${changed} at ${formatUtcMinute(at)} ${conclusion}: ${why}.`,
      };
    }
    case 'ranked': {
      const { urgency, isFirst, criterion } = decision;
      const place = !criterion
        ? 'It is the only finding'
        : isFirst
          ? `It precedes the next finding, because it ${advantages[criterion]}`
          : `It follows the finding above, which ${advantages[criterion]}`;
      return { stage: 'rank', message: urgency ? `${urgencyMeanings[urgency]}. ${place}.` : `${place}.` };
    }
  }
}
