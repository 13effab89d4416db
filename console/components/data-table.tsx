import Container from '@cloudscape-design/components/container';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import Header from '@cloudscape-design/components/header';
import Pagination from '@cloudscape-design/components/pagination';
import TextFilter from '@cloudscape-design/components/text-filter';
import { type ReactNode, useState } from 'react';
import { toDisplayLine } from '../view-models/text.ts';
import { EmptyState } from './section.tsx';

/** Cell renderers by heading. Strings are treated as untrusted, and the filter searches them. */
export type Columns<T> = Record<string, (item: T) => ReactNode>;

export interface RowsProps<T> {
  title: string;
  items: readonly T[];
  columns: Columns<T>;
  /** Shown instead of a table without rows, with an optional hint. */
  empty?: string;
  hint?: ReactNode;
  /** Content below a row, across all columns. */
  details?(item: T): ReactNode;
  /** Splits a longer list into pages, and offers a text filter for it. */
  pageSize?: number;
}

/** The heading of a table. `h1` makes it the heading of the page. */
export interface TableHeading {
  title: string;
  variant?: 'h1' | 'h2';
  description?: ReactNode;
  actions?: ReactNode;
}

const sanitize = (content: ReactNode): ReactNode => (typeof content === 'string' ? toDisplayLine(content) : content);

/** A table in a titled container. */
export const DataTable = <T,>(props: RowsProps<T> & TableHeading): ReactNode => (
  <TableFrame {...props}>
    <Rows {...props} />
  </TableFrame>
);

/** The heading and container of a table. */
export function TableFrame(props: TableHeading & { notice?: ReactNode; children: ReactNode }): ReactNode {
  const { title, variant = 'h2', description, actions, notice, children } = props;
  const header = (
    <Header variant={variant} description={description} actions={actions}>
      {title}
    </Header>
  );
  return (
    <div className="mg-stack">
      {variant === 'h1' && header}
      {notice}
      <Container header={variant === 'h2' && header}>{children}</Container>
    </div>
  );
}

/** A frame for a table that most teams leave empty. It is collapsed until it has a row or the user opens it. */
export function CollapsibleFrame(props: TableHeading & { count: number | undefined; children: ReactNode }): ReactNode {
  const { title, description, actions, count, children } = props;
  const [choice, setChoice] = useState<boolean>();
  const isExpanded = choice ?? count !== 0;
  return (
    <ExpandableSection
      variant="container"
      headerText={title}
      headerCounter={count === undefined ? '' : `(${count})`}
      headerActions={actions}
      expanded={isExpanded}
      onChange={({ detail }) => setChoice(detail.expanded)}
    >
      <div className="mg-secondary">{description}</div>
      {children}
    </ExpandableSection>
  );
}

/** A table whose rows become labeled lists on a phone. */
export function Rows<T>({ title, items, columns, empty, hint, details, pageSize = Infinity }: RowsProps<T>): ReactNode {
  const [{ text, page }, setView] = useState({ text: '', page: 1 });
  if (items.length === 0) return empty && <EmptyState title={empty}>{hint}</EmptyState>;
  const isMatch = (cell: ReactNode) => typeof cell === 'string' && cell.toLowerCase().includes(text.toLowerCase());
  const matches = items.filter((item) => !text || Object.values(columns).some((render) => isMatch(render(item))));
  const pages = Math.max(1, Math.ceil(matches.length / pageSize));
  const current = Math.min(page, pages);
  const shown = pages === 1 ? matches : matches.slice((current - 1) * pageSize, current * pageSize);
  const headings = Object.keys(columns);
  const renderRow = (item: T) => {
    const below = details?.(item);
    return (
      <tbody key={items.indexOf(item)}>
        <tr>
          {Object.entries(columns).map(([heading, render]) => (
            <td key={heading} data-label={heading}>
              <div>{sanitize(render(item))}</div>
            </td>
          ))}
        </tr>
        {below && (
          <tr>
            <td colSpan={headings.length}>{below}</td>
          </tr>
        )}
      </tbody>
    );
  };
  return (
    <div className="mg-stack">
      {(items.length > pageSize || text) && (
        <TextFilter
          filteringText={text}
          filteringPlaceholder="Filter"
          filteringAriaLabel={`Filter ${title}`}
          countText={`${matches.length} found`}
          onChange={({ detail }) => setView({ text: detail.filteringText, page: 1 })}
        />
      )}
      <table className="mg-table" aria-label={title}>
        <thead>
          <tr>
            {headings.map((heading) => (
              <th key={heading}>{heading}</th>
            ))}
          </tr>
        </thead>
        {shown.map(renderRow)}
      </table>
      {pages > 1 && (
        <Pagination
          currentPageIndex={current}
          pagesCount={pages}
          onChange={({ detail }) => setView({ text, page: detail.currentPageIndex })}
        />
      )}
    </div>
  );
}
