import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import type { ReactNode } from 'react';
import type { Entry, PlanContext, Section } from '../../src/contracts/decision/section.ts';
import { isAsking } from '../../src/contracts/decision/steps.ts';
import { describeDecision } from '../../src/contracts/decision/view.ts';
import { Diff } from '../components/diff.tsx';
import { SafetyLabel, SuggestedLabel } from '../components/labels.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message, TextBlock } from '../components/untrusted-text.tsx';
import { StepList } from './step-list.tsx';

/** Props for `DecisionView`. */
export interface DecisionViewProps {
  context: PlanContext;
  title?: ReactNode;
  /** The accessible name of the diff. */
  diffLabel?: string;
  /** Puts the change in a second column on a desktop. */
  isWide?: boolean;
  /** Called when the user copies what they are asked to run. Without it, that has no Copy button. */
  onCopy?: () => void;
  /** Follows the steps that a user runs. */
  children?: ReactNode;
}

const maxLineLength = 20_000;

/**
 * Lays out the view of a decision. Buttons that decide must come after it, and must not float over it. The steps that a
 * user runs come last for the same reason: copying a command is a decision, so every warning precedes it.
 */
export function DecisionView(props: DecisionViewProps): ReactNode {
  const { context, title, isWide, diffLabel = 'Proposed change', onCopy, children } = props;
  const { level, sections } = describeDecision(context);
  const { steps = [], entries = [] } = sections.find(({ id }) => id === 'change') ?? {};
  const hasUserSteps = steps.some(({ runBy }) => runBy === 'user');
  const withoutSteps = (section: Section): Section =>
    hasUserSteps && section.id === 'change'
      ? { ...section, entries: entries.filter((entry) => entry.level === undefined), steps: [] }
      : section;
  return (
    <div className="mg-decision">
      <div className="mg-plan-title">
        {title}
        {context.kind === 'suggestion' && isAsking(context) && <SuggestedLabel />}
        <SafetyLabel level={level} />
      </div>
      <div className={isWide ? 'mg-sections mg-sections-wide' : 'mg-sections'}>
        {arrangeSections(sections.map(withoutSteps), context).map((section) => (
          <div key={section.id} data-section={section.id}>
            <h2>{section.heading}</h2>
            <Entries entries={section.entries} />
            {!context.plan.inputs && <Changes section={section} diffLabel={diffLabel} />}
          </div>
        ))}
      </div>
      {hasUserSteps && (
        <div className="mg-user-steps">
          <Entries entries={entries.filter((entry) => entry.level !== undefined)} />
          <StepList steps={steps} onCopy={onCopy} />
          {children}
        </div>
      )}
    </div>
  );
}

/** A request for a user's steps that has ended starts with how, because its reader may still have the command. */
function arrangeSections(sections: Section[], context: PlanContext): Section[] {
  if (context.userSteps === undefined || isAsking(context)) return sections;
  return [...sections.filter(({ id }) => id === 'request'), ...sections.filter(({ id }) => id !== 'request')];
}

/** Shows labeled statements in order. */
export const Entries = ({ entries }: { entries: readonly Entry[] }): ReactNode =>
  [...entries.entries()].map(([position, entry]) => <EntryView key={position} entry={entry} />);

/** Only a warning or a teammate's remark gets a colored box. */
function EntryView({ entry: { label, lines, level, remark, isBackground } }: { entry: Entry }): ReactNode {
  // A warning or a fact can quote a value, whose backticks the approver must see.
  const Text = level === 'info' || isBackground ? Message : InlineText;
  const body = [...lines.entries()].map(([position, text]) => (
    <p key={position}>
      <Text text={text} maxLength={maxLineLength} />
    </p>
  ));
  if (level === 'error' || level === 'warning')
    return (
      <div className="mg-decision-alert">
        <Alert type={level} header={label}>
          {body}
        </Alert>
      </div>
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
  return (
    <dl className={level === 'info' ? 'mg-note' : 'mg-facts'}>
      <dt>{label}</dt>
      <dd>{body}</dd>
    </dl>
  );
}

/** Shows a plan's diff or commands, and its steps if they say more. */
function Changes({ section, diffLabel }: { section: Section; diffLabel: string }): ReactNode {
  const { steps = [], changes = [] } = section;
  const showsSteps = steps.length > Math.min(1, changes.length) || steps.some(({ isReference }) => !isReference);
  if (!showsSteps && changes.length === 0) return null;
  return (
    <div className="mg-changes">
      {showsSteps && <StepList steps={steps} />}
      {changes.map(({ label, text, isDiff }) =>
        isDiff ? (
          <Diff key={label} diff={text} label={diffLabel} />
        ) : (
          <div key={label}>
            <Box variant="awsui-key-label">{label}</Box>
            <TextBlock text={text} label={label} />
          </div>
        ),
      )}
    </div>
  );
}
