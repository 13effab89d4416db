import type { Location } from '../../contracts/tenancy/project.ts';

/** Formats a scope as `CLUSTER` or `CLUSTER=NAMESPACE`. Cluster names can contain slashes. */
export const formatScope = ({ cluster, namespace }: Location): string => {
  if (cluster === undefined) return 'a target without a cluster';
  return namespace === undefined ? cluster : `${cluster}=${namespace}`;
};
