import Button from '@cloudscape-design/components/button';
import Icon from '@cloudscape-design/components/icon';
import type { ReactNode } from 'react';
import { useReport } from '../api/analytics.ts';
import { useClusters } from '../api/tenancy.ts';
import { RouterLink } from '../components/router-link.tsx';
import { Section } from '../components/section.tsx';

/** Lists the first steps for an owner, checked against the server's state. Hidden once all are done. */
export function SetupChecklist({ hasAlerts, onHide }: { hasAlerts: boolean; onHide(): void }): ReactNode {
  const clusters = useClusters().data;
  const channels = useReport('list-channels', {}).data;
  const users = useReport('list-users', { query: { limit: '2' } }).data;
  if (!clusters || !channels || !users) return null;
  const steps = [
    {
      title: 'Connect a cluster',
      hint: 'Read access is enough to diagnose.',
      href: '/settings/clusters',
      isDone: clusters.length > 0,
    },
    {
      title: 'Receive an alert',
      hint: 'Point your monitoring at a webhook.',
      href: '/settings/webhooks',
      isDone: hasAlerts,
    },
    {
      title: 'Get notified',
      hint: 'Add Slack, Teams or PagerDuty.',
      href: '/settings/channels',
      isDone: channels.items.length > 0,
    },
    {
      title: 'Invite your team',
      hint: 'Choose who can approve fixes.',
      href: '/settings/users',
      isDone: users.items.length > 1,
    },
  ];
  const done = steps.filter(({ isDone }) => isDone).length;
  if (done === steps.length) return null;
  return (
    <Section
      title="Get started"
      description={`${done} of ${steps.length} steps done`}
      actions={<Button variant="icon" iconName="close" ariaLabel="Hide the checklist" onClick={onHide} />}
    >
      <ol className="mg-checklist">
        {steps.map(({ title, hint, href, isDone }) => (
          <li key={href}>
            {isDone ? (
              <Icon name="status-positive" variant="success" ariaLabel="Done" />
            ) : (
              <Icon name="status-not-started" variant="subtle" ariaLabel="To do" />
            )}
            <div>
              <RouterLink href={href}>{title}</RouterLink>
              <div className="mg-secondary">{hint}</div>
            </div>
          </li>
        ))}
      </ol>
    </Section>
  );
}
