// biome-ignore-all lint/a11y/useSemanticElements: virtualized rows need absolute positioning
// biome-ignore-all lint/a11y/noNoninteractiveTabindex: scrollable regions must be keyboard accessible
// biome-ignore-all lint/a11y/useFocusableInteractive: the link in each row receives focus

import { useVirtualizer } from '@tanstack/react-virtual';
import { type KeyboardEvent, memo, type ReactNode, useEffect, useRef } from 'react';
import { navigate } from 'wouter/use-browser-location';
import { formatAge } from '../../src/views/common/time.ts';
import { getStatusName, incidentLabels } from '../../src/views/incidents/lifecycle.ts';
import { Status } from '../components/labels.tsx';
import { useNow } from '../components/time.tsx';
import { formatTimestamp, pluralize } from '../view-models/format.ts';
import type { IncidentRow } from '../view-models/incident-rows.ts';
import { toDisplayLine } from '../view-models/text.ts';

const narrowScreen = matchMedia('(max-width: 799px)');
/** Must match the row height in console.css. */
const rowHeight = (): number => (narrowScreen.matches ? 104 : 60);
const headerHeight = (): number => (narrowScreen.matches ? 0 : 40);
/** Load the next page when this many rows remain below the viewport. */
const prefetchThreshold = 30;

/** Virtualized incident table that renders only the visible rows. */
export function IncidentTable({
  rows,
  pendingPlans,
  onLoadMore,
  selected,
  onToggle,
}: {
  selected: readonly string[];
  /** Undefined if the user cannot act on incidents. */
  onToggle: RowProps['onToggle'];
  rows: readonly IncidentRow[];
  /** The titles of the plans that wait for a user, by incident ID. */
  pendingPlans: ReadonlyMap<string, string>;
  onLoadMore: (() => void) | undefined;
}): ReactNode {
  const scroller = useRef<HTMLDivElement>(null);
  const now = useNow();
  const virtualizer = useVirtualizer({
    count: rows.length,
    getScrollElement: () => scroller.current,
    estimateSize: rowHeight,
    getItemKey: (index) => rows[index]?.id ?? index,
    scrollMargin: headerHeight(),
    overscan: 6,
    // Let React batch updates, because synchronous rendering drops frames while scrolling.
    useFlushSync: false,
  });
  const items = virtualizer.getVirtualItems();
  const last = items.at(-1)?.index ?? 0;
  useEffect(() => {
    if (onLoadMore !== undefined && last >= rows.length - prefetchThreshold) onLoadMore();
  }, [onLoadMore, last, rows.length]);
  useEffect(() => {
    const measure = () => virtualizer.measure();
    narrowScreen.addEventListener('change', measure);
    return () => narrowScreen.removeEventListener('change', measure);
  }, [virtualizer]);
  return (
    <div
      className="mg-list"
      ref={scroller}
      tabIndex={0}
      role="table"
      aria-label="Incidents"
      aria-rowcount={rows.length + 1}
      onKeyDown={handleArrowKeys}
    >
      <div role="rowgroup">
        <div className="mg-list-header" role="row" aria-rowindex={1}>
          {['Severity', 'Incident', 'Location', 'Status', 'Age'].map((heading) => (
            <span key={heading} role="columnheader">
              {heading}
            </span>
          ))}
        </div>
      </div>
      <div className="mg-body" role="rowgroup" style={{ blockSize: virtualizer.getTotalSize() }}>
        {items.map(({ index, start }) => {
          const row = rows[index];
          return row === undefined ? null : (
            <Row
              key={row.id}
              row={row}
              isSelected={selected.includes(row.id)}
              onToggle={onToggle}
              index={index}
              top={start - headerHeight()}
              now={now}
              pendingPlan={pendingPlans.get(row.id)}
            />
          );
        })}
      </div>
    </div>
  );
}

interface RowProps {
  row: IncidentRow;
  pendingPlan: string | undefined;
  isSelected: boolean;
  onToggle: ((id: string) => void) | undefined;
  index: number;
  top: number;
  now: number;
}

/** Uses plain elements for speed, because scrolling mounts dozens of rows per frame. */
const Row = memo(function Row({ row, pendingPlan, isSelected, onToggle, index, top, now }: RowProps): ReactNode {
  const href = `/incidents/${row.id}`;
  return (
    // The whole row is clickable. Keyboard and screen reader users use the link inside it.
    // biome-ignore lint/a11y/useKeyWithClickEvents: the link handles keyboard input
    <div
      className="mg-row"
      role="row"
      tabIndex={-1}
      aria-rowindex={index + 2}
      style={{ transform: `translateY(${top}px)` }}
      onClick={(event) => {
        if (event.target instanceof HTMLInputElement) return;
        if (event.button === 0 && !event.metaKey && !event.ctrlKey && getSelection()?.isCollapsed !== false) {
          event.preventDefault();
          navigate(href);
        }
      }}
    >
      <span className="mg-cell mg-cell-severity" role="cell">
        {onToggle && (
          <input
            type="checkbox"
            aria-label={`Select ${row.title} in ${row.location}`}
            checked={isSelected}
            onChange={() => onToggle(row.id)}
          />
        )}
        <span className={`mg-badge mg-badge-${row.severity ?? 'none'}`}>{row.severity ?? 'not triaged'}</span>
      </span>
      <span className="mg-cell mg-cell-summary" role="cell">
        <a className="mg-cell-title" href={href}>
          <bdi>{row.title}</bdi>
        </a>
        <small>
          <bdi>{row.subtitle}</bdi>
        </small>
      </span>
      <span className="mg-cell mg-cell-location" role="cell">
        <bdi>{row.location}</bdi>
        <small>
          {row.cluster} · {pluralize(row.alerts, 'alert')}
        </small>
      </span>
      <span className="mg-cell mg-cell-status" role="cell">
        <Status label={incidentLabels[getStatusName(row)]} />
        {pendingPlan === undefined && row.fields.assignee && (
          <small>Assigned to {toDisplayLine(row.fields.assignee, 40)}</small>
        )}
        {pendingPlan !== undefined && (
          <small>
            <bdi>{pendingPlan}</bdi>
          </small>
        )}
      </span>
      <span className="mg-cell mg-cell-age" role="cell" title={formatTimestamp(row.openedAt)}>
        {formatAge(row.openedAt, now)}
      </span>
    </div>
  );
});

/** Moves focus between row links with the arrow keys. */
function handleArrowKeys(event: KeyboardEvent<HTMLElement>): void {
  if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return;
  const links = [...event.currentTarget.querySelectorAll<HTMLAnchorElement>('a.mg-cell-title')].toSorted(
    (a, b) => Number(a.closest('[aria-rowindex]')?.ariaRowIndex) - Number(b.closest('[aria-rowindex]')?.ariaRowIndex),
  );
  const index = links.indexOf(document.activeElement as HTMLAnchorElement);
  const next = links[index === -1 ? 0 : index + (event.key === 'ArrowDown' ? 1 : -1)];
  if (next === undefined || (index === -1 && document.activeElement !== event.currentTarget)) return;
  event.preventDefault();
  next.focus();
  next.scrollIntoView({ block: 'nearest' });
}
