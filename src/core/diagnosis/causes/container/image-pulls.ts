import { getRepository } from '../../../../shared/kubernetes/image.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findSimilarName } from '../../../evidence/cluster/configuration/nearest-name.ts';
import { listContainers, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import type { Revision } from '../../../evidence/cluster/workloads/revisions.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Evidence } from '../../../evidence/finding.ts';
import { getObjectEvents, toEventEvidence } from '../../../evidence/state/events.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';

/**
 * Why an image pull failed. `ambiguous` means that the repository is either missing or private. `never` refers to
 * `imagePullPolicy: Never`.
 */
export type PullErrorKind =
  | 'missing'
  | 'malformed'
  | 'unauthorized'
  | 'ambiguous'
  | 'rate-limited'
  | 'unreachable'
  | 'platform'
  | 'never'
  | 'disk-full'
  | 'unknown';

/** Tried in order, because authorization and network errors often contain "not found" too. */
const pullErrorPatterns: readonly { is: PullErrorKind; pattern: RegExp }[] = [
  { is: 'disk-full', pattern: /no space left on device|disk quota exceeded/i },
  { is: 'rate-limited', pattern: /toomanyrequests|too many requests|\b429\b|rate limit/i },
  { is: 'unauthorized', pattern: /is not authorized to perform/i },
  { is: 'ambiguous', pattern: /does not exist or may require|\(or it may not exist\)/i },
  {
    is: 'unauthorized',
    pattern:
      /unauthorized|authentication required|authorization failed|no basic auth|access (?:to the resource is )?denied|requested access|\bdenied:|\bforbidden\b|\b40[13] (?:unauthorized|forbidden)|insufficient_scope|invalid credentials|unable to retrieve auth token/i,
  },
  {
    is: 'unreachable',
    pattern:
      /no such host|i\/o timeout|x509|certificate|tls handshake|connection (?:refused|reset)|no route to host|network is unreachable|deadline exceeded|context canceled|server misbehaving|client\.timeout|temporary failure|\beof\b|\b50[0234]\b|http response to https client|proxyconnect/i,
  },
  {
    is: 'platform',
    pattern: /no match for platform|no matching manifest for|no image found in .{0,40} for architecture|exec format/i,
  },
  { is: 'never', pattern: /not present with pull policy of never/i },
  { is: 'malformed', pattern: /invalid reference format|couldn'?t parse image (?:name|reference)|InvalidImageName/i },
  {
    is: 'missing',
    pattern:
      /manifest unknown|manifest for \S{1,500} not found|name unknown|name_unknown|manifest_unknown|repository \S{1,500} not found|\bnot ?found\b|does not exist|no such (?:image|manifest)|\b404\b/i,
  },
];

/** Classifies a pull error from the container runtime. Returns undefined if it gives no known reason. */
export function classifyPullError(message: string): PullErrorKind | undefined {
  // Remove quoted text so that an image name cannot match a pattern.
  const text = message.slice(0, 8000).replace(/"[^"]{0,500}"/g, '"…"');
  return pullErrorPatterns.find((rule) => rule.pattern.test(text))?.is;
}

/** A container whose image pull failed. */
export interface FailedPull extends PodContainer {
  image: string;
  errorKind: Exclude<PullErrorKind, 'ambiguous'>;
  evidence: Evidence[];
  /** The registry's error was ambiguous, so the reason was inferred from the image name and revision history. */
  inferred: boolean;
  /** The events that would give the reason, if they could not be read. */
  gap?: UnknownResult;
}

const errorByWaitingReason: Readonly<Record<string, PullErrorKind | 'from-message'>> = {
  ErrImagePull: 'from-message',
  ImagePullBackOff: 'from-message',
  ImageInspectError: 'from-message',
  SignatureValidationFailed: 'from-message',
  RegistryUnavailable: 'unreachable',
  InvalidImageName: 'malformed',
  ErrImageNeverPull: 'never',
};

/** Lists a workload's failed image pulls, omitting those without a reason if another has one. */
export function listFailedPulls(
  cluster: ClusterState,
  view: WorkloadView,
): { pulls: FailedPull[]; unknown: UnknownResult | undefined } {
  const pulls: FailedPull[] = [];
  let gap: UnknownResult | undefined;
  for (const { pod, symptom } of view.problems) {
    if (symptom !== 'image') continue;
    for (const podContainer of listContainers(pod)) {
      const pull = findFailedPull(podContainer, cluster, view);
      gap ??= pull?.gap;
      if (pull !== undefined) pulls.push(pull);
    }
  }
  const explained = pulls.filter(({ errorKind }) => errorKind !== 'unknown');
  return { pulls: explained.length > 0 ? explained : pulls, unknown: gap };
}

function findFailedPull(podContainer: PodContainer, cluster: ClusterState, view: WorkloadView): FailedPull | undefined {
  const { reason = '', message = '' } = podContainer.status.state?.waiting ?? {};
  const known = Object.hasOwn(errorByWaitingReason, reason) ? errorByWaitingReason[reason] : undefined;
  if (known === undefined) return undefined;
  const image = podContainer.spec.image ?? '';
  const toFailedPull = (errorKind: PullErrorKind, evidence: Evidence[]): FailedPull => {
    const resolved = errorKind === 'ambiguous' ? resolveAmbiguousError(view, podContainer.spec.name, image) : errorKind;
    return { ...podContainer, image, errorKind: resolved, evidence, inferred: errorKind === 'ambiguous' };
  };
  const evidence = [
    {
      from: citeObject(podContainer.pod),
      message: `container ${podContainer.spec.name} ${reason}: ${shortenAround(message, 400) || image}`,
    },
  ];
  const statusError = known === 'from-message' ? classifyPullError(message) : known;
  if (statusError !== undefined) return toFailedPull(statusError, evidence);
  // "Back-off pulling image" omits the reason, so search earlier events.
  const events = getObjectEvents(cluster, podContainer.pod);
  if (events.is === 'unknown') return { ...toFailedPull('unknown', evidence), gap: events };
  const pullEvents = events.events.filter(
    (event) =>
      (event.container === podContainer.spec.name ||
        (event.container === undefined && event.message.includes(image))) &&
      /^(Failed|BackOff|InspectFailed|ErrImagePull)/.test(event.reason),
  );
  for (const event of pullEvents.reverse()) {
    const errorKind = classifyPullError(event.message);
    if (errorKind === undefined) continue;
    const line = toEventEvidence(event);
    return toFailedPull(errorKind, [...evidence, line]);
  }
  return toFailedPull('unknown', evidence);
}

/**
 * Some registries return the same error for missing and private repositories. Assume missing for Docker Official
 * Images, which are always public, and for a likely typo of the previous repository.
 */
function resolveAmbiguousError(view: WorkloadView, container: string, image: string): 'unauthorized' | 'missing' {
  const repository = getRepository(image);
  if (!repository.includes('/')) return 'missing';
  const previousImage = findLastGoodImage(view.earlier, container, image)?.image;
  const isTypo =
    previousImage !== undefined && findSimilarName(repository, [getRepository(previousImage)]) !== undefined;
  return isTypo ? 'missing' : 'unauthorized';
}

/** Finds the newest working revision in which the container used an image other than `image`. */
export function findLastGoodImage(earlier: readonly Revision[], container: string, image: string) {
  for (const revision of earlier) {
    if (revision.availability === 'unknown') continue;
    const specs = [...revision.template.spec.containers, ...(revision.template.spec.initContainers ?? [])];
    const previousImage = specs.find((item) => item.name === container)?.image;
    if (previousImage !== undefined && previousImage !== image) return { image: previousImage, revision };
  }
  return undefined;
}

/** Lists the names in the pod template's `imagePullSecrets`. */
export function listPullSecrets(view: WorkloadView): string[] {
  const { imagePullSecrets } = view.template.spec;
  if (!Array.isArray(imagePullSecrets)) return [];
  return imagePullSecrets.flatMap((item: { name?: unknown } | null) =>
    typeof item?.name === 'string' && item.name !== '' ? [item.name] : [],
  );
}
