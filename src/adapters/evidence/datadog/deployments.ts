import type { Change } from '../../../contracts/changes/change.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import type { SignalQuery } from '../../../core/platform/ports/evidence-sources.ts';
import { normalizeLine } from '../../../text/text.ts';
import type { DatadogApi } from './api.ts';
import { type SearchItem, search } from './search.ts';
import { assertOneCluster, findWorkload, matchTag, type TagScope } from './tags.ts';

const lookbackSeconds = 86_400;
const maxEvents = 200;

/** Reads the deployment events of the last day. An event that names no workload or service is left out. */
export async function readDeployments(
  api: DatadogApi,
  { cluster, env, events = 'source:change_tracking' }: TagScope & { events: string | undefined },
  { namespace, at, onIncomplete }: SignalQuery,
): Promise<Change[]> {
  // Events from APM have no Kubernetes tags, and those from Kubernetes may have no `env`.
  const filters = Object.entries({ kube_cluster_name: cluster, kube_namespace: namespace, env }).flatMap(
    ([key, value]) => (value === undefined ? [] : `(${matchTag(key, value)} OR -${key}:*)`),
  );
  const { items, truncated } = await search(api, 'events', {
    query: [`(${events})`, ...filters].join(' '),
    range: { from: addSeconds(at, -lookbackSeconds), to: at },
    limit: maxEvents,
  });
  assertOneCluster(items.map(({ tags }) => tags));
  if (truncated !== undefined) onIncomplete?.(truncated);
  return items.flatMap(toChange);
}

function toChange({ at, message, tags, attributes: { title } }: SearchItem): Change[] {
  const workload = findWorkload(tags) ?? (tags.service && { kind: 'Workload', name: tags.service });
  if (!workload) return [];
  const text = normalizeLine(typeof title === 'string' ? title : message, 300) || 'Deployed';
  const details = [
    tags.version && !text.includes(tags.version) && `version ${tags.version}`,
    tags.env && `env ${tags.env}`,
  ].filter(Boolean);
  return [
    {
      at,
      object: { ...workload, ...(tags.kube_namespace && { namespace: tags.kube_namespace }) },
      message: details.length === 0 ? text : `${text} (${details.join(', ')})`,
    },
  ];
}
