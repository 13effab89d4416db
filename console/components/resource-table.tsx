import Button from '@cloudscape-design/components/button';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useDialog } from '../forms/dialog-host.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { CollapsibleFrame, Rows, type RowsProps, TableFrame, type TableHeading } from './data-table.tsx';
import { ErrorAlert, QueryContent, type QueryState } from './section.tsx';
import { Message } from './untrusted-text.tsx';

/** Renders a dialog. It can start the test of an item by name. */
export type Dialog = (onClose: () => void, test: (name: string) => void) => ReactNode;
/** Dialogs by the label of their button. `false` hides the button. */
export type Dialogs = Record<string, Dialog | false>;

/** Tests an item by name, and returns the result of each check. */
export type Test = (name: string) => Promise<readonly { ok: boolean; message: string }[]>;

interface Props<T> extends Omit<RowsProps<T>, 'items'>, Omit<TableHeading, 'actions'> {
  query: QueryState<readonly T[]>;
  /** Identifies an item, also in the accessible names of its buttons. */
  getName(item: T): string;
  /** Shown above the table while no dialog is open, such as a new secret. */
  notice?: ReactNode;
  /** The buttons in the heading. */
  create?: Dialogs;
  /** The buttons in a row. */
  edit?(item: T): Dialogs;
  /** Collapses the table while it is empty. It then has no `notice`. */
  isOptional?: boolean;
  test?: Test | false;
  /** Shown below the rows. */
  children?: ReactNode;
}

/** Lists what a user has set up, with dialogs to change it and a connection test. It reloads after each. */
export function ResourceTable<T>(props: Props<T>): ReactNode {
  const { query, getName, create = {}, edit, test: runTest, columns } = props;
  const openDialog = useDialog();
  const [isDialogOpen, setDialogOpen] = useState(false);
  const test = useMutation({
    mutationFn: async (name: string) => (runTest ? runTest(name) : []),
    onSettled: () => void query.refetch(),
  });
  const listOffered = (dialogs: Dialogs = {}) =>
    Object.entries(dialogs).flatMap(([label, dialog]) => (dialog ? { label, show: () => show(dialog) } : []));
  function show(dialog: Dialog): void {
    // The result of a test says nothing about a changed item.
    test.reset();
    setDialogOpen(true);
    openDialog((onClose) =>
      dialog(() => {
        onClose();
        setDialogOpen(false);
        void query.refetch();
      }, test.mutate),
    );
  }
  const isTested = (item: T) => test.variables === getName(item);
  const renderActions = (item: T) => {
    const renderButton = (label: string, onClick: () => void, loading = false) => (
      <Button
        key={label}
        variant="inline-link"
        wrapText={false}
        ariaLabel={`${label} ${toDisplayLine(getName(item))}`}
        loading={loading}
        onClick={onClick}
      >
        {label}
      </Button>
    );
    return (
      <div className="mg-row-actions">
        {runTest && renderButton('Test', () => test.mutate(getName(item)), test.isPending && isTested(item))}
        {listOffered(edit?.(item)).map(({ label, show }) => renderButton(label, show))}
      </div>
    );
  };
  const result = (
    <div role="status">
      {test.data?.map(({ ok, message }) => (
        <div key={message}>
          <StatusIndicator type={ok ? 'success' : 'error'}>
            <Message text={message} />
          </StatusIndicator>
        </div>
      ))}
      {test.error && <ErrorAlert header="The test could not run" error={test.error} />}
    </div>
  );
  const hasActions = runTest || query.data?.some((item) => listOffered(edit?.(item)).length > 0);
  const Frame = props.isOptional ? CollapsibleFrame : TableFrame;
  return (
    <Frame
      {...props}
      count={query.data?.length}
      notice={!isDialogOpen && props.notice}
      actions={
        query.data &&
        listOffered(create).map(({ label, show }) => (
          <Button key={label} variant={props.variant === 'h1' ? 'primary' : 'normal'} onClick={show}>
            {label}
          </Button>
        ))
      }
    >
      <QueryContent query={query} label={props.title}>
        {(items) => (
          <Rows
            pageSize={25}
            {...props}
            items={items}
            columns={{ ...columns, ...(hasActions && { Actions: renderActions }) }}
            details={(item) => isTested(item) && result}
          />
        )}
      </QueryContent>
      {props.children}
    </Frame>
  );
}
