import type { RbacRule } from '../../contracts/deployment/clusters.ts';
import { gitOpsKinds } from '../../contracts/gitops/source.ts';
import { type Kind, kinds, rbacGroup } from '../../contracts/kubernetes/core.ts';
import { customResources } from '../../shared/kubernetes/custom-resources.ts';

const readVerbs = ['get', 'list'] as const;

/** Read access to the diagnosed and recorded kinds, GitOps sources and pod logs. Excludes Secrets and the watch verb. */
export const readerPermissions: readonly RbacRule[] = [
  ...[...new Set(Object.values(kinds).map(({ group }) => group))].map((apiGroup) => ({
    apiGroup,
    resources: (Object.keys(kinds) as Kind[])
      .filter((kind) => kinds[kind].group === apiGroup)
      .map((kind) => kinds[kind].plural),
    verbs: apiGroup === rbacGroup ? (['list'] as const) : readVerbs,
  })),
  ...Object.values(gitOpsKinds).map(({ group, plural }) => ({
    apiGroup: group,
    resources: [plural],
    verbs: readVerbs,
  })),
  ...Object.entries(customResources).map(([apiGroup, plurals]) => ({
    apiGroup,
    resources: [...plurals],
    verbs: readVerbs,
  })),
  { apiGroup: '', resources: ['pods/log'], verbs: ['get'] },
];

const clusterWideResources: readonly string[] = [
  ...Object.values(kinds).filter(({ namespaced }) => !namespaced),
  // These are in the namespace of their controller, and are looked up across namespaces.
  ...Object.values(gitOpsKinds),
].map(({ plural }) => plural);

/** The read access that a RoleBinding in a workload's namespace cannot grant, such as to nodes. */
export const clusterWidePermissions: readonly RbacRule[] = readerPermissions
  .map((rule) => ({ ...rule, resources: rule.resources.filter((name) => clusterWideResources.includes(name)) }))
  .filter(({ resources }) => resources.length > 0);
