import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findDnsServiceForWorkload, findDnsSettingsProblem } from '../../../evidence/cluster/network/dns.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { getDependencyEdges } from '../../../evidence/graph/edges.ts';
import { listRecentSignals } from '../../../evidence/logs/workload-signals.ts';
import { defineCause } from '../cause.ts';
import { onWorkload } from '../fixes/workloads.ts';

/** Detects a workload that calls Services by name but whose DNS settings cannot resolve them. */
export const dnsMisconfigured = defineCause({
  id: 'workload.dns-misconfigured',
  title: 'Pod DNS settings cannot resolve cluster names',
  summary: 'cannot resolve names in the cluster with its DNS settings',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'Service'],
  facts: { message: z.string() },
  recommendations: ['workload.use-cluster-dns', 'workload.roll-back'],
  detect: forWorkload((cluster, view) => {
    const problem = findDnsSettingsProblem(cluster, view);
    // The cluster DNS pods use the node's resolvers by design.
    if (problem === undefined || findDnsServiceForWorkload(cluster, view.object) !== undefined)
      return { is: 'healthy' };
    const serviceEdge = getDependencyEdges(cluster, view.object).find(
      ({ destination, address }) =>
        destination.to === 'service' &&
        /[a-z]/.test(address.host) &&
        !(problem.shortNamesOnly && address.host.includes('.svc')),
    );
    // Failures for external names are unrelated to these settings.
    const signal = listRecentSignals(cluster, view, ['name-not-found', 'lookup-failed']).find(({ host }) =>
      host === undefined
        ? serviceEdge !== undefined
        : (!problem.shortNamesOnly && /\.svc(?:\.|$)/.test(host)) ||
          resolveAddress(cluster, { text: host, host }, view.namespace).to === 'service',
    );
    // Node agents often use these settings and call no Services, or resolve names themselves.
    const hasImpact =
      signal !== undefined ||
      (serviceEdge !== undefined &&
        view.problems.some(({ symptom }) => symptom === 'crash' || symptom === 'not-ready'));
    if (!hasImpact && (serviceEdge === undefined || !problem.certain)) return { is: 'healthy' };
    return createFinding({
      view,
      confidence: hasImpact ? 'confirmed' : 'likely',
      evidence: [
        { from: citeObject(view.object), message: problem.message },
        ...(serviceEdge === undefined
          ? []
          : [
              {
                from: citeObject(serviceEdge.definedIn),
                message: `calls ${serviceEdge.address.text} (${serviceEdge.location})`,
              },
            ]),
        ...(signal === undefined ? [] : [{ from: signal.from, message: signal.line }]),
      ],
      facts: { message: problem.message },
      recommendations: [
        {
          id: 'workload.use-cluster-dns',
          message: `Configure ${view.name} to use the cluster DNS: set dnsPolicy ${(view.template.spec as { hostNetwork?: unknown }).hostNetwork === true ? 'ClusterFirstWithHostNet' : 'ClusterFirst'} and remove custom nameservers`,
        },
      ],
    });
  }),
  producedBy: ['dnsPolicy', 'dnsConfig', 'hostNetwork'],
  fixes: [
    {
      action: 'workload.use-cluster-dns',
      derive: onWorkload(() => ({
        params: {},
        source: 'default',
        reason: 'The pods call Services by name, and only the cluster DNS resolves those names.',
      })),
    },
  ],
});
