import Button from '@cloudscape-design/components/button';
import { type ReactNode, useState } from 'react';
import { maxDisplayLength, toDisplayLine, toDisplayText } from '../view-models/text.ts';

/** Renders untrusted text, such as an alert title or log message, as one sanitized line. */
export const InlineText = ({ text, maxLength }: { text: string; maxLength?: number }): ReactNode => (
  <bdi className="mg-line">{toDisplayLine(text, maxLength)}</bdi>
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

/** Renders untrusted prose as plain text. Markdown is not rendered, because its links and images could leak data. */
export function Paragraph({ text, maxLength = maxDisplayLength }: { text: string; maxLength?: number }): ReactNode {
  const [limit, setLimit] = useState(maxLength);
  const visible = toDisplayText(text.replace(/\n{3,}/g, '\n\n'), limit);
  return (
    <div className="mg-paragraph">
      <bdi>{visible.text}</bdi>
      {visible.omitted > 0 && (
        <>
          …{' '}
          <Button variant="inline-link" onClick={() => setLimit(limit + maxDisplayLength)}>
            Show more
          </Button>
        </>
      )}
    </div>
  );
}
