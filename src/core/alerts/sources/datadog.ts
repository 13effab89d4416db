import { deriveIdFromLabels } from '../fingerprint.ts';
import { alertLimits, parseSeverity } from '../normalize.ts';
import { type AlertState, defineSource, type SourceEvent, testNotification } from './draft.ts';
import { Fields, lookUp, parseTags } from './fields.ts';

/** The values of `$ALERT_TRANSITION`, and the monitor states that some templates send instead. */
const transitions: Record<string, AlertState> = {
  triggered: 'firing',
  retriggered: 'firing',
  renotify: 'firing',
  alert: 'firing',
  warn: 'firing',
  rewarn: 'firing',
  warning: 'firing',
  nodata: 'no-data',
  renodata: 'no-data',
  recovered: 'resolved',
  resolved: 'resolved',
  ok: 'resolved',
};
const alertTypes: Record<string, AlertState> = { error: 'firing', warning: 'firing', success: 'resolved' };

/** The places where templates put the variable `$ALERT_<name>`. */
const alertVariable = (name: string): string[] => [
  `alert_${name}`,
  `alert.${name}`,
  `monitor_${name}`,
  `monitor.${name}`,
];

/**
 * Parses Datadog monitor notifications. The default payload has only a title and a body, so the transition, priority,
 * scope and monitor ID are also read from those.
 *
 * @see https://docs.datadoghq.com/integrations/webhooks/
 */
export const datadog = defineSource('datadog', readNotification, { hasUniqueEvents: true });

function readNotification(payload: Fields): SourceEvent {
  const fields = new Fields(
    Object.assign({}, payload.at('metadata', 'data').value, typeof payload.value === 'object' && payload.value),
  );
  const title = parseTitle(
    fields.required(
      'title',
      'event_title',
      ...alertVariable('title'),
      'event.title',
      ...alertVariable('name'),
      'summary',
    ),
  );
  if (title.isTest) return testNotification;
  const body =
    fields.text('body', 'event_msg', 'message', 'text_only_msg', 'text', 'msg', 'event.message', 'description') ?? '';
  const monitor = parseMonitorLink(`${fields.text('link', 'url')} ${body}`);
  const monitorId = fields.text(...alertVariable('id')) ?? monitor.id;
  const scope = {
    ...parseTags(monitor.group),
    ...parseTags(title.scope),
    ...fields.tags('scope', ...alertVariable('scope')),
  };
  const query = fields.text(...alertVariable('query'), 'query');
  const metric =
    fields.text(...alertVariable('metric'), 'metric') ??
    /\b(?:avg|sum|min|max):([a-z][\w.]{0,200})\{/.exec(query ?? '')?.[1];
  const labels: Record<string, string | undefined> = {
    host: fields.text('hostname', 'host'),
    service: fields.text('service'),
    env: fields.text('env', 'environment'),
    metric,
    monitor_id: monitorId,
    query,
    ...fields.tags('tags', 'event_tags', ...alertVariable('tags')),
    ...parseFilters(query ?? '', metric?.startsWith('aws.') ?? false),
    ...scope,
  };
  const state = readState(fields, title);
  const changedAt = fields.time('date', 'date_posix', 'date_happened', 'last_updated', 'timestamp');
  return {
    id: identifyGroup(fields, monitorId, title.name, scope),
    state: state ?? 'firing',
    oneShot: state === undefined,
    title: title.name,
    // The message has Markdown delimiters, and the handle that sent it here.
    description: body.replace(/%%%|(?<!\S)@webhook-[\w-]+/g, ''),
    severity: readSeverity(fields, title, labels.severity),
    labels,
    // A host's tags name the services on it, but a system metric is about the host itself.
    resource:
      scope.host && labels.metric?.startsWith('system.')
        ? { kind: 'Host', name: labels.kube_node ?? scope.host }
        : undefined,
    startedAt: state === 'resolved' ? undefined : changedAt,
    changedAt,
    link: fields.text('link', 'url', 'event_url') ?? monitor.url,
  };
}

/**
 * Reads the tags that all data of a query has, from the filters of its metrics, its service check or its search. Only the
 * names of AWS resources can be looked up with wildcards.
 */
function parseFilters(query: string, allowsWildcards: boolean): Record<string, string> {
  const filters = query
    .slice(0, alertLimits.description)
    .matchAll(/\w\{([^{}]*)\}|\.over\(([^()]*)\)|^[\w-]+\("([^"]*)"\)/g);
  const terms = [...filters].flatMap(([, metric, check, search]) => {
    const filter = (metric ?? check ?? search ?? '').replace(/\([^()]*\)/g, '()').replace(/\bNOT\s+/gi, '!');
    return /\sOR\s/i.test(filter) ? [] : filter.split(/[\s,"']+/);
  });
  return parseTags(
    terms.filter(
      (term) =>
        /^\w[\w./-]*:[\w*][\w:./*-]*$/.test(term) && (allowsWildcards || !term.includes('*')) && !term.endsWith(':*'),
    ),
  );
}

/** Each group of a monitor fires and recovers separately. `$ID` is of no use, because it differs for every event. */
function identifyGroup(
  fields: Fields,
  monitorId: string | undefined,
  name: string,
  scope: Record<string, string>,
): string {
  const key = fields.text('aggreg_key', 'aggregation_key', ...alertVariable('cycle_key'), 'cycle_key');
  const hasScope = Object.keys(scope).length > 0;
  if (key && !(monitorId && hasScope)) return key;
  const group = hasScope ? scope : { host: fields.text('hostname', 'host') ?? '' };
  return deriveIdFromLabels({ ...group, $monitor: monitorId ?? name });
}

function readState(fields: Fields, title: Title): AlertState | undefined {
  const paths = [...alertVariable('transition'), 'transition'];
  // An event that is not a monitor's has the transition Null.
  if ((fields.text(...paths) ?? 'Null') !== 'Null') return fields.choice(transitions, ...paths);
  return (
    lookUp(transitions, title.transition ?? fields.text(...alertVariable('status'), 'status')) ??
    lookUp(alertTypes, fields.text(...alertVariable('type')))
  );
}

function readSeverity(fields: Fields, title: Title, tag: string | undefined): string | undefined {
  // $PRIORITY (normal or low) is the priority of the event, not of the monitor.
  const priority = /^P?([1-5])$/i.exec(fields.text(...alertVariable('priority'), 'priority') ?? '')?.[1];
  const transition = fields.text(...alertVariable('transition'), 'transition') ?? title.transition;
  const candidates = [
    priority && `P${priority}`,
    title.priority,
    fields.text('severity'),
    tag,
    transition?.replace(/^re-/i, ''),
    fields.text(...alertVariable('type')),
    // The default payload has no $ALERT_TYPE, which is `error` for a triggered monitor.
    /triggered/i.test(transition ?? '') ? 'error' : undefined,
  ];
  return candidates.find((candidate) => parseSeverity(candidate ?? ''));
}

interface Title {
  name: string;
  isTest?: boolean;
  priority?: string;
  transition?: string;
  scope?: string | undefined;
}

/** Splits a title such as `[P2] [Triggered on {host:web-1}] [TEST] High load`. */
function parseTitle(text: string): Title {
  const title: Title = { name: text.slice(0, alertLimits.description) };
  for (;;) {
    const [prefix = '', word = '', scope] = /^\[([\w -]+?)(?: on \{(.*?)\})?\]\s*/.exec(title.name) ?? [];
    if (word === 'TEST') title.isTest = true;
    else if (/^P[1-5]$/.test(word)) title.priority ??= word;
    else if (!title.transition && lookUp(transitions, word)) Object.assign(title, { transition: word, scope });
    else break;
    title.name = title.name.slice(prefix.length);
  }
  // $ALERT_TITLE ends with the group instead.
  title.scope ??= / on ([\w.-]+:(?!\/\/)\S+)$/.exec(title.name)?.[1];
  return title;
}

/** Reads the "Monitor Status" link that Datadog appends to the message. The user's text may link to other monitors. */
function parseMonitorLink(text: string): Partial<Record<'url' | 'id' | 'group', string | undefined>> {
  const pattern = /(?:^|\[Monitor Status\]\()((?:https:\/\/[\w.-]+)?\/monitors[/#](\d+)(\?[^\s)]*)?)/;
  const [, url, id, query] = pattern.exec(text) ?? [];
  return { url, id, group: new URLSearchParams(query).get('group') ?? undefined };
}
