import Box from '@cloudscape-design/components/box';
import ColumnLayout from '@cloudscape-design/components/column-layout';
import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { describeEstimate, describeMergedRules } from '../../src/views/diagnosis/diagnosis.ts';
import { describeGap } from '../../src/views/diagnosis/gaps.ts';
import { EvidenceLines } from '../components/evidence-lines.tsx';
import { LlmLabel } from '../components/labels.tsx';
import { LazyDetails, Section } from '../components/section.tsx';
import { InlineText, TextBlock } from '../components/untrusted-text.tsx';
import { formatTarget } from '../view-models/format.ts';
import { FindingFigures } from './finding-figures.tsx';

/** Shows each finding with the evidence that supports it, most likely first. */
export function FindingsSection({ details }: { details: IncidentDetails }): ReactNode {
  const { incident, findings: records } = details;
  const findings = incident.diagnosis?.findings ?? [];
  if (findings.length === 0) return null;
  const areChangesListed = details.changes?.items.some(({ isInFinding }) => isInFinding) ?? false;
  return (
    <Section title="Findings">
      <ColumnLayout borders="horizontal">
        {findings.map((finding) => {
          const facts = records.find(({ rank }) => rank === finding.rank)?.analysis.facts;
          return (
            <SpaceBetween key={finding.rank} size="xs">
              <div>
                <Box variant="h3" fontSize="heading-s" padding="n">
                  <InlineText text={finding.cause.title} /> {finding.origin === 'llm' && <LlmLabel />}
                </Box>
                {formatTarget(finding.object)}
              </div>
              <EvidenceLines evidence={finding.evidence} hidesDiffs={areChangesListed} />
              {finding.gaps?.map(describeGap).map((text) => (
                <Box key={text} color="text-body-secondary">
                  Missing: <InlineText text={text} />
                </Box>
              ))}
              {finding.mergedFrom && (
                <Box color="text-body-secondary">
                  The rules reported: <InlineText text={describeMergedRules(finding).join('; ')} />
                </Box>
              )}
              {finding.affected.length > 0 && (
                <Box color="text-body-secondary">Affected: {finding.affected.map(formatTarget).join('; ')}</Box>
              )}
              {finding.estimatedMinutes && <Box color="text-body-secondary">{describeEstimate(finding)}</Box>}
              <FindingFigures finding={finding} details={details} />
              <LazyDetails title="Cause ID and preconditions">
                {() => (
                  <TextBlock text={JSON.stringify({ cause: finding.cause.id, facts }, null, 2)} label="Preconditions" />
                )}
              </LazyDetails>
            </SpaceBetween>
          );
        })}
      </ColumnLayout>
    </Section>
  );
}
