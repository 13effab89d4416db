import Link, { type LinkProps } from '@cloudscape-design/components/link';
import type { ReactNode } from 'react';
import { navigate } from 'wouter/use-browser-location';

interface FollowEvent {
  preventDefault(): void;
  detail: { href?: string | undefined; external?: boolean | undefined };
}
/** Handles Cloudscape `onFollow` events with client-side navigation for internal links. */
export function followLink(event: FollowEvent): void {
  const { href, external } = event.detail;
  if (href === undefined || external === true || !href.startsWith('/')) return;
  event.preventDefault();
  navigate(href);
}

/** A Cloudscape link that navigates without reloading the page. */
export const RouterLink = ({
  href,
  children,
  ...rest
}: LinkProps & { href: string; children: ReactNode }): ReactNode => (
  <Link {...rest} href={href} onFollow={followLink}>
    {children}
  </Link>
);
