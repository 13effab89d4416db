import type { SignalItem, SignalType } from '../../../contracts/diagnosis/signals.ts';
import type { EvidenceReader, SignalBudget, SignalQuery } from '../../../core/platform/ports/evidence-sources.ts';
import type { SourceContext } from '../source.ts';
import { openDatadogApi } from './api.ts';
import { readCalls } from './apm.ts';
import type { DatadogConfig } from './config.ts';
import { readDeployments } from './deployments.ts';
import { searchLogs } from './logs.ts';
import { locateRequestMetrics, readMetrics } from './metrics.ts';
import { findAlertRule, sampleMonitors } from './monitors.ts';
import { queryMetrics } from './timeseries.ts';

/** Reads one Datadog organization. */
export function createDatadogReader(config: DatadogConfig, context: SourceContext): Partial<EvidenceReader> {
  const { site, env, cluster = context.eksCluster, deploymentEvents: events } = config;
  const open = (budget: SignalBudget) => openDatadogApi(config, context, budget);

  function readSignal(signal: SignalType, query: SignalQuery) {
    const api = open(query.budget);
    if (signal === 'metrics') return readMetrics(api, { cluster, env }, query);
    if (signal === 'changes') return readDeployments(api, { cluster, env, events }, query);
    return signal === 'calls' && env !== undefined ? readCalls(api, env, query.at) : undefined;
  }

  return {
    read: async (signal, query) => (await readSignal(signal, query)) as SignalItem<typeof signal>[] | undefined,
    queryMetrics: (query) => queryMetrics(open(query.budget), site, query),
    locateRequestMetrics: ({ at, budget }) => locateRequestMetrics(open(budget), { cluster, env }, at),
    searchLogs: (query) => searchLogs(open(query.budget), { site, cluster }, query),
    findAlertRule: ({ alert, budget }) => findAlertRule(open(budget), alert),
    sampleAlerts: ({ budget, ...page }) => sampleMonitors(open(budget), page),
  };
}
