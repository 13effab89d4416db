// Plans that need a dependency which is not there: it has been removed since an earlier state, or it still fails.

import { type KubeObject, type PodTemplate, Service } from '../../../../contracts/kubernetes/core.ts';
import {
  type Address,
  mentionsHost,
  parseAddresses,
  parseBareHost,
} from '../../../evidence/cluster/network/address.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { getRouteBackends } from '../../../evidence/cluster/network/routes.ts';
import {
  getServiceSelector,
  isMultiClusterService,
  matchesServiceSelector,
} from '../../../evidence/cluster/network/services.ts';
import { toObjectKey } from '../../../evidence/format.ts';
import { findDependencyPath } from '../../../evidence/graph/dependency-path.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { listActivePods, type ObjectChange, type PlanEffect, type WorkloadChange } from '../effect.ts';
import { adviseAgainst, doubt, type Objection, refuse, type SafetyRule, warn } from '../rule.ts';

const addressName = /(?:host(?:name)?s?|ur[il]s?|addr(?:ess)?(?:es)?|endpoints?|servers?|brokers?|upstream|dsn)$/i;
/** The name that a server gives itself or listens on is not one that it connects to. */
const ownAddressName = /^hostname$|advertis|allow|bind|cors|listen|origin|public|virtual|vhost/i;

/** Lists the addresses in a value. Without a scheme or `.svc`, only the name of the setting shows that it is one. */
function listAddresses(name: string, value = ''): Address[] {
  if (ownAddressName.test(name)) return [];
  const host = /host$/i.test(name) ? parseBareHost(value) : undefined;
  if (host !== undefined) return [{ text: host, host }];
  return parseAddresses(value).filter(({ text }) => addressName.test(name) || /:\/\/|\.svc\b/.test(text));
}

/**
 * Whether a host is clearly a Service of this cluster. `name.namespace` could also be a public domain. A short name could
 * be in a search domain of the node, which is plausible if the address that took its place is no Service either.
 */
function isServiceName(host: string, { spec }: PodTemplate, hasValidSuccessor: boolean): boolean {
  if (/\.svc(?:\.|$)/.test(host)) return !host.includes('.svc.clusterset.');
  const hasOtherNames = spec.hostAliases || spec.dnsConfig || spec.hostNetwork || spec.dnsPolicy === 'Default';
  return !host.includes('.') && !hasOtherNames && hasValidSuccessor;
}

function checkAddresses({ cluster, getAfter }: PlanEffect, change: WorkloadChange): Objection[] {
  const { metadata, spec } = change.after;
  return change.containers.flatMap(({ settings, changedSettings }) =>
    changedSettings.flatMap(({ name, before, after }) =>
      listAddresses(name, after).flatMap((address) => {
        // A name that the container already has is no new risk, and may be its own, such as an upstream of nginx.
        if (settings.some(({ value }) => mentionsHost(value.toLowerCase(), address.host))) return [];
        const destination = resolveAddress(cluster, address, metadata.namespace);
        if (destination.to !== 'missing') return [];
        const { namespace, name: service } = destination;
        if (getAfter({ kind: 'Service', namespace, name: service }).is === 'found') return [];
        const successors = listAddresses(name, before).map((item) => resolveAddress(cluster, item, metadata.namespace));
        // A short name that was only removed gives no sign that it ever was a Service.
        if (successors.length === 0 && !address.host.includes('.')) return [];
        const hasValidSuccessor = successors.some(({ to }) => to !== 'missing');
        // An address that nothing has replaced, or that ready pods have, may be one that the application can do without.
        const isNeeded = successors.length > 0 && change.restored?.availability !== 'now';
        return (isNeeded && isServiceName(address.host, spec.template, hasValidSuccessor) ? adviseAgainst : warn)(
          `${change.name} would connect to Service ${namespace}/${service}, which does not exist`,
        );
      }),
    ),
  );
}

function checkRoute({ getAfter }: PlanEffect, before: KubeObject, after: KubeObject): Objection[] {
  const known = getRouteBackends(before);
  return getRouteBackends(after).flatMap(({ namespace, service, port, path }) => {
    const isNew = !known.some((backend) => backend.namespace === namespace && backend.service === service);
    // With this port, the AWS Load Balancer Controller reads the name as that of an action.
    if (!isNew || port === 'use-annotation') return [];
    if (getAfter({ kind: 'Service', namespace, name: service }).is !== 'absent') return [];
    return (known.some((backend) => backend.path === path) ? refuse : warn)(
      `${after.kind} ${after.metadata.name} would send ${path} to Service ${service}, which does not exist`,
    );
  });
}

function checkSelector({ cluster }: PlanEffect, ...objects: [before: KubeObject, after: KubeObject]): Objection[] {
  const [before, after] = objects.map((object) => Service.safeParse(object).data);
  if (before === undefined || after === undefined || isMultiClusterService(after)) return [];
  const { name, namespace } = after.metadata;
  const selector = getServiceSelector(after);
  if (selector.length === 0 || isJsonEqual(before.spec.selector, after.spec.selector)) return [];
  if (cluster.list('Pod', namespace).is !== 'found') return [];
  const pods = listActivePods(cluster, namespace);
  return pods.some(({ metadata }) => matchesServiceSelector(after, { labels: metadata.labels ?? {} }))
    ? []
    : adviseAgainst(
        `Service ${name} would select ${selector.map((pair) => pair.join('=')).join(',')}, which no pod has`,
      );
}

/** If only restarts are planned, it is not known that they will help. New pods may not start while their server fails. */
function checkRestarts({ cluster, objects, isRevert }: PlanEffect): Objection[] {
  const isRestart = ({ changes }: ObjectChange) =>
    changes.every(({ path }) => path.includes('/template/metadata/annotations'));
  if (isRevert || objects.length < 2 || !objects.every(isRestart)) return [];
  return objects.flatMap(({ before: client }) => {
    const path = findDependencyPath(cluster, [client]);
    const server = objects.find(({ before }) => before !== client && path.has(toObjectKey(before)))?.before;
    return server
      ? doubt(
          `new pods of ${client.metadata.name} may not start while ${server.metadata.name} fails: restart one of them, and look again`,
        )
      : [];
  });
}

/** Objects to restarting a client with its server, and to going back to an address, backend or selector that leads nowhere. What was not read gives no objection. */
export const dependency: SafetyRule = {
  id: 'dependency',
  check: (effect) => [
    ...checkRestarts(effect),
    ...effect.workloads.flatMap((change) => checkAddresses(effect, change)),
    ...effect.objects.flatMap(({ before, after }) => {
      if (after.kind === 'Service') return checkSelector(effect, before, after);
      return after.kind === 'Ingress' || after.kind === 'HTTPRoute' ? checkRoute(effect, before, after) : [];
    }),
  ],
};
