import Badge from '@cloudscape-design/components/badge';
import Button from '@cloudscape-design/components/button';
import Icon, { type IconProps } from '@cloudscape-design/components/icon';
import { type ReactNode, useState } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import {
  listMeasurementRows,
  type MeasurementCell,
  type MeasurementRow,
  maxSummaryRows,
} from '../../src/views/remediation/measurement-rows.ts';
import { getMeasuredTitle } from '../../src/views/remediation/verification.ts';
import { LazyDetails, Section } from '../components/section.tsx';
import { InlineText, Sentence } from '../components/untrusted-text.tsx';
import { toDisplayLine } from '../view-models/text.ts';

const icons: Record<MeasurementCell['is'], IconProps> = {
  good: { name: 'status-positive', variant: 'success' },
  bad: { name: 'status-negative', variant: 'error' },
  pending: { name: 'status-pending', variant: 'subtle' },
  unknown: { name: 'status-warning', variant: 'warning' },
  unmeasured: { name: 'status-stopped', variant: 'subtle' },
};

/** Shows what was measured before and after the latest fix. Earlier fixes are collapsed. */
export function MeasurementsSection({ details }: { details: IncidentDetails }): ReactNode {
  const [latest, ...earlier] = Object.entries(details.verifications ?? {})
    .map(([id, verification]) => ({
      id,
      title: toDisplayLine(getMeasuredTitle(id, details.proposals)),
      change: verification.isRollback ? 'rollback' : 'fix',
      rows: listMeasurementRows(verification),
    }))
    .filter(({ rows }) => rows.length > 0)
    .reverse();
  if (latest === undefined) return null;
  return (
    <Section title="What was measured" description={latest.title}>
      <MeasurementTable key={latest.id} {...latest} />
      {earlier.map((table) => (
        <LazyDetails key={table.id} title={`Earlier fix: ${table.title}`}>
          {() => <MeasurementTable {...table} />}
        </LazyDetails>
      ))}
    </Section>
  );
}

/** Shows what was measured before and after a `change`, such as a fix. */
export function MeasurementTable({
  title,
  change,
  rows,
}: {
  title: string;
  change: string;
  rows: MeasurementRow[];
}): ReactNode {
  const [isExpanded, setExpanded] = useState(false);
  const shown = isExpanded ? rows : rows.slice(0, maxSummaryRows);
  return (
    <>
      <table className="mg-measurements" aria-label={`Measurements: ${title}`}>
        <thead>
          <tr>
            <th scope="col">Indicator</th>
            <th scope="col">Before the {change}</th>
            <th scope="col">After the {change}</th>
          </tr>
        </thead>
        <tbody>
          {shown.map(({ id, name, mark, before, after }) => (
            <tr key={id}>
              <th scope="row">
                <InlineText text={name} maxLength={400} /> {mark && <Badge>{mark}</Badge>}
              </th>
              <Cell label="Before" cell={before} />
              <Cell label="After" cell={after} />
            </tr>
          ))}
        </tbody>
      </table>
      {shown.some(({ mark }) => mark === 'control') && (
        <p className="mg-measurements-note">
          A control is not part of the {change}. If it fails too, the cause may lie elsewhere.
        </p>
      )}
      {rows.length > maxSummaryRows && (
        <Button variant="inline-link" onClick={() => setExpanded(!isExpanded)}>
          {isExpanded ? 'Show fewer' : `Show ${rows.length - maxSummaryRows} more`}
        </Button>
      )}
    </>
  );
}

const Cell = ({ label, cell }: { label: string; cell: MeasurementCell }): ReactNode => (
  <td data-label={label}>
    <div>
      <Icon {...icons[cell.is]} />
      <span>
        <Sentence text={cell.text} maxLength={800} />
      </span>
    </div>
  </td>
);
