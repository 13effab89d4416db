import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { bracketMatching, HighlightStyle, type LanguageSupport, syntaxHighlighting } from '@codemirror/language';
import { type Diagnostic, linter, lintGutter } from '@codemirror/lint';
import type { Text } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { type ReactNode, useEffect, useEffectEvent, useRef, useState } from 'react';
import type { RunbookProblem } from '../../src/contracts/runbooks/definition.ts';

/** The colors are defined for `.mg-code-editor` in console.css. */
const color = (name: string) => `var(--editor-${name})`;

/** Types over a selection. Chrome would keep the color of the replaced text with an inline style, which the CSP forbids. */
const typeOverSelection = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    if (inputType !== 'insertText' || data === null || view.state.selection.main.empty) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true });
    return true;
  },
});

const baseExtensions = [
  lineNumbers(),
  lintGutter(),
  history(),
  highlightSpecialChars(),
  bracketMatching(),
  keymap.of([...defaultKeymap, ...historyKeymap]),
  typeOverSelection,
  EditorView.lineWrapping,
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.propertyName, color: color('key') },
      { tag: tags.string, color: color('string') },
      { tag: tags.comment, color: color('muted') },
    ]),
  ),
  EditorView.theme({
    '&': { height: '55vh', fontSize: '13px', border: `1px solid ${color('border')}` },
    '&.cm-focused': { outline: `2px solid ${color('focus')}` },
    '.cm-scroller': { fontFamily: 'inherit' },
    '.cm-content': { caretColor: color('text') },
    '.cm-gutters, .cm-tooltip': {
      color: color('muted'),
      backgroundColor: color('background'),
    },
  }),
];

/** A problem at a line and column, both counted from 1. */
export type EditorProblem = Pick<RunbookProblem, 'line' | 'column' | 'severity' | 'message'>;

interface CodeEditorProps {
  label: string;
  language(): LanguageSupport;
  /** Only the first value counts. Change the editor's `key` to replace its text. */
  initial: string;
  onChange(source: string): void;
  /** Called when the user pauses. */
  validate(source: string): Promise<readonly EditorProblem[]>;
}

/** An editor that marks problems. In a shadow root, CodeMirror needs no inline styles, which the CSP forbids. */
export function CodeEditor({ label, language, ...props }: CodeEditorProps): ReactNode {
  const [initial] = useState(props.initial);
  const onChange = useEffectEvent(props.onChange);
  const validate = useEffectEvent(props.validate);
  const host = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (host.current === null) return;
    const root = host.current.shadowRoot ?? host.current.attachShadow({ mode: 'open' });
    const lint = async ({ state: { doc } }: EditorView) =>
      (await validate(doc.toString())).map((problem) => toDiagnostic(doc, problem));
    const listener = EditorView.updateListener.of(
      ({ docChanged, state }) => docChanged && onChange(state.doc.toString()),
    );
    const view = new EditorView({
      root,
      parent: root,
      doc: initial,
      extensions: [
        baseExtensions,
        language(),
        EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
        listener,
        linter(lint, { delay: 400 }),
      ],
    });
    return () => view.destroy();
  }, [label, language, initial]);
  // Outside the shadow root, typing would look like keyboard shortcuts.
  return <div ref={host} className="mg-code-editor" role="none" onKeyDown={(event) => event.stopPropagation()} />;
}

function toDiagnostic(text: Text, { line, column, severity, message }: EditorProblem): Diagnostic {
  const { from, to } = text.line(Math.max(1, Math.min(line, text.lines)));
  return {
    from: Math.min(from + Math.max(0, column - 1), to),
    to,
    message,
    severity: severity === 'error' ? 'error' : 'warning',
  };
}
