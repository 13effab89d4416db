import { tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import { getAudience, sharedAudience } from '../../../../contracts/knowledge/document.ts';
import { isPrivateThread } from '../../../../contracts/llm/private-thread.ts';
import { isInScope, type Project } from '../../../../contracts/tenancy/project.ts';
import type { Item, Page, Store } from '../../ports/storage.ts';
import { getPartitionIncident, keys } from '../../store/keys.ts';
import { parseList } from '../../store/read.ts';
import { schemas } from '../../store/schemas.ts';
import { listProjects } from './projects.ts';

/** Bounds the work of skipping other projects' items in an index. */
const maxIndexReads = 10;

/**
 * Returns a view of the store without the items of other projects, for one request. A handler then treats them like
 * items that do not exist. It cannot overwrite them, because an update needs the item's revision.
 */
export function limitStoreToProjects(store: Store, tenant: string, projects: readonly string[]): Store {
  const isVisible = createVisibilityCheck(store, tenant, projects);
  const filterPage = async (page: Page): Promise<Page> => {
    const visible = await Promise.all(page.items.map(isVisible));
    return { ...page, items: page.items.filter((_, index) => visible[index]) };
  };
  const query: Store['query'] = async (request) => {
    const page = await store.query(request);
    const filtered = await filterPage(page);
    const after = page.items.at(-1)?.sk;
    if (filtered.items.length > 0 || page.cursor === undefined || after === undefined) return filtered;
    if (getPartitionIncident(request.pk) !== undefined) return { items: [] };
    // Callers continue after the last item, so only the final page may be empty.
    return query({ ...request, after });
  };
  return {
    query,
    write: (writes) => store.write(writes),
    async get(key) {
      const item = await store.get(key);
      return item !== undefined && (await isVisible(item)) ? item : undefined;
    },
    async queryIndex(request) {
      let page = await filterPage(await store.queryIndex(request));
      for (let reads = 1; reads < maxIndexReads && page.items.length === 0 && page.cursor !== undefined; reads++)
        page = await filterPage(await store.queryIndex({ ...request, cursor: page.cursor }));
      return page;
    },
  };
}

function createVisibilityCheck(store: Store, tenant: string, projects: readonly string[]) {
  const isOwn = (project: unknown) => typeof project === 'string' && projects.includes(project);
  const incidents = new Map<string, Promise<Item | undefined>>();
  let allProjects: Promise<Project[]> | undefined;

  const isIncidentItemVisible = async (id: string, item: Item): Promise<boolean> => {
    // Members append to the tenant's audit log, but cannot read its entries.
    if (id === tenantLogId) return item.type !== schemas.log.type;
    // A private thread belongs to no project. It is found only through a key that names its asker.
    if (isPrivateThread(id)) return true;
    if (!incidents.has(id)) incidents.set(id, store.get(keys.incident(tenant, id)));
    return isOwn((await incidents.get(id))?.body.project);
  };
  return async (item: Item): Promise<boolean> => {
    switch (item.type) {
      case schemas.incident.type:
      case schemas.report.type:
        return isOwn(item.body.project);
      case schemas.document.type:
        return parseList(schemas.document, [item])
          .map(({ value }) => getAudience(value.document))
          .some((audience) => audience === sharedAudience || isOwn(audience));
      case schemas.runbook.type:
        return parseList(schemas.runbook, [item]).some(({ value }) => isInScope({ tenant, projects }, value.limitedTo));
      case schemas.knowledgeJob.type:
        return parseList(schemas.knowledgeJob, [item]).some(({ value }) =>
          value.inputs.every(({ project }) => isOwn(project)),
        );
      case schemas.namedConnection.type:
        allProjects ??= listProjects(store, tenant);
        return (await allProjects).every(
          ({ id, connections }) => isOwn(id) || !connections.includes(String(item.body.name)),
        );
      default: {
        const incident = getPartitionIncident(item.pk);
        return incident === undefined || isIncidentItemVisible(incident, item);
      }
    }
  };
}
