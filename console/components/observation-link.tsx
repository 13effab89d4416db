import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Link from '@cloudscape-design/components/link';
import Modal from '@cloudscape-design/components/modal';
import { type ReactNode, useState } from 'react';
import { splitAtQuote } from '../../src/shared/llm/quotes.ts';
import { sanitizeText } from '../../src/text/text.ts';
import { useObservation } from '../api/llm.ts';
import { QueryContent } from './section.tsx';
import { InlineText } from './untrusted-text.tsx';

interface ObservationProps {
  incident: string;
  observation: string;
  quote?: string;
}

/** Opens the text that the agent was shown, with the quote marked. */
export function ObservationLink({
  children,
  label,
  ...props
}: ObservationProps & { children: ReactNode; label?: string }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <span>
      <Button variant="inline-link" {...(label && { ariaLabel: label })} onClick={() => setOpen(true)}>
        {children}
      </Button>
      {isOpen && (
        <Modal visible size="max" header="What the model read" closeAriaLabel="Close" onDismiss={() => setOpen(false)}>
          <ObservationText {...props} />
        </Modal>
      )}
    </span>
  );
}

const scrollToMark = (mark: HTMLElement | null) => void mark?.scrollIntoView({ block: 'center' });

function ObservationText({ incident, observation, quote = '' }: ObservationProps): ReactNode {
  return (
    <QueryContent query={useObservation(incident, observation)} label="the evidence">
      {({ from, text, link }) => {
        const { before, match, after } = splitAtQuote(text, quote) ?? { before: text, match: '', after: '' };
        return (
          <>
            <Box variant="strong" display="block" padding={{ bottom: 'xs' }}>
              <InlineText text={from} />
            </Box>
            {link && /^https?:\/\//.test(link) && (
              <Box padding={{ bottom: 'xs' }}>
                <Link external href={link}>
                  Open this query at {URL.parse(link)?.host}
                </Link>
              </Box>
            )}
            {/* biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be keyboard accessible */}
            <section className="mg-block" tabIndex={0} aria-label="Evidence">
              <bdi>
                {sanitizeText(before)}
                {match && <mark ref={scrollToMark}>{sanitizeText(match)}</mark>}
                {sanitizeText(after)}
              </bdi>
            </section>
          </>
        );
      }}
    </QueryContent>
  );
}
