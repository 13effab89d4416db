import Box from '@cloudscape-design/components/box';
import CopyToClipboard from '@cloudscape-design/components/copy-to-clipboard';
import type { ReactNode } from 'react';
import type { StepView } from '../../src/contracts/decision/steps.ts';
import { sanitizeText } from '../../src/text/text.ts';
import { formatStep } from '../../src/views/decision/steps.ts';
import { Clamp } from '../components/clamp.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

interface StepListProps {
  steps: readonly StepView[];
  /** Called when the user copies what they are asked to run. Without it, that has no Copy button. */
  onCopy?: (() => void) | undefined;
  /** Set if the diff above shows all that the steps do. Their commands are then shortened. */
  isToldByDiff?: boolean | undefined;
}

/** Why marks the part of a model, and the line of a step says if a submitter wrote it. */
const authorNotes: Partial<Record<StepView['author'], string>> = {
  runbook: 'From the runbook.',
  user: 'With values from a user.',
};

const withheldNotes: Record<NonNullable<StepView['withheld']>, string | undefined> = {
  objections: 'The command is shown once you have acknowledged what the policy objects to.',
  not_signed_in: 'Sign in to see the command.',
  not_asked: undefined,
};

/** Returns what a step shows for reading or running. A typed change that Mendgate makes has its diff instead. */
function getText({ asked, isReference, command, patch, undo }: StepView): string | undefined {
  if (asked === 'rollback') return undo;
  return isReference ? undefined : (command ?? patch);
}

/** Lists the steps of a plan in order, each with its command and its undo. A note that all of them share is shown once. */
export function StepList({ steps, onCopy, isToldByDiff }: StepListProps): ReactNode {
  const getNote = (step: StepView) =>
    getText(step) === undefined ? step.withheld && withheldNotes[step.withheld] : authorNotes[step.author];
  // The line of such a step would only repeat the title of its plan.
  const isOnlyCommand = ({ asked, command, hasUndo, isRepeatable }: StepView) =>
    isToldByDiff && steps.length === 1 && asked === 'forward' && command !== undefined && hasUndo && isRepeatable;
  const notes = new Set(steps.map(getNote));
  const [sharedNote] = notes.size === 1 ? notes : [];
  return (
    <section className="mg-steps" aria-label="Steps">
      <ol>
        {steps.map((step) => (
          <li key={step.number} aria-current={step.asked && 'step'}>
            {!isOnlyCommand(step) && <InlineText text={formatStep(step, steps)} maxLength={2000} />}
            <StepCommands step={step} onCopy={onCopy} isToldByDiff={isToldByDiff} />
            {sharedNote === undefined && <Note text={getNote(step)} />}
          </li>
        ))}
      </ol>
      <Note text={sharedNote} />
    </section>
  );
}

const Note = ({ text }: { text: string | undefined }): ReactNode =>
  text && <Box color="text-body-secondary">{text}</Box>;

function StepCommands({ step, onCopy, isToldByDiff }: { step: StepView } & Omit<StepListProps, 'steps'>): ReactNode {
  const { number, asked, isReference, patch, template, undo, hasRun } = step;
  const text = getText(step);
  const kind = asked === 'rollback' ? 'undo' : text === patch ? 'patch' : 'command';
  return (
    <>
      {text !== undefined && kind === 'patch' && <p>Commit this patch:</p>}
      {text !== undefined && (
        <CommandBlock
          text={text}
          name={`${kind} of step ${number}`}
          onCopy={asked && onCopy}
          isShortened={isToldByDiff}
        />
      )}
      {template !== undefined && <CommandBlock text={template} name={`request of step ${number}`} />}
      {/* The undo is collapsed, so that nobody copies it in place of the command. */}
      {undo !== undefined && asked !== 'rollback' && !isReference && (
        <details className="mg-details">
          <summary>Undo</summary>
          <CommandBlock text={undo} name={`undo of step ${number}`} isCopyable={hasRun || Boolean(asked && onCopy)} />
        </details>
      )}
    </>
  );
}

interface CommandBlockProps {
  text: string;
  /** Completes "Copy the". */
  name: string;
  onCopy?: (() => void) | undefined;
  isCopyable?: boolean;
  isShortened?: boolean | undefined;
}

/** Shows a command. The clipboard gets exactly the text of the block, because a user runs it with their own rights. */
function CommandBlock(props: CommandBlockProps): ReactNode {
  const { text, name, onCopy, isCopyable = onCopy !== undefined, isShortened } = props;
  const shown = sanitizeText(text);
  const code = <code onCopy={onCopy}>{shown}</code>;
  return (
    <div className="mg-step-command">
      <div className="mg-step-text">{isShortened ? <Clamp lines={3}>{code}</Clamp> : code}</div>
      {isCopyable && (
        <CopyToClipboard
          textToCopy={shown}
          copyButtonText="Copy"
          copyButtonAriaLabel={`Copy the ${name}`}
          copySuccessText="Copied"
          copyErrorText="Failed to copy. Select the text instead."
          onCopySuccess={() => onCopy?.()}
        />
      )}
    </div>
  );
}
