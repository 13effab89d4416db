import type { Alert } from '../../contracts/alerts/alert.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { truncateText } from '../../text/text.ts';
import { getAlertLocation, isAboutKubernetes } from '../alerts/clusters.ts';

/** How to locate an alarm whose metrics do not say what it is about. */
export const alarmDescriptionHint =
  'If it is about a Kubernetes workload, add "cluster=NAME namespace=NAME workload=NAME" to the description of the alarm.';

/** Says why an incident has no cluster, and how to supply one. The text is the same for alerts with the same remedy. */
export function explainMissingCluster(
  { webhook, source }: Pick<Incident, 'webhook' | 'source'>,
  alert: Alert | undefined,
): string {
  if (alert?.spansClusters && alert.unknownCluster !== undefined)
    return `the alarm is not about one cluster (${truncateText(alert.unknownCluster, 200)}). Create a separate alarm for each cluster.`;
  if (alert?.unknownCluster !== undefined) {
    const { account, region } = getAlertLocation(alert);
    const location = (account ?? region) ? ` in ${['AWS', account, region].filter(Boolean).join(' ')}` : '';
    return `the alert names cluster "${truncateText(alert.unknownCluster, 200)}"${location}, which does not identify a cluster that webhook ${webhook} can use. Connect that cluster, or use an ID from \`mendgate clusters list\` in the alert.`;
  }
  if (source === 'manual')
    return 'no cluster was given. If this is about Kubernetes, create the incident with a cluster. Otherwise, a runbook can handle it.';
  if (alert?.alarm)
    return isAboutKubernetes(alert)
      ? 'the alarm names no cluster, and no default cluster is in its account and Region. Add a ClusterName dimension, or set the cluster of its webhook or the deployment option defaultCluster.'
      : `the alarm names no workload or AWS resource that can be examined. ${alarmDescriptionHint} Otherwise, a runbook can handle it.`;
  return alert && isAboutKubernetes(alert)
    ? `the alert names no cluster. Add a cluster label to it, or run \`mendgate webhooks update ${webhook} --cluster ID\`.`
    : 'the alert names no Kubernetes workload or AWS resource. If it is about a workload, add the labels cluster, namespace and workload. Otherwise, a runbook can handle it.';
}
