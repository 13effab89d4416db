import Box from '@cloudscape-design/components/box';
import FormField from '@cloudscape-design/components/form-field';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { RunbookDetails } from '../../src/contracts/api/runbooks.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { Diff } from '../components/diff.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

/** Shows the differences between two versions. */
export function VersionDiff({ name, from, to }: { name: string; from: number; to: number }): ReactNode {
  const query = useQuery({
    queryKey: [...queryKeys.runbooks, 'diff', name, from, to],
    queryFn: async ({ signal }) =>
      (await api.call('diff-runbook', { params: { runbook: name }, query: { from, to }, signal })).diff,
  });
  return (
    <QueryContent query={query} label="The comparison">
      {(diff) => (diff ? <Diff diff={diff} /> : <Box>No differences.</Box>)}
    </QueryContent>
  );
}

/** Lists the versions of a runbook and compares any two. */
export function VersionsTab({ details: { runbook, version, history } }: { details: RunbookDetails }): ReactNode {
  const [range, setRange] = useState({ from: version.parent ?? version.version, to: version.version });
  const toOption = (number: number) => ({
    value: String(number),
    label: `Version ${number}${number === runbook.active?.version ? ' (active)' : ''}`,
  });
  const renderSelect = (end: keyof typeof range, label: string) => (
    <FormField label={label}>
      <Select
        options={history.map((entry) => toOption(entry.version))}
        selectedOption={toOption(range[end])}
        onChange={({ detail }) => setRange({ ...range, [end]: Number(detail.selectedOption.value) })}
      />
    </FormField>
  );
  return (
    <SpaceBetween size="l">
      <Section title="Compare">
        <SpaceBetween size="m">
          <SpaceBetween direction="horizontal" size="m">
            {renderSelect('from', 'From')}
            {renderSelect('to', 'To')}
          </SpaceBetween>
          <VersionDiff name={runbook.name} {...range} />
        </SpaceBetween>
      </Section>
      <Section title="History">
        <ul className="mg-evidence">
          {history.map((entry) => (
            <li key={entry.version}>
              <span>
                <RouterLink href={`/runbooks/${runbook.name}?version=${entry.version}`} variant="primary">
                  {toOption(entry.version).label}
                </RouterLink>{' '}
                by <InlineText text={entry.author} /> · <Time at={entry.createdAt} />
              </span>
              {entry.comment && <InlineText text={entry.comment} maxLength={500} />}
            </li>
          ))}
        </ul>
      </Section>
    </SpaceBetween>
  );
}
