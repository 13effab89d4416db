import * as z from 'zod';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { getRegistry } from '../../../../shared/kubernetes/image.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { RecommendedActionId } from '../../../../views/diagnosis/recommended-actions.ts';
import { findUnhealthyHostBackend } from '../../../evidence/cluster/network/routes.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision, recommendRollback } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, type Evidence, type Recommendation, toTarget } from '../../../evidence/finding.ts';
import { getObjectEvents } from '../../../evidence/state/events.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Cause, defineCause, type WithFixes, type WithWording } from '../cause.ts';
import { askForImage, askForPullSecret } from '../fixes/images.ts';
import { moveFailingPods } from '../fixes/nodes.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { getRegistryHost, named, shortenImage } from '../wording.ts';
import { type FailedPull, findLastGoodImage, listFailedPulls, listPullSecrets } from './image-pulls.ts';
import { hasImage, hasRegistry } from './template-faults.ts';

const facts = { container: z.string(), image: z.string() };

interface Rule extends WithWording<typeof facts>, WithFixes<typeof facts> {
  id: `pod.${string}`;
  isInTemplate?: typeof hasImage;
  errorKind: FailedPull['errorKind'];
  category?: 'symptom';
  confidence: Grade;
  recommendations: readonly RecommendedActionId[];
  recommend(pull: FailedPull, view: WorkloadView): Recommendation[];
  /** A finding on the node, if there is one, is the root cause. */
  isNodeSpecific?: true;
  /** Affects every workload that pulls from the registry. */
  isRegistryWide?: true;
}

/** Pull failures for an image that may exist. Each needs a different remediation. */
const rules: readonly Rule[] = [
  {
    id: 'pod.image-pull-unauthorized',
    isInTemplate: hasImage,
    title: 'ImagePullBackOff: registry credentials missing or rejected',
    summary: 'cannot pull its image because the registry denies access',
    describe: ({ image }) => ({
      title: named`Access to image ${shortenImage(image)} is denied`,
      summary: named`cannot pull ${shortenImage(image)} because ${getRegistryHost(image)} denies access`,
    }),
    errorKind: 'unauthorized',
    confidence: 'confirmed',
    recommendations: ['workload.set-pull-secret', 'secret.rotate', 'workload.roll-back'],
    recommend({ image }, view) {
      const secretNames = listPullSecrets(view);
      const registry = getRegistry(image);
      if (secretNames.length === 0)
        return [
          { id: 'workload.set-pull-secret', message: `Add an image pull secret for ${registry}; none is configured` },
        ];
      const secrets = secretNames.join(', ');
      return [
        { id: 'secret.rotate', message: `Renew the credentials for ${registry} in the pull secret ${secrets}` },
        { id: 'workload.set-pull-secret', message: `Replace ${secrets} with a different image pull secret` },
      ];
    },
    producedBy: ['image', 'imagePullSecrets', ...templateFields.account],
    fixes: [askForPullSecret, askForImage('repository')],
  },
  {
    id: 'pod.image-pull-rate-limited',
    isInTemplate: hasRegistry,
    title: 'ImagePullBackOff: registry rate limit reached',
    summary: 'cannot pull its image because the registry limits the rate of pulls',
    describe: ({ image }) => ({
      title: named`Registry ${getRegistryHost(image)} limits the rate of pulls`,
      summary: named`cannot pull ${shortenImage(image)} because it has reached the rate limit of ${getRegistryHost(image)}`,
    }),
    errorKind: 'rate-limited',
    confidence: 'confirmed',
    recommendations: ['workload.set-pull-secret', 'workload.set-image', 'escalate'],
    isRegistryWide: true,
    recommend: ({ image }) => [
      { id: 'workload.set-pull-secret', message: `Authenticate to ${getRegistry(image)} to get a higher rate limit` },
      { id: 'workload.set-image', message: 'Pull the image from a mirror' },
      { id: 'escalate', message: 'Wait: the kubelet retries automatically' },
    ],
    fixes: [askForPullSecret],
  },
  {
    id: 'pod.registry-unreachable',
    isInTemplate: hasRegistry,
    title: 'ImagePullBackOff: registry unreachable',
    summary: 'cannot pull its image because the registry is unreachable',
    describe: ({ image }) => ({
      title: named`Registry ${getRegistryHost(image)} is unreachable`,
      summary: named`cannot pull ${shortenImage(image)} because its node cannot reach ${getRegistryHost(image)}`,
    }),
    errorKind: 'unreachable',
    confidence: 'confirmed',
    recommendations: ['escalate', 'workload.set-image'],
    isRegistryWide: true,
    recommend: ({ image, pod }) => [
      {
        id: 'escalate',
        message: `Check DNS, proxy settings, routing and certificates from ${pod.spec.nodeName ?? 'the node'} to ${getRegistry(image)}`,
      },
      { id: 'workload.set-image', message: 'Pull the image from a registry that the nodes can reach' },
    ],
    producedBy: ['image', 'imagePullPolicy'],
    fixes: [askForImage('registry')],
  },
  {
    id: 'pod.image-never-pulled',
    isInTemplate: hasImage,
    title: 'ErrImageNeverPull: image is not on the node',
    summary: 'cannot start because its image is not on the node and may not be pulled',
    describe: ({ image }) => ({
      title: named`Image ${shortenImage(image)} is not on the node`,
      summary: named`cannot start because ${shortenImage(image)} is not on the node and may not be pulled`,
    }),
    errorKind: 'never',
    confidence: 'confirmed',
    recommendations: ['workload.set-image'],
    recommend: ({ spec, image }) => [
      {
        id: 'workload.set-image',
        message: `Set imagePullPolicy of ${spec.name} to IfNotPresent, or load ${image} onto the nodes`,
      },
    ],
    producedBy: ['image', 'imagePullPolicy'],
    fixes: [
      {
        action: 'workload.set-image',
        derive: onWorkload(({ container: { name, image = '' } }) => ({
          params: { container: name, image, pullPolicy: 'IfNotPresent' },
          source: 'state',
          reason: 'The node does not have the image, and the policy Never forbids pulling it.',
        })),
      },
    ],
  },
  {
    id: 'pod.image-pull-disk-full',
    title: 'ImagePullBackOff: node disk is full',
    summary: 'cannot pull its image because the disk of its node is full',
    errorKind: 'disk-full',
    confidence: 'confirmed',
    recommendations: ['escalate', 'node.cordon'],
    recommend: ({ pod }) => [
      {
        id: 'escalate',
        message: `Free disk space on ${pod.spec.nodeName ?? 'the node'}: unused images, logs, local volumes`,
      },
    ],
    isNodeSpecific: true,
    fixes: [moveFailingPods],
  },
  {
    id: 'pod.image-pull-failed',
    isInTemplate: hasImage,
    title: 'ImagePullBackOff: image cannot be pulled, reason unknown',
    summary: 'cannot pull its image, for an unknown reason',
    describe: ({ image }) => ({
      title: named`Image ${shortenImage(image)} cannot be pulled`,
      summary: named`cannot pull ${shortenImage(image)} from ${getRegistryHost(image)}, for an unknown reason`,
    }),
    errorKind: 'unknown',
    category: 'symptom',
    // More specific than a bad revision or a stuck rollout, so it must rank higher.
    confidence: 'likely',
    recommendations: ['escalate', 'workload.roll-back'],
    recommend: ({ image, pod: { metadata } }, { earlier }) => [
      {
        id: 'escalate',
        message: `Check the name, tag and pull credentials of ${image}. The registry's error is in the events: \`kubectl describe pod ${metadata.name} -n ${metadata.namespace ?? 'default'}\``,
      },
      // Planning replaces this with a warning if that revision is seen to fail.
      ...(earlier.length > 0 && !findLastGoodRevision(earlier)
        ? [{ id: 'workload.roll-back', message: 'Roll back to the previous revision' } as const]
        : []),
    ],
    producedBy: ['image', 'imagePullSecrets', ...templateFields.account],
  },
];

/** Causes for image pull failures other than a missing image or a platform mismatch. */
export const imagePullCauses: readonly Cause[] = rules.map(defineRuleCause);

const listNodes = (pulls: readonly FailedPull[]): Target[] =>
  [...new Set(pulls.flatMap(({ pod }) => pod.spec.nodeName ?? []))].sort().map((name) => ({ kind: 'Node', name }));

/** Finds the unhealthy workload behind the registry, if the registry runs in this cluster. */
function findInClusterRegistry(cluster: ClusterState, { namespace }: WorkloadView, image: string): Target[] {
  const backend = findUnhealthyHostBackend(cluster, getRegistry(image).replace(/:\d{1,5}$/, ''), namespace);
  return backend === undefined ? [] : [toTarget(backend.workload)];
}

/**
 * Groups findings by registry. Authorization errors must also share credentials: a Secret or the nodes' cloud identity.
 */
function getSharedCauseKey(rule: Rule, { image, inferred }: FailedPull, view: WorkloadView): { groupKey?: string } {
  const registry = getRegistry(image);
  if (rule.isRegistryWide === true) return { groupKey: registry };
  const secrets = listPullSecrets(view).sort().join();
  const isShared = rule.errorKind === 'unauthorized' && !inferred && (secrets !== '' || cloudRegistry.test(registry));
  return isShared ? { groupKey: `${registry} ${secrets === '' ? '' : `${view.namespace ?? ''} ${secrets}`}` } : {};
}
const cloudRegistry = /\.dkr\.ecr\.|\.azurecr\.|(?:^|\.)gcr\.io$|-docker\.pkg\.dev$/;

function defineRuleCause(rule: Rule): Cause {
  return defineCause({
    id: rule.id,
    title: rule.title,
    summary: rule.summary,
    describe: rule.describe,
    ...(rule.category && { category: rule.category }),
    kinds: workloadKinds,
    requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
    facts,
    isInTemplate: rule.isInTemplate,
    producedBy: rule.producedBy,
    fixes: rule.fixes,
    recommendations: rule.recommendations,
    detect: forWorkload((cluster, view) => {
      const { pulls, unknown } = listFailedPulls(cluster, view);
      const matching = pulls.filter((pull) => pull.errorKind === rule.errorKind);
      const [first] = matching;
      if (first === undefined) return unknown ?? { is: 'healthy' };
      const affected = matching.filter((pull) => pull.spec.name === first.spec.name);
      // If pods get different errors for one image, this error may be secondary (the image may not exist).
      const isInconsistent = pulls.some((pull) => pull.image === first.image && pull.errorKind !== rule.errorKind);
      const lastGood = findLastGoodImage(view.earlier, first.spec.name, first.image);
      const rollback =
        lastGood && rule.recommendations.includes('workload.roll-back') ? recommendRollback([lastGood.revision]) : [];
      const evidence: Evidence[] = [...first.evidence];
      if (rule.errorKind === 'unauthorized') {
        const podEvents = getObjectEvents(cluster, first.pod);
        const secretEvent =
          podEvents.is === 'unknown'
            ? undefined
            : podEvents.events.findLast((event) => /PullSecret/.test(event.reason));
        if (secretEvent !== undefined)
          evidence.push({ from: secretEvent.from, message: shortenAround(secretEvent.message, 300) });
      }
      if (affected.length > 1)
        evidence.push({ from: citeObject(first.pod), message: `${affected.length} pods are waiting for this image` });
      return createFinding({
        view,
        container: first.spec.name,
        confidence: isInconsistent || first.inferred ? 'possible' : rule.confidence,
        evidence,
        facts: { container: first.spec.name, image: first.image },
        recommendations: [...rule.recommend(first, view), ...rollback],
        pods: affected.map((pull) => pull.pod),
        causedBy: [
          ...(rule.isNodeSpecific === true ? listNodes(affected) : []),
          ...findInClusterRegistry(cluster, view, first.image),
        ],
        ...getSharedCauseKey(rule, first, view),
      });
    }),
  });
}
