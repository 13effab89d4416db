import * as z from 'zod';
import type { AwsAlarm, AwsEvidence, AwsLink, AwsResourceEvidence } from '../../../../../contracts/aws/evidence.ts';
import { metricSource } from '../../../../../contracts/aws/resource-types/cloudwatch.ts';
import { awsResourceTypes, findResourceType } from '../../../../../contracts/aws/resource-types/registry.ts';
import { AwsKind, type AwsRef } from '../../../../../contracts/aws/resources.ts';
import type { Instant } from '../../../../../contracts/common/time.ts';
import { formatAwsRef } from '../../../../../views/aws/resources.ts';
import { formatResource } from '../../../../../views/common/resource.ts';
import { findAwsClients } from '../../../../diagnosis/aws/clients.ts';
import { isDescribable } from '../../../../diagnosis/aws/collect.ts';
import { toAwsResource } from '../../../../diagnosis/aws/links.ts';
import { buildMetricQuery, findDataEnd, formatHistory, formatMetricHistory } from '../../../../evidence/aws/metrics.ts';
import { describeResourceChange } from '../../../../evidence/aws/settings.ts';
import { findAwsView, formatEvent } from '../../../../evidence/aws/view.ts';
import { formatSeriesEnd } from '../../../../evidence/metrics/series-end.ts';
import { joinLines } from '../../render.ts';
import type { AgentTool } from '../../tool.ts';
import { getChangeId } from '../changes.ts';
import { condenseLogs } from '../condense.ts';
import { createMatcher, filter, withOptions } from '../inputs.ts';
import { type ToolContext, type ToolResult, toNotice } from '../reader.ts';
import type { AwsScope } from './account.ts';

/** The parameters that name a resource. */
export const ResourceInput = z.strictObject({
  kind: AwsKind.describe('Such as AWS::ECS::Service'),
  name: z.string().min(1).max(512).describe('As it is listed, such as CLUSTER/SERVICE'),
});
type ResourceInput = z.infer<typeof ResourceInput>;

const FindInput = z.strictObject({
  kind: z.enum(awsResourceTypes.flatMap(({ kind }) => (kind === metricSource.kind ? [] : kind))),
  filter,
});
const historySamples = 12;
/** The first request has this share of each part of a description, and room for at least one line. */
const overviewScale = 0.4;
const minSectionLength = 650;

/** Reads a reference from a name that may begin with that of its parent. */
export function parseRef({ kind, name }: ResourceInput): AwsRef {
  const [, namespace, own] = /^([^/]+)\/([^/]+)$/.exec(name) ?? [];
  return own && findResourceType(kind)?.dimensions?.parent ? { kind, namespace, name: own } : { kind, name };
}

/** Formats a resource as the tools accept it. */
const formatRef = (ref: AwsRef): string => `${ref.kind} ${formatAwsRef(ref).split(' ').slice(2).join(' ')}`;

/** Describes the alert's resource or, without one, its alarms. It also lists the other resources that the rules collected. */
export function describeAwsEvidence(context: ToolContext): ToolResult[] {
  const { aws, at } = context.subject.clusterState;
  const { alarms = [], resources = [], links = [] } = aws ?? {};
  const toResults = (type: ToolResult['type'], from: string, lines: string[]) =>
    lines.length === 0 ? [] : [{ type, from, text: joinLines(lines) }];
  return [
    ...(aws && resources[0]
      ? [renderResource(context, aws, resources[0], [], overviewScale)]
      : toResults(
          'cluster',
          'CloudWatch alarms',
          alarms.flatMap((alarm) => formatAlarm(alarm, at)),
        )),
    ...toResults('cluster', 'links', links.map(formatLink)),
    ...toResults('notice', 'AWS resources near the alert', resources.map(({ ref }) => ref).map(formatRef)),
  ];
}

const formatAlarm = ({ name, state, condition, metric, history }: AwsAlarm, now: Instant): string[] => [
  `${name} is in state ${state}: ${condition}`,
  ...(metric
    ? [metric.query, `History: ${formatHistory(history, historySamples)}${formatSeriesEnd(findDataEnd(history, now))}`]
    : []),
];

const formatLink = ({ role, resource, object }: AwsLink): string =>
  role === 'entry'
    ? `${formatAwsRef(resource)} leads to ${formatResource(object)}`
    : `${formatResource(object)} depends on ${formatAwsRef(resource)}`;

/** Creates the tool that lists the resources of a type. */
export const createAwsFindTool = ({ reader, location }: AwsScope): AgentTool<z.infer<typeof FindInput>> => ({
  name: 'aws_find',
  description: "Lists the AWS resources of a type in the incident's account and Region.",
  input: FindInput,
  async run({ kind, filter }) {
    const { refs, isPartial } = await reader.list(kind);
    const matching = refs.filter(({ namespace = '', name }) => createMatcher(filter)(`${namespace}/${name}`));
    const notes = isPartial ? [`Incomplete: only the first ${refs.length} were searched.`] : [];
    const text = joinLines([...notes, ...matching.map(formatRef)]);
    return { type: 'cluster', from: withOptions(`list of ${kind} in ${location.region}`, { filter }), text };
  },
});

/** Creates the tool that describes a resource. Without an account in scope, it has only what the rules collected. */
export const createAwsDescribeTool = (context: ToolContext): AgentTool<ResourceInput> => ({
  name: 'aws_describe',
  description:
    'Describes an AWS resource: its state, settings, related resources and clients, recorded changes, events, ' +
    'main metrics and recent errors.',
  input: ResourceInput,
  async run(input) {
    const { aws: scope, subject } = context;
    const { account, region } = scope?.location ?? subject.clusterState.aws?.subject ?? {};
    const ref = parseRef(input);
    const from = formatAwsRef(ref);
    const collected = findAwsView(subject.clusterState, { ...ref, account, region });
    if (collected && !scope) return renderResource(context, collected.evidence, collected);
    if (scope === undefined) return toNotice(from, 'Refused: only the resources near the alert can be read.');
    if (!collected && !isDescribable(ref)) return toNotice(from, 'It has no description. Use aws_metrics or aws_logs.');
    const evidence: AwsEvidence = collected
      ? { ...collected.evidence, subject: { ...ref, account, region }, gaps: [] }
      : structuredClone(await scope.examine(ref));
    const clients = await findAwsClients({ account: scope.reader, evidence, at: subject.clusterState.at }, [ref]);
    const gaps = evidence.gaps.map(({ source, reason }) => `Not read: ${source}: ${reason}`);
    const resource = collected ?? evidence.resources[0];
    if (resource === undefined)
      return toNotice(from, joinLines(['Nothing shows that it exists. Use aws_find.', ...gaps]));
    return renderResource(context, evidence, resource, [...clients.map((ref) => `Client: ${formatRef(ref)}`), ...gaps]);
  },
});

function renderResource(
  { sendLogs, subject }: ToolContext,
  evidence: AwsEvidence,
  resource: AwsResourceEvidence,
  notes: readonly string[] = [],
  scale = 1,
): ToolResult {
  const { ref, state, settings = {}, related, calls = [], events, metrics, logSources, countedLogs = [] } = resource;
  const { namespace, dimensions } = buildMetricQuery(ref, state, '', '') ?? {};
  const links = [
    ...related.map((other) => `Related: ${formatRef(other)}`),
    ...calls.flatMap((other) => (other.isFromLog && !sendLogs ? [] : `Calls: ${formatRef(other)}`)),
    ...new Set(
      logSources.map(({ type, group }) => (type ? 'Log: the errors of its executions' : `Log group: ${group}`)),
    ),
    ...(namespace ? [`Metrics: ${JSON.stringify({ namespace, dimensions })}`] : []),
  ];
  const changes = resource.changes.map((change) => {
    const id = getChangeId({ ...change, object: change.object ?? ref });
    return `${id} ${formatEvent({ at: change.at, message: describeResourceChange(change) })}`;
  });
  const changeGaps = (evidence.changeGaps ?? []).map((gap) => `Some may be missing: ${gap}`);
  const measured = { ref, metrics, evidence, at: subject.clusterState.at };
  const series = Object.keys(metrics).map(
    (key) => `${key}: ${formatMetricHistory(measured, key, { samples: historySamples })}`,
  );
  const section = (title: string, lines: readonly string[], maxLength: number) =>
    lines.length === 0 ? [] : [title, joinLines(lines, Math.max(minSectionLength, scale * maxLength))];
  const logSection = (title: string, lines: AwsResourceEvidence['logs']) => {
    const logs = [{ pod: '', lines: lines.map(formatEvent).reverse() }];
    return sendLogs && lines.length > 0 ? [title, condenseLogs(logs, subject.clusterState.at, scale * 2000)] : [];
  };
  const parts = [
    ...section('State:', listFields(state), 1500),
    ...section('Settings:', listFields(settings), 2500),
    ...section('Properties:', listFields(resource.properties ?? {}), 5000),
    ...section('Links:', [...links, ...notes], 1500),
    ...section('Changes:', [...changes, ...changeGaps], 1500),
    ...section('Events:', events.map(formatEvent), 1200),
    ...section('Metrics:', series, 4200),
    ...logSection('Lines that the alarm counted:', countedLogs),
    ...logSection('Recent errors in its logs:', resource.logs),
    ...logSection('Last lines of the task that failed last:', resource.lastLines ?? []),
  ];
  const resources = [toAwsResource(evidence, ref)];
  return { type: 'cluster', from: formatAwsRef(ref), text: parts.join('\n'), resources };
}

/** Formats one field per line. A long value, such as the containers of a task, is split into its own fields. */
const listFields = (fields: object, prefix = ''): string[] =>
  Object.entries(fields).flatMap(([name, value]) => {
    const line = `${prefix}${name}: ${JSON.stringify(value)}`;
    return line.length > 400 && typeof value === 'object' ? listFields(value ?? {}, `${prefix}${name}.`) : line;
  });
