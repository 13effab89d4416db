import { MendgateError } from '../../../contracts/common/errors.ts';
import { toExcerpt } from '../excerpt.ts';

/** The labels by which a server that holds several clusters tells them apart. */
export const clusterLabels = [
  'cluster',
  'cluster_id',
  'cluster_name',
  'k8s_cluster',
  'k8s_cluster_name',
  'kube_cluster_name',
  'kubernetes_cluster',
  'destination_cluster',
];

/**
 * Clusters often have namespaces and workloads with the same names, so one's traffic would hide another's outage.
 *
 * @throws MendgateError `Unprocessable` if the series of one metric are from more than one cluster.
 */
export function assertOneCluster(series: readonly Readonly<Record<string, string>>[]): void {
  for (const metric of Map.groupBy(series, ({ __name__ }) => __name__).values())
    for (const label of clusterLabels) {
      const names = [...new Set(metric.map((labels) => labels[label] ?? ''))].sort();
      if (names.length < 2) continue;
      const found = names.slice(0, 3).map((name) => `${label}=${JSON.stringify(name)}`);
      throw new MendgateError(
        'Unprocessable',
        `series of several clusters match (${toExcerpt(found.join(', '))})`,
        `Set the source's option \`matcher\` to ${label}="NAME", with the name of this cluster.`,
      );
    }
}
