// A rule with a misspelled name matches nothing, and so protects nothing.
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type Declarations, listDeclaredWorkloads } from '../../../contracts/config/declarations.ts';
import type { AutonomySettings } from '../../../contracts/learning/settings.ts';
import type { Policy } from '../../../contracts/remediation/policy.ts';
import { truncateText } from '../../../text/text.ts';
import { formatAwsLocation, formatResource } from '../../../views/common/resource.ts';
import { findSimilarName } from '../../evidence/cluster/configuration/nearest-name.ts';
import { type InventoryPorts, listConnectedClusters } from '../../platform/access/tenancy/clusters.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { prefixes, runbookPartition } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { listComparisons } from '../../policy/conditions.ts';
import { listSeenNamespaces, listUnseenWorkloads } from './seen-names.ts';

/** The names that a setting refers to. */
interface Names {
  clusters: string[];
  namespaces: string[];
  actions: string[];
}

/** Sentences about the names that Mendgate does not know. */
interface UnknownNames {
  /** About names that are probably wrong. */
  mistakes: string[];
  /** About namespaces that Mendgate may only not have seen yet, as on a new installation. */
  unseen: string[];
}

/**
 * Checks the names that a change adds to a policy. Those of the previous policy have already been accepted.
 *
 * @throws MendgateError `Unprocessable` with the reason `unknown_names` if one of them is probably wrong.
 */
export async function assertKnownNames(
  ports: InventoryPorts,
  tenant: string,
  policy: Policy,
  previous: Policy,
): Promise<void> {
  const { mistakes } = await findUnknownNames(ports, tenant, listPolicyNames(policy, previous));
  if (mistakes.length === 0) return;
  throw new MendgateError(
    'Unprocessable',
    'the policy has an unknown name',
    `${mistakes.join(' ')} Nothing was changed. Correct the policy, or repeat the request with ?allowUnknownNames=true.`,
    { reason: 'unknown_names' },
  );
}

/** Lists the values that the conditions of a policy compare a field with. */
function listNames({ conditions, freezes = [], limits = [] }: Policy, field: string): string[] {
  return [...conditions, ...freezes, ...limits]
    .flatMap(({ when = 'true' }) => listComparisons(when))
    .filter((comparison) => comparison.field === field && comparison.value !== '')
    .map(({ value }) => value);
}

/** Lists the names that a policy uses and `previous` does not. */
export function listPolicyNames(policy: Policy, previous?: Policy): Names {
  const listAdded = (field: string) => {
    const accepted = new Set(previous && listNames(previous, field));
    return listNames(policy, field).filter((name) => !accepted.has(name));
  };
  return {
    clusters: listAdded('target.cluster'),
    namespaces: listAdded('target.namespace'),
    actions: listAdded('plan.action'),
  };
}

/** Lists the names in the exceptions to the operating mode. */
export function listAutonomyNames({ overrides }: AutonomySettings): Names {
  return {
    clusters: overrides.flatMap(({ cluster }) => cluster ?? []),
    namespaces: overrides.flatMap(({ namespace }) => namespace ?? []),
    actions: [],
  };
}

/** Returns a sentence for each kind of name that Mendgate does not know. */
export async function findUnknownNames(ports: InventoryPorts, tenant: string, names: Names): Promise<UnknownNames> {
  const connected = await listClusterIds(ports, tenant);
  // A plan for an AWS resource has its location in place of a cluster.
  const clusters = names.clusters.filter((name) => !/^AWS\b/.test(name) && !connected.includes(name));
  const seen = names.namespaces.length > 0 ? await listSeenNamespaces(ports.store, tenant) : [];
  const { similar = [], others = [] } = Object.groupBy(
    new Set(names.namespaces.filter((name) => !seen.includes(name))),
    (name) => (seen.some((other) => findSimilarName(name, [other])) ? 'similar' : 'others'),
  );
  const named = names.actions.flatMap((action) => /^runbook\.(.+)/.exec(action)?.[1] ?? []);
  const stored = named.length > 0 ? await listRunbooks(ports.store, tenant) : [];
  const runbooks = named.filter((name) => !stored.includes(name));
  const describeNamespaces = (list: string) =>
    `No recent incident was in a namespace named ${list}, so check the spelling.`;
  return {
    mistakes: [
      ...describe(clusters, describeClusters),
      ...describe(similar, describeNamespaces),
      ...describe(runbooks, (list) => `There is no runbook named ${list}.`),
    ],
    unseen: describe(others, describeNamespaces),
  };
}

/** Warns of the declarations that name an unknown cluster or workload, and that therefore may have no effect. */
export async function warnOfUnknownWorkloads(
  ports: InventoryPorts,
  tenant: string,
  declarations: Declarations,
): Promise<string[]> {
  const connected = await listClusterIds(ports, tenant);
  const declared = listDeclaredWorkloads(declarations);
  const clusters = declared.flatMap(({ cluster }) => cluster ?? []).filter((name) => !connected.includes(name));
  const reachable = declared.filter(({ cluster }) => cluster === undefined || connected.includes(cluster));
  const workloads = (await listUnseenWorkloads(ports.store, tenant, reachable)).map(
    ({ cluster, resource }) => `${formatResource(resource)} in ${cluster ?? formatAwsLocation(resource)}`,
  );
  return [
    ...describe(clusters, describeClusters),
    ...describe(workloads, (list) => `Mendgate has not seen ${list}, so check the spelling.`),
  ];
}

const describeClusters = (list: string): string => `No cluster named ${list} is connected.`;

const describe = (names: readonly string[], toSentence: (list: string) => string): string[] =>
  names.length > 0 ? [toSentence(truncateText([...new Set(names)].join(' or '), 200))] : [];

const listClusterIds = async (ports: InventoryPorts, tenant: string): Promise<string[]> =>
  (await listConnectedClusters(ports, tenant)).map(({ id }) => id);

async function listRunbooks(store: Store, tenant: string): Promise<string[]> {
  const stored = await loadItems(store, schemas.runbook, runbookPartition(tenant), prefixes.runbook);
  return stored.map(({ value }) => value.name);
}
