import { MendgateError } from '../../contracts/common/errors.ts';
import type { GroupGrant, RbacRule } from '../../contracts/deployment/clusters.ts';
import { formatGrantName } from '../../contracts/deployment/clusters.ts';
import { isKnownKind, nameKind } from '../../contracts/kubernetes/any-kind.ts';
import { type Kind, kinds } from '../../contracts/kubernetes/core.ts';
import type { Plan, Target } from '../../contracts/remediation/plan.ts';
import { type PlanStep, targetsCluster } from '../../contracts/remediation/step.ts';
import { listRules, type Write } from '../actions/action.ts';
import { actions, listCallParts } from '../actions/registry.ts';
import type { ResourceType } from '../platform/ports/cluster.ts';
import {
  findGrantRefusal,
  hasPodTemplate,
  listDependentRules,
  parseGrantName,
  podDryRunRule,
  resolveKindGrant,
} from './kind-grants.ts';

const listAllWrites = () => actions.flatMap(({ group, rules }) => rules.map((rule) => ({ group, ...rule })));

/** Lists the groups of Kubernetes actions that can be granted. */
export const listActionGroups = (): string[] => [...new Set(listAllWrites().map(({ group }) => group))];

/**
 * Generates the RBAC rules of action groups from the catalog, and those of the kinds that are granted by name.
 *
 * @param requests - Each is `GROUP` for the whole cluster, `GROUP=NAMESPACE,...` or `PLURAL.APIGROUP=NAMESPACE,...`. The
 * group `all` is every action group.
 * @throws MendgateError `InvalidInput` for an unknown group, an invalid namespace, a namespace on a group that changes
 * cluster-scoped objects, or a kind that cannot be granted.
 */
export function resolveGrants(requests: readonly string[]): GroupGrant[] {
  const byGroup = Map.groupBy(requests.flatMap(parseRequest), ({ group }) => group);
  return [...byGroup].map(([group, scopes]) => {
    const isClusterWide = scopes.some(({ namespaces }) => namespaces === undefined);
    const namespaces = isClusterWide ? undefined : [...new Set(scopes.flatMap((scope) => scope.namespaces ?? []))];
    if (!listActionGroups().includes(group)) return resolveKindGrant(group, namespaces);
    const executor = buildRules(group);
    const hasTemplates = listWrites(group).some(({ kind }) => hasPodTemplate(formatGrantName(kinds[kind])));
    const dryRun = hasTemplates ? [...executor, podDryRunRule] : executor;
    return { group, executor, dryRun, ...(namespaces && { namespaces }) };
  });
}

function parseRequest(request: string): { group: string; namespaces: string[] | undefined }[] {
  const [name = '', ...scope] = request.split('=');
  const namespaces = scope.length === 0 ? undefined : scope.join('=').split(',');
  const invalid = namespaces?.find((namespace) => !/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(namespace));
  if (invalid !== undefined)
    throw new MendgateError('InvalidInput', `"${invalid}" is not a namespace name`, `Write ${name}=shop,billing.`);
  const known = listActionGroups();
  if (name !== 'all' && !known.includes(name)) {
    const kind = parseGrantName(name);
    if (kind !== undefined) return [{ group: kind, namespaces }];
    throw new MendgateError(
      'InvalidInput',
      `"${name}" is neither an action group nor a kind`,
      `Use ${known.join(', ')} or all. Name a kind as PLURAL.GROUP, such as deployments.apps, without wildcards.`,
    );
  }
  const groups = (name === 'all' ? known : [name]).filter((group) => namespaces === undefined || isNamespaced(group));
  if (groups.length === 0)
    throw new MendgateError(
      'InvalidInput',
      `action group ${name} changes cluster-scoped objects`,
      'Grant it without namespaces.',
    );
  return groups.map((group) => ({ group, namespaces }));
}

const listWrites = (group: string) => listAllWrites().filter((rule) => rule.group === group);
const isNamespaced = (group: string): boolean => listWrites(group).every(({ kind }) => kinds[kind].namespaced);

function buildRules(group: string): RbacRule[] {
  const rules = listWrites(group).flatMap(({ kind, verbs }) => {
    const own = verbs.map((verb) => toRule(kind, verb));
    return own.some((rule) => rule.verbs.includes('delete')) ? [...own, ...listDependentRules(kind)] : own;
  });
  const merged = new Map<string, RbacRule>();
  for (const rule of rules) {
    const key = `${rule.apiGroup}/${rule.resources}`;
    merged.set(key, { ...rule, verbs: [...new Set([...(merged.get(key)?.verbs ?? []), ...rule.verbs])] });
  }
  return [...merged.values()];
}

function toRule(kind: Kind, verb: Write['verb']): RbacRule {
  const { group: apiGroup, plural } = kinds[kind];
  if (verb === 'evict') return { apiGroup, resources: [`${plural}/eviction`], verbs: ['create'] };
  // The rollback of a creation deletes the object.
  return { apiGroup, resources: [plural], verbs: verb === 'create' ? ['create', 'delete'] : [verb] };
}

/**
 * Says which grants would let Mendgate run more of a plan itself. Returns undefined if none would, as for a kind that it
 * never writes.
 *
 * @param denied - The steps that it has no permission for.
 * @param types - The types of their objects, for the kinds that Mendgate does not know.
 */
export function describeMissingGrants(
  plan: Pick<Plan, 'action' | 'target'>,
  denied: readonly PlanStep[],
  types: readonly ResourceType[] = [],
): string | undefined {
  const list = (values: readonly string[]) => [...new Set(values)].join(' ');
  const groups = list(denied.filter(targetsCluster).flatMap(({ ref }) => findGrant(plan, ref, types) ?? []));
  const awsActions = list(denied.flatMap((step) => (step.type === 'aws.change' ? step.change.action : [])));
  const grants = [
    groups && `connect the cluster with "--allow ${groups}", or add that to cluster.allow in the Helm values`,
    awsActions && `add "${awsActions}" to awsActions (in local mode, --aws-action)`,
    denied.some(({ type }) => type === 'docker.change') && 'start it on the Docker host with --docker-executor',
  ].filter(Boolean);
  return grants.length > 0 ? `To let Mendgate make such a change itself, ${grants.join(', and ')}.` : undefined;
}

/** Returns the value of `--allow` that covers a write of a plan: an action group if there is one, and else the kind. */
function findGrant(
  { action: call, target }: Pick<Plan, 'action' | 'target'>,
  { kind, namespace }: Target,
  types: readonly ResourceType[],
): string | undefined {
  const parts = listCallParts(call, target);
  const groups = parts.flatMap(({ action, target }) =>
    listRules(action, target.kind).flatMap((rule) => (rule.kind === kind ? (rule.group ?? action.group) : [])),
  );
  const group = [...groups, parts[0]?.action.group].find((item) => item && listActionGroups().includes(item));
  if (group !== undefined) return namespace !== undefined && isNamespaced(group) ? `${group}=${namespace}` : group;
  const type = isKnownKind(kind) ? kinds[kind] : types.find((item) => nameKind(item) === kind);
  const name = type && formatGrantName(type);
  return name && namespace && !findGrantRefusal(name, 'write') ? `${name}=${namespace}` : undefined;
}
