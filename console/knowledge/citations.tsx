import Badge from '@cloudscape-design/components/badge';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import { useRoute } from 'wouter';
import { attemptLabels } from '../../src/contracts/incidents/lifecycle.ts';
import type { Citation } from '../../src/contracts/knowledge/citation.ts';
import type { Solution } from '../../src/contracts/knowledge/graph.ts';
import { RouterLink } from '../components/router-link.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Paragraph } from '../components/untrusted-text.tsx';
import { formatPercent, formatSectionTitle, formatTarget, pluralize } from '../view-models/format.ts';
import { getPassageFormat, toDisplayLine } from '../view-models/text.ts';

/** Links to a document, optionally at one of its chunks. */
export function DocumentLink({ document, chunk }: { document: Citation['document']; chunk?: string }): ReactNode {
  const title = <InlineText text={document.title || document.path} maxLength={160} />;
  // An emailed approval link works without signing in and gives no access to documents.
  const [isApprovalLink] = useRoute('/decide');
  if (isApprovalLink) return <strong>{title}</strong>;
  const query = chunk === undefined ? '' : `?${new URLSearchParams({ chunk })}`;
  return (
    <RouterLink href={`/knowledge/documents/${encodeURIComponent(document.id)}${query}`} variant="primary">
      {title}
    </RouterLink>
  );
}

/** A citation, or a search hit, which has no label. */
type Passage = Omit<Citation, 'id'> & { id?: string };

/** Lists passages. Each one links to its place in its document. */
export const PassageList = ({ passages }: { passages: readonly Passage[] }): ReactNode => (
  <ul className="mg-evidence mg-spaced">
    {passages.map(({ id, chunk, document, title, text }) => (
      <li key={chunk}>
        <span className="mg-metadata">
          <DocumentLink document={document} chunk={chunk} />
          <Badge>{document.type}</Badge>
        </span>
        <code>
          <InlineText
            text={[id, document.path, formatSectionTitle(document.title, title)].filter(Boolean).join(' · ')}
          />
        </code>
        <div className="mg-quote">
          <Paragraph text={text} maxLength={400} format={getPassageFormat(document, text)} />
        </div>
      </li>
    ))}
  </ul>
);

/** Lists fixes with their success rate and latest uses. */
export const SolutionList = ({ solutions }: { solutions: readonly Solution[] }): ReactNode => (
  <ul className="mg-evidence mg-spaced">
    {solutions.map(({ cause, action, uses, successes, successRate, recent }) => (
      <li key={`${cause} ${action}`}>
        <span>
          <strong className="mg-code">{toDisplayLine(action)}</strong> for{' '}
          <span className="mg-code">{toDisplayLine(cause)}</span>
        </span>
        <StatusIndicator type={successes === uses ? 'success' : 'warning'}>
          recovered {successes} of {pluralize(uses, 'time')} ({formatPercent(successRate)})
        </StatusIndicator>
        {recent.slice(0, 3).map(({ incident, cluster, resource, outcome, at }) => (
          <span key={`${incident} ${resource.name} ${at}`}>
            <RouterLink href={`/incidents/${encodeURIComponent(incident)}/resolution`} variant="primary">
              {formatTarget(resource)}
            </RouterLink>{' '}
            in <InlineText text={cluster} /> · {attemptLabels[outcome === 'recovered' ? 'success' : 'failure'].name} ·{' '}
            <Time at={at} />
          </span>
        ))}
      </li>
    ))}
  </ul>
);
