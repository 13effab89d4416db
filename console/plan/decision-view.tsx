import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import type { ReactNode } from 'react';
import { formatPlanLocation, isAllInDiff } from '../../src/views/decision/change.ts';
import { type Entry, type PlanContext, toEntries } from '../../src/views/decision/section.ts';
import { describeDecision } from '../../src/views/decision/view.ts';
import { Answer } from '../components/answer.tsx';
import { Clamp } from '../components/clamp.tsx';
import { SafetyLabel } from '../components/labels.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message, Sentence, TextBlock } from '../components/untrusted-text.tsx';
import { maxDiffLines, PlanDiff } from './plan-diff.tsx';
import { StepList } from './step-list.tsx';

/** Props for `DecisionView`. */
export interface DecisionViewProps {
  context: PlanContext;
  /** The accessible name of the diff. */
  diffLabel?: string;
  /** Set in a dialog. It covers the header, so it names the location and the severity, and it shows every changed line. */
  isInDialog?: boolean;
  /** Called when the user copies what they are asked to run. Without it, that has no Copy button. */
  onCopy?: () => void;
  /** Follows the steps that a user runs. */
  children?: ReactNode;
}

const maxLineLength = 20_000;

/**
 * Lays out the Fix of a header. Buttons that decide must come after it, and must not float over it. The steps that a
 * user runs come last for the same reason: copying a command is a decision, so every warning precedes it.
 */
export function DecisionView(props: DecisionViewProps): ReactNode {
  const { context, diffLabel = 'Proposed change', isInDialog = false, onCopy, children } = props;
  const { background, title, level, changes, steps, notices, runner } = describeDecision({ ...context, maxDiffLines });
  const hasUserSteps = steps.some(({ runBy }) => runBy === 'user');
  // Mendgate writes the command of a typed change from the diff. Any other command is itself what a user has to read.
  const isToldByDiff =
    !isInDialog && changes.some(({ isDiff, whole }) => isDiff && !whole?.isCut) && isAllInDiff(context.plan);
  return (
    <div className="mg-decision">
      <div className="mg-decision mg-indented">
        <Entries entries={background} />
      </div>
      <Answer label="Fix">
        <div className="mg-fix-title">
          <Clamp lines={4}>
            <strong>
              <InlineText text={title} maxLength={maxLineLength} />
            </strong>
          </Clamp>
          <SafetyLabel level={level} />
        </div>
      </Answer>
      <div className="mg-decision mg-indented">
        {isInDialog && (
          <Entries
            entries={[...toEntries('Where', formatPlanLocation(context)), ...toEntries('Severity', context.severity)]}
          />
        )}
        {changes.map((change) =>
          change.isDiff ? (
            <PlanDiff key={change.text} change={change} label={diffLabel} isUncut={isInDialog} />
          ) : (
            <div key={change.label}>
              <Box variant="awsui-key-label">{change.label}</Box>
              <TextBlock text={change.text} label={change.label} />
            </div>
          ),
        )}
        {!hasUserSteps && steps.length > 0 && <StepList steps={steps} />}
        <Entries entries={[...notices, ...runner]} />
        {hasUserSteps && <StepList steps={steps} onCopy={onCopy} isToldByDiff={isToldByDiff} />}
        {hasUserSteps && children}
      </div>
    </div>
  );
}

/** Shows labeled statements in order. */
export const Entries = ({ entries }: { entries: readonly Entry[] }): ReactNode =>
  [...entries.entries()].map(([position, entry]) => <EntryView key={position} entry={entry} />);

/** Only a warning or a teammate's remark gets a colored box. */
function EntryView({ entry: { label, lines, level, remark, isBackground, hasCode } }: { entry: Entry }): ReactNode {
  // A remark is shown as it was written. A warning or a fact can quote a value, whose backticks the approver must see.
  const Text = remark ? InlineText : level === 'info' || isBackground || hasCode ? Message : Sentence;
  const body = [...lines.entries()].map(([position, text]) => (
    <p key={position}>
      <Text text={text} maxLength={maxLineLength} />
    </p>
  ));
  if (level === 'error' || level === 'warning')
    return (
      <Alert type={level} header={label}>
        {body}
      </Alert>
    );
  if (remark !== undefined)
    return (
      <blockquote className="mg-remark">
        <strong>
          <InlineText text={label} />
        </strong>{' '}
        <Time at={remark.at} />
        {body}
      </blockquote>
    );
  const note = (
    <dl className="mg-note">
      <dt>{label}</dt>
      <dd>{body}</dd>
    </dl>
  );
  return isBackground ? <Clamp lines={4}>{note}</Clamp> : note;
}
