import * as z from 'zod';
import type { KubeObject, Service } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listSelectedWorkloads } from '../../../evidence/cluster/network/services.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import {
  areCallersUnaffected,
  buildCallerLogQueries,
  findCallerErrors,
  hasUnattributedErrors,
  unreachableKinds,
} from '../../../evidence/graph/caller-errors.ts';
import { type Caller, type DependencyEdge, toCallerTargets } from '../../../evidence/graph/edges.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { compareGrades } from '../confidence.ts';
import { restoreServicePort, wasEditedAfter } from '../fixes/changed-side.ts';
import { correctConfiguredAddress } from '../fixes/configuration.ts';
import { findSubject } from '../fixes/objects.ts';
import { correctArgumentAddress, correctVariableAddress, keepHost } from '../fixes/settings.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import {
  findPreviousAddress,
  groupByAddress,
  isCallerUnhealthy,
  listCallersDefinedIn,
  recommendAddressChange,
} from './address-helpers.ts';

interface SuspectAddress {
  edge: DependencyEdge;
  service: Service;
  calls: readonly Caller[];
}

const findSuspectAddresses = (cluster: ClusterState, definedIn: KubeObject): SuspectAddress[] =>
  groupByAddress(listCallersDefinedIn(cluster, definedIn)).flatMap(([edge, calls]) => {
    const { destination } = edge;
    if (destination.to !== 'service' || destination.port !== 'not served') return [];
    // A workload's reference to its own Service is an advertised address, not a dependency.
    const others = calls.filter(({ workload }) => !listBackends(cluster, destination.service).includes(workload));
    return others.length === 0 ? [] : [{ edge, service: destination.service, calls: others }];
  });

/** Ignores metrics, because the wrong address could itself be the cause of degraded metrics. */
const isDown = (cluster: ClusterState, object: KubeObject): boolean => {
  const viewResult = getWorkloadView(cluster, object);
  return viewResult.is === 'found' && (viewResult.view.problems.length > 0 || viewResult.view.shortfall !== undefined);
};

const listBackends = (cluster: ClusterState, service: Service): KubeObject[] =>
  listSelectedWorkloads(cluster, service).map((workload) => workload.object);

/** Detects a configured address with a port that its Service does not expose. */
export const addressPortNotServed = defineCause({
  id: 'address.port-not-served',
  title: 'Configured address uses a port that the Service does not expose',
  summary: 'is configured with a port that the called Service does not expose',
  describe: ({ host, port }) => ({
    title: named`${host} does not expose port ${port}`,
    summary: named`is configured to call ${host} on port ${port}, which that Service does not expose`,
  }),
  kinds: [...workloadKinds, 'ConfigMap'],
  requiredKinds: ['Service', 'Pod', 'ConfigMap'],
  facts: { suggested: z.number().optional(), location: z.string(), host: z.string(), port: z.number() },
  recommendations: ['workload.set-env', 'configuration.set-value', 'workload.set-command'],
  followUpQueries: (cluster, candidate) =>
    buildCallerLogQueries(
      cluster,
      findSuspectAddresses(cluster, candidate).flatMap((suspect) => suspect.calls),
    ),
  detect(cluster, candidate) {
    const assessments = findSuspectAddresses(cluster, candidate)
      .flatMap((suspect) => {
        const errors = findCallerErrors(cluster, suspect.calls, unreachableKinds);
        const previous = suspect.calls.flatMap((caller) => findPreviousAddress(cluster, caller) ?? [])[0];
        const confidence = gradeAddress(cluster, suspect, errors.length > 0, previous !== undefined);
        return confidence === undefined ? [] : [{ ...suspect, errors, previous, confidence }];
      })
      .sort((a, b) => compareGrades(a.confidence, b.confidence));
    const [strongest] = assessments;
    if (strongest === undefined) return { is: 'healthy' };
    const { edge, service, errors, previous } = strongest;
    const ports = (service.spec.ports ?? []).map((port) => port.port);
    const suggested = ports.length === 1 ? ports[0] : undefined;
    return createFinding({
      view: candidate,
      ...(edge.container === undefined || candidate.kind === 'ConfigMap' ? {} : { container: edge.container }),
      confidence: strongest.confidence,
      evidence: [
        {
          from: citeObject(candidate),
          message: `${edge.location} points to port ${edge.address.port} (${edge.address.text})`,
        },
        { from: citeObject(service), message: `exposes port ${ports.join(', ')}` },
        ...(previous === undefined
          ? []
          : [{ from: previous.revision, message: `the last working revision used ${previous.text}` }]),
        ...errors,
      ],
      facts: {
        location: edge.location,
        host: edge.address.host,
        port: edge.address.port ?? 0,
        suggested,
      },
      // A backend that is down causes the same errors.
      causedBy: listBackends(cluster, service)
        .filter((workload) => isDown(cluster, workload))
        .map(toTarget),
      affects: toCallerTargets(strongest.calls.filter((caller) => caller.workload !== candidate)),
      recommendations: [
        recommendAddressChange(
          { ...edge, name: edge.address.portSetting ?? edge.name },
          `use port ${suggested ?? ports.join(' or ')} of ${service.metadata.name} instead of ${edge.address.port}`,
        ),
      ],
    });
  },
  producedBy: templateFields.settings,
  fixes: [
    {
      action: 'service.set-port',
      derive: (context) => {
        const { cluster, facts } = context;
        const subject = findSubject(context);
        const suspects = subject === undefined ? [] : findSuspectAddresses(cluster, subject);
        const { service } =
          suspects.find(({ edge: { address } }) => address.host === facts.host && address.port === facts.port) ?? {};
        return subject && service && wasEditedAfter(cluster, service, subject)
          ? restoreServicePort(cluster, service, facts.port)
          : undefined;
      },
    },
    correctVariableAddress(keepHost),
    correctArgumentAddress(keepHost),
    { action: 'configuration.set-value', derive: (context) => correctConfiguredAddress(context, context.facts.port) },
  ],
});

/** An explicit port in a variable or argument is strong evidence. One in a file may be an example or unused. */
function gradeAddress(
  cluster: ClusterState,
  { edge, calls }: SuspectAddress,
  hasErrors: boolean,
  hasChanged: boolean,
): Grade | undefined {
  if (hasErrors || hasChanged) return 'confirmed';
  const unhealthy = calls.some((caller) => isCallerUnhealthy(cluster, caller));
  const isFile = edge.container === undefined;
  if (edge.address.isDefaultPort) return unhealthy && !isFile ? 'possible' : undefined;
  if (unhealthy) return isFile ? 'likely' : 'confirmed';
  const hasFailures = calls.some(({ workload }) => {
    const viewResult = getWorkloadView(cluster, workload);
    return viewResult.is === 'found' && hasUnattributedErrors(cluster, viewResult.view);
  });
  return hasFailures ? 'likely' : isFile || areCallersUnaffected(cluster, calls) ? undefined : 'possible';
}
