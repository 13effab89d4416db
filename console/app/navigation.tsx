import Badge from '@cloudscape-design/components/badge';
import Button from '@cloudscape-design/components/button';
import Icon from '@cloudscape-design/components/icon';
import { type ReactNode, useState } from 'react';
import { Link, useLocation } from 'wouter';
import { useApprovalRequests } from '../api/queries.ts';
import { followLink, RouterLink } from '../components/router-link.tsx';
import { usePollIntervalMs } from './event-stream-provider.tsx';
import { findPage, usePages } from './pages.ts';

/** Main navigation: a sidebar on wide screens, and a row that expands to a menu on narrow ones. */
export function Navigation(): ReactNode {
  const page = findPage(useLocation()[0]);
  const current = page?.parent ?? page;
  const items = usePages().filter(({ parent }) => parent === undefined);
  const [isOpen, setOpen] = useState(false);
  const pendingCount = useApprovalRequests(usePollIntervalMs()).data?.length ?? 0;
  return (
    <nav className="mg-nav" aria-label="Main navigation" data-open={isOpen}>
      <ul>
        {items.map((item) => (
          <li key={item.href} data-pinned={item.isPinned}>
            <Link href={item.href} aria-current={item === current ? 'page' : undefined} onClick={() => setOpen(false)}>
              {item.name}
              {item.href === '/approvals' && pendingCount > 0 && (
                <Badge color="red">{pendingCount > 99 ? '99+' : pendingCount}</Badge>
              )}
            </Link>
          </li>
        ))}
      </ul>
      <button type="button" aria-label="All pages" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Icon name={isOpen ? 'close' : 'menu'} />
      </button>
    </nav>
  );
}

/** Opens a page that is not in the navigation, if the user has access to it. */
export function PageButton({ href }: { href: string }): ReactNode {
  const page = usePages().find((item) => item.href === href);
  return (
    page && (
      <Button href={href} onFollow={followLink}>
        {page.name}
      </Button>
    )
  );
}

/** Links a page that is not in the navigation to the item that it belongs to. */
export function ParentLink(): ReactNode {
  const parent = findPage(useLocation()[0])?.parent;
  return (
    parent && (
      <div className="mg-parent-link">
        <RouterLink href={parent.href} ariaLabel={`Back to ${parent.name}`}>
          <Icon name="angle-left" /> {parent.name}
        </RouterLink>
      </div>
    )
  );
}
