// A rule with a misspelled name matches nothing, and so protects nothing.
import { truncateText } from '../../../contracts/common/text.ts';
import type { Policy } from '../../../contracts/remediation/policy.ts';
import { type InventoryPorts, listConnectedClusters } from '../../platform/access/tenancy/clusters.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { indexes, prefixes, runbookPartition } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { parseItem, schemas } from '../../platform/store/schemas.ts';
import { compileCondition } from '../../policy/conditions.ts';

const recentIncidents = 250;

/** Returns a sentence for each kind of name that a valid policy uses, but that Mendgate has not seen. */
export async function warnOfUnknownNames(ports: InventoryPorts, tenant: string, policy: Policy): Promise<string[]> {
  const comparisons = [...policy.conditions, ...(policy.freezes ?? []), ...(policy.limits ?? [])].flatMap(
    ({ when = 'true' }) => compileCondition(when).comparisons,
  );
  const listNamed = (name: string) => comparisons.flatMap(({ field, value }) => (field === name && value ? value : []));
  const clusters = await formatUnknown(
    // A plan for an AWS resource has its location in place of a cluster.
    listNamed('target.cluster').filter((name) => !/^AWS\b/.test(name)),
    async () => (await listConnectedClusters(ports, tenant)).map(({ id }) => id),
  );
  const namespaces = await formatUnknown(listNamed('target.namespace'), () => listNamespaces(ports.store, tenant));
  const runbooks = await formatUnknown(
    listNamed('plan.action').flatMap((action) => /^runbook\.(.+)/.exec(action)?.[1] ?? []),
    () => listRunbooks(ports.store, tenant),
  );
  return [
    clusters && `No cluster named ${clusters} is connected.`,
    namespaces && `No recent incident was in a namespace named ${namespaces}, so check the spelling.`,
    runbooks && `There is no runbook named ${runbooks}.`,
  ].filter(Boolean);
}

async function formatUnknown(names: readonly string[], listKnown: () => Promise<string[]>): Promise<string> {
  const known = new Set(names.length > 0 ? await listKnown() : []);
  return truncateText([...new Set(names.filter((name) => !known.has(name)))].join(' or '), 200);
}

/** The API cannot read a cluster, so it knows namespaces only from incidents. */
async function listNamespaces(store: Store, tenant: string): Promise<string[]> {
  const { items } = await store.queryIndex({
    list: indexes.incidents(tenant),
    newestFirst: true,
    limit: recentIncidents,
  });
  return items.flatMap((item) => parseItem(schemas.incident, item).value.resource?.namespace ?? []);
}

async function listRunbooks(store: Store, tenant: string): Promise<string[]> {
  const stored = await loadItems(store, schemas.runbook, runbookPartition(tenant), prefixes.runbook);
  return stored.map(({ value }) => value.name);
}
