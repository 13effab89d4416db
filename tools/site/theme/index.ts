// The default theme, with the search of Pagefind.
import { NoSSR, useDark, withBase } from '@rspress/core/runtime';
import { createElement, type MouseEvent } from 'react';

export * from '@rspress/core/theme-original';

/** Closes the dialog when a result is chosen. It would stay open for a section of the current page. */
function closeOnLink({ target }: MouseEvent): void {
  if (target instanceof Element) target.closest('a')?.closest('dialog')?.close();
}

/** Shows the search button in the navigation bar, and the dialog that it opens. */
export function Search() {
  const search = createElement(
    'div',
    { style: { display: 'flex' }, onClick: closeOnLink, 'data-pf-theme': useDark() ? 'dark' : 'light' },
    createElement('pagefind-config', { 'bundle-path': withBase('/pagefind/'), 'base-url': withBase('/') }),
    createElement('pagefind-modal-trigger', { 'hide-shortcut': '' }),
    createElement('pagefind-modal'),
  );
  // These elements create their own children, which React would not expect in a prerendered page.
  return createElement(NoSSR, null, search);
}
