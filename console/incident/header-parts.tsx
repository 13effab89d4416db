// The parts of a `Header`, which the incident's page, the approvals page and the page of an email's link share.

import type { ReactNode } from 'react';
import type { Header } from '../../src/contracts/incidents/header.ts';
import { findOldReadingTime, hasNow } from '../../src/views/incidents/header.ts';
import { Answer } from '../components/answer.tsx';
import { Clamp } from '../components/clamp.tsx';
import { Exhibits } from '../components/evidence-lines.tsx';
import { LlmLabel, SeverityLabel } from '../components/labels.tsx';
import { Time, useNowInstant } from '../components/time.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';

/** Shows the severity and the location, followed by `children`. */
export const HeaderContext = ({ header, children }: { header: Header; children?: ReactNode }): ReactNode => (
  <div className="mg-metadata mg-context">
    {header.severity && <SeverityLabel severity={header.severity} />}
    {header.location !== '' && <InlineText text={header.location} maxLength={130} />}
    {children}
  </div>
);

interface AnswerProps {
  header: Header;
  /** Set if a plan follows, whose details say where the evidence comes from. */
  hasPlan: boolean;
}

/** Shows the present state and the cause. */
export function NowAndWhy({ header, hasPlan }: AnswerProps): ReactNode {
  const readAt = findOldReadingTime(header, useNowInstant());
  return (
    <>
      {hasNow(header) && (
        <Answer label="Now">
          <Clamp lines={5}>
            <Message text={header.now.text} maxLength={2000} />{' '}
            {readAt && (
              <span className="mg-secondary">
                Read <Time at={readAt} />.
              </span>
            )}
          </Clamp>
        </Answer>
      )}
      <Why header={header} hasPlan={hasPlan} />
    </>
  );
}

/** Shows the cause and its decisive evidence. */
export const Why = ({ header: { why, evidence }, hasPlan }: AnswerProps): ReactNode => (
  <Answer label="Why">
    {why.map(({ text, isFromLlm }) => (
      <Clamp key={text} lines={hasPlan ? 6 : 10}>
        {isFromLlm && <LlmLabel />} <Message text={text} maxLength={2000} />
      </Clamp>
    ))}
    <Exhibits exhibits={evidence} isBrief={hasPlan} />
  </Answer>
);
