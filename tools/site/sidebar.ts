import { readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { SidebarGroup, SidebarItem } from '@rspress/core';

const headingOrLink = /^(?<level>###?) (?<heading>.+)$|\]\((?<page>[\w./-]+\.md)\)/gm;

/**
 * Derives the sidebar from the index of the documentation. Its headings become groups. Each page that it links to is
 * listed once, under the page's own title.
 *
 * @param index - The absolute path of the index.
 * @param root - The folder that the site's paths start from.
 */
export function buildSidebar(index: string, root: string): SidebarGroup['items'] {
  const toItem = (path: string): SidebarItem => ({
    text: /^# (.+)$/m.exec(readFileSync(path, 'utf8'))?.[1] ?? relative(root, path),
    link: `/${relative(root, path).replace(/\.md$/, '')}`,
  });
  const sidebar: SidebarGroup['items'] = [
    { text: 'Overview', link: '/' },
    { ...toItem(index), text: 'All pages' },
  ];
  const listed = new Set<string>();
  let section = sidebar;
  let items = sidebar;
  for (const { groups = {} } of readFileSync(index, 'utf8').matchAll(headingOrLink)) {
    const { level, heading, page } = groups;
    if (heading !== undefined) {
      const isSection = level === '##';
      items = [];
      (isSection ? sidebar : section).push({ text: heading, items, collapsible: true, collapsed: !isSection });
      if (isSection) section = items;
    } else if (page !== undefined && !listed.has(page)) {
      listed.add(page);
      items.push(toItem(join(dirname(index), page)));
    }
  }
  return sidebar;
}
