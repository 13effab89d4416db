import type { ReactNode } from 'react';
import type { EvidenceLine } from '../../src/contracts/diagnosis/evidence.ts';
import { InlineText } from './untrusted-text.tsx';

/** Lists evidence messages with their sources. */
export const EvidenceLines = ({ evidence }: { evidence: readonly EvidenceLine[] }): ReactNode => (
  <ul className="mg-evidence">
    {evidence.map((line) => (
      <li key={line.id}>
        <code>
          {line.id} · <InlineText text={line.from} />
        </code>
        <InlineText text={line.message} maxLength={1000} />
      </li>
    ))}
  </ul>
);
