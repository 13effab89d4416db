// biome-ignore-all lint/a11y/noNoninteractiveTabindex: scrollable regions must be keyboard accessible
import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import SegmentedControl from '@cloudscape-design/components/segmented-control';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import TextFilter from '@cloudscape-design/components/text-filter';
import { keepPreviousData, useInfiniteQuery, useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { compareByTime } from '../../src/contracts/common/time.ts';
import { type EvidenceItem, EvidenceType } from '../../src/contracts/incidents/evidence.ts';
import type { EvidenceRecord } from '../../src/contracts/incidents/incident.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { formatEvidence, selectLines } from '../../src/views/incidents/evidence.ts';
import { api, saveAs, toApiError } from '../api/client.ts';
import { buildPagedQuery, listItems, queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import { useCurrentUser } from '../app/session.ts';
import { EmptyState, LoadMore, QueryContent, Section } from '../components/section.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';
import { formatTimestamp, pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';

const title = 'Logs, events and objects';
const labels = { logs: 'Logs', events: 'Events', objects: 'Objects', signals: 'Signals' } as const;
/** How many of the first items are open. */
const openItems = 3;
const linesPerStep = 500;

interface ViewerProps {
  incident: string;
  collections: readonly EvidenceRecord[];
}

/** Shows, searches and downloads what was collected for an incident. */
export function EvidenceViewer({ incident, collections }: ViewerProps): ReactNode {
  const [selected, setSelected] = useState<string>();
  const options = collections
    .toSorted((a, b) => compareByTime(b, a))
    .map(({ id, at, from }) => ({ value: id, label: `${formatTimestamp(at)}, ${toDisplayLine(from, 80)}` }));
  const collection = options.find(({ value }) => value === selected) ?? options[0];
  const { notifyError } = useNotifications();
  const download = useMutation({
    async mutationFn() {
      const query = { collection: collection?.value, limit: 1000 };
      const items = await api.listAll('list-incident-evidence', { params: { incident }, query });
      saveAs(new Blob([formatEvidence(items)]), `evidence-${incident}.txt`);
    },
    onError: (error) => notifyError('Failed to download the evidence', error),
  });
  const canExport = !getProjectLimit(useCurrentUser());
  const exportSnapshot = useMutation({
    mutationFn: () => api.call('export-incident-snapshot', { params: { incident } }),
    onSuccess: (snapshot) => saveAs(snapshot, `incident-${incident}.json.gz`),
    onError: (error) => notifyError('Failed to export the snapshot', error),
  });
  if (collection === undefined)
    return (
      <Section title={title}>
        <EmptyState title="No evidence has been collected" />
      </Section>
    );
  return (
    <Section
      title={title}
      description={`Collected at ${collection.label}. Secrets are redacted.`}
      actions={
        <SpaceBetween direction="horizontal" size="xs">
          <Button iconName="download" loading={download.isPending} onClick={() => download.mutate()}>
            Download
          </Button>
          {canExport && (
            <Button loading={exportSnapshot.isPending} onClick={() => exportSnapshot.mutate()}>
              Export snapshot
            </Button>
          )}
        </SpaceBetween>
      }
    >
      <SpaceBetween size="s">
        {options.length > 1 && (
          <Select
            ariaLabel="Collection"
            options={options}
            selectedOption={collection}
            onChange={({ detail }) => setSelected(detail.selectedOption.value)}
          />
        )}
        <Collection incident={incident} collection={collection.value} />
      </SpaceBetween>
    </Section>
  );
}

function Collection({ incident, collection }: { incident: string; collection: string }): ReactNode {
  const [type, setType] = useState<EvidenceType>();
  const [text, setText] = useState('');
  const [search, setSearch] = useState('');
  const request = { params: { incident }, query: { collection, type, q: search || undefined, limit: 20 } };
  const query = useInfiniteQuery({
    ...buildPagedQuery('list-incident-evidence', request),
    queryKey: queryKeys.evidence(request),
    placeholderData: keepPreviousData,
    staleTime: Number.POSITIVE_INFINITY,
  });
  const error = query.error && toApiError(query.error);
  if (error?.status === 404)
    return (
      <Alert header="This evidence has expired">
        <Message text={error.hint} />
      </Alert>
    );
  const counts = query.data?.pages[0]?.counts;
  const types = EvidenceType.options.filter((id) => counts?.[id]);
  const items = listItems(query.data);
  return (
    <SpaceBetween size="s">
      <div className="mg-evidence-filter">
        <div>
          <TextFilter
            filteringText={text}
            filteringPlaceholder="Search the evidence"
            filteringAriaLabel="Search the evidence"
            loading={query.isPlaceholderData}
            onChange={({ detail }) => setText(detail.filteringText.slice(0, 200))}
            onDelayedChange={({ detail }) => setSearch(detail.filteringText.slice(0, 200))}
          />
        </div>
        {types.length > 1 && (
          <SegmentedControl
            label="Type"
            selectedId={type ?? 'all'}
            options={[{ id: 'all', text: 'All' }, ...types.map((id) => ({ id, text: labels[id] }))]}
            onChange={({ detail }) => setType(EvidenceType.safeParse(detail.selectedId).data)}
          />
        )}
      </div>
      <QueryContent query={query} label="The evidence" lines={6}>
        {() =>
          items.length === 0 ? (
            <EmptyState title={search ? 'No matching lines' : 'Nothing could be read'} />
          ) : (
            <div aria-busy={query.isPlaceholderData}>
              {items.map((item, index) => (
                <Item
                  key={`${search} ${type} ${item.name}`}
                  item={item}
                  search={search}
                  startsOpen={search !== '' || index < openItems}
                />
              ))}
              <LoadMore query={query} />
            </div>
          )
        }
      </QueryContent>
    </SpaceBetween>
  );
}

function Item({ item, search, startsOpen }: { item: EvidenceItem; search: string; startsOpen: boolean }): ReactNode {
  const [isOpen, setOpen] = useState(startsOpen);
  const [showsAll, setShowsAll] = useState(false);
  const [limit, setLimit] = useState(linesPerStep);
  const all = item.text === '' ? [] : selectLines(item);
  const lines = showsAll || search === '' ? all : selectLines(item, search);
  const isPartial = lines.length < all.length;
  return (
    <details className="mg-evidence-item" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <InlineText text={item.name} />{' '}
        <small className="mg-secondary">
          {isPartial && `${lines.length} of `}
          {pluralize(all.length, 'line')}
        </small>
      </summary>
      {isOpen && all.length > 0 && (
        <>
          <section
            ref={item.type === 'logs' && search === '' ? scrollToEnd : undefined}
            className="mg-block mg-lines"
            tabIndex={0}
            aria-label={toDisplayLine(item.name)}
          >
            {lines.slice(0, limit).map(({ number, text }) => (
              <div key={number} data-line={number}>
                <bdi>{markMatch(text, search)}</bdi>
              </div>
            ))}
            {item.omitted !== undefined && `${item.omitted} more characters were left out.`}
          </section>
          {(isPartial || lines.length > limit) && (
            <Button
              variant="inline-link"
              onClick={() => (lines.length > limit ? setLimit(limit + linesPerStep) : setShowsAll(true))}
            >
              {lines.length > limit ? 'Show more lines' : 'Show the other lines'}
            </Button>
          )}
        </>
      )}
    </details>
  );
}

/** The last lines of a log are the most relevant. */
function scrollToEnd(element: HTMLElement | null): void {
  if (element) element.scrollTop = element.scrollHeight;
}

function markMatch(line: string, search: string): ReactNode {
  const start = search === '' ? -1 : line.toLowerCase().indexOf(search.toLowerCase());
  if (start === -1) return line;
  return (
    <>
      {line.slice(0, start)}
      <mark>{line.slice(start, start + search.length)}</mark>
      {line.slice(start + search.length)}
    </>
  );
}
