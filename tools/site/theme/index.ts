// The default theme, with the search of Pagefind.
import { NoSSR, useDark, withBase } from '@rspress/core/runtime';
import { createElement } from 'react';

export * from '@rspress/core/theme-original';

/** Shows the search button in the navigation bar, and the dialog that it opens. */
export function Search() {
  const search = createElement(
    'div',
    { className: 'search', 'data-pf-theme': useDark() ? 'dark' : 'light' },
    createElement('pagefind-config', { 'bundle-path': withBase('/pagefind/'), 'base-url': withBase('/') }),
    createElement('pagefind-modal-trigger'),
    createElement('pagefind-modal'),
  );
  // These elements create their own children, which React would not expect in a prerendered page.
  return createElement(NoSSR, null, search);
}
