import { type Kind, kinds } from '../../contracts/kubernetes/core.ts';

/** An RBAC rule. An empty `apiGroup` is the core group, and `resources` may include subresources. */
export interface RbacRule {
  readonly apiGroup: string;
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
}

const readVerbs = ['get', 'list'] as const;

/** Read access to every diagnosed kind and to pod logs. Excludes Secrets and the watch verb. */
export const readerPermissions: readonly RbacRule[] = [
  ...[...new Set(Object.values(kinds).map(({ group }) => group))].map((apiGroup) => ({
    apiGroup,
    resources: (Object.keys(kinds) as Kind[])
      .filter((kind) => kinds[kind].group === apiGroup)
      .map((kind) => kinds[kind].plural),
    verbs: readVerbs,
  })),
  { apiGroup: '', resources: ['pods/log'], verbs: ['get'] },
];

/** Read access, plus patching workloads and Services. The executor cannot create or delete objects. */
export const executorPermissions: readonly RbacRule[] = [
  ...readerPermissions,
  { apiGroup: 'apps', resources: ['deployments', 'statefulsets', 'daemonsets'], verbs: ['patch'] },
  { apiGroup: '', resources: ['services'], verbs: ['patch'] },
];

/**
 * A dry run requires the same permission as the real request, and each new template is tested by creating a Pod. Grant
 * these only together with the admission policy that limits this identity to dry runs.
 */
export const dryRunPermissions: readonly RbacRule[] = [
  ...executorPermissions,
  { apiGroup: '', resources: ['pods'], verbs: ['create'] },
];
