import TopNavigation, { type TopNavigationProps } from '@cloudscape-design/components/top-navigation';
import { type ReactNode, useState } from 'react';
import { useKillSwitch } from '../api/queries.ts';
import { type CommandDialog, CommandDialogs } from '../commands/command-dialogs.tsx';
import { DemoBanner } from '../components/labels.tsx';
import { followLink } from '../components/router-link.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { useDemoMenu } from './demo-menu.ts';
import { useConnectionState, usePollIntervalMs } from './event-stream-provider.tsx';
import { ResumeDialog, StopDialog } from './kill-switch.tsx';
import { useNotifications } from './notifications.tsx';
import { usePreference } from './preferences.ts';
import { canApprove, useCurrentUser, useSignOut, useSiteConfig } from './session.ts';
import { useTabTitle } from './tab-title.ts';
import { loadTheme, selectTheme, type Theme } from './theme.ts';

const themes: readonly { id: Theme; text: string }[] = [
  { id: 'system', text: 'System default' },
  { id: 'light', text: 'Light' },
  { id: 'dark', text: 'Dark' },
];
const connectionIndicators = {
  live: { text: 'Live', icon: 'status-positive', title: 'Receiving real-time updates' },
  connecting: { text: 'Connecting', icon: 'status-in-progress', title: 'Connecting to the event stream' },
  closed: { text: 'Polling', icon: 'status-warning', title: 'Event stream unavailable, refreshing every few seconds' },
} as const;

/** Top bar with the palette, connection status, kill switch, theme selector and user menu. */
export function TopBar(): ReactNode {
  const site = useSiteConfig();
  const me = useCurrentUser();
  const connection = connectionIndicators[useConnectionState()];
  const killSwitch = useKillSwitch(usePollIntervalMs()).data;
  const [dialog, setDialog] = useState<CommandDialog>();
  const userMenu = useUserMenu(() => setDialog('help'));
  useTabTitle();
  const demoMenu = useDemoMenu();
  const [theme, setTheme] = useState(loadTheme);
  const openDialog = useDialog();
  const KillSwitchDialog = killSwitch?.stopped ? ResumeDialog : StopDialog;
  return (
    <>
      <TopNavigation
        identity={{
          href: '/',
          title: 'Mendgate',
          logo: { src: '/icon.svg', alt: '' },
          onFollow: (event) => followLink({ preventDefault: () => event.preventDefault(), detail: { href: '/' } }),
        }}
        utilities={[
          {
            type: 'button',
            iconName: 'search',
            text: 'Go to (Ctrl+K)',
            ariaLabel: 'Go to (Ctrl+K)',
            onClick: () => setDialog('palette'),
          },
          {
            type: 'button',
            iconName: connection.icon,
            text: connection.text,
            title: connection.title,
            ariaLabel: `${connection.text}: ${connection.title}`,
            disableUtilityCollapse: true,
          },
          ...(site.demo && canApprove(me) ? [demoMenu] : []),
          ...(canApprove(me) && killSwitch !== undefined
            ? [
                {
                  type: 'button' as const,
                  iconName: killSwitch.stopped ? ('play' as const) : ('status-stopped' as const),
                  text: 'Kill switch',
                  ariaLabel: killSwitch.stopped ? 'Turn off the kill switch' : 'Turn on the kill switch',
                  onClick: () => openDialog((onClose) => <KillSwitchDialog onClose={onClose} />),
                },
              ]
            : []),
          {
            type: 'menu-dropdown',
            iconName: 'settings',
            text: 'Theme',
            ariaLabel: 'Theme',
            items: themes.map(({ id, text }) => ({ id, text: id === theme ? `${text} ✓` : text })),
            onItemClick: ({ detail }) => {
              const next = themes.find(({ id }) => id === detail.id)?.id ?? 'system';
              selectTheme(next);
              setTheme(next);
            },
          },
          userMenu,
        ]}
      />
      <DemoBanner site={site} />
      <CommandDialogs dialog={dialog} onChange={setDialog} />
    </>
  );
}

function useUserMenu(showHelp: () => void): TopNavigationProps.MenuDropdownUtility {
  const me = useCurrentUser();
  const signOut = useSignOut(useSiteConfig());
  const { notifyError } = useNotifications();
  const [hasAlerts, toggleAlerts] = usePreference('approval-alerts');
  const [hasShortcuts, toggleShortcuts] = usePreference('shortcuts');
  const actions: Record<string, () => void> = {
    'Keyboard shortcuts': showHelp,
    [`Turn ${hasShortcuts ? 'off' : 'on'} single-key shortcuts`]: toggleShortcuts,
    [`Turn ${hasAlerts ? 'off' : 'on'} sound and title alerts`]: toggleAlerts,
    'Sign out': () => void signOut().catch((error) => notifyError('Failed to sign out', error)),
  };
  return {
    type: 'menu-dropdown',
    iconName: 'user-profile',
    // Approvals, assignments and the timeline name users by their ID.
    text: toDisplayLine(me.id, 40),
    description: `Role: ${me.roles.join(', ')}`,
    items: Object.keys(actions).map((text) => ({ id: text, text })),
    onItemClick: ({ detail }) => actions[detail.id]?.(),
  };
}
