import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { RouterLink } from '../components/router-link.tsx';
import { Section } from '../components/section.tsx';
import { PassageList } from '../knowledge/citations.tsx';
import { ReasoningNotes } from '../llm/reasoning.tsx';
import { findPage } from '../view-models/fixes.ts';

/** Lists the documents that were found for an incident, except for the page among its fixes, and why some may be missing. */
export function RelatedKnowledge({ details }: { details: IncidentDetails }): ReactNode {
  const { similarFixes = [], citations = [], notes = [] } = details.reasoning ?? {};
  const shown = findPage(details)?.chunk;
  const byChunk = new Map([...citations, ...similarFixes].map((passage) => [passage.chunk, passage]));
  const passages = [...byChunk.values()].filter(({ chunk }) => chunk !== shown);
  const warnings = notes.filter(({ stage, level }) => stage === 'knowledge' && level === 'warning');
  if (passages.length + warnings.length === 0) return null;
  return (
    <Section
      title="Related documents and past incidents"
      actions={<RouterLink href="/knowledge/search">Search the documents</RouterLink>}
    >
      <SpaceBetween size="s">
        {warnings.length > 0 && <ReasoningNotes notes={warnings} />}
        {passages.length > 0 && <PassageList passages={passages} />}
      </SpaceBetween>
    </Section>
  );
}
