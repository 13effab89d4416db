import type { AwsActionId } from '../../../contracts/aws/changes.ts';
import { type AwsKind, type AwsStateOf, awsKinds } from '../../../contracts/aws/resources.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { type AwsView, isViewOf } from '../../model/aws/view.ts';

/** What a rule found. */
export interface Detection {
  confidence: number;
  evidence: string[];
  /** What a user should do. */
  advice: string;
  /** Values that a plan depends on. They must be stable while the problem persists. */
  facts?: AnalysisResult['facts'];
}

/** Detects one cause on one kind of AWS resource. */
export interface AwsRule<View = AwsView> {
  id: string;
  title: string;
  kind: AwsKind;
  /** Matches the metric names and alert titles that this cause can explain, also on resources that depend on this one. */
  explains: RegExp;
  /** The action that can fix it. `detect` must then not depend on logs or CloudTrail. */
  action?: AwsActionId;
  detect(view: View): Detection | undefined;
  /** Whether there is positive evidence that the problem is over. Required with `action`. */
  isRecovered?(view: View, facts: AnalysisResult['facts']): boolean;
}

/** Creates a rule that ignores other kinds of resource. */
export const defineRule = <K extends keyof typeof awsKinds>(
  kind: K,
  rule: Omit<AwsRule<AwsView<AwsStateOf<K>>>, 'kind'>,
): AwsRule => ({
  ...rule,
  kind: awsKinds[kind],
  detect: (view) => (isViewOf(view, kind) ? rule.detect(view) : undefined),
  isRecovered: (view, facts) => isViewOf(view, kind) && rule.isRecovered?.(view, facts) === true,
});

/** For an outage, which can trigger an alarm on any metric. */
export const anyMetric = /./;
/** The CPU or memory utilization, in percent, from which a resource counts as saturated. */
export const saturationPercent = 85;
