import type { Alert } from '../../contracts/alerts/alert.ts';

/** Says why an alert has a cluster that it does not name. */
function describeClusterChoice({ cluster, namedCluster, isClusterAssumed }: Alert): string | undefined {
  if (namedCluster === undefined)
    return isClusterAssumed && `The alert names no cluster, so the default cluster ${cluster} is used.`;
  return isClusterAssumed
    ? `The alert names ${namedCluster}. Cluster ${cluster} has that name, but its AWS account and Region are not known.`
    : `"${namedCluster}" is not a cluster of the webhook, so its default cluster ${cluster} is used.`;
}

/** Returns the sender's description of an alert, after a note on its cluster if Mendgate chose that. */
export const describeAlert = (alert: Alert): string | undefined =>
  [describeClusterChoice(alert), alert.description].filter(Boolean).join('\n') || undefined;
