import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { EditableRoute } from '../../../actions/objects/routes.ts';
import { isEvidentTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { findIngressControllerServices, getRouteBackends } from '../../../evidence/cluster/network/routes.ts';
import { listSelectedWorkloads } from '../../../evidence/cluster/network/services.ts';
import { filterFailingChecks, listObjectChecks, toCheckEvidence } from '../../../evidence/cluster/probes/checks.ts';
import { listFailingRouteChecks } from '../../../evidence/cluster/probes/route-checks.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { pickOnly } from '../fix.ts';
import { findSubject } from '../fixes/objects.ts';

/** Reports a failed external check of a route. Findings on its backends or controller take precedence. */
export const routeCheckFailing = defineCause({
  id: 'route.check-failing',
  title: 'External check of a route fails although its backends are healthy',
  summary: 'fails a check from outside although its backends are healthy',
  category: 'symptom',
  kinds: ['Ingress', 'HTTPRoute'],
  requiredKinds: ['Service', 'Pod', 'ReplicaSet'],
  facts: {},
  recommendations: ['ingress.set-backend', 'escalate'],
  detect(cluster, candidate) {
    const failing = listFailingRouteChecks(cluster, candidate);
    if (failing.length === 0) return { is: 'healthy' };
    const backends = listBackendServices(cluster, candidate);
    // Direct checks of the Service also fail, so the Service is reported instead.
    if (backends.some((service) => filterFailingChecks(listObjectChecks(cluster, service)).length > 0))
      return { is: 'healthy' };
    const possibleCauses = [...backends, ...findIngressControllerServices(cluster, candidate)].flatMap(
      (service): Target[] => [
        toTarget({ ...service, kind: 'Service' }),
        ...listSelectedWorkloads(cluster, service).map(({ object }) => toTarget(object)),
      ],
    );
    const rules = getRouteBackends(candidate).map(({ path, service, port }) => `${path} to ${service}:${port ?? '?'}`);
    return createFinding({
      view: candidate,
      confidence: 'weak',
      evidence: [
        ...failing.slice(0, 3).map(toCheckEvidence),
        { from: citeObject(candidate), message: `routes ${rules.slice(0, 5).join(', ') || 'to no backend'}` },
      ],
      facts: {},
      causedBy: possibleCauses,
      groupKey: failing.map(({ target }) => target.name).join(' '),
      recommendations: [
        {
          id: 'ingress.set-backend',
          message: `Compare the host, path and backend of ${candidate.metadata.name} with the failing request`,
        },
        { id: 'escalate', message: 'If they match, check the ingress controller and the network path to its address' },
      ],
    });
  },
  fixes: [
    {
      action: 'ingress.set-path',
      derive: (context) => {
        const object = findSubject(context);
        if (object?.kind !== 'Ingress') return undefined;
        const rules = EditableRoute.safeParse(object).data?.spec.rules ?? [];
        const urls = listFailingRouteChecks(context.cluster, object)
          .filter((check) => /\b404\b/.test(check.message ?? ''))
          .flatMap(({ target }) => URL.parse(target.name) ?? []);
        const fixes = urls.flatMap(({ hostname: host, pathname }) =>
          rules
            .filter((rule) => rule.host === host)
            .flatMap(({ http }) => http?.paths ?? [])
            .flatMap(({ path: from = '/' }) => {
              const path = pathname.split('/').slice(0, from.split('/').length).join('/');
              return isEvidentTypo(from, path)
                ? [
                    {
                      params: { host, from, path },
                      source: 'typo' as const,
                      reason: `${pathname} returns 404 and nearly matches this rule.`,
                    },
                  ]
                : [];
            }),
        );
        return pickOnly(fixes);
      },
    },
  ],
});

const listBackendServices = (cluster: ClusterState, route: KubeObject) =>
  [
    ...new Set(
      getRouteBackends(route).map(({ namespace, service }) => getServicesByName(cluster, namespace)?.get(service)),
    ),
  ].flatMap((service) => (service === undefined ? [] : [{ ...service, kind: 'Service' as const }]));
