import type { LogSearch, LogSearchResult } from '../../../core/platform/ports/evidence-sources.ts';
import type { DatadogApi } from './api.ts';
import { linkToLogs } from './links.ts';
import { type SearchItem, search } from './search.ts';
import { assertOneCluster, matchTag, quote, workloadTags } from './tags.ts';

const ownerTags = [...Object.keys(workloadTags), 'kube_job', 'kube_cronjob'];
/** Where logging libraries put an error. Datadog moves these fields of a JSON log out of its message. */
const errorAttributes = ['error', 'err', 'exception', 'exc_info', 'stack_trace'];

/** Searches indexed logs by the tags that the Datadog Agent gives a container's output. */
export async function searchLogs(
  api: DatadogApi,
  { site, cluster }: { site: string; cluster: string | undefined },
  { namespace, workload, pod, container, contains, query: filter, range, limit }: LogSearch,
): Promise<LogSearchResult> {
  const isAboutPods = Boolean(namespace || workload || pod || container);
  const terms = [
    isAboutPods && cluster && matchTag('kube_cluster_name', cluster),
    namespace && matchTag('kube_namespace', namespace),
    workload && `(${ownerTags.map((tag) => matchTag(tag, workload)).join(' OR ')})`,
    pod && matchTag('pod_name', pod),
    container && matchTag('kube_container_name', container),
    contains && quote(contains),
    filter && `(${filter})`,
  ];
  const query = terms.filter(Boolean).join(' ') || '*';
  const { items, truncated } = await search(api, 'logs', { query, range, limit });
  if (isAboutPods) assertOneCluster(items.map(({ tags }) => tags));
  const lines = items.toReversed().map((item) => ({
    at: item.at,
    text: formatLog(item),
    namespace: item.tags.kube_namespace,
    pod: item.tags.pod_name,
    container: item.tags.kube_container_name,
  }));
  return { lines, truncated, link: linkToLogs(site, query, range) };
}

/** The log's `status` is not used, because it is `error` for every line on standard error. */
function formatLog({ message, attributes }: SearchItem): string {
  if (message === '') return JSON.stringify(attributes);
  const isNew = (text: unknown): text is string => typeof text === 'string' && !message.includes(text);
  const errors = errorAttributes.flatMap((name) => {
    const value = attributes[name];
    if (typeof value !== 'object' || value === null) return [value];
    const error = value as { message?: unknown; stack?: unknown };
    return [error.message, error.stack];
  });
  return [...[attributes.level].filter(isNew), message, ...errors.filter(isNew)].join(' ');
}
