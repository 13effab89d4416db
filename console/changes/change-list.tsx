import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Link from '@cloudscape-design/components/link';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import type { CommitRange } from '../../src/contracts/changes/commits.ts';
import type { ChangeReport, ChangeView, ShownField } from '../../src/contracts/changes/report.ts';
import type { Incident } from '../../src/contracts/incidents/incident.ts';
import { describeCommitRange, shortenRevision } from '../../src/views/changes/commits.ts';
import { formatChangeTime, gapLabel, inFindingLabel, listChangeFacts } from '../../src/views/changes/report.ts';
import { noChangesMessage } from '../../src/views/changes/sentence.ts';
import { formatResource } from '../../src/views/common/resource.ts';
import { RouterLink } from '../components/router-link.tsx';
import { Section } from '../components/section.tsx';
import { InlineText, Message, Sentence } from '../components/untrusted-text.tsx';
import { formatTimestamp, pluralize } from '../view-models/format.ts';
import { toDisplayText } from '../view-models/text.ts';
import { ReleaseVerdicts } from './release-verdict.tsx';

/** Shows what changed before an incident was diagnosed, and links to what has changed until now. */
export function ChangesSection({
  report,
  incident: { cluster, namespace = '' },
}: {
  report: ChangeReport;
  incident: Incident;
}): ReactNode {
  return (
    <Section
      title="What changed"
      description={`Until the evidence was collected at ${formatTimestamp(report.until)}.`}
      actions={
        cluster && (
          <RouterLink href={`/changes?${new URLSearchParams({ cluster, namespace })}`}>Recent changes</RouterLink>
        )
      }
    >
      <ChangeList report={report} initialCount={3} />
    </Section>
  );
}

/** Lists changes and the gaps in their history. Those after the first `initialCount` are shown on request. */
export function ChangeList({
  report: { items, omitted, gaps, commits = [] },
  initialCount,
}: {
  report: ChangeReport;
  initialCount: number;
}): ReactNode {
  const [isExpanded, setExpanded] = useState(false);
  const shown = isExpanded ? items : items.slice(0, initialCount);
  return (
    <SpaceBetween size="m">
      {gaps.map((gap) => (
        <Box key={gap} color="text-status-warning">
          {gapLabel}: <Message text={gap} maxLength={500} />
        </Box>
      ))}
      {items.length + gaps.length + commits.length === 0 && <Box color="text-body-secondary">{noChangesMessage}</Box>}
      {shown.map((change, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: changes have no ID and no state
        <ChangeItem key={index} change={change} />
      ))}
      {shown.length < items.length && (
        <Button variant="inline-link" onClick={() => setExpanded(true)}>
          {`Show ${pluralize(items.length - shown.length, 'more change')}`}
        </Button>
      )}
      {shown.length === items.length && omitted > 0 && (
        <Box color="text-body-secondary">
          {pluralize(omitted, 'more change')} can be listed with <Message text="`mendgate incidents changes`" />.
        </Box>
      )}
      {commits.map((range) => (
        <Commits key={describeCommitRange(range)} range={range} />
      ))}
    </SpaceBetween>
  );
}

const Commits = ({ range }: { range: CommitRange }): ReactNode => (
  <div className="mg-evidence mg-change">
    <Box variant="strong" display="block">
      <InlineText text={describeCommitRange(range)} maxLength={1000} />
    </Box>
    {range.commits.map(({ sha, url, subject, author }) => (
      <div key={sha}>
        <Link href={url} target="_blank">
          <code>{shortenRevision(sha)}</code>
        </Link>{' '}
        <InlineText text={subject} />{' '}
        <Box variant="span" color="text-body-secondary">
          <InlineText text={author} />
        </Box>
      </div>
    ))}
    {range.gap && (
      <Box color="text-status-warning">
        <Message text={range.gap} maxLength={500} />
      </Box>
    )}
    {range.url && (
      <Link external href={range.url}>
        Compare the revisions
      </Link>
    )}
  </div>
);

function ChangeItem({ change: { verdicts = [], ...change } }: { change: ChangeView }): ReactNode {
  const { object, message, fields, omittedFields, isInFinding } = change;
  const facts = [formatChangeTime(change), ...listChangeFacts(change), ...(isInFinding ? [inFindingLabel] : [])];
  return (
    <div className="mg-evidence mg-change">
      <div>
        <Box variant="strong" display="block">
          <InlineText text={formatResource(object)} />
        </Box>
        <Box color="text-body-secondary">
          <Sentence text={facts.join(' · ')} maxLength={600} />
        </Box>
      </div>
      <ReleaseVerdicts verdicts={verdicts} />
      {fields.length === 0 && <InlineText text={message} maxLength={500} />}
      {fields.map(renderField)}
      {omittedFields && <Box color="text-body-secondary">{pluralize(omittedFields, 'more field')}</Box>}
    </div>
  );
}

const renderField = ({ name, before, after }: ShownField, index: number): ReactNode => (
  <div key={index}>
    <code>
      <InlineText text={name} />
    </code>
    {before !== undefined && <del className="mg-diff-removed">{markLines('−', before)}</del>}
    {after !== undefined && <ins className="mg-diff-added">{markLines('+', after)}</ins>}
  </div>
);

const markLines = (sign: string, text: string): string => toDisplayText(text, 500).text.replace(/^/gm, `${sign} `);
