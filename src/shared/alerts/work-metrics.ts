// Tells the metrics of a service's work from those of its resources, as the RED and USE methods do.
import { awsResourceTypes } from '../../contracts/aws/resource-types/registry.ts';
import type { AwsResourceType, Signal } from '../../contracts/aws/resource-types/resource-type.ts';

/** A metric as its source names it. Only CloudWatch has a `namespace`. */
export interface MetricName {
  namespace?: string | undefined;
  name: string;
}

/** Undefined if a metric does not say, as for a total that only divides another metric. */
type Subject = 'work' | 'resource' | undefined;

/** By convention, the name of a metric has the noun for what it counts. These are requests, probes, Jobs and queues. */
const workNouns =
  /_(?:requests?|responses?|https?|g?rpc|[45]xx|sli|trace|probe|synthetics|(?:cron)?jobs?|queues?|messages?|backlog|consumer\w*_lag)_/;
/** These are what the work uses. They take precedence, as in `kube_pod_container_resource_requests`. */
const resourceNouns =
  /_(?:cpu|memory|disk|bytes|connections?|threads?|consumers|pods?|containers?|nodes?|process|restarts?|prober|cert|up)_/;

/** Whether a query that reads these metrics measures a service's work. One about which nothing is known does not. */
export function measuresWork(metrics: readonly MetricName[]): boolean {
  const subjects = metrics.map(findSubject);
  return subjects.includes('work') && !subjects.includes('resource');
}

function findSubject({ namespace, name }: MetricName): Subject {
  const fullName = toLetters(`${namespace ?? ''}${name}`);
  const signal = awsResourceTypes.flatMap(listNamedSignals).find(({ names }) => names.includes(fullName))?.signal;
  if (signal !== undefined) return getSignalSubject(signal);
  // A recording rule starts with the labels that it keeps, as in `job:cpu_usage:rate5m`.
  const measured = name.split(':').length > 2 ? name.slice(name.indexOf(':')) : name;
  const words = `_${namespace ?? ''}_${measured}_`
    .replace(/([a-z])([A-Z\d])|([A-Z]|\d+xx)([A-Z][a-z])/g, '$1$3_$2$4')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '_');
  // A query joins such a metric only for its labels.
  if (/_(?:info|labels|owner)_(?:relabel_)?$/.test(words)) return undefined;
  if (resourceNouns.test(words)) return 'resource';
  return workNouns.test(words) ? 'work' : undefined;
}

const toLetters = (name: string): string => name.toLowerCase().replace(/[^a-z\d]/g, '');

/** Datadog and the exporters for Prometheus spell CloudWatch's names with other separators, and may add the statistic. */
function listNamedSignals({ signals, namespaces, datadog }: AwsResourceType) {
  return Object.entries(signals).map(([key, signal]) => {
    const prefixes = [signal.namespace ?? [], namespaces, datadog?.prefixes ?? []].flat();
    const names = prefixes.map((prefix) => `${prefix}${signal.metric ?? key}`);
    return { signal, names: names.flatMap((name) => [name, `${name}${signal.statistic}`]).map(toLetters) };
  });
}

function getSignalSubject({ role, statistic }: Signal): Subject {
  if (role === 'traffic') return undefined;
  // Errors that are not added up are a status, such as the color of a cluster.
  const isStatus = role === 'errors' && statistic === 'Maximum';
  return role === 'usage' || role === 'capacity' || isStatus ? 'resource' : 'work';
}
