import { ChannelSpec } from '../../../src/contracts/channels/channel.ts';
import type { ChannelMessage } from '../../../src/contracts/channels/delivery.ts';
import { secondsBetween } from '../../../src/contracts/common/time.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import type { Wait } from '../../../src/core/incidents/waits.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../src/core/platform/store/read.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { defaultTenant as tenant } from '../../../src/runtime/local/bootstrap.ts';
import { listPendingApprovals } from '../../support/server/pending-approvals.ts';

const subscriptions = { pager: ['escalated'], both: ['escalated', 'rolled_back'] };
/** Five minutes, and time for a few sweeps and crashes. */
const overdueSeconds = 600;

/**
 * Checks that a human is told when one is needed. It keeps its own record of escalations and waits, and compares that
 * with what the subscribers of `escalated` receive.
 */
export async function createPager(store: Store) {
  for (const [name, events] of Object.entries(subscriptions)) {
    const spec = ChannelSpec.parse({ type: 'pagerduty', credential: 'channel-pager', minSeverity: 'critical', events });
    await store.write([createItem(schemas.channel, keys.channel(tenant, name), { tenant, name, spec })]);
  }
  const received: (ChannelMessage & { channel: string })[] = [];
  const firstSeen = new Map<string, string>();
  const overdue = new Set<string>();
  const reached = new Set<string>();
  let [escalations, lastEnding] = [0, ''];
  let current: Wait['kind'] | undefined;

  return {
    /** The statuses, outcomes and kinds of overdue wait that occurred. */
    reached,
    /** Whether a wait of this kind is overdue now. */
    isOverdue: (kind: Wait['kind']) => kind === current,
    wrapPorts: (ports: Ports): Ports => ({
      ...ports,
      channels: {
        ...ports.channels,
        async send({ name }, refs, message) {
          received.push({ ...message, channel: name });
          return { is: 'sent', refs };
        },
      },
    }),
    /** Call it after every job. */
    async observe(incident: Incident, now: string) {
      const pk = incidentPartition(tenant, incident.id);
      const remediations = await loadItems(store, schemas.remediation, pk, prefixes.remediation);
      const outcomes = remediations.map(({ value }) => value.outcome);
      for (const name of [incident.status, ...outcomes]) reached.add(name);
      // A fix that fails after its incident was escalated is a second escalation.
      const ending = incident.status === 'escalated' ? `escalated ${outcomes}` : '';
      if (ending !== '' && ending !== lastEnding) escalations += 1;
      lastEnding = ending;
      const wait = await findWait(store, incident);
      current = undefined;
      if (wait === undefined) return;
      if (!firstSeen.has(wait.id)) firstSeen.set(wait.id, now);
      if (secondsBetween(firstSeen.get(wait.id) ?? now, now) < overdueSeconds) return;
      current = wait.kind;
      overdue.add(wait.id);
      reached.add(wait.kind);
    },
    findViolations: ({ status }: Incident): string[] =>
      Object.keys(subscriptions).flatMap((name) => {
        const messages = received.filter(({ channel }) => channel === name);
        // A message that is sent again after a crash keeps its ID.
        const count = (isWanted: (message: ChannelMessage) => boolean | undefined) =>
          new Set(messages.filter((message) => !message.isFollowUp && isWanted(message)).map(({ id }) => id)).size;
        const pages = count(({ event }) => event === 'escalated');
        const reminders = count(({ event, incident }) => event === 'reminder' && incident?.needsDecision);
        const last = messages.at(-1)?.incident?.status ?? status;
        return [
          ...(pages === escalations ? [] : [`${name} got ${pages} pages for ${escalations} escalations`]),
          ...(reminders === overdue.size ? [] : [`${name} got ${reminders} pages for ${overdue.size} overdue waits`]),
          ...(last === status ? [] : [`${name} was not told that the incident is ${status}`]),
        ];
      }),
  };
}

async function findWait(
  store: Store,
  { id, status, review }: Incident,
): Promise<Pick<Wait, 'kind' | 'id'> | undefined> {
  if (status === 'waiting' && review) return { kind: 'triage_review', id };
  return (await listPendingApprovals(store, tenant))[0];
}
