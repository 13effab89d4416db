import type { OptionalFeature } from '../../src/contracts/config/features.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { useIsShown } from './features.ts';
import { isOwner, useCurrentUser } from './session.ts';

/** A page in the navigation, the settings or the command palette. */
export interface PageLink {
  href: string;
  name: string;
  /** The navigation item that it belongs to. Navigation items have none. */
  parent?: PageLink;
  /** Its heading on the Settings page. */
  group?: string;
  description?: string;
  /** Opens the page when pressed after `g`. */
  key?: string;
  /** `tenant` pages show data that spans projects. */
  access?: 'owner' | 'tenant';
  /** Until one of these is in use, the page is only listed among the unused features in the settings. */
  features?: readonly OptionalFeature[];
  /** Stays visible on a narrow screen while the menu is closed. */
  isPinned?: boolean;
  /** A separate document, which the router cannot open. */
  isExternal?: boolean;
}

const incidents: PageLink = { href: '/incidents', name: 'Incidents', key: 'i', isPinned: true };
const runbooks: PageLink = { href: '/runbooks', name: 'Runbooks', key: 'r', isPinned: true };
const knowledge: PageLink = { href: '/knowledge', name: 'Knowledge', key: 'k' };
const settings: PageLink = { href: '/settings', name: 'Settings' };

const listSettings = (group: string, rows: [id: string, name: string, description: string, PageLink['access']?][]) =>
  rows.map(([id, name, description, access]): PageLink => {
    return { href: `/settings/${id}`, name, description, group, parent: settings, ...(access && { access }) };
  });

const pages: readonly PageLink[] = [
  incidents,
  { href: '/approvals', name: 'Approvals', key: 'a', isPinned: true },
  { href: '/ask', name: 'Ask', key: 'q' },
  runbooks,
  {
    href: '/services',
    name: 'Services',
    description: 'Probe services on a schedule, and say how their requests are counted.',
    key: 's',
    access: 'tenant',
    features: ['services'],
  },
  knowledge,
  { href: '/analytics', name: 'Analytics', access: 'tenant' },
  settings,
  { href: '/changes', name: 'Changes', parent: incidents },
  { href: '/silences', name: 'Silences', parent: incidents, access: 'tenant' },
  { href: '/temporary-changes', name: 'Temporary changes', parent: incidents },
  { href: '/notes', name: 'Service notes', parent: knowledge },
  { href: '/executions', name: 'Executions', parent: runbooks, key: 'e' },
  ...listSettings('Approval', [
    ['approval-rules', 'Approval rules', 'What runs without approval, the operating mode, freezes and quorums.'],
  ]),
  ...listSettings('Your systems', [
    [
      'integrations',
      'Integrations',
      'Clusters, alert sources, channels, the LLM and everything else that is connected.',
    ],
  ]),
  ...listSettings('Access', [
    ['users', 'Users', 'Roles and sign-in.', 'owner'],
    ['tokens', 'Tokens', 'Service tokens, CLI logins and sessions.'],
  ]),
  {
    href: '/settings/projects',
    name: 'Projects',
    description: 'Separate teams and tenants.',
    group: 'Access',
    parent: settings,
    features: ['projects', 'tenants'],
  },
  { href: '/settings/dead-letters', name: 'Dead letters', parent: settings, access: 'tenant' },
  { href: '/settings/llm', name: 'LLM budget and usage', parent: settings },
  ...listSettings('Advanced', [['advanced', 'All settings (JSON)', 'Policy, guardrails, timeouts and the rest.']]),
  ...[
    { href: '/docs', name: 'API', description: 'The HTTP API reference.' },
    // Only a release has a documentation site.
    { href: import.meta.env.HOMEPAGE, name: 'Documentation', description: 'Guides, concepts and reference.' },
  ]
    .filter(({ href }) => href)
    .map((page): PageLink => ({ ...page, group: 'Advanced', parent: settings, isExternal: true })),
];

/** Returns the pages that the signed-in user can open. */
export function usePages(): PageLink[] {
  const me = useCurrentUser();
  const granted = { owner: isOwner(me), tenant: !getProjectLimit(me) };
  const isShown = useIsShown();
  const permitted = pages.filter(({ access }) => access === undefined || granted[access]);
  const unused = permitted.filter(({ features }) => features && !features.some(isShown));
  return [
    ...permitted.filter((page) => !unused.includes(page)),
    ...unused.map((page) => ({ ...page, parent: settings, group: 'Not in use' })),
  ];
}

/** Returns the most specific page that a URL path belongs to. */
export const findPage = (path: string): PageLink | undefined =>
  path === '/' ? incidents : pages.findLast(({ href }) => `${path}/`.startsWith(`${href}/`));
