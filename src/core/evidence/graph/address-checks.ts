// Which configured addresses can be checked from outside a pod, and what the checks found.

import ipaddr from 'ipaddr.js';
import * as z from 'zod';
import type { AddressCheck } from '../../../contracts/diagnosis/address-check.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { normalizeWorkload } from '../cluster/workloads/normalize.ts';
import type { Evidence } from '../finding.ts';
import { asRecord } from '../state/parse.ts';
import type { ClusterState } from '../types.ts';
import { type DependencyEdge, getDependencyEdges } from './edges.ts';

type HostPort = { host: string; port?: number | undefined };

/** A configured address, and how to reach it from outside the pod. */
export interface CheckableAddress extends HostPort {
  namespace: string;
  /** The host itself, its host alias, or the external name or cluster IP of its Service. */
  connectTo: string;
  usesTls: boolean;
  /** Set if `connectTo` can be another server outside the pod. */
  isAmbiguous: boolean;
}

/** Protocols that start with a TLS handshake. PostgreSQL and MySQL do not, and a check sends no request. */
const tlsScheme = /^(?:https|wss|grpcs|rediss|amqps|ldaps|mqtts|tls|ssl):/i;

const PodDns = z.object({
  hostAliases: z.array(z.object({ ip: z.string(), hostnames: z.array(z.string()).default([]) })).catch([]),
  dnsPolicy: z.string().catch(''),
});

/** Formats an address as `host:port`, or as `host` if it has no port. */
export const formatHostPort = ({ host, port }: HostPort): string => (port === undefined ? host : `${host}:${port}`);

/** Lists the distinct addresses that some workloads are configured to call. None of them comes from a log. */
export function listCheckableAddresses(cluster: ClusterState, workloads: readonly KubeObject[]): CheckableAddress[] {
  const all = workloads.flatMap((workload) => {
    const parsed = normalizeWorkload(workload);
    if ('reason' in parsed) return [];
    const dns = PodDns.parse(parsed.value.spec.template.spec);
    return getDependencyEdges(cluster, workload).flatMap((edge) => {
      const { text, host, port } = edge.address;
      const usesTls = tlsScheme.test(text) || (port === 443 && !text.includes('://'));
      const route = findRoute(edge, dns, usesTls);
      if (route === undefined || !isRemote(route.connectTo)) return [];
      // Without a port, only a name can be checked.
      if (port === undefined && ipaddr.isValid(route.connectTo)) return [];
      return { namespace: workload.metadata.namespace ?? '', host, port, usesTls, ...route };
    });
  });
  return [...Map.groupBy(all, formatHostPort).values()].flatMap(([first]) => first ?? []);
}

function findRoute({ address: { host }, destination }: DependencyEdge, dns: z.infer<typeof PodDns>, usesTls: boolean) {
  const alias = dns.hostAliases.find(({ hostnames }) => hostnames.includes(host));
  if (alias !== undefined) return { connectTo: alias.ip, isAmbiguous: false };
  // With this policy, the pod has name servers of its own.
  const isAmbiguous = dns.dnsPolicy === 'None';
  if (destination.to !== 'service')
    return destination.to === 'unresolved' ? { connectTo: host, isAmbiguous } : undefined;
  const { externalName, clusterIP } = asRecord(destination.service.spec);
  if (typeof externalName === 'string') return { connectTo: externalName, isAmbiguous };
  // Endpoints already show whether a Service is up, so only its certificate is worth a try. Outside the cluster, its
  // IP address is unreachable or belongs to another server.
  return usesTls && typeof clusterIP === 'string' ? { connectTo: clusterIP, isAmbiguous: true } : undefined;
}

/** False for addresses that mean something only in the pod or its cluster. The prober enforces what is forbidden. */
const isRemote = (host: string): boolean =>
  ipaddr.isValid(host)
    ? !['loopback', 'unspecified', 'linkLocal'].includes(ipaddr.process(host).range())
    : host.includes('.') && !/\.(?:svc(?:\.|$)|localhost$)/.test(host);

/** Describes a check, and says where it ran. */
export function describeAddressCheck(check: AddressCheck): string {
  const conclusion = check.result === 'inconclusive' ? 'is inconclusive' : check.result;
  return `a check of ${formatHostPort(check)} from ${check.origin} ${conclusion}: ${check.message}`;
}

/**
 * Returns the check of an address, or undefined if none ran. Without a port, a failed check of the host is preferred.
 * A check that works does not show that pods can reach the address, or that it answers requests.
 */
export function findAddressCheck(
  cluster: ClusterState,
  { host, port }: HostPort,
): { result: AddressCheck['result']; stage?: 'dns' | 'tcp' | 'tls'; evidence: Evidence } | undefined {
  const checks = (cluster.addressChecks ?? []).filter(
    (check) => check.host === host.toLowerCase() && (port === undefined || (check.port ?? port) === port),
  );
  const check = checks.find(({ result }) => result === 'fails') ?? checks[0];
  if (check === undefined) return undefined;
  const { result, stage } = check;
  const evidence = { from: { label: 'address check' }, message: describeAddressCheck(check) };
  return { result, ...(stage && { stage }), evidence };
}
