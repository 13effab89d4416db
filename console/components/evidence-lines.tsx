import Link from '@cloudscape-design/components/link';
import { createContext, Fragment, type ReactNode, use } from 'react';
import type { EvidenceLine, LogStore } from '../../src/contracts/diagnosis/evidence.ts';
import type { Exhibit } from '../../src/contracts/incidents/overview.ts';
import { listDiffLines } from '../../src/views/changes/report.ts';
import { formatCitedLine } from '../../src/views/diagnosis/evidence.ts';
import { groupEvidence } from '../view-models/evidence.ts';
import { pluralize } from '../view-models/format.ts';
import { Clamp } from './clamp.tsx';
import { Diff } from './diff.tsx';
import { ObservationLink } from './observation-link.tsx';
import { LazyDetails } from './section.tsx';
import { InlineText, Sentence } from './untrusted-text.tsx';

/** The incident that the evidence on a page belongs to. */
export const EvidenceIncident = createContext<string | undefined>(undefined);

/** Links a model's claim to the text that it quotes. Renders nothing for other lines. */
export function QuotationLink({ line: { id, quotation } }: { line: EvidenceLine }): ReactNode {
  const incident = use(EvidenceIncident);
  if (quotation === undefined || incident === undefined) return null;
  return (
    <ObservationLink incident={incident} {...quotation} label={`Show in context: ${id}`}>
      Show in context
    </ObservationLink>
  );
}

/** Names the store that a log was read from, and links to the same search there. */
export function LogStoreNote({ stored }: { stored: LogStore | undefined }): ReactNode {
  if (stored === undefined) return null;
  const { source, link, truncated = '' } = stored;
  return (
    <span>
      <InlineText text={`Read from ${source}. ${truncated}`} />{' '}
      {link && /^https?:\/\//.test(link) && (
        <Link external href={link}>
          Open this search at {URL.parse(link)?.host}
        </Link>
      )}
    </span>
  );
}

interface LineOptions {
  /** Shows the IDs, which a text cites. */
  isCited?: boolean;
  /** Leaves out the diffs of changes, which the page shows elsewhere. */
  hidesDiffs?: boolean;
}

const renderLine = (
  line: EvidenceLine & { stored?: LogStore | undefined },
  { isCited, hidesDiffs }: LineOptions,
): ReactNode => (
  <Fragment key={line.id}>
    <code>
      <InlineText text={isCited ? `${line.id} · ${line.from}` : line.from} />
    </code>
    <InlineText text={formatCitedLine(line)} maxLength={2000} />
    {line.change && !hidesDiffs && <ChangeDiff lines={listDiffLines(line.change)} />}
    <QuotationLink line={line} />
    <LogStoreNote stored={line.stored} />
  </Fragment>
);

const ChangeDiff = ({ lines }: { lines: readonly string[] }): ReactNode =>
  lines.length > 0 && <Diff diff={lines.join('\n')} label="What was changed" />;

/**
 * Shows the evidence for a cause: a log line as a quote, and a change as a diff.
 *
 * @param props.isBrief - Leaves out where a log line comes from.
 */
export const Exhibits = ({ exhibits, isBrief }: { exhibits: readonly Exhibit[]; isBrief: boolean }): ReactNode =>
  exhibits.map(({ type, caption, lines }) => (
    <figure key={caption + lines.join()} className="mg-exhibit">
      {!(isBrief && type === 'log') && (
        <figcaption>
          <Clamp lines={5}>
            <Sentence text={caption} maxLength={1000} />
          </Clamp>
        </figcaption>
      )}
      {type === 'change' && <ChangeDiff lines={lines} />}
      {type === 'log' && (
        <blockquote className="mg-quote">
          <Clamp lines={5}>
            <InlineText text={lines.join(' ')} maxLength={1000} />
          </Clamp>
        </blockquote>
      )}
    </figure>
  ));

/** Lists evidence with its sources. Repeats are collapsed under the first line. */
export const EvidenceLines = ({
  evidence,
  ...options
}: LineOptions & { evidence: readonly EvidenceLine[] }): ReactNode => (
  <ul className="mg-evidence">
    {groupEvidence(evidence).map(({ line, repeats }) => (
      <li key={line.id}>
        {renderLine(line, options)}
        {repeats.length > 0 && (
          <LazyDetails title={pluralize(repeats.length, 'similar line')}>
            {() => <div className="mg-evidence mg-quote">{repeats.map((repeat) => renderLine(repeat, options))}</div>}
          </LazyDetails>
        )}
      </li>
    ))}
  </ul>
);
