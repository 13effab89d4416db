import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { CounterPreview } from '../../src/contracts/probes/request-queries.ts';
import { ProbeSettings, setRequestQueries, type VerifyEntry } from '../../src/contracts/probes/settings.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { formatResource } from '../../src/views/common/resource.ts';
import { describeCounts, describeMatch, listMatchedLabels } from '../../src/views/probes/request-queries.ts';
import { api } from '../api/client.ts';
import { useSetting } from '../api/queries.ts';
import { useClusters } from '../api/tenancy.ts';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import { type Columns, Rows } from '../components/data-table.tsx';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { ErrorAlert, QueryContent, Section } from '../components/section.tsx';
import { InlineText, Message, TextBlock } from '../components/untrusted-text.tsx';
import { useSaveSetting } from '../settings/save-setting.tsx';

const title = 'Request queries';

const renderQuery = (text = '') => (
  <span className="mg-code">
    <InlineText text={text} maxLength={300} />
  </span>
);

const columns: Columns<VerifyEntry> = {
  Target: ({ target, cluster }) => `${formatResource(target)}${cluster ? ` in ${cluster}` : ''}`,
  'All requests': ({ requests }) => renderQuery(requests?.totalQuery),
  'Failed requests': ({ requests }) => renderQuery(requests?.errorQuery),
};

/** Lists the queries that teams have given for their requests, and lets users try and change them. */
export function RequestQuerySection(): ReactNode {
  const setting = useSetting('probes');
  const [edited, setEdited] = useState<Partial<VerifyEntry>>();
  const mayPreview = canApprove(useCurrentUser());
  const renderOpen = (entry: VerifyEntry) => (
    <Button wrapText={false} onClick={() => setEdited(entry)}>
      Open
    </Button>
  );
  return (
    <Section
      title={title}
      description="Mendgate verifies a fix by counting requests. If it does not recognize a workload's metrics, give it your own queries."
      actions={mayPreview && <Button onClick={() => setEdited({})}>Check a workload</Button>}
    >
      <QueryContent query={setting} label={title}>
        {({ document, version }) => {
          const settings = ProbeSettings.safeParse(document).data;
          return (
            <>
              <Rows<VerifyEntry>
                title={title}
                items={settings?.verify.filter(({ requests }) => requests) ?? []}
                empty="No workload has its own queries"
                pageSize={10}
                columns={mayPreview ? { ...columns, Actions: renderOpen } : columns}
              />
              {edited && settings && (
                <QueryDialog entry={edited} saved={{ settings, version }} onClose={() => setEdited(undefined)} />
              )}
            </>
          );
        }}
      </QueryContent>
    </Section>
  );
}

interface DialogProps {
  entry: Partial<VerifyEntry>;
  saved: { settings: ProbeSettings; version: number };
  onClose(): void;
}

function QueryDialog({ entry, saved, onClose }: DialogProps): ReactNode {
  const clusters = useClusters().data?.map(({ id }) => id) ?? [];
  const save = useSaveSetting('probes', saved.version);
  const { target, requests } = entry;
  const listFields = (edits: FormValues): Field[] => {
    const { totalQuery, errorQuery } = { ...requests, ...edits };
    const query = { multiline: true, required: Boolean(totalQuery?.trim() || errorQuery?.trim()) };
    const place: Field[] = [
      { name: 'namespace', label: 'Namespace', required: true },
      { name: 'name', label: 'Workload or Service', required: true },
    ];
    return [
      {
        name: 'cluster',
        label: 'Cluster',
        options: entry.cluster ? [entry.cluster] : clusters,
        initial: entry.cluster ?? clusters[0],
        required: true,
      },
      ...(target ? [] : place),
      {
        name: 'totalQuery',
        label: 'All requests',
        description:
          'PromQL, such as sum(rate(orders_total[{{.window}}])). Leave both empty to use what Mendgate recognizes.',
        initial: requests?.totalQuery,
        ...query,
      },
      { name: 'errorQuery', label: 'Failed requests', initial: requests?.errorQuery, ...query },
    ];
  };
  const toDraft = ({ cluster, namespace = '', name = '', totalQuery, errorQuery }: FormValues) => ({
    cluster,
    target: { kind: 'Workload', name, ...target, namespace: target?.namespace ?? namespace },
    requests: totalQuery && errorQuery ? { totalQuery, errorQuery } : null,
  });
  // A saved entry without a cluster applies to all of them, whichever one was previewed.
  const submit = (values: FormValues) =>
    save.mutateAsync(
      setRequestQueries(saved.settings, { ...toDraft(values), ...(target && { cluster: entry.cluster }) }),
    );
  return (
    <FormDialog
      title="Save queries"
      fields={listFields}
      disabled={!isOwner(useCurrentUser())}
      preview={(values) => <Preview key={JSON.stringify(values)} draft={toDraft(values)} />}
      submit={submit}
      onClose={onClose}
    >
      {target && <InlineText text={formatResource(target)} />}
    </FormDialog>
  );
}

function Preview({ draft }: { draft: RequestBody<'preview-requests'> }): ReactNode {
  const { mutate, data, error, isPending } = useMutation({
    mutationFn: () => api.call('preview-requests', { body: draft }),
  });
  const renderAll = (texts: readonly string[], type: 'warning' | 'info') =>
    texts.map((text) => (
      <Alert key={text} type={type}>
        <Message text={text} maxLength={1000} />
      </Alert>
    ));
  return (
    <SpaceBetween size="s">
      <Button loading={isPending} onClick={() => mutate()}>
        Preview
      </Button>
      {error && <ErrorAlert header="The preview failed" error={error} />}
      {renderAll(data?.problems ?? [], 'warning')}
      {renderAll(data?.notes ?? [], 'info')}
      {data?.counters.map((counter) => (
        <Counter key={`${counter.source} ${counter.name}`} counter={counter} />
      ))}
    </SpaceBetween>
  );
}

function Counter({ counter }: { counter: CounterPreview }): ReactNode {
  const lines = counter.matches.flatMap((match) => [
    describeMatch(match),
    ...listMatchedLabels(match).map((line) => `  ${line}`),
  ]);
  return (
    <SpaceBetween size="xxs">
      <Box variant="strong">
        <InlineText text={`Source ${counter.source}: ${counter.name}`} />
      </Box>
      {describeCounts(counter).map((line) => (
        <div key={line}>{line}</div>
      ))}
      <TextBlock text={lines.join('\n')} label={`The series in ${counter.source}`} />
    </SpaceBetween>
  );
}
