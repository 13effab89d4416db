// The alert about a release that is worse. From there on, it is an incident like any other.

import type { Alert } from '../../contracts/alerts/alert.ts';
import { isAwsResource } from '../../contracts/common/resource.ts';
import { releaseAlertName, type StoredRelease } from '../../contracts/releases/release.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { formatResource } from '../../views/common/resource.ts';
import { describeVerdict } from '../../views/releases/verdict.ts';
import { computeFingerprint } from '../alerts/fingerprint.ts';
import { queueAlerts } from '../alerts/incoming.ts';
import type { Ports } from '../platform/ports/ports.ts';

const origin = { webhook: 'detection', source: 'detection' } as const;

/** Returns the status of a release's alert if it has yet to be sent. */
export function getUnsentStatus({ verdict, resolvedAt, sentAlert }: StoredRelease): Alert['status'] | undefined {
  const status = resolvedAt === undefined ? 'firing' : 'resolved';
  return verdict === 'worse' && status !== sentAlert ? status : undefined;
}

/** Returns the fingerprint under which the alert about a release is stored with its incident. */
export const getAlertFingerprint = (release: StoredRelease): string =>
  computeFingerprint(release.tenant, origin.webhook, buildAlert(release, 'firing'));

/** Queues the alert about a release. */
export async function sendAlert(
  { alerts, clock, ids }: Pick<Ports, 'alerts' | 'clock' | 'ids'>,
  release: StoredRelease,
  status: Alert['status'],
): Promise<void> {
  const { tenant, cluster, resource } = release;
  const id = ids.next();
  const delivery = { ...origin, id, tenant, receivedAt: clock.now(), ...(!isAwsResource(resource) && { cluster }) };
  await queueAlerts(alerts, delivery, id, [buildAlert(release, status)]);
}

function buildAlert(release: StoredRelease, status: Alert['status']): Alert {
  const { cluster, id, resource, at } = release;
  const place = isAwsResource(resource) ? {} : { namespace: resource.namespace ?? '', workload: resource.name };
  return {
    source: origin.source,
    senderId: `${cluster}/release/${id}/${at}`,
    status,
    title: `${formatResource(resource)} is worse since its release`,
    description: shortenAround(describeVerdict(release), 500),
    severity: affectsUsers(release) ? 'high' : 'medium',
    resource,
    ...place,
    startedAt: at,
    labels: { alertname: releaseAlertName, ...place },
  };
}

/** While a rollout is stuck, the earlier pods can go on serving. */
const affectsUsers = ({ reason, verification }: StoredRelease): boolean =>
  reason !== 'rollout' ||
  (verification?.indicators ?? []).some(
    ({ relation, kind, measurements }) =>
      relation === 'affected' && kind === 'availability' && measurements.at(-1)?.value === 1,
  );
