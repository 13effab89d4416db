import Alert from '@cloudscape-design/components/alert';
import { createPatch } from 'diff';
import { type ReactNode, useEffect, useRef } from 'react';
import { Diff } from '../components/diff.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import type { Conflict, FieldChange, FormState } from './use-form.ts';

type Props = { form: Pick<FormState, 'conflict' | 'error' | 'hasFieldErrors' | 'edits'>; header?: string };

/** Says why a form was not saved, and scrolls that into view. */
export function FormProblem({ form, header = 'The request failed' }: Props): ReactNode {
  const { conflict, error, hasFieldErrors } = form;
  if (!conflict && !error && !hasFieldErrors) return null;
  return (
    <Reveal>
      {conflict && <ConflictAlert {...conflict} hasInput={Object.keys(form.edits).length > 0} />}
      {error && <ErrorAlert header={header} error={error} />}
      {hasFieldErrors && !error && <Alert type="error">Nothing was saved. Correct the marked fields.</Alert>}
    </Reveal>
  );
}

function Reveal({ children }: { children: ReactNode }): ReactNode {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => void element.current?.scrollIntoView({ block: 'center' }), []);
  return (
    <div ref={element} role="alert">
      {children}
    </div>
  );
}

function ConflictAlert({ type, by, changes, hasInput }: Conflict & { hasInput: boolean }): ReactNode {
  const editor = by && <InlineText text={`The last recorded change is by ${by}. `} />;
  if (type === 'removed')
    return (
      <Alert type="error" header="This was removed in the meantime">
        {editor}
        Nothing was saved.{hasInput && ' Copy any input that you want to keep.'}
      </Alert>
    );
  return (
    <Alert type="warning" header="This was changed in the meantime">
      {editor}
      Nothing was saved. The form now shows the latest version{hasInput && ', with your input'}. Review it and submit it
      again.
      {changes.map((change) => (
        <ChangeLine key={change.field.name} {...change} />
      ))}
    </Alert>
  );
}

function ChangeLine({ field, before, after, isOverridden }: FieldChange): ReactNode {
  const { label, choices, multiple, blankOption = 'empty' } = field;
  if (field.code || `${before}${after}`.includes('\n')) {
    const patch = createPatch(label, `${before}\n`, `${after}\n`, '', '', { context: 1 });
    return (
      <div>
        <InlineText text={`${label} was changed.${isOverridden ? ' Your input replaces some of these lines.' : ''}`} />
        <Diff diff={patch.slice(patch.indexOf('\n@@') + 1)} label={`The change to ${label}`} />
      </div>
    );
  }
  const format = (text: string) =>
    (multiple ? text.split(',') : [text])
      .map((value) => choices?.find((choice) => choice.value === value)?.label ?? value)
      .join(', ') || blankOption;
  const note = isOverridden ? ' Your input replaces that.' : '';
  return (
    <div>
      <InlineText
        text={`${label} was changed from "${format(before)}" to "${format(after)}".${note}`}
        maxLength={1000}
      />
    </div>
  );
}
