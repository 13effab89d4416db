import { isContainer } from '../../../contracts/common/json.ts';
import { explainGuess } from '../../../shared/alerts/mappings.ts';
import { foldName } from '../labels.ts';
import { alertLimits } from '../normalize.ts';
import { type AlertDraft, type AlertState, defineSource } from './draft.ts';
import { Fields, lookUp, parseTags } from './fields.ts';
import { guessAlerts, guessLabels } from './guess/guess-alerts.ts';

const states: Record<string, AlertState> = {
  firing: 'firing',
  triggered: 'firing',
  open: 'firing',
  active: 'firing',
  alerting: 'firing',
  problem: 'firing',
  critical: 'firing',
  warning: 'firing',
  down: 'firing',
  acknowledged: 'acknowledged',
  nodata: 'no-data',
  resolved: 'resolved',
  recovered: 'resolved',
  closed: 'resolved',
  ok: 'resolved',
  up: 'resolved',
};
const paths = {
  id: ['id', 'alert_id', 'fingerprint', 'dedup_key'],
  status: ['status', 'state'],
  title: ['title', 'alert_name', 'name', 'summary', 'message', 'labels.alertname'],
  description: ['description', 'message', 'annotations.description'],
  startedAt: ['startedAt', 'startsAt'],
  changedAt: ['changedAt', 'timestamp'],
  link: ['link', 'url'],
  labels: ['tags', 'labels'],
};
const knownFields = new Set(Object.values(paths).flat().map(foldName));

const listAlerts = (payload: Fields): Fields[] | undefined => {
  const body = Array.isArray(payload.value) ? new Fields({ alerts: payload.value }) : payload;
  return Array.isArray(body.at('alerts').value) ? body.list('alerts') : undefined;
};

/** Parses the result of a mapping: one alert, a list of alerts or `{ alerts }`. Nothing is guessed. */
export const mappedGeneric = defineSource('generic', (payload) => (listAlerts(payload) ?? [payload]).map(readAlert));

/** Parses one alert, a list of alerts or `{ alerts }`. The fields of an alert in any other format are guessed. */
export const generic = defineSource('generic', (payload) => {
  const listed = listAlerts(payload);
  // Beside other fields, an empty list may be only a detail of an alert.
  const isDetail = listed?.length === 0 && payload.text(...paths.title) !== undefined;
  const alerts = listed === undefined || isDetail ? [payload] : listed;
  const exact = alerts.filter(isGenericAlert).map(readAlert);
  const others = alerts.filter((alert) => !isGenericAlert(alert)).map(({ value }) => value);
  if (others.length === 0) return exact;
  const guessed = guessAlerts(exact.length === 0 ? payload.value : others);
  const { guess } = guessed.find((event) => 'title' in event) ?? {};
  return [...exact, ...guessed, { item: 'status', reason: explainGuess(guess ?? {}) }];
});

/**
 * Whether an alert was written in this format. Any JSON can have a `name` or a `message`, so those count as a title only
 * in a flat object that also has a status and something to identify it by.
 */
function isGenericAlert(alert: Fields): boolean {
  const status = alert.text(...paths.status);
  if (status === undefined ? alert.has(...paths.status) : lookUp(states, status) === undefined) return false;
  if (alert.text('title', 'alert_name', 'labels.alertname') !== undefined) return true;
  const isIdentified = alert.text(...paths.title) !== undefined && alert.text('name', ...paths.id) !== undefined;
  return status !== undefined && isIdentified && listNestedFields(alert).length === 0;
}

const listNestedFields = ({ value }: Fields): [string, unknown][] =>
  Object.entries(isContainer(value) ? value : {}).filter(
    ([name, child]) => !knownFields.has(foldName(name)) && [child].flat().some(isContainer),
  );

/** Unknown fields become labels. Nested ones do not locate the alert, because their meaning is not known. */
function readAlert(alert: Fields): AlertDraft {
  const title = alert.required(...paths.title);
  const hasStatus = alert.text(...paths.status) !== undefined;
  const otherFields = Object.entries(parseTags(alert.value)).filter(
    ([name]) => !knownFields.has(foldName(name.replace(/\.values$/, ''))),
  );
  const labels = { ...alert.tags(...paths.labels), ...Object.fromEntries(otherFields) };
  const nested = listNestedFields(alert);
  const hasRoom = nested.length > 0 && Object.keys(labels).length <= alertLimits.labels / 2;
  return {
    id: alert.text(...paths.id),
    state: hasStatus ? alert.choice(states, ...paths.status) : 'firing',
    oneShot: !hasStatus,
    title,
    description: alert.text(...paths.description),
    labels: { ...(hasRoom && guessLabels(Object.fromEntries(nested))), ...labels },
    locatedBy: labels,
    startedAt: alert.time(...paths.startedAt),
    changedAt: alert.time(...paths.changedAt),
    link: alert.text(...paths.link),
    annotations: alert.tags('annotations'),
  };
}
