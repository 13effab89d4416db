import { toMendgateError } from '../../../contracts/common/errors.ts';
import { truncateText } from '../../../contracts/common/text.ts';
import type { DiagnosisSettings } from '../../../contracts/config/settings.ts';
import { type EvidenceQuery, formatQuery, type QueryResult } from '../../../contracts/diagnosis/cluster-state.ts';
import type { SearchResult } from '../../../contracts/knowledge/search.ts';
import { type KubeObject, kinds } from '../../../contracts/kubernetes/core.ts';
import type { Observation, ToolCall } from '../../../contracts/llm/investigation.ts';
import { redactText } from '../../common/redaction.ts';
import { type QueryContext, runSingleQuery } from '../../diagnosis/collect/run-queries.ts';
import { mayQuoteLogs } from '../../knowledge/log-documents.ts';
import { createClusterState } from '../../model/cluster-state/cluster-state.ts';
import { getWorkloadView } from '../../model/workloads/workload-view.ts';
import type { AwsReader } from '../../ports.ts';
import { logsWithheld, omitTerminationMessages } from '../without-logs.ts';
import { runAwsTool } from './aws.ts';
import {
  joinLastLines,
  joinLines,
  maxObservationLength,
  renderEvents,
  renderMatches,
  renderMetric,
  renderObject,
  renderObjects,
  renderRevisions,
} from './render.ts';
import type { InvestigationSubject } from './validate.ts';

/** An observation that has no ID yet. */
export type ToolResult = Omit<Observation, 'id'>;

/** Everything that the agent can read. It includes no way to write. */
export interface ToolContext {
  subject: InvestigationSubject;
  /** An investigation has either a cluster or an AWS account. */
  cluster?: QueryContext['cluster'];
  aws?: AwsReader;
  settings: DiagnosisSettings;
  /** The value of the setting `llm.sendLogs`. */
  sendLogs: boolean;
  /** Omitted if there is no knowledge base. */
  search?: ((text: string) => Promise<SearchResult>) | undefined;
  /** Summarizes long text with the cheap tier and selects its important lines. Returns undefined on failure. */
  summarize(from: string, text: string): Promise<{ summary: string; lines: string[] } | undefined>;
}

type ClusterCall = Exclude<ToolCall, { tool: 'knowledge' | 'aws' }>;

const logLines = 500;
const maxPassages = 4;
/** Logs and signals above this many characters go to the cheap tier. */
const maxVerbatimLength = 3000;
const maxSummaryInputLength = 48_000;

/** Runs a tool call within the investigation's scope. A refused or failed read is returned as a notice. */
export async function runTool(context: ToolContext, call: ToolCall): Promise<ToolResult> {
  if (call.tool === 'knowledge') return searchDocuments(context, call.query);
  const readsLogs = call.tool === 'logs' || (call.tool === 'aws' && call.read === 'logs');
  if (readsLogs && !context.sendLogs) return { type: 'notice', from: 'logs', text: logsWithheld };
  if (call.tool === 'aws') return runAwsTool(context.aws, context.subject.clusterState, call);
  const allowed = context.subject.scope.namespace;
  const query = toQuery(call, call.namespace ?? allowed);
  if (query === undefined)
    return { type: 'notice', from: 'incomplete call', text: 'Set `namespace`: this investigation has no default.' };
  const filter = call.filter ?? '';
  const from = `${formatQuery(query)}${filter === '' ? '' : ` (filter: ${JSON.stringify(filter)})`}`;
  const notice = (text: string): ToolResult => ({ type: 'notice', from, text });
  const evidence = (text: string): ToolResult => ({ type: 'cluster', from, text });
  const matches = (text: string) => text.toLowerCase().includes(filter.toLowerCase());
  const select = (lines: string[]) => lines.filter(matches);
  if (allowed !== undefined && query.namespace !== undefined && query.namespace !== allowed)
    return notice(`Refused: this investigation can read only namespace ${allowed}.`);

  const found = await read(context, query);
  const result = context.sendLogs ? found : omitTerminationMessages(found);
  switch (result.is) {
    case 'unknown':
      return notice(`Could not be read: ${result.reason}`);
    case 'absent':
      // The absence of an object is evidence. Its source differs from that of an object that exists.
      return query.verb === 'get'
        ? { type: 'cluster', from: `lookup of ${from}`, text: 'The object does not exist.' }
        : notice('Not available.');
    case 'object':
      return evidence(
        filter === '' ? describeObject(result.object, context.subject) : renderMatches(result.object, matches),
      );
    case 'objects':
      return evidence(
        call.tool === 'events'
          ? joinLines(select(renderEvents(result.objects)))
          : renderObjects(result.objects.filter((object) => matches(JSON.stringify(object)))),
      );
    case 'text':
      return condense(context, from, select(result.text.trimEnd().split('\n')));
    case 'metrics':
      // Collection does not redact metric labels.
      return condense(context, from, select(result.items.map((item) => redactText(renderMetric(item)))));
    default:
      return condense(context, from, select(result.items.map((item) => JSON.stringify(item))));
  }
}

function describeObject(object: KubeObject, { clusterState }: InvestigationSubject): string {
  const result = object.kind === 'Deployment' ? getWorkloadView(createClusterState(clusterState), object) : undefined;
  return result?.is === 'found' ? `${renderObject(object)}\n${renderRevisions(result.view)}` : renderObject(object);
}

/** Returns undefined if a required namespace is missing. A guess would report an existing object as absent. */
function toQuery(call: ClusterCall, namespace: string | undefined): EvidenceQuery | undefined {
  switch (call.tool) {
    case 'objects': {
      const { kind, name } = call;
      const isNamespaced = kinds[kind].namespaced;
      if (isNamespaced && name !== null && namespace === undefined) return undefined;
      return name === null
        ? { verb: 'list', kind, ...(isNamespaced && { namespace }) }
        : { verb: 'get', kind, name, ...(isNamespaced && { namespace }) };
    }
    case 'events':
      return { verb: 'list', kind: 'Event', namespace };
    case 'logs':
      if (namespace === undefined) return undefined;
      return {
        verb: 'logs',
        namespace,
        pod: call.pod,
        container: call.container,
        previous: call.previous,
      };
    case 'metrics':
      return { verb: 'signals', of: call.type, namespace };
  }
}

/** Prefers the evidence that the rules saw. Logs are read again, because collection keeps fewer lines. */
async function read({ subject, cluster, settings }: ToolContext, query: EvidenceQuery): Promise<QueryResult> {
  if (cluster === undefined) return { is: 'unknown', reason: 'the incident is not about a Kubernetes cluster' };
  const { reads, at } = subject.clusterState;
  const recorded = reads.find((item) => formatQuery(item.query) === formatQuery(query))?.result;
  if (recorded !== undefined && recorded.is !== 'unknown' && query.verb !== 'logs') return recorded;
  const live = await runSingleQuery({ cluster, at, settings: { ...settings, logLines } }, query);
  if (recorded?.is === 'text' && live.is !== 'text') return recorded;
  return live;
}

/** Reduces long text to the lines that the cheap tier selects and the last lines. Only original text can be cited. */
async function condense(context: ToolContext, from: string, lines: string[]): Promise<ToolResult> {
  const full = joinLastLines(lines, maxSummaryInputLength);
  if (full.length <= maxVerbatimLength) return { type: 'cluster', from, text: full };
  const digest = await context.summarize(from, full);
  if (digest === undefined) return { type: 'cluster', from, text: joinLastLines(lines, maxObservationLength) };
  const selected = new Set(digest.lines.flatMap((quote) => lines.find((line) => line.includes(quote.trim())) ?? []));
  const parts = [...(selected.size > 0 ? [joinLines([...selected], 2000)] : []), joinLastLines(lines, 1000)];
  return { type: 'cluster', from, text: parts.join('\n'), summary: digest.summary };
}

async function searchDocuments({ search, sendLogs }: ToolContext, query: string): Promise<ToolResult> {
  const notice = (text: string): ToolResult => ({ type: 'notice', from: 'knowledge base', text });
  try {
    const result = await search?.(query);
    if (result === undefined || result.status === 'empty') return notice('The knowledge base is empty.');
    const hits = result.items.filter((hit) => sendLogs || !mayQuoteLogs(hit)).slice(0, maxPassages);
    if (hits.length === 0) return notice('No relevant document was found.');
    return {
      type: 'context',
      from: truncateText(`knowledge base: ${[...new Set(hits.map(({ document }) => document.title))].join('; ')}`, 300),
      text: hits
        .map(({ document, text }) => truncateText(`${document.title}\n${text}`, maxObservationLength / hits.length))
        .join('\n\n'),
    };
  } catch (error) {
    return notice(`Could not be searched: ${redactText(toMendgateError(error).message)}`);
  }
}
