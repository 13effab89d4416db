import Badge from '@cloudscape-design/components/badge';
import Button from '@cloudscape-design/components/button';
import { type ReactNode, useState } from 'react';
import { useRoute } from 'wouter';
import type { Citation } from '../../src/contracts/knowledge/citation.ts';
import { shortenPassage } from '../../src/views/knowledge/passage.ts';
import { RouterLink } from '../components/router-link.tsx';
import { InlineText, Paragraph } from '../components/untrusted-text.tsx';
import { formatSectionTitle } from '../view-models/format.ts';
import { getPassageFormat } from '../view-models/text.ts';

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

/** Shows the part of a passage that matched, with a button to show all of it. */
function Excerpt({ passage }: { passage: Omit<Citation, 'id' | 'chunk'> }): ReactNode {
  const [isWhole, setIsWhole] = useState(false);
  const text = isWhole ? passage.text : shortenPassage(passage);
  return (
    <div className="mg-quote">
      <Paragraph text={text} format={getPassageFormat(passage.document, text)} />
      {text !== passage.text && (
        <Button variant="inline-link" onClick={() => setIsWhole(true)}>
          Show more
        </Button>
      )}
    </div>
  );
}

/** Lists passages. Each one links to its place in its document. */
export const PassageList = ({ passages }: { passages: readonly Omit<Citation, 'id'>[] }): ReactNode => (
  <ul className="mg-evidence mg-spaced">
    {passages.map(({ chunk, document, title, ...content }) => (
      <li key={chunk}>
        <span className="mg-metadata">
          <DocumentLink document={document} chunk={chunk} />
          <Badge>{document.type}</Badge>
        </span>
        <code>
          <InlineText text={[document.path, formatSectionTitle(document.title, title)].filter(Boolean).join(' · ')} />
        </code>
        <Excerpt passage={{ document, title, ...content }} />
      </li>
    ))}
  </ul>
);
