import { stringify } from 'yaml';
import type { AwsEvent, AwsEvidence } from '../../../contracts/aws/evidence.ts';
import {
  type ClusterStateRecord,
  formatQuery,
  type LogResult,
  type RecordedQuery,
} from '../../../contracts/diagnosis/cluster-state.ts';
import { EvidenceType } from '../../../contracts/incidents/evidence.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { KubeEvent, type KubeObject } from '../../../contracts/kubernetes/core.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { describeResourceChange } from '../../evidence/aws/settings.ts';

/** An evidence item whose text is rendered on demand, because a record can have thousands of objects. */
export interface LazyItem {
  type: EvidenceType;
  name: string;
  /** What the item is about. */
  subject?: { namespace?: string | undefined; name?: string };
  render(): string;
}

/** Lists the content of a record by type. Within a type, the incident's workload comes first, and then its namespace. */
export function listEvidenceItems(
  { reads, aws, probes }: ClusterStateRecord,
  { namespace, workload }: Pick<Incident, 'namespace' | 'workload'>,
): LazyItem[] {
  const objects = reads.flatMap(({ result }) =>
    result.is === 'objects' ? result.objects : result.is === 'object' ? [result.object] : [],
  );
  // Lists of one namespace and of the cluster overlap.
  const unique = [...new Map(objects.map((object) => [nameObject(object), object])).values()];
  const items = [
    ...reads.flatMap(toReadItems),
    ...toEventItems(unique.filter(({ kind }) => kind === 'Event')),
    ...unique
      .filter(({ kind }) => kind !== 'Event')
      .map((object) => ({ ...toYamlItem('objects', nameObject(object), object), subject: object.metadata })),
    ...(aws ? toAwsItems(aws) : []),
    ...(probes?.services ?? []).map((service) => toYamlItem('signals', `probes of ${service.name}`, service)),
  ];
  const getDistance = ({ subject }: LazyItem) => {
    if (subject?.namespace !== namespace) return 2;
    return workload !== undefined && `${subject?.name}-`.startsWith(`${workload}-`) ? 0 : 1;
  };
  const getRank = (item: LazyItem) => EvidenceType.options.indexOf(item.type) * 3 + getDistance(item);
  return items.sort((a, b) => getRank(a) - getRank(b));
}

const nameObject = ({ kind, metadata }: KubeObject): string => formatResource({ ...metadata, kind });

const toYamlItem = (type: EvidenceType, name: string, value: unknown): LazyItem => ({
  type,
  name,
  render: () => stringify(value, { lineWidth: 0, aliasDuplicateObjects: false }),
});

function toReadItems({ query, result }: RecordedQuery): LazyItem[] {
  const name = formatQuery(query);
  if (query.verb === 'logs' && result.is === 'text')
    return [
      { type: 'logs', name, subject: { namespace: query.namespace, name: query.pod }, render: () => formatLog(result) },
    ];
  if (!('items' in result) || result.items.length === 0) return [];
  const render = () => result.items.map((item) => JSON.stringify(item)).join('\n');
  return [{ type: 'signals', name, subject: { namespace: query.namespace }, render }];
}

/** Puts the samples of a folded log before its end, so that every quoted line can be found. */
function formatLog({ text, earlier }: LogResult): string {
  const samples = earlier?.samples ?? [];
  const lines = samples.map(
    ({ text, count }) => `${count > 1 ? `[${count - 1} similar records omitted]\n` : ''}${text}\n`,
  );
  return lines.join('') + text;
}

/** Makes one item of each namespace's events, newest first. */
function toEventItems(events: readonly KubeObject[]): LazyItem[] {
  return [...Map.groupBy(events, ({ metadata }) => metadata.namespace)].map(([namespace, group]) => ({
    type: 'events',
    name: `events in ${namespace ?? 'the cluster'}`,
    subject: { namespace },
    render: () => group.map(formatEvent).sort().reverse().join('\n'),
  }));
}

function formatEvent(object: KubeObject): string {
  const event = KubeEvent.safeParse(object).data;
  if (event === undefined) return JSON.stringify(object);
  const { lastTimestamp, eventTime, type, reason, involvedObject: about, message = '', count = 1 } = event;
  const subject = about && `${about.kind}/${about.name}:`;
  return [lastTimestamp ?? eventTime, type, reason, subject, message.replaceAll('\n', ' '), count > 1 && `(x${count})`]
    .filter(Boolean)
    .join(' ');
}

function toAwsItems({ resources, alarms }: AwsEvidence): LazyItem[] {
  const toLines = (type: EvidenceType, name: string, lines: readonly AwsEvent[]): LazyItem[] =>
    lines.length === 0
      ? []
      : [{ type, name, render: () => lines.map((line) => `${line.at} ${line.message}`).join('\n') }];
  return [
    ...resources.flatMap(({ ref, state, logs, events, changes, metrics }) => {
      const name = formatResource(ref);
      return [
        ...toLines('logs', `logs of ${name}`, logs.toReversed()),
        ...toLines('events', `events of ${name}`, events),
        ...toLines(
          'events',
          `changes of ${name}`,
          changes.map((change) => ({ ...change, message: describeResourceChange(change) })),
        ),
        toYamlItem('objects', name, state),
        toYamlItem('signals', `metrics of ${name}`, metrics),
      ];
    }),
    ...alarms.map((alarm) => toYamlItem('signals', `alarm ${alarm.name}`, alarm)),
  ];
}
