import type { Alert } from '../../contracts/alerts/alert.ts';
import { metricSource } from '../../contracts/aws/resource-types/cloudwatch.ts';
import { alarmKind, awsKinds } from '../../contracts/aws/resources.ts';
import { isAwsResource, isKubernetesResource, type Resource } from '../../contracts/common/resource.ts';
import { type EksIdentity, parseEksArn } from '../../contracts/deployment/clusters.ts';
import { listConnectedClusters, listKnownClusters } from '../platform/access/tenancy/clusters.ts';
import { loadTenants } from '../platform/access/tenancy/tenants.ts';
import type { InventoryCluster } from '../platform/ports/cluster.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import type { QueuedDelivery } from './incoming.ts';
import { type AwsLocation, findAwsLocation } from './labels.ts';
import { toKubernetesResource } from './load-balancers.ts';
import { omitUndefined } from './normalize.ts';

/** The clusters that the alerts of one webhook can be assigned to. */
interface ClusterChoices {
  /** The tenant's clusters, and those that its webhooks name before they are connected. */
  known: readonly InventoryCluster[];
  /** The IDs that the webhook may use. */
  allowed: readonly string[];
  connected: readonly InventoryCluster[];
  webhookDefault: string | undefined;
  deploymentDefault: string | undefined;
  /** Where the tenant can read AWS resources. */
  aws: Ports['inventory']['aws'];
}

/** Sets `cluster` on each alert that belongs to one of the tenant's clusters, and removes it from the others. */
export async function resolveClusters(
  ports: Pick<Ports, 'store' | 'inventory'>,
  delivery: Pick<QueuedDelivery, 'tenant' | 'webhook' | 'cluster'>,
  alerts: Alert[],
): Promise<Alert[]> {
  const { tenant, webhook, cluster: webhookDefault } = delivery;
  const stored = (await loadItem(ports.store, schemas.webhook, keys.webhook(webhook)))?.value;
  const connected = await listConnectedClusters(ports, tenant);
  const isListed = ({ cluster }: Alert) => [undefined, webhookDefault].includes(cluster);
  // Listing the webhooks is the costly part, and most deliveries name no other cluster.
  const named = alerts.every(isListed) ? connected.map(({ id }) => id) : await listKnownClusters(ports, tenant);
  const limit = stored?.tenant === tenant ? stored.clusters : undefined;
  const ids = [...new Set(named.concat(webhookDefault ?? [], limit ?? []))];
  const mayReadAws =
    Boolean(ports.inventory.aws?.regions.length) &&
    alerts.some(
      ({ source, resource }) =>
        source === 'cloudwatch' || source === 'datadog' || (resource && toKubernetesResource(resource)),
    ) &&
    (await loadTenants(ports.store, tenant)).primary === tenant;
  const choices: ClusterChoices = {
    known: ids.map((id) => connected.find((cluster) => cluster.id === id) ?? { id }),
    allowed: limit?.concat(webhookDefault ?? []) ?? ids,
    connected,
    webhookDefault,
    deploymentDefault: ports.inventory.defaultCluster,
    aws: mayReadAws ? ports.inventory.aws : undefined,
  };
  return alerts.map((alert) => locateAlert(alert, choices));
}

function locateAlert(original: Alert, choices: ClusterChoices): Alert {
  const { cluster: _, ...unlocated } = original;
  const { resource } = original;
  // If the load balancer can be read, the investigation proves the cluster. Otherwise its generated name is a guess.
  const backend = resource && !isReadable(resource, choices) ? toKubernetesResource(resource) : undefined;
  if (backend !== undefined) {
    const located = assignCluster({ ...original, resource: backend }, choices);
    // Without its cluster, the load balancer itself can still be examined.
    return located.cluster === undefined ? unlocated : located;
  }
  // ECS, RDS and other services have clusters of their own. Azure and Google Cloud types contain a slash.
  if (resource && (isAwsResource(resource) || resource.kind.includes('/'))) return unlocated;
  const located = assignCluster(original, choices);
  const location = getAlertLocation(original);
  const inAws = isReadable(location, choices) ? findAwsReading(original, located.cluster !== undefined) : undefined;
  return inAws ? { ...unlocated, resource: omitUndefined<Resource>({ ...inAws, ...location }) } : located;
}

/** Whether AWS resources can be read in a place, as far as it is stated. */
const isReadable = ({ account, region }: AwsLocation, { aws }: ClusterChoices): boolean =>
  aws !== undefined &&
  (region === undefined || aws.regions.includes(region)) &&
  (account === undefined || (aws.account ?? account) === account);

/** Returns what to look up in AWS for an alert that names nothing in a cluster, or has no cluster to look in. */
function findAwsReading(alert: Alert, hasCluster: boolean): Resource | undefined {
  const { source, alarm, resource, labels, namespace, cluster, host = resource?.name ?? '' } = alert;
  if (namespace !== undefined || cluster !== undefined || (resource && isKubernetesResource(resource)))
    return undefined;
  if (alarm !== undefined) return hasCluster && resource ? undefined : { kind: alarmKind, name: alarm.name };
  if (source !== 'datadog') return undefined;
  if (labels.metric?.startsWith('aws.')) return { kind: metricSource.kind, name: labels.metric };
  if (hasCluster) return undefined;
  if (/^i-[0-9a-f]{8,17}$/.test(host)) return { kind: awsKinds.instance, name: host };
  return resource?.kind === 'Application' ? { kind: metricSource.kind, name: resource.name } : undefined;
}

function assignCluster(original: Alert, choices: ClusterChoices): Alert {
  const { cluster: name, ...alert } = original;
  const { webhookDefault, allowed } = choices;
  if (name === undefined) {
    if (webhookDefault !== undefined) return { ...alert, cluster: webhookDefault };
    const cluster = isAboutKubernetes(alert) ? findDefaultCluster(alert, choices) : undefined;
    return cluster === undefined ? alert : { ...alert, cluster, isClusterAssumed: true };
  }
  const arn = parseEksArn(name);
  const namesakes = choices.known.filter(
    (cluster) => [cluster.id, getEksIdentity(cluster)?.name].includes(arn?.name ?? name) || cluster.id === name,
  );
  const cluster = selectCluster(alert, name, namesakes);
  if (cluster !== undefined && allowed.includes(cluster.id)) {
    if (!arn || getEksIdentity(cluster)) return { ...alert, cluster: cluster.id };
    return { ...alert, cluster: cluster.id, isClusterAssumed: true, namedCluster: name };
  }
  // Database operators and brokers use the plain label `cluster` for the workload that the alert is about.
  const mayBeOtherKind =
    alert.labels.cluster === name && alert.workload === name && !alert.alarm && namesakes.length === 0;
  if (!mayBeOtherKind || webhookDefault === undefined) return { ...alert, unknownCluster: name };
  return { ...alert, cluster: webhookDefault, unknownCluster: name, namedCluster: name };
}

/** Selects the only cluster that a name can mean. EKS names are unique only within an account and Region. */
function selectCluster(
  alert: Alert,
  name: string,
  namesakes: readonly InventoryCluster[],
): InventoryCluster | undefined {
  const arn = parseEksArn(name);
  const candidates = namesakes.filter((cluster) => canBeIn(cluster, arn ?? getAlertLocation(alert)));
  const byId = candidates.filter(({ id }) => id === name);
  const byEksName = candidates.filter((cluster) => getEksIdentity(cluster)?.name === (arn?.name ?? name));
  // AWS knows a cluster only by its EKS name, which can be the ID of another one.
  const isNamedByAws = arn !== undefined || alert.alarm !== undefined;
  const preferences = isNamedByAws ? [byEksName, byId, candidates] : [byId, candidates];
  const [only, ...others] = preferences.find(({ length }) => length > 0) ?? [];
  return others.length === 0 ? only : undefined;
}

/** Returns the only cluster that AWS can mean by a name. */
export function findNamedCluster(clusters: readonly InventoryCluster[], name: string, location: AwsLocation) {
  const arn = parseEksArn(name);
  const [only, other] = clusters.filter(
    (cluster) =>
      (getEksIdentity(cluster)?.name ?? cluster.id) === (arn?.name ?? name) && canBeIn(cluster, arn ?? location),
  );
  return other === undefined ? only : undefined;
}

function findDefaultCluster(alert: Alert, { connected, allowed, deploymentDefault }: ClusterChoices) {
  const location = getAlertLocation(alert);
  const ids = connected.filter((item) => allowed.includes(item.id) && canBeIn(item, location)).map(({ id }) => id);
  return ids.length === 1 ? ids[0] : ids.find((id) => id === deploymentDefault);
}

/** Whether the alert names something that a cluster could contain. */
export function isAboutKubernetes({ namespace, resource, alarm }: Alert): boolean {
  if (namespace !== undefined) return true;
  // The service of a metric is a process. That of a pager or a ticket is often a team or a product.
  return resource?.kind === 'Application'
    ? alarm !== undefined
    : resource !== undefined && isKubernetesResource(resource);
}

/** Returns the AWS account and Region that an alert comes from, as far as it states them. */
export function getAlertLocation({ alarm, labels }: Alert): AwsLocation {
  return alarm ? { account: alarm.metricAccount ?? alarm.account, region: alarm.region } : findAwsLocation(labels);
}

/** Returns the cluster that an alert is correlated in. An unknown one never equals a connected one of the same name. */
export function getCorrelationScope(alert: Alert): string {
  if (alert.cluster !== undefined || alert.unknownCluster === undefined) return alert.cluster ?? '';
  const { account, region } = getAlertLocation(alert);
  return ['unknown', alert.unknownCluster, account, region].join(' ');
}

/** `aws eks update-kubeconfig` names a context after the cluster's ARN, which then becomes its ID. */
export const getEksIdentity = ({ id, eks }: InventoryCluster): EksIdentity | undefined => eks ?? parseEksArn(id);

/** Whether a cluster is in an account and Region, as far as both are known. */
export function canBeIn(cluster: InventoryCluster, location: AwsLocation): boolean {
  const eks = getEksIdentity(cluster);
  return !eks || (['account', 'region'] as const).every((key) => (location[key] ?? eks[key]) === eks[key]);
}
