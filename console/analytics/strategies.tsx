import Button from '@cloudscape-design/components/button';
import LineChart from '@cloudscape-design/components/line-chart';
import Modal from '@cloudscape-design/components/modal';
import SegmentedControl from '@cloudscape-design/components/segmented-control';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import type { StrategyView } from '../../src/contracts/api/analytics.ts';
import type { Dataset } from '../../src/contracts/learning/episode.ts';
import type { StrategyVersion } from '../../src/contracts/learning/strategy.ts';
import type { RequestQuery } from '../../src/shared/api/client.ts';
import { formatCounts, formatRate, formatSeconds } from '../../src/views/learning/format.ts';
import { formatScope } from '../../src/views/learning/strategy.ts';
import { usePagedReport, useRefreshReports } from '../api/analytics.ts';
import { api } from '../api/client.ts';
import { listItems } from '../api/queries.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { DataTable } from '../components/data-table.tsx';
import { FormDialog } from '../components/form-dialog.tsx';
import { LoadMore, QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { toDisplayLine } from '../view-models/text.ts';

type Level = NonNullable<RequestQuery<'list-strategies'>['level']>;
const levels = ['cause', 'namespace', 'resource'].map((id) => ({ id, text: `By ${id}` }));

/** Lists strategies with their records and versions. */
export function Strategies({ dataset }: { dataset: Dataset }): ReactNode {
  const [level, setLevel] = useState<Level>('cause');
  const [selected, select] = useState<StrategyView>();
  const query = usePagedReport('list-strategies', { query: { dataset, level } });
  const renderVersion = (strategy: StrategyView) => (
    <Button variant="inline-link" wrapText={false} onClick={() => select(strategy)}>
      Version {strategy.version}
    </Button>
  );
  return (
    <SpaceBetween size="m">
      <SegmentedControl
        label="Scope"
        options={levels}
        selectedId={level}
        onChange={({ detail }) => setLevel(detail.selectedId as Level)}
      />
      <QueryContent query={query} label="The record of fixes" lines={8}>
        {(data) => (
          <DataTable<StrategyView>
            title="Record of fixes"
            description="Confidence estimates how likely a fix is to end the symptom. Recent outcomes weigh more, and rejections count against it."
            empty="No fixes yet"
            hint="A fix appears here after its plan has run or was rejected."
            items={listItems(data).toSorted((a, b) => a.cause.localeCompare(b.cause) || b.confidence - a.confidence)}
            columns={{
              Cause: ({ causeTitle }) => causeTitle,
              Fix: ({ title }) => title,
              ...(level !== 'cause' && { Scope: ({ scope }: StrategyView) => formatScope(scope) }),
              Confidence: ({ confidence }) => formatRate(confidence),
              Helped: ({ counts }) => formatCounts(counts),
              'Rejected or edited': ({ counts }) => counts.rejections + counts.edits,
              'Median duration': ({ medianSeconds }) => formatSeconds(medianSeconds),
              ...(level === 'cause' && { History: renderVersion }),
            }}
          />
        )}
      </QueryContent>
      <LoadMore query={query} />
      {selected && <VersionsDialog strategy={selected} onClose={() => select(undefined)} />}
    </SpaceBetween>
  );
}

function VersionsDialog({ strategy, onClose }: { strategy: StrategyView; onClose(): void }): ReactNode {
  const canRollBack = isOwner(useCurrentUser());
  const refresh = useRefreshReports();
  const [target, setTarget] = useState<number>();
  const query = usePagedReport('list-strategy-versions', { params: { strategy: strategy.id } });
  const versions = listItems(query.data);
  const title = toDisplayLine(`${strategy.title} for ${strategy.causeTitle}`);
  const rollBack = (version: number) =>
    api.call('roll-back-strategy', { params: { strategy: strategy.id }, body: { version } }).then(refresh);
  const renderAction = (item: StrategyVersion) =>
    item === versions[0] ? (
      'Current'
    ) : (
      <Button variant="inline-link" wrapText={false} onClick={() => setTarget(item.version)}>
        Roll back
      </Button>
    );
  if (target !== undefined)
    return (
      <FormDialog
        title={`Roll back to version ${target}`}
        fields={[]}
        submit={() => rollBack(target)}
        onClose={() => setTarget(undefined)}
      >
        <p>Later outcomes will no longer affect the confidence of {title}. The attempts stay in the history.</p>
      </FormDialog>
    );
  return (
    <Modal visible size="large" header={title} closeAriaLabel="Close" onDismiss={onClose}>
      <QueryContent query={query} label="Versions">
        {() => (
          <SpaceBetween size="m">
            {versions.length > 1 && <ConfidenceChart versions={versions} />}
            <DataTable<StrategyVersion>
              title="Versions"
              description="Newest first."
              empty="No versions yet"
              items={versions}
              columns={{
                Version: ({ version }) => version,
                Time: ({ at }) => <Time at={at} />,
                Change: ({ reason }) => reason,
                Confidence: ({ confidence }) => formatRate(confidence),
                ...(canRollBack && { Action: renderAction }),
              }}
            />
          </SpaceBetween>
        )}
      </QueryContent>
      <LoadMore query={query} />
    </Modal>
  );
}

function ConfidenceChart({ versions }: { versions: readonly StrategyVersion[] }): ReactNode {
  const data = versions.map(({ version, confidence }) => ({ x: String(version), y: confidence })).reverse();
  return (
    <LineChart
      ariaLabel="Confidence by version"
      height={160}
      hideFilter
      hideLegend
      xScaleType="categorical"
      xTitle="Version"
      yTitle="Confidence"
      yDomain={[0, 1]}
      yTickFormatter={formatRate}
      series={[{ type: 'line', title: 'Confidence', data, valueFormatter: formatRate }]}
    />
  );
}
