import { isAwsResource, isKubernetesResource, type Resource } from '../../contracts/common/resource.ts';
import { getShortKind, isKnownKind } from '../../contracts/kubernetes/any-kind.ts';

/** Formats a resource as `Deployment shop/cart`. */
export const formatResource = ({ kind, namespace, name }: Resource): string =>
  `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;

/** Names a resource in a sentence. A workload is known by its name alone: `cart`, `Service cart` or `SQS Queue orders`. */
export const nameResource = ({ kind, name }: Pick<Resource, 'kind' | 'name'>): string =>
  ['Workload', 'Deployment', 'StatefulSet', 'DaemonSet'].includes(kind) ? name : `${formatKind(kind)} ${name}`;

/** Returns the account and Region of an AWS resource, which are shown in place of a cluster. Otherwise undefined. */
export const formatAwsLocation = (resource: Resource | undefined): string | undefined =>
  resource && isAwsResource(resource)
    ? ['AWS', resource.account, resource.region].filter(Boolean).join(' ')
    : undefined;

/**
 * Writes a kind for users. A CloudFormation type becomes words, such as `SQS Queue`. A Kubernetes kind loses its API
 * group, unless it could then be taken for a built-in kind.
 */
export function formatKind(kind: string): string {
  const short = getShortKind(kind);
  if (isKubernetesResource({ kind }) && !isKnownKind(short)) return short;
  return kind.replace(/^AWS::/, '').replaceAll('::', ' ');
}
