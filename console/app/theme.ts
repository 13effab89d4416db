import { applyMode, Mode } from '@cloudscape-design/global-styles';

/** The user's color scheme preference. */
export type Theme = 'system' | 'light' | 'dark';
const storageKey = 'mendgate.theme';
const prefersDark = matchMedia('(prefers-color-scheme: dark)');

/** Returns the saved theme, or `system`. public/first-paint.js reads the same storage key. */
export function loadTheme(): Theme {
  try {
    const stored = localStorage.getItem(storageKey);
    return stored === 'light' || stored === 'dark' ? stored : 'system';
  } catch {
    return 'system';
  }
}

/** Saves and applies a theme. */
export function selectTheme(theme: Theme): void {
  try {
    if (theme === 'system') localStorage.removeItem(storageKey);
    else localStorage.setItem(storageKey, theme);
  } catch {
    // Without storage, the theme applies until the page is reloaded.
  }
  applyTheme(theme);
}

function applyTheme(theme: Theme): void {
  const dark = theme === 'dark' || (theme === 'system' && prefersDark.matches);
  applyMode(dark ? Mode.Dark : Mode.Light);
  document.documentElement.style.colorScheme = dark ? 'dark' : 'light';
}

/** Applies the saved theme and follows changes to the system color scheme. */
export function initTheme(): void {
  applyTheme(loadTheme());
  prefersDark.addEventListener('change', () => applyTheme(loadTheme()));
}
