import * as z from 'zod';
import type { EvidenceQuery } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { splitAtToken } from '../../../actions/objects/configuration.ts';
import { listDnsServices, listReferencedConfigMaps } from '../../../evidence/cluster/network/dns.ts';
import {
  listBackendWorkloads,
  listServicePods,
  listWorkloadSummaries,
} from '../../../evidence/cluster/network/services.ts';
import { buildLogQueries } from '../../../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence, toTarget } from '../../../evidence/finding.ts';
import { hasClientImpact } from '../../../evidence/graph/client-errors.ts';
import { getDependencyEdges } from '../../../evidence/graph/edges.ts';
import { findRecentLogLines } from '../../../evidence/logs/search.ts';
import { memoizeByState } from '../../../evidence/state/list-cache.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { collectedNamespaces } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { askText, pickOnly } from '../fix.ts';
import { findSubject } from '../fixes/objects.ts';
import { named } from '../wording.ts';

/** Matches the CoreDNS `errors` plugin: `2 bank.example. A: read udp 10.1.0.4:41022->10.0.0.99:53: i/o timeout`. */
const upstreamError =
  /(?<name>[a-z0-9][a-z0-9.-]{1,250})\. [A-Z]{1,10}: .{0,200}?(?<server>\d{1,3}(?:\.\d{1,3}){3}):53: .{0,100}(?:timeout|refused|unreachable|no route)/i;

interface UpstreamFailure {
  server: string;
  message: Evidence;
  affected: readonly KubeObject[];
}

/**
 * Detects an upstream DNS server that does not respond to CoreDNS. Occasional timeouts are normal, so this requires an
 * affected workload that depends on the failing name.
 */
export const dnsUpstreamUnreachable = defineCause({
  id: 'cluster-dns.upstream-unreachable',
  title: 'Upstream DNS server is unreachable',
  summary: 'forwards DNS lookups to a server that is unreachable',
  describe: ({ server }) => ({
    title: named`Upstream DNS server ${server} is unreachable`,
    summary: named`forwards DNS lookups to ${server}, which is unreachable`,
  }),
  kinds: ['ConfigMap', 'Deployment', 'DaemonSet'],
  requiredKinds: ['Service', 'Pod', 'ConfigMap'],
  facts: { server: z.string() },
  recommendations: ['configuration.set-value', 'escalate'],
  followUpQueries: (cluster, candidate) => (isDnsWorkload(cluster, candidate) ? buildDnsLogQueries(cluster) : []),
  detect(cluster, candidate) {
    const failure =
      isDnsWorkload(cluster, candidate) || candidate.kind === 'ConfigMap' ? getUpstreamFailure(cluster) : undefined;
    if (failure === undefined || findObjectToChange(cluster, failure) !== candidate) return { is: 'healthy' };
    const { server, message: evidence, affected } = failure;
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [
        evidence,
        { from: citeObject(candidate), message: `forwards external lookups to ${server}` },
        ...affected.slice(0, 2).map((workload) => ({
          from: citeObject(workload),
          message: 'depends on the failing name',
        })),
      ],
      facts: { server },
      affects: affected.map(toTarget),
      recommendations: [
        { id: 'configuration.set-value', message: `Forward to a reachable DNS server instead of ${server}` },
        { id: 'escalate', message: `Contact the owner of ${server}` },
      ],
    });
  },
  fixes: [
    {
      action: 'configuration.set-value',
      derive: (context) => {
        const replace = context.facts.server;
        const entries = Object.entries(asRecord(findSubject(context)?.data));
        const [key] = pickOnly(entries.filter(([, text]) => splitAtToken(String(text), replace).length > 1)) ?? [];
        if (key === undefined) return undefined;
        return {
          params: { key, replace },
          inputs: [askText('value', 'The address of a reachable DNS server')],
          reason: `${replace} does not answer.`,
        };
      },
    },
  ],
});

const listDnsWorkloads = (cluster: ClusterState): readonly KubeObject[] =>
  listDnsServices(cluster).flatMap((service) => listBackendWorkloads(cluster, service));
const isDnsWorkload = (cluster: ClusterState, candidate: KubeObject): boolean =>
  candidate.kind !== 'ConfigMap' && listDnsWorkloads(cluster).includes(candidate);

const sampleDnsPods = (cluster: ClusterState) =>
  listDnsServices(cluster).flatMap((service) => {
    const selectedPods = listServicePods(cluster, service);
    return selectedPods.is === 'found' ? selectedPods.pods.slice(0, 2) : [];
  });
const buildDnsLogQueries = (cluster: ClusterState): EvidenceQuery[] =>
  sampleDnsPods(cluster).flatMap((pod) =>
    buildLogQueries(pod, true).map((query): EvidenceQuery => ({ verb: 'logs', ...query })),
  );

/** Returns the ConfigMap that contains the server's address, falling back to the DNS workload. */
const findObjectToChange = (cluster: ClusterState, { server }: UpstreamFailure): KubeObject | undefined =>
  listDnsWorkloads(cluster)
    .flatMap((workload) => listReferencedConfigMaps(cluster, workload))
    .find(({ data }) => JSON.stringify(data ?? {}).includes(server)) ?? listDnsWorkloads(cluster)[0];

const getUpstreamFailure = memoizeByState(findUpstreamFailure);

function findUpstreamFailure(cluster: ClusterState): UpstreamFailure | undefined {
  for (const pod of sampleDnsPods(cluster)) {
    const match = findRecentLogLines(cluster, pod, ({ line }) => upstreamError.test(line));
    const { name = '', server = '' } = upstreamError.exec(match?.line.message ?? '')?.groups ?? {};
    const affected = match === undefined ? [] : findAffectedWorkloads(cluster, name.toLowerCase());
    if (match !== undefined && affected.length > 0) return { server, message: match.line, affected };
  }
  return undefined;
}

const findAffectedWorkloads = (cluster: ClusterState, name: string): KubeObject[] =>
  listWorkloadSummaries(cluster, collectedNamespaces).flatMap(({ object, hasReplicas }) => {
    if (!hasReplicas || !getDependencyEdges(cluster, object).some(({ address }) => address.host === name)) return [];
    const viewResult = getWorkloadView(cluster, object);
    const isAffected =
      viewResult.is === 'found' &&
      (viewResult.view.problems.length > 0 || hasClientImpact(cluster, object, viewResult.view));
    return isAffected ? [object] : [];
  });
