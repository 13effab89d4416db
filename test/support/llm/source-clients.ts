// Evidence sources with fixed results.
import { addSeconds, toMillis } from '../../../src/contracts/common/time.ts';
import type {
  EvidenceClient,
  EvidenceResult,
  LogSearchResult,
  MetricsResult,
  ToolResult,
} from '../../../src/core/platform/ports/evidence-sources.ts';
import { at } from './shop-cluster.ts';

type Line = LogSearchResult['lines'][number];

/** Builds a series with one sample per minute that ends at `at`. */
export const buildSeries = (labels: Record<string, string>, values: number[]): MetricsResult['series'][number] => ({
  labels,
  values: values.map((value, index) => [toMillis(at) / 1000 - 60 * (values.length - 1 - index), value]),
});

export const buildMetricStore = (series: MetricsResult['series'], rest: EvidenceResult = {}): EvidenceClient => ({
  name: 'thanos',
  type: 'prometheus',
  isProjectSource: true,
  languages: { queryMetrics: 'PromQL' },
  queryMetrics: async () => ({ series, ...rest }),
});

/** Builds a log store that ignores the filters of a search. */
export const buildLogStore = (
  lines: (string | (Partial<Line> & { text: string }))[],
  rest: EvidenceResult = {},
): EvidenceClient => ({
  name: 'logs',
  type: 'opensearch',
  searchLogs: async () => ({
    lines: lines.map((line, index) => ({
      at: addSeconds(at, index - lines.length),
      namespace: 'shop',
      pod: 'web-gone',
      ...(typeof line === 'string' ? { text: line } : line),
    })),
    ...rest,
  }),
});

/** Builds a server whose only listed tool is `find_errors`. */
export const buildMcpServer = ({
  description = 'Finds errors.',
  ...result
}: Partial<ToolResult> & { description?: string }): EvidenceClient => ({
  name: 'sentry',
  type: 'mcp',
  isProjectSource: true,
  toolNames: ['find_errors'],
  listTools: async () => [
    {
      name: 'find_errors',
      description,
      schema: { properties: { limit: { type: 'number' }, project: { type: 'string' } }, required: ['project'] },
    },
  ],
  callTool: async () => ({ text: '', ...result }),
});
