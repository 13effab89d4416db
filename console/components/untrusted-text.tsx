import Button from '@cloudscape-design/components/button';
import { lazy, type ReactNode, Suspense, useState } from 'react';
import { maxDisplayLength, toDisplayLine, toDisplayText } from '../view-models/text.ts';
import { InlineCode } from './command.tsx';
import { useLocalTimes } from './time.tsx';

/** Renders untrusted text, such as an alert title or log message, as one sanitized line. */
export const InlineText = ({ text, maxLength }: { text: string; maxLength?: number }): ReactNode => (
  <bdi className="mg-line">{toDisplayLine(text, maxLength)}</bdi>
);

/** Like `InlineText`, for a sentence of Mendgate's whose backticks are part of a value. Its times become local. */
export const Sentence = ({ text, maxLength }: { text: string; maxLength?: number }): ReactNode => (
  <InlineText text={useLocalTimes(text)} {...(maxLength !== undefined && { maxLength })} />
);

/** Shows what is between a pair of backticks on one line as code. */
const renderCode = (text: string): ReactNode[] =>
  text.split(/(?<!`)`([^`\n]+)`(?!`)/).map((part, index) =>
    // biome-ignore lint/suspicious/noArrayIndexKey: the parts are never reordered
    index % 2 === 0 ? part : <InlineCode key={index} text={part} />,
  );

/**
 * Like `Sentence`, for one that marks code with backticks. Commands, values and log lines need `InlineText`, because
 * their backticks and times are part of them.
 */
export const Message = ({ text, maxLength }: { text: string; maxLength?: number }): ReactNode => (
  <bdi className="mg-line mg-message">{renderCode(useLocalTimes(toDisplayLine(text, maxLength)))}</bdi>
);

/** Renders untrusted multiline text, truncated with a button to show more. */
export function TextBlock({ text, label }: { text: string; label: string }): ReactNode {
  const [maxLength, setMaxLength] = useState(maxDisplayLength);
  const visible = toDisplayText(text, maxLength);
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be keyboard accessible */}
      <section className="mg-block" tabIndex={0} aria-label={label}>
        <bdi>{visible.text}</bdi>
      </section>
      {visible.omitted > 0 && (
        <Button variant="inline-link" onClick={() => setMaxLength(maxLength * 4)}>
          {`Show more (${visible.omitted} characters remaining)`}
        </Button>
      )}
    </>
  );
}

const UntrustedMarkdown = lazy(() => import('./markdown.tsx').then((m) => ({ default: m.UntrustedMarkdown })));

interface ParagraphProps {
  text: string;
  maxLength?: number;
  /**
   * `message` renders only backticks and local times. Never use `markdown` for a model's output, because it could put data into a link.
   */
  format?: 'plain' | 'message' | 'markdown';
}

/** Renders untrusted prose, truncated with a button to show more. */
export function Paragraph({ text, maxLength = maxDisplayLength, format = 'plain' }: ParagraphProps): ReactNode {
  const [limit, setLimit] = useState(maxLength);
  const visible = toDisplayText(text.replace(/\n{3,}/g, '\n\n'), limit);
  const shown = visible.omitted > 0 ? `${visible.text}… ` : visible.text;
  const localized = useLocalTimes(shown);
  const plain = (
    <bdi className="mg-message">
      {format === 'plain' ? shown : renderCode(format === 'message' ? localized : shown)}
    </bdi>
  );
  return (
    <div className="mg-paragraph">
      {format === 'markdown' ? (
        <Suspense fallback={plain}>
          <UntrustedMarkdown text={shown} hasLinks />
        </Suspense>
      ) : (
        plain
      )}
      {visible.omitted > 0 && (
        <Button variant="inline-link" onClick={() => setLimit(limit + maxDisplayLength)}>
          Show more
        </Button>
      )}
    </div>
  );
}
