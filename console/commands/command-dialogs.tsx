import { lazy, type ReactNode, Suspense } from 'react';
import { navigate } from 'wouter/use-browser-location';
import { usePages } from '../app/pages.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { useShortcuts } from '../app/use-shortcuts.ts';
import { type Command, CommandPalette } from './command-palette.tsx';
import { ShortcutHelp } from './shortcut-help.tsx';

const CreateIncidentDialog = lazy(() =>
  import('../incidents/create-incident-dialog.tsx').then((module) => ({ default: module.CreateIncidentDialog })),
);

/** A dialog that can be opened from any page. */
export type CommandDialog = 'palette' | 'help' | 'create-incident';

interface Props {
  dialog: CommandDialog | undefined;
  onChange(dialog: CommandDialog | undefined): void;
}

/** Registers the global shortcuts and renders the dialog that is open. */
export function CommandDialogs({ dialog, onChange }: Props): ReactNode {
  const create = { name: 'Create incident', detail: 'Action', keys: 'n', run: () => onChange('create-incident') };
  const commands: Command[] = [
    ...(canApprove(useCurrentUser()) ? [create] : []),
    ...usePages().map(({ name, parent, key, href, isExternal }) => ({
      name,
      detail: parent?.name ?? 'Page',
      keys: key && `g ${key}`,
      run: () => (isExternal ? location.assign(href) : navigate(href)),
    })),
    { name: 'Keyboard shortcuts', detail: 'Help', keys: '?', run: () => onChange('help') },
  ];
  useShortcuts({
    ...Object.fromEntries(commands.flatMap(({ keys, run }) => (keys ? [[keys, run]] : []))),
    'mod+k': () => onChange('palette'),
  });
  const close = () => onChange(undefined);
  return (
    <Suspense>
      {dialog === 'palette' && <CommandPalette commands={commands} onClose={close} />}
      {dialog === 'help' && <ShortcutHelp commands={commands} onClose={close} />}
      {dialog === 'create-incident' && <CreateIncidentDialog onClose={close} />}
    </Suspense>
  );
}
