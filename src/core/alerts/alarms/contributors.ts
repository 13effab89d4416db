// Each contributor is an alert of its own, like a series of a Prometheus rule. SNS and Lambda actions report only
// contributors. EventBridge also reports the alarm as a whole, and delivers all events in any order.

import { alarmKind } from '../../../contracts/aws/resources.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import type { AlarmContributors } from '../../../contracts/store/items.ts';
import { truncateText } from '../../../text/text.ts';
import { hashJson } from '../../platform/store/hash.ts';
import { getCorrelationKey } from '../fingerprint.ts';
import { alertLimits, omitUndefined } from '../normalize.ts';
import { type AlarmAlert, replaceLocation, toContributorAlert } from '../sources/cloudwatch/contributors.ts';

type State = Pick<AlarmContributors, 'endedAt' | 'contributors'>;
type Contributor = State['contributors'][number];
/** The next state, and the alerts to ingest. Applying a change again gives the same alerts, so a retry loses none. */
type Outcome = { state: State; alerts: AlarmAlert[] };

/** The most resources of one alarm that have an incident of their own at a time. */
const maxLocations = 10;
const maxContributors = 1000;
/** How much earlier than an alarm the contributor that has set it off can be dated. */
const maxLeadSeconds = 60;

const isCurrent = ({ changedAt }: Pick<Contributor, 'changedAt'>, { endedAt = '' }: State) => changedAt > endedAt;
const listFiring = (state: State) => state.contributors.filter((item) => item.isFiring && isCurrent(item, state));

/**
 * Whether contributors have reported the firing of an alarm, which then needs no alert of its own. Those that fire since
 * long before belong to an earlier firing, whose end is late or was never sent.
 */
export const isReportedByContributors = (state: State, firedAt: Instant): boolean =>
  listFiring(state).some(({ changedAt }) => changedAt >= addSeconds(firedAt, -maxLeadSeconds)) ||
  state.contributors.some(({ changedAt }) => changedAt >= firedAt);

/** Applies changes of an alarm and its contributors. `receivedAt` dates those that state no time. */
export function applyChanges(initial: State, changes: readonly AlarmAlert[], receivedAt: Instant): Outcome {
  let state = initial;
  const alerts = changes.flatMap((alert) => {
    const { contributor } = alert.alarm;
    const changedAt = alert.changedAt ?? receivedAt;
    const outcome = contributor
      ? applyContributor(state, alert, { id: contributor.id, isFiring: alert.status === 'firing', changedAt })
      : applyAlarm(state, alert, changedAt);
    state = outcome.state;
    return outcome.alerts;
  });
  return { state, alerts };
}

function applyAlarm(state: State, alert: AlarmAlert, changedAt: Instant): Outcome {
  if (alert.status === 'firing') {
    const isNeeded = isCurrent({ changedAt }, state) && !isReportedByContributors(state, changedAt);
    return { state, alerts: isNeeded ? [alert] : [] };
  }
  // A contributor that was looked up may never get an event of its own.
  const isLatest = isCurrent({ changedAt }, state);
  const contributors = state.contributors.filter((item) => !isLatest || isCurrent(item, state));
  const ended = contributors.filter((item) => item.isFiring && item.changedAt <= changedAt);
  return {
    state: isLatest ? { endedAt: changedAt, contributors } : state,
    alerts: [alert, ...ended.map(({ id }) => toContributorAlert(alert, { id, attributes: {} }))],
  };
}

function applyContributor(state: State, alert: AlarmAlert, change: Contributor): Outcome {
  const known = state.contributors.find(({ id }) => id === change.id);
  const isLate = !isCurrent(change, state) || (known !== undefined && known.changedAt > change.changedAt);
  if (isLate) return { state, alerts: change.isFiring ? [] : [alert] };
  const location = hashJson(getCorrelationKey(alert.cluster ?? '', alert)).slice(0, 16);
  const locations = new Set(listFiring(state).flatMap((item) => item.location ?? []));
  const hasRoom = locations.has(location) || locations.size < maxLocations;
  const others = state.contributors.filter((item) => item !== known);
  // If there are too many, those that have resolved are forgotten first.
  const contributors = [...others, { ...change, ...(change.isFiring && hasRoom && { location }) }]
    .sort((a, b) => Number(a.isFiring) - Number(b.isFiring))
    .slice(-maxContributors);
  return { state: { ...state, contributors }, alerts: [hasRoom || !change.isFiring ? alert : locateAtAlarm(alert)] };
}

/** The contributors at all further locations share one incident, which is about the alarm. */
function locateAtAlarm(alert: AlarmAlert): AlarmAlert {
  const { name, region, account } = alert.alarm;
  const note = `The alarm fires for more than ${maxLocations} resources. The further ones share this incident.`;
  const description = truncateText(`${note}\n${alert.description ?? ''}`.trim(), alertLimits.description);
  const resource = omitUndefined<Resource>({ kind: alarmKind, name, region, account });
  return replaceLocation({ ...alert, description }, { resource });
}
