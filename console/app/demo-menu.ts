import type { TopNavigationProps } from '@cloudscape-design/components/top-navigation';
import { useMutation } from '@tanstack/react-query';
import type { DemoScenario } from '../../src/contracts/api/demo.ts';
import { demoDescriptions } from '../../src/views/demo/descriptions.ts';
import { api } from '../api/client.ts';
import { useNotifications } from './notifications.tsx';

/** Returns the top bar menu that starts an outage in the demo cluster. */
export function useDemoMenu(): TopNavigationProps.MenuDropdownUtility {
  const { notify, notifyError } = useNotifications();
  // `useSubmit` would drop an outage that is chosen while another is starting.
  const start = useMutation({
    mutationFn: (scenario: DemoScenario) => api.call('start-demo', { body: { scenario } }),
    onSuccess: ({ namespace }) => notify({ type: 'success', header: `Outage started in namespace ${namespace}` }),
    onError: (error) => notifyError('Failed to start the outage', error),
  });
  return {
    type: 'menu-dropdown',
    iconName: 'bug',
    text: 'Simulate outage',
    ariaLabel: 'Simulate outage',
    items: Object.entries(demoDescriptions).map(([id, text]) => ({ id, text })),
    onItemClick: ({ detail }) => start.mutate(detail.id as DemoScenario),
  };
}
