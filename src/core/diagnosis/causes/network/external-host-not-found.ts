import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findSimilarName } from '../../../evidence/cluster/configuration/nearest-name.ts';
import { listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { hasClientImpact } from '../../../evidence/graph/client-errors.ts';
import { isDataStoreCall } from '../../../evidence/graph/data-stores.ts';
import { identifyDependency } from '../../../evidence/graph/dependency.ts';
import { getDependencyEdges } from '../../../evidence/graph/edges.ts';
import { listOngoingSignals, listRecentSignals } from '../../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';

/** Detects a failing workload that cannot resolve an external hostname. A cluster DNS finding takes precedence. */
export const externalHostNotFound = defineCause({
  id: 'workload.external-host-not-found',
  title: 'External hostname does not resolve',
  summary: 'calls an external host whose name does not resolve',
  describe: ({ host }) => ({
    title: named`${host} does not resolve`,
    summary: named`calls ${host}, whose name does not resolve`,
  }),
  category: 'symptom',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'Service'],
  facts: { suggested: z.string().optional(), host: z.string() },
  recommendations: ['workload.set-env', 'escalate'],
  detect: forWorkload((cluster, view) => {
    const isReady = view.problems.length === 0;
    const error = (isReady ? listOngoingSignals : listRecentSignals)(cluster, view, ['name-not-found']).find(
      (signal) => signal.host !== undefined && identifyDependency(cluster, view.object, signal).scope === 'outside',
    );
    if (error?.host === undefined) return { is: 'healthy' };
    // Ready pods often fail to resolve optional endpoints, such as those for telemetry.
    if (isReady && !isDataStoreCall(error) && !hasClientImpact(cluster, view.object, view)) return { is: 'healthy' };
    const { host, from, line } = error;
    const edge = getDependencyEdges(cluster, view.object).find(({ address }) => address.host === host);
    const settingEvidence: Evidence[] =
      edge === undefined
        ? []
        : [{ from: citeObject(edge.definedIn), message: `${edge.location} = ${edge.address.text}` }];
    const similar = findSimilarName(host, listExternalHosts(cluster, view.namespace));
    return createFinding({
      view,
      container: error.container,
      confidence: similar === undefined ? 'possible' : 'confirmed',
      evidence: [{ from, message: line }, ...settingEvidence],
      facts: { host, suggested: similar },
      groupKey: host,
      recommendations: [
        {
          id: 'workload.set-env',
          message:
            similar === undefined
              ? `Correct ${host} in ${edge?.location ?? `the configuration of ${view.name}`} if it is wrong`
              : `Use ${similar}, as other workloads do, instead of ${host}`,
        },
        { id: 'escalate', message: `Otherwise, ask the domain owner to create or restore the DNS record for ${host}` },
      ],
    });
  }),
  producedBy: templateFields.settings,
});

/** Lists the external hosts configured in a namespace, as candidates for a spelling correction. */
const listExternalHosts = (cluster: ClusterState, namespace: string | undefined): string[] => [
  ...new Set(
    listWorkloadSummaries(cluster, namespace)
      .flatMap(({ object }) => getDependencyEdges(cluster, object))
      .flatMap(({ destination, address }) =>
        destination.to === 'unresolved' && address.host.includes('.') ? [address.host] : [],
      ),
  ),
];
