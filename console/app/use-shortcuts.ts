import { useEffect, useRef } from 'react';

/** Handlers by lowercase key name, or `mod+k` for Ctrl/Cmd+K. */
export type Shortcuts = Readonly<Record<string, () => void>>;

/**
 * Registers single-key shortcuts and Ctrl/Cmd+K, leaving other browser shortcuts intact. Single keys are ignored while
 * typing, and all shortcuts are ignored while a dialog is open.
 */
export function useShortcuts(shortcuts: Shortcuts): void {
  const latest = useRef(shortcuts);
  latest.current = shortcuts;
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const name = getShortcutName(event);
      const handler = name === undefined ? undefined : latest.current[name];
      if (handler === undefined || event.defaultPrevented) return;
      const { activeElement } = document;
      const isTyping = activeElement?.matches('input, textarea, select, [contenteditable]') === true;
      if ((isTyping && name !== 'mod+k') || document.querySelector('[role=dialog]') !== null) return;
      event.preventDefault();
      handler();
    };
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, []);
}

function getShortcutName({ key, ctrlKey, metaKey, altKey }: KeyboardEvent): string | undefined {
  if (altKey) return undefined;
  if (!ctrlKey && !metaKey) return key.toLowerCase();
  return key.toLowerCase() === 'k' ? 'mod+k' : undefined;
}
