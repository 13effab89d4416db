import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import type { ReactNode } from 'react';
import type { Entry, PlanContext, Section } from '../../src/contracts/decision/section.ts';
import { formatStep } from '../../src/contracts/decision/steps.ts';
import { describeDecision } from '../../src/contracts/decision/view.ts';
import { Diff } from '../components/diff.tsx';
import { SafetyLabel } from '../components/labels.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message, TextBlock } from '../components/untrusted-text.tsx';

interface DecisionViewProps {
  context: PlanContext;
  title?: ReactNode;
  /** The accessible name of the diff. */
  diffLabel?: string;
  /** Puts the change in a second column on a desktop. */
  isWide?: boolean;
}

const maxLineLength = 20_000;

/** Lays out the view of a decision. Buttons that decide must come after it, and must not float over it. */
export function DecisionView({ context, title, isWide, diffLabel = 'Proposed change' }: DecisionViewProps): ReactNode {
  // The plan's details list what the dry run did not cover.
  const dryRun = context.dryRun && { ...context.dryRun, limitations: [] };
  const { level, sections } = describeDecision({ ...context, dryRun });
  return (
    <div className={isWide ? 'mg-decision mg-decision-wide' : 'mg-decision'}>
      <div className="mg-plan-title">
        {title}
        <SafetyLabel level={level} />
      </div>
      {sections.map((section) => (
        <div key={section.id} data-section={section.id}>
          <h2>{section.heading}</h2>
          {[...section.entries.entries()].map(([position, entry]) => (
            <EntryView key={position} entry={entry} />
          ))}
          {!context.plan.inputs && <Changes section={section} diffLabel={diffLabel} />}
        </div>
      ))}
    </div>
  );
}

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
      {showsSteps && (
        <TextBlock
          text={steps
            .flatMap((step) => [formatStep(step, steps), (!step.isReference && step.command) || []].flat())
            .join('\n')}
          label="Steps"
        />
      )}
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
