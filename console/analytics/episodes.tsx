import Box from '@cloudscape-design/components/box';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import TextFilter from '@cloudscape-design/components/text-filter';
import { type ReactNode, useState } from 'react';
import type { EpisodeView } from '../../src/contracts/api/analytics.ts';
import type { Dataset, Episode } from '../../src/contracts/learning/episode.ts';
import { attemptLabels } from '../../src/views/incidents/lifecycle.ts';
import { formatRate } from '../../src/views/learning/format.ts';
import { usePagedReport } from '../api/analytics.ts';
import { listItems } from '../api/queries.ts';
import { DataTable } from '../components/data-table.tsx';
import { Status } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { LazyDetails, LoadMore, QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Paragraph } from '../components/untrusted-text.tsx';
import { formatTarget } from '../view-models/format.ts';

const outcomeOptions = [
  { value: '', label: 'Any outcome' },
  ...Object.entries(attemptLabels).map(([value, { name }]) => ({ value, label: name })),
];

/** Lists attempted fixes, with what was observed and concluded. */
export function Episodes({ dataset }: { dataset: Dataset }): ReactNode {
  const [filters, setFilters] = useState({ cause: '', namespace: '', outcome: '' });
  const update = (changes: Partial<typeof filters>) => setFilters((current) => ({ ...current, ...changes }));
  const activeFilters = Object.entries(filters).filter(([, value]) => value !== '');
  const query = usePagedReport('list-episodes', {
    query: { dataset, limit: '20', ...Object.fromEntries(activeFilters) },
  });
  return (
    <SpaceBetween size="m">
      <SpaceBetween direction="horizontal" size="s">
        <Filter label="Exact cause ID" onChange={(cause) => update({ cause })} />
        <Filter label="Exact namespace" onChange={(namespace) => update({ namespace })} />
        <Select
          ariaLabel="Outcome"
          options={outcomeOptions}
          selectedOption={outcomeOptions.find(({ value }) => value === filters.outcome) ?? null}
          onChange={({ detail }) => update({ outcome: detail.selectedOption.value ?? '' })}
        />
      </SpaceBetween>
      <QueryContent query={query} label="Attempts" lines={8}>
        {(data) => (
          <DataTable
            title="Attempts"
            description="Newest first."
            items={listItems(data)}
            empty={activeFilters.length > 0 ? 'No matching attempts' : 'No attempts yet'}
            columns={{
              Time: ({ at, incident }) => (
                <RouterLink href={`/incidents/${encodeURIComponent(incident)}`}>
                  <Time at={at} />
                </RouterLink>
              ),
              Problem: renderProblem,
              Fix: renderFix,
              Attempt: ({ attempt }) => attempt,
              Confidence: ({ confidence }) => formatRate(confidence),
              Decision: ({ decision }) =>
                decision === 'auto_approved' ? 'auto-approved' : decision.replaceAll('_', ' '),
              Outcome: ({ outcome }) => <Status label={attemptLabels[outcome]} />,
            }}
          />
        )}
      </QueryContent>
      <LoadMore query={query} />
    </SpaceBetween>
  );
}

function Filter({ label, onChange }: { label: string; onChange(value: string): void }): ReactNode {
  const [text, setText] = useState('');
  return (
    <TextFilter
      filteringText={text}
      filteringAriaLabel={label}
      filteringPlaceholder={label}
      filteringClearAriaLabel="Clear"
      onChange={({ detail }) => setText(detail.filteringText)}
      onDelayedChange={({ detail }) => onChange(detail.filteringText.trim())}
    />
  );
}

const renderProblem = ({ causeTitle, resource }: EpisodeView): ReactNode => (
  <>
    <InlineText text={causeTitle} />
    <Box variant="small" display="block">
      {formatTarget(resource)}
    </Box>
  </>
);

function renderFix({ id, fix, comment, observation, reflection }: Episode): ReactNode {
  const anomalies = observation.anomalies.map((anomaly) => `Anomaly: ${anomaly}`);
  const notes = [observation.message, comment, ...anomalies, ...(reflection?.insights ?? [])].filter(Boolean);
  return (
    <>
      <InlineText text={fix.title} />
      <LazyDetails key={id} title="Observations">
        {() => <Paragraph text={notes.join('\n')} />}
      </LazyDetails>
    </>
  );
}
