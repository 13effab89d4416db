import * as z from 'zod';
import type { ExternalCheck } from '../../../../contracts/diagnosis/signals.ts';
import type { KubeObject, Service } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findDnsServiceForWorkload, findDnsSettingsProblem } from '../../../evidence/cluster/network/dns.ts';
import { isHeadless, resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import {
  getServiceSelector,
  listServicePods,
  listWorkloadSummaries,
} from '../../../evidence/cluster/network/services.ts';
import { listEgressPolicyTargets } from '../../../evidence/cluster/network-policies/egress.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { toCheckEvidence } from '../../../evidence/cluster/probes/checks.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { findScaleToZeroEvent } from '../../../evidence/cluster/workloads/scaling.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence, toTarget } from '../../../evidence/finding.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { isFinal } from '../../../evidence/logs/signal.ts';
import {
  isStaleSignal,
  listFailureSignals,
  listReadyPodSignals,
  type PodLogSignal,
} from '../../../evidence/logs/workload-signals.ts';
import { memoizeByObject } from '../../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { collectedNamespaces } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { scaleUp } from '../fixes/rollouts.ts';

/** Lookup failures in a single workload are more likely a problem with that workload. */
const minFailingWorkloads = 2;

/** Detects a cluster DNS Deployment with zero replicas. */
export const dnsScaledToZero = defineCause({
  id: 'cluster-dns.scaled-to-zero',
  title: 'CoreDNS is scaled to zero',
  summary: 'is scaled to zero, so the cluster has no DNS',
  kinds: ['Deployment'],
  requiredKinds: ['Service', 'Pod', 'Event'],
  facts: { service: z.string() },
  recommendations: ['workload.scale'],
  detect(cluster, candidate) {
    const parsed = normalizeWorkload(candidate);
    if ('reason' in parsed || parsed.value.spec.replicas !== 0) return { is: 'healthy' };
    const service = findDnsServiceForWorkload(cluster, candidate);
    const selectedPods = service === undefined ? undefined : listServicePods(cluster, service);
    if (service === undefined || selectedPods?.is !== 'found' || selectedPods.pods.length > 0) return { is: 'healthy' };
    // Clusters with managed or node-level DNS disable it on purpose, so require failures or a recent scale-down.
    const failures = findLookupFailures(cluster);
    const event = findScaleToZeroEvent(cluster, candidate);
    if (failures.length === 0 && event === undefined) return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(candidate), message: 'has 0 replicas' },
        ...(event === undefined ? [] : [{ from: event.from, message: shortenAround(event.message, 300) }]),
        ...failures.slice(0, 2).map(({ evidence }) => evidence),
        { from: citeObject(service), message: 'is the cluster DNS Service and has no endpoints' },
      ],
      facts: { service: service.metadata.name },
      recommendations: [
        { id: 'workload.scale', message: `Scale ${candidate.metadata.name} to 2`, params: { replicas: 2 } },
      ],
      affects: failures.map((failure) => toTarget(failure.workload)),
    });
  },
  faultyFields: ['replicas'],
  fixes: [scaleUp],
});

/** Detects cluster DNS failures from a forwarding loop, client logs or failed DNS checks. */
export const dnsLookupsFailing = defineCause({
  id: 'cluster-dns.lookups-failing',
  title: 'Cluster DNS lookups are failing',
  summary: "fails to answer the cluster's DNS lookups",
  affectsEveryPod: true,
  kinds: ['Deployment', 'DaemonSet'],
  requiredKinds: ['Service', 'Pod'],
  facts: { loop: z.boolean() },
  recommendations: ['workload.restart', 'configuration.set-value'],
  detect(cluster, candidate) {
    const service = findDnsServiceForWorkload(cluster, candidate);
    const viewResult = service === undefined ? undefined : getWorkloadView(cluster, candidate);
    if (service === undefined || viewResult?.is !== 'found') return { is: 'healthy' };
    const { view } = viewResult;
    // CoreDNS exits when it detects a loop, so healthy pods do not have one.
    const loop = view.problems.length > 0 ? findForwardingLoop(cluster, service) : undefined;
    const failures = findLookupFailures(cluster);
    const checks = listFailedDnsChecks(cluster);
    const isDown = view.pods.length > 0 && !view.pods.some(isReady);
    // If no DNS pod is ready, one failing client is enough.
    const threshold = isDown ? 1 : minFailingWorkloads;
    if (loop === undefined && failures.length < threshold && checks.length < threshold) return { is: 'healthy' };
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [
        ...(loop === undefined ? [] : [loop]),
        ...(isDown ? [{ from: citeObject(candidate), message: 'has no ready pods' }] : []),
        ...failures.slice(0, 3).map((failure) => failure.evidence),
        ...checks.slice(0, 2).map(toCheckEvidence),
      ],
      facts: { loop: loop !== undefined },
      recommendations: [
        loop === undefined
          ? {
              id: 'workload.restart',
              message: `Restart ${candidate.metadata.name}. If lookups still fail, compare its configuration with the last working version`,
            }
          : {
              id: 'configuration.set-value',
              message: `Configure ${candidate.metadata.name} to forward to an upstream DNS server. It currently forwards to itself`,
            },
      ],
      affects: [
        ...failures.map((failure) => toTarget(failure.workload)),
        ...checks.map(({ target: { kind, namespace, name = '' } }) => ({
          kind,
          name,
          ...(namespace && { namespace }),
        })),
      ],
      pods: view.pods,
      causedBy: findSharedEgressPolicies(
        cluster,
        failures.map((failure) => failure.workload),
      ),
    });
  },
});

/** An egress policy that applies to all failing workloads may be blocking DNS, and would be the root cause. */
function findSharedEgressPolicies(cluster: ClusterState, workloads: readonly KubeObject[]): Target[] {
  const [first = [], ...others] = workloads.map((workload) => {
    const viewResult = getWorkloadView(cluster, workload);
    return viewResult.is === 'found' ? listEgressPolicyTargets(cluster, viewResult.view) : [];
  });
  return first.filter((policy) =>
    others.every((pod) => pod.some((other) => toTargetKey(other) === toTargetKey(policy))),
  );
}

/** Returns one failed DNS check per Service, or none if any DNS check succeeded. */
function listFailedDnsChecks(cluster: ClusterState): ExternalCheck[] {
  const checks = cluster.signals('checks', undefined);
  const lookups = checks.is === 'found' ? checks.items.filter(({ type }) => type === 'dns') : [];
  if (lookups.some(({ ok }) => ok)) return [];
  const byName = new Map<string, ExternalCheck>();
  for (const check of lookups) {
    const { name = '', namespace } = check.target;
    if (resolveAddress(cluster, { text: name, host: name }, namespace).to === 'service')
      byName.set(`${namespace ?? ''}/${name}`, check);
  }
  return [...byName.values()];
}

/** Finds the message that the CoreDNS `loop` plugin logs before it exits. */
function findForwardingLoop(cluster: ClusterState, service: Service): Evidence | undefined {
  const selectedPods = listServicePods(cluster, service);
  for (const pod of selectedPods.is === 'found' ? selectedPods.pods : []) {
    for (const { name } of pod.spec.containers) {
      for (const previous of [true, false]) {
        const log = cluster.logs({
          namespace: pod.metadata.namespace ?? '',
          pod: pod.metadata.name,
          container: name,
          previous,
        });
        const line =
          log.is === 'found' ? /^.{0,300}\bloop\b.{0,200}\bdetected\b.{0,300}$/im.exec(log.text)?.[0] : undefined;
        if (line !== undefined) return { from: citeObject(pod), message: line };
      }
    }
  }
  return undefined;
}

/** In a healthy pod, an error without a timestamp counts only if it goes on or ends the log. */
const isCurrent = (signal: PodLogSignal): boolean =>
  signal.lastSeen !== undefined || signal.isOngoing || isFinal(signal);

/**
 * A headless Service has DNS records only for its ready pods. Without any, the resolver goes on to the upstream
 * servers, so the lookup can end with any error. That explains nothing if the pods fail their own lookups.
 *
 * @see https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/
 */
function lacksRecords(cluster: ClusterState, service: Service): boolean {
  if (!isHeadless(service) || getServiceSelector(service).length === 0) return false;
  const selected = listServicePods(cluster, service);
  if (selected.is !== 'found') return false;
  if (selected.pods.length === 0) return true;
  const { publishNotReadyAddresses } = service.spec as { publishNotReadyAddresses?: unknown };
  if (publishNotReadyAddresses === true || selected.pods.some(isReady)) return false;
  return !listLookupErrors(cluster).some(
    ({ workload, signals }) =>
      workload.metadata.namespace === service.metadata.namespace &&
      signals.some((signal) => selected.pods.some(({ metadata }) => metadata.name === signal.pod)),
  );
}

/** Lists the current lookup errors of each workload that uses the cluster DNS. */
const listLookupErrors = memoizeByObject(
  (cluster: ClusterState): readonly { workload: KubeObject; signals: PodLogSignal[] }[] =>
    listWorkloadSummaries(cluster, collectedNamespaces).flatMap(({ object }) => {
      const viewResult = getWorkloadView(cluster, object);
      if (viewResult.is !== 'found' || findDnsSettingsProblem(cluster, viewResult.view)?.shortNamesOnly === false)
        return [];
      const kinds = ['lookup-failed', 'name-not-found'] as const;
      const signals = [
        ...listFailureSignals(cluster, viewResult.view, kinds),
        ...listReadyPodSignals(cluster, viewResult.view, kinds).filter(isCurrent),
      ].filter((signal) => !isStaleSignal(cluster, signal));
      return signals.length === 0 ? [] : { workload: object, signals };
    }),
);

/** Finds workloads that log DNS failures, or NXDOMAIN for a Service that should have a record. */
const findLookupFailures = memoizeByObject(
  (cluster: ClusterState): readonly { workload: KubeObject; evidence: Evidence }[] =>
    listLookupErrors(cluster).flatMap(({ workload, signals }) => {
      const signal = signals.find(({ kind, host }) => {
        const destination = host
          ? resolveAddress(cluster, { text: host, host }, workload.metadata.namespace)
          : undefined;
        return destination?.to === 'service' ? !lacksRecords(cluster, destination.service) : kind === 'lookup-failed';
      });
      return signal === undefined ? [] : [{ workload, evidence: { from: signal.from, message: signal.line } }];
    }),
);
