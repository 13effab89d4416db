import { formatKind, isAwsResource, Resource } from '../../contracts/common/resource.ts';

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
