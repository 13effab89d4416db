import * as z from 'zod';
import type { Instant } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findSimilarName } from '../../../evidence/cluster/configuration/nearest-name.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { findWorkloadsMatching, isWorkloadDown } from '../../../evidence/cluster/workloads/operators.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { asRecord, asRecords } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';

/** Allows time for the controller to reconcile and for referenced objects to be created. */
const graceSeconds = 60;

interface Rejection {
  type: string;
  reason: string;
  message: string;
  /** The parent or listener that reports the condition. */
  source: string;
}

/** Conditions that are True on a healthy route, Gateway or listener. Source: Gateway API v1. */
const requiredConditions = new Set(['Accepted', 'ResolvedRefs', 'Programmed']);

function listRejections({ kind, metadata, status }: KubeObject, now: Instant): Rejection[] {
  const isNew = (ageSeconds(metadata.creationTimestamp, now) ?? graceSeconds) < graceSeconds;
  const statuses =
    kind === 'HTTPRoute'
      ? asRecords(asRecord(status).parents).map((entry) => ({
          entry,
          source: `gateway ${String(asRecord(entry.parentRef).name ?? '')}`,
        }))
      : [
          { entry: asRecord(status), source: 'the gateway' },
          ...asRecords(asRecord(status).listeners).map((entry) => ({
            entry,
            source: `listener ${String(entry.name ?? '')}`,
          })),
        ];
  return statuses.flatMap(({ entry, source }) =>
    asRecords(entry.conditions).flatMap((condition) => {
      const { type, status: conditionStatus, reason, message, observedGeneration, lastTransitionTime } = condition;
      const isOutdated = typeof observedGeneration === 'number' && observedGeneration < (metadata.generation ?? 0);
      const hasJustChanged = (ageSeconds(lastTransitionTime, now) ?? graceSeconds) < graceSeconds;
      // This is the default status of a new Gateway, which its controller replaces immediately.
      const hasNoController = conditionStatus === 'Unknown' && reason === 'Pending' && kind === 'Gateway' && !isNew;
      if (
        typeof type !== 'string' ||
        !requiredConditions.has(type) ||
        !(conditionStatus === 'False' || hasNoController) ||
        isOutdated ||
        hasJustChanged
      )
        return [];
      return [{ type, reason: String(reason ?? ''), message: String(message ?? '').slice(0, 300), source }];
    }),
  );
}

const getGatewayClass = ({ spec }: KubeObject): string => String(asRecord(spec).gatewayClassName ?? '');

/** A Gateway with a valid class also stays Pending while its controller is down. */
const listUnavailableControllers = (cluster: ClusterState): Target[] =>
  findWorkloadsMatching(
    cluster,
    /envoy-gateway|nginx-gateway|gateway-(?:controller|operator)|istiod|contour|traefik|kong|cilium-operator|haproxy/,
  )
    .filter((entry) => isWorkloadDown(cluster, entry))
    .map(toTarget);

/** A route whose Gateway does not exist has no status, so check `parentRefs` directly. */
function listMissingParents(cluster: ClusterState, { kind, metadata, spec }: KubeObject): Rejection[] {
  const isNew = (ageSeconds(metadata.creationTimestamp, cluster.at) ?? graceSeconds) < graceSeconds;
  if (kind !== 'HTTPRoute' || isNew) return [];
  return asRecords(asRecord(spec).parentRefs).flatMap((parent) => {
    const { name, namespace = metadata.namespace } = parent;
    const isGateway = (parent.kind ?? 'Gateway') === 'Gateway' && (parent.group ?? gatewayApiGroup) === gatewayApiGroup;
    if (!isGateway || typeof name !== 'string' || typeof namespace !== 'string') return [];
    const listResult = cluster.list('Gateway', namespace);
    if (listResult.is === 'unknown' || listResult.objects.some((entry) => entry.metadata.name === name)) return [];
    const similar = findSimilarName(
      name,
      listResult.objects.map((entry) => entry.metadata.name),
    );
    const message = `Gateway ${name} does not exist in namespace ${namespace}${similar === undefined ? '' : ` (did you mean ${similar}?)`}`;
    return [{ type: 'Accepted', reason: 'NoSuchGateway', message, source: `gateway ${name}` }];
  });
}
const gatewayApiGroup = 'gateway.networking.k8s.io';

/** Detects a Gateway or HTTPRoute that is rejected because of its parent, backend, certificate or class. */
export const routeNotAccepted = defineCause({
  id: 'route.not-accepted',
  title: 'Gateway or HTTPRoute is not accepted',
  summary: 'has not been accepted by its controller',
  // A more specific finding, such as a missing backend, takes precedence.
  category: 'symptom',
  kinds: ['HTTPRoute', 'Gateway'],
  requiredKinds: ['Gateway'],
  facts: { condition: z.string(), reason: z.string() },
  recommendations: ['ingress.set-backend', 'secret.rotate'],
  detect(cluster, candidate) {
    const rejections = [...listMissingParents(cluster, candidate), ...listRejections(candidate, cluster.at)];
    // An unresolved reference is more specific than the rejection it causes.
    const rejection =
      rejections.find((entry) => entry.type === 'ResolvedRefs') ??
      rejections.find((entry) => entry.type === 'Accepted') ??
      rejections[0];
    if (rejection === undefined) return { is: 'healthy' };
    const { type, reason, message, source } = rejection;
    const isCertificate = /certificate/i.test(reason);
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [{ from: citeObject(candidate), message: `${source}: ${type} is not true, ${reason}: ${message}` }],
      facts: { condition: type, reason },
      ...(reason === 'Pending' && { causedBy: listUnavailableControllers(cluster) }),
      recommendations: [
        {
          id: isCertificate ? 'secret.rotate' : 'ingress.set-backend',
          message: isCertificate
            ? `Issue the certificate that ${source} of ${candidate.metadata.name} refers to`
            : reason === 'Pending'
              ? `Set gatewayClassName of ${candidate.metadata.name} to a class with a running controller. No controller handles ${getGatewayClass(candidate)}`
              : `Fix the error that ${source} reports for ${candidate.metadata.name}: ${reason}`,
        },
      ],
    });
  },
});
