import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Header from '@cloudscape-design/components/header';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import Table from '@cloudscape-design/components/table';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useParams } from 'wouter';
import type { Issue, ProbeReport } from '../../src/contracts/probes/report.ts';
import { formatFix, formatMetrics, formatSummary } from '../../src/views/probes/report.ts';
import { explainMissingReport } from '../../src/views/probes/runs.ts';
import { api, saveAs } from '../api/client.ts';
import { useRun } from '../api/services.ts';
import { EvidenceLines } from '../components/evidence-lines.tsx';
import { LlmLabel, SeverityLabel } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message, Paragraph, TextBlock } from '../components/untrusted-text.tsx';
import { RequestButton, RunButton } from './actions.tsx';
import { getRunPath, ProbeStatusLabel, sortByStatus } from './service-table.tsx';

type ReportProps = { report: ProbeReport };

const fetchFile = ({ manifest, id }: ProbeReport, name: string) =>
  api.call('get-probe-file', { params: { manifest, run: id, file: name } });

/** The report of one run. */
export function ReportPage(): ReactNode {
  const { manifest = '', run: id = '' } = useParams();
  const query = useRun(manifest, id);
  const report = query.data?.report;
  return (
    <SpaceBetween size="l">
      <Header
        variant="h1"
        info={<RouterLink href={`/services/${encodeURIComponent(manifest)}`}>All runs</RouterLink>}
        description={
          report && (
            <>
              {formatSummary(report)}. Probed <Time at={report.at} />
            </>
          )
        }
        actions={report && <ReportActions report={report} />}
      >
        Report for {manifest}
      </Header>
      <QueryContent query={query} label="The report">
        {({ run }) => {
          if (run.status === 'pending')
            return <StatusIndicator type="loading">{run.baseReport ? 'Investigating' : 'Probing'}</StatusIndicator>;
          return report ? (
            <Report report={report} />
          ) : (
            <Alert type={run.error ? 'error' : 'info'}>{explainMissingReport(run)}</Alert>
          );
        }}
      </QueryContent>
    </SpaceBetween>
  );
}

function ReportActions({ report }: ReportProps): ReactNode {
  const { manifest, id, issues, enhanced } = report;
  const download = async (format: string) =>
    saveAs(await fetchFile(report, `report.${format}`), `${manifest}-${id}.${format}`);
  return (
    <SpaceBetween direction="horizontal" size="xs">
      {issues.length > 0 && !enhanced && <RunButton manifest={manifest} base={id} />}
      <RequestButton request={() => download('html')}>Download HTML</RequestButton>
      <RequestButton request={() => download('json')}>Download JSON</RequestButton>
    </SpaceBetween>
  );
}

function Report({ report }: ReportProps): ReactNode {
  const { manifest, enhanced, issues, services } = report;
  const pages = sortByStatus(services.flatMap(({ probes }) => probes)).flatMap(({ screenshot, target }) =>
    screenshot ? { name: screenshot, target } : [],
  );
  return (
    <SpaceBetween size="l">
      {enhanced && (
        <Alert type={enhanced.notes.length > 0 ? 'warning' : 'info'}>
          This adds an LLM's investigation to a{' '}
          <RouterLink href={getRunPath({ manifest, id: enhanced.baseReport })} variant="primary">
            basic report
          </RouterLink>
          .
          <Paragraph text={enhanced.notes.join('\n')} format="message" />
        </Alert>
      )}
      {issues.map((issue) => (
        <IssueSection key={issue.id} issue={issue} />
      ))}
      <Section title="Probes">
        <ProbeTable report={report} />
      </Section>
      {pages.length > 0 && (
        <Section title="Screenshots">
          <div className="mg-screenshots">
            {pages.map((page) => (
              <Screenshot key={page.name} report={report} {...page} />
            ))}
          </div>
        </Section>
      )}
    </SpaceBetween>
  );
}

function IssueSection({ issue }: { issue: Issue }): ReactNode {
  const facts = {
    Cause: issue.cause.title,
    Affected: issue.affected.map(({ name }) => name).join(', '),
    'Same cause': issue.grouped.join(', '),
    Metrics: issue.metrics ? formatMetrics(issue.metrics) : '',
    'Next step': issue.advice,
    Fixes: issue.fixes.map(formatFix).join('\n'),
  };
  const items = Object.entries(facts).flatMap(([label, text]) =>
    text ? { label, value: <Paragraph text={text} /> } : [],
  );
  return (
    <Section title={`Issue ${issue.rank}: ${issue.service}`} info={<SeverityLabel severity={issue.severity} />}>
      <SpaceBetween size="m">
        <KeyValuePairs columns={3} items={items} />
        {issue.hypothesis && (
          <div>
            <LlmLabel />
            <Paragraph text={issue.hypothesis} />
          </div>
        )}
        <EvidenceLines evidence={issue.evidence} />
        {issue.logExcerpt.length > 0 && (
          <TextBlock label={`Output of ${issue.service}`} text={issue.logExcerpt.join('\n')} />
        )}
      </SpaceBetween>
    </Section>
  );
}

const ProbeTable = ({ report }: ReportProps): ReactNode => (
  <Table
    variant="embedded"
    wrapLines
    ariaLabels={{ tableLabel: 'Probes' }}
    items={sortByStatus(report.services).flatMap(({ name, probes }) => probes.map((probe) => ({ ...probe, name })))}
    columnDefinitions={[
      { header: 'Service', isRowHeader: true, minWidth: 120, cell: ({ name }) => name },
      {
        header: 'Probe',
        minWidth: 240,
        cell: ({ scope, type, target }) => (
          <InlineText text={`${scope === 'external' ? 'external ' : ''}${type} ${target}`} />
        ),
      },
      { header: 'Status', minWidth: 140, cell: ({ status }) => <ProbeStatusLabel status={status} /> },
      { header: 'Time', minWidth: 110, cell: ({ latencyMs }) => `${latencyMs} ms` },
      {
        header: 'Result',
        minWidth: 240,
        cell: ({ message, hint }) => (
          <>
            <InlineText text={message} />
            <Box variant="small" display="block">
              {hint && <Message text={hint} maxLength={1000} />}
            </Box>
          </>
        ),
      },
    ]}
  />
);

/** An image element cannot send the bearer token, and the Content Security Policy allows no blob URLs. */
const toDataUrl = (png: Blob) =>
  new Promise<string>((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result));
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(new Blob([png], { type: 'image/png' }));
  });

function Screenshot({ report, name, target }: ReportProps & { name: string; target: string }): ReactNode {
  const query = useQuery({
    queryKey: ['screenshot', report.id, name],
    queryFn: () => fetchFile(report, name).then(toDataUrl),
    staleTime: Number.POSITIVE_INFINITY,
  });
  return (
    <figure>
      <QueryContent query={query} label="The screenshot">
        {(url) => <img src={url} alt={`Screenshot ${name}`} />}
      </QueryContent>
      <figcaption>
        <InlineText text={target} />
      </figcaption>
    </figure>
  );
}
