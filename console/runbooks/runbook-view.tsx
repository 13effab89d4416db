import Badge from '@cloudscape-design/components/badge';
import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { Citation } from '../../src/contracts/knowledge/citation.ts';
import type { RunbookProblem, RunbookStep } from '../../src/contracts/runbooks/definition.ts';
import type { Runbook, RunbookVersion } from '../../src/contracts/runbooks/runbook.ts';
import { formatRunbookProblem, listRunbookSections } from '../../src/views/runbooks/definition.ts';
import { describeRunbookAudience, describeRunbookStatus } from '../../src/views/runbooks/runbook.ts';
import { RouterLink } from '../components/router-link.tsx';
import { Section } from '../components/section.tsx';
import { InlineText, Paragraph, TextBlock } from '../components/untrusted-text.tsx';
import { DocumentLink, PassageList } from '../knowledge/citations.tsx';

/** Shows which version runs and whether a newer one exists. */
export function RunbookStatus({ runbook }: { runbook: Runbook }): ReactNode {
  const inactive = runbook.archived ? 'stopped' : 'pending';
  return (
    <StatusIndicator type={runbook.active ? 'success' : inactive}>
      {describeRunbookStatus(runbook)}
      {runbook.limitedTo && ` (only for ${describeRunbookAudience(runbook)})`}
    </StatusIndicator>
  );
}

/** Lists errors and the commands that need review. A repeated message is shown once, with its other lines. */
export function ProblemList({ problems }: { problems: readonly RunbookProblem[] }): ReactNode {
  const distinct = problems.filter(
    (problem) => problems.find(({ message }) => message === problem.message) === problem,
  );
  const describe = (problem: RunbookProblem) => {
    const lines = problems
      .filter((other) => other !== problem && other.message === problem.message)
      .map(({ line }) => line);
    return `${formatRunbookProblem(problem)}${lines.length > 0 ? ` (also line ${lines.join(', ')})` : ''}`;
  };
  return (
    <ul className="mg-evidence">
      {distinct.map((problem) => (
        <li key={problem.message}>
          <StatusIndicator type={problem.severity === 'error' ? 'error' : 'warning'} iconAriaLabel={problem.severity}>
            <InlineText text={describe(problem)} maxLength={800} />
          </StatusIndicator>
        </li>
      ))}
    </ul>
  );
}

/** Shows every field of a version, with the sources of each step. The children follow the steps. */
export function RunbookView({ version, children }: { version: RunbookVersion; children: ReactNode }): ReactNode {
  const { definition, citations } = version;
  const { description, match, parameters, connection, risk } = definition;
  return (
    <SpaceBetween size="l">
      <Section title="Overview">
        {description && <Paragraph text={description} format="message" />}
        <Fields fields={{ ...match, risk, connection, ...(Object.keys(parameters).length > 0 && { parameters }) }} />
      </Section>
      {listRunbookSections(definition).map(([title, items]) => (
        <Section key={title} title={title}>
          {items.length === 0 && <Box color="text-body-secondary">No commands.</Box>}
          <ol className="mg-evidence mg-spaced">
            {items.map((step, index) => (
              <StepItem
                // biome-ignore lint/suspicious/noArrayIndexKey: a version is immutable
                key={index}
                label={`${title} ${index + 1}`}
                number={index + 1}
                step={step}
                citations={citations}
              />
            ))}
          </ol>
        </Section>
      ))}
      {children}
      {citations.length > 0 && (
        <Section title="Sources" description="The passages as they were when the runbook was drafted.">
          <PassageList passages={citations} />
        </Section>
      )}
    </SpaceBetween>
  );
}

const Fields = ({ fields }: { fields: object }): ReactNode =>
  Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => (
      <div key={name} className="mg-code">
        <Paragraph text={`${name}: ${typeof value === 'string' ? value : JSON.stringify(value)}`} />
      </div>
    ));

interface StepItemProps {
  label: string;
  number: number;
  step: RunbookStep;
  citations: readonly Citation[];
}

function StepItem({ label, number, step, citations }: StepItemProps): ReactNode {
  const { name, checkpoint, manual, run, sql, sources = [], rollback: _rollback, ...fields } = step;
  const command = run ?? sql;
  const notes = [manual, checkpoint].filter((note) => typeof note === 'string' && note !== `${name}.`).join('\n');
  return (
    <li>
      <span className="mg-metadata">
        <strong>
          <InlineText text={`${number}. ${name}`} />
        </strong>
        {checkpoint && <Badge color="blue">checkpoint</Badge>}
        {manual && <Badge>manual</Badge>}
      </span>
      {notes && <Paragraph text={notes} format="message" />}
      {command && <TextBlock text={command} label={label} />}
      <Fields fields={fields} />
      {sources.map((id) => (
        <span key={id}>
          Source: <SourceLink id={id} citations={citations} />
        </span>
      ))}
    </li>
  );
}

function SourceLink({ id, citations }: { id: string; citations: readonly Citation[] }): ReactNode {
  const citation = citations.find((candidate) => candidate.id === id);
  if (citation !== undefined) return <DocumentLink document={citation.document} chunk={citation.chunk} />;
  const incident = /^incident:([\w-]+)$/.exec(id)?.[1];
  if (incident === undefined) return <InlineText text={id} />;
  return (
    <RouterLink href={`/incidents/${incident}`} variant="primary">
      Incident {incident}
    </RouterLink>
  );
}
