import Input, { type InputProps } from '@cloudscape-design/components/input';
import Modal from '@cloudscape-design/components/modal';
import { type ReactNode, useState } from 'react';
import { navigate } from 'wouter/use-browser-location';
import { containsWords } from '../../src/views/incidents/filter.ts';
import { useIncidentList, useIncidentSearch } from '../api/incident-list.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { formatRelativeTime } from '../view-models/format.ts';
import { parseFilter, selectRows } from '../view-models/incident-rows.ts';

/** An entry in the command palette. */
export interface Command {
  /** Needed only if the name is not unique. */
  id?: string;
  name: string;
  detail: string;
  /** The shortcut, in the format of `useShortcuts`. */
  keys?: string | undefined;
  run(): void;
}

const maxIncidents = 6;
const maxQueryLength = 200;
const getId = ({ id, name }: Command): string => id ?? name;
/** The modal focuses its close button when it mounts, which would override `autoFocus`. */
const focusAfterModal = (input: { focus(): void } | null): void => queueMicrotask(() => input?.focus());
const scrollIntoView = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: 'nearest' });

/** Finds pages, actions and incidents. It is in the main bundle, so that no keystroke after Ctrl+K is lost. */
export function CommandPalette({ commands, onClose }: { commands: readonly Command[]; onClose(): void }): ReactNode {
  const [text, setText] = useState('');
  // The selection is not an index, because results can arrive while the user is choosing.
  const [selectedId, select] = useState<string>();
  const matches = [...commands.filter(({ name }) => containsWords(name, text)), ...useSearchResults(text.trim())];
  const selected = Math.max(0, matches.map(getId).indexOf(selectedId ?? ''));
  const run = (command: Command | undefined) => {
    onClose();
    command?.run();
  };
  const onKeyDown: InputProps['onKeyDown'] = (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.detail.key];
    if (step === undefined || event.detail.isComposing) return;
    event.preventDefault();
    const command = matches.at((selected + step) % matches.length);
    if (step === 0) run(command);
    else select(command && getId(command));
  };
  return (
    <Modal visible header="Go to" onDismiss={onClose}>
      <Input
        ref={focusAfterModal}
        autoComplete={false}
        ariaLabel="Page, action or incident"
        placeholder="Page, action or incident"
        value={text}
        onChange={({ detail }) => {
          setText(detail.value.slice(0, maxQueryLength));
          select(undefined);
        }}
        onKeyDown={onKeyDown}
        nativeInputAttributes={{
          role: 'combobox',
          'aria-expanded': true,
          'aria-controls': 'commands',
          'aria-activedescendant': `command-${selected}`,
        }}
      />
      <div id="commands" className="mg-commands" role="listbox" aria-label="Results">
        {matches.map((command, index) => (
          <button
            key={getId(command)}
            id={`command-${index}`}
            ref={index === selected ? scrollIntoView : undefined}
            className="mg-command"
            type="button"
            role="option"
            tabIndex={-1}
            aria-selected={index === selected}
            onClick={() => run(command)}
          >
            <bdi className="mg-cell">{command.name}</bdi>
            <small className="mg-cell mg-secondary">{command.detail}</small>
            {command.keys && <Keys keys={command.keys} />}
          </button>
        ))}
      </div>
    </Modal>
  );
}

/** Returns matching incidents, active ones first, followed by links to the full searches. */
function useSearchResults(q: string): Command[] {
  const { rows } = useIncidentList(usePollIntervalMs()).loaded;
  useIncidentSearch(q === '' ? {} : { q });
  if (q === '') return [];
  const query = new URLSearchParams({ q });
  const incidents = selectRows(rows.values(), parseFilter(query), 'priority').slice(0, maxIncidents);
  return [
    ...incidents.map(({ id, title, location, openedAt }) => ({
      id,
      name: title,
      detail: `${location} · ${formatRelativeTime(openedAt, Date.now())}`,
      run: () => navigate(`/incidents/${id}`),
    })),
    { name: 'Search all incidents', detail: q, run: () => navigate(`/incidents?${query}`) },
    { name: 'Search knowledge', detail: q, run: () => navigate(`/knowledge/search?${query}`) },
  ];
}

/** Shows a space-separated sequence of keys. */
export const Keys = ({ keys }: { keys: string }): ReactNode => (
  <span className="mg-keys">
    {keys.split(' ').map((key) => (
      <kbd key={key}>{key}</kbd>
    ))}
  </span>
);
