import { useSyncExternalStore } from 'react';

/** A feature that is on until the user turns it off in this browser. */
type Preference = 'approval-alerts' | 'shortcuts';

/** Holds the choices until the next reload if the browser blocks storage. */
const unsaved = new Map<Preference, boolean>();

function isEnabled(name: Preference): boolean {
  try {
    return unsaved.get(name) ?? localStorage.getItem(`mendgate.${name}`) !== 'false';
  } catch {
    return true;
  }
}

function save(name: Preference, value: boolean): void {
  try {
    localStorage.setItem(`mendgate.${name}`, String(value));
  } catch {
    unsaved.set(name, value);
  }
  // The browser sends this event only to other tabs.
  dispatchEvent(new StorageEvent('storage'));
}

function subscribe(listener: () => void): () => void {
  addEventListener('storage', listener);
  return () => removeEventListener('storage', listener);
}

/** Returns whether a preference is on, and a function that toggles it in every tab. */
export function usePreference(name: Preference): [isOn: boolean, toggle: () => void] {
  const isOn = useSyncExternalStore(subscribe, () => isEnabled(name));
  return [isOn, () => save(name, !isOn)];
}
