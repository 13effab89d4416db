import Header from '@cloudscape-design/components/header';
import Link from '@cloudscape-design/components/link';
import type { ReactNode } from 'react';
import { usePages } from '../app/pages.ts';
import { RouterLink } from '../components/router-link.tsx';
import { Section } from '../components/section.tsx';

/** Links to the set-up pages that the user can open, by group. */
export function SettingsPage(): ReactNode {
  const pages = usePages();
  return (
    <div className="mg-stack">
      <Header variant="h1">Settings</Header>
      <div className="mg-link-groups">
        {[...new Set(pages.flatMap(({ group }) => group ?? []))].map((group) => (
          <Section key={group} title={group}>
            <ul className="mg-evidence">
              {pages
                .filter((page) => page.group === group)
                .map(({ href, name, description, isExternal }) => (
                  <li key={href}>
                    {isExternal ? <Link href={href}>{name}</Link> : <RouterLink href={href}>{name}</RouterLink>}
                    <span className="mg-secondary">{description}</span>
                  </li>
                ))}
            </ul>
          </Section>
        ))}
      </div>
    </div>
  );
}
