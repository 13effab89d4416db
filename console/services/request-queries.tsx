import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useMutation } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { CounterPreview } from '../../src/contracts/probes/request-queries.ts';
import { ProbeSettings, setRequestQueries, type VerifyEntry } from '../../src/contracts/probes/settings.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { formatResource } from '../../src/views/common/resource.ts';
import { describeCounts, describeMatch, listMatchedLabels } from '../../src/views/probes/request-queries.ts';
import { api } from '../api/client.ts';
import { useSetting } from '../api/queries.ts';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import { type Columns, Rows } from '../components/data-table.tsx';
import { type DialogForm, EditDialog, type Field, type FormValues } from '../components/form-dialog.tsx';
import { ErrorAlert, QueryContent, Section } from '../components/section.tsx';
import { InlineText, Message, TextBlock } from '../components/untrusted-text.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { requireValidDocument, type SettingVersion, useSettingVersions } from '../settings/save-setting.tsx';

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
  const openDialog = useDialog();
  const edit = (entry: Partial<VerifyEntry>) =>
    openDialog((onClose) => <QueryDialog entry={entry} onClose={onClose} />);
  const mayPreview = canApprove(useCurrentUser());
  const renderOpen = (entry: VerifyEntry) => (
    <Button wrapText={false} onClick={() => edit(entry)}>
      Open
    </Button>
  );
  return (
    <Section
      title={title}
      description="Mendgate verifies a fix by counting requests. If it does not recognize a workload's metrics, give it your own queries."
      actions={mayPreview && <Button onClick={() => edit({})}>Check a workload</Button>}
    >
      <QueryContent query={setting} label={title}>
        {({ document }) => (
          <Rows<VerifyEntry>
            title={title}
            items={ProbeSettings.safeParse(document).data?.verify.filter(({ requests }) => requests) ?? []}
            empty="No workload has its own queries"
            pageSize={10}
            columns={mayPreview ? { ...columns, Actions: renderOpen } : columns}
          />
        )}
      </QueryContent>
    </Section>
  );
}

function QueryDialog({ entry, onClose }: { entry: Partial<VerifyEntry>; onClose(): void }): ReactNode {
  const versions = useSettingVersions('probes');
  async function load(): Promise<DialogForm | undefined> {
    const [setting, clusters] = await Promise.all([versions.load(), api.call('list-clusters')]);
    const settings = ProbeSettings.parse(requireValidDocument(setting));
    const identify = ({ cluster, target }: Partial<VerifyEntry>) => `${cluster} ${target && formatResource(target)}`;
    const current = entry.target
      ? settings.verify.find((other) => other.requests && identify(other) === identify(entry))
      : entry;
    return (
      current &&
      buildForm(
        current,
        clusters.items.map(({ id }) => id),
        { ...setting, document: settings },
      )
    );
  }
  return <EditDialog title="Save queries" load={load} disabled={!isOwner(useCurrentUser())} onClose={onClose} />;
}

function buildForm(
  entry: Partial<VerifyEntry>,
  clusters: string[],
  setting: SettingVersion & { document: ProbeSettings },
): DialogForm {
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
    setting.save(
      setRequestQueries(setting.document, { ...toDraft(values), ...(target && { cluster: entry.cluster }) }),
    );
  return {
    version: setting.version,
    fields: listFields,
    children: target && <InlineText text={formatResource(target)} />,
    preview: (values) => <Preview key={JSON.stringify(values)} draft={toDraft(values)} />,
    submit,
  };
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
