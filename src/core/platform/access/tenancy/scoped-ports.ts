import type { User } from '../../../../contracts/auth/user.ts';
import { getProjectLimit } from '../../../../contracts/tenancy/project.ts';
import type { EvidenceScope } from '../../ports/evidence-sources.ts';
import type { KnowledgeIndex } from '../../ports/knowledge.ts';
import type { BulkheadPort, Caller, Ports } from '../../ports/ports.ts';
import type { Store } from '../../ports/storage.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { schemas } from '../../store/schemas.ts';
import { assertClusterOwner } from './clusters.ts';
import { limitStoreToProjects } from './project-store.ts';
import { assertPrimaryTenant } from './tenants.ts';

/** Puts the ports for external systems behind the caller's bulkheads. */
export function bindBulkheads<P extends object>(ports: P, caller: Caller): P {
  const bind = ([name, port]: [string, Partial<BulkheadPort> | undefined]) => [name, port?.forCaller?.(caller) ?? port];
  return Object.fromEntries(Object.entries(ports).map(bind));
}

/** Limits the ports of a route handler to the caller's tenant and projects. */
export function scopeRequestPorts<P extends object>(ports: P, caller: User): P {
  const available: Partial<Ports> = { ...ports };
  const { store, knowledge } = available;
  if (store === undefined) return ports;
  const projects = getProjectLimit(caller);
  return {
    ...ports,
    ...guardTargets(available, store, caller.tenant),
    ...(projects && { store: limitStoreToProjects(store, caller.tenant, projects) }),
    ...(projects && knowledge && { knowledge: limitSearch(knowledge, async () => projects) }),
  };
}

/** Limits the ports of a step to the tenant in its input, and its searches to the project of the incident. */
export function scopeStepPorts<P extends object>(ports: P, input: unknown): P {
  const available: Partial<Ports> = { ...ports };
  const { store, knowledge } = available;
  const { tenant, incident } = input as { tenant?: string; incident?: string };
  if (store === undefined || tenant === undefined) return ports;
  const loadProjects = async (id: string) => {
    const project = (await loadItem(store, schemas.incident, keys.incident(tenant, id)))?.value.project;
    return project === undefined ? undefined : [project];
  };
  return {
    ...ports,
    ...guardTargets(available, store, tenant),
    ...(knowledge && incident !== undefined && { knowledge: limitSearch(knowledge, () => loadProjects(incident)) }),
  };
}

/**
 * Guards the ports that use the deployment's own credentials. Ownership is checked on every use, so a plan that was
 * approved before its cluster was reassigned does not run.
 */
function guardTargets(ports: Partial<Ports>, store: Store, tenant: string): Partial<Ports> {
  const { clusters, aws, evidence, docker, prober } = ports;
  const primaryOnly = (action: string) => () => assertPrimaryTenant(store, tenant, action);
  const host = primaryOnly("use the server's containers, commands and secrets");
  return {
    ...(clusters && { clusters: guard(clusters, ['open'], (id) => assertClusterOwner(store, tenant, [String(id)])) }),
    ...(aws && { aws: guard(aws, ['open'], primaryOnly("use the server's AWS credentials")) }),
    ...(evidence && {
      evidence: guard(evidence, ['open'], (scope) =>
        assertClusterOwner(store, tenant, [(scope as EvidenceScope).cluster ?? []].flat()),
      ),
    }),
    ...(docker && { docker: guard(docker, ['inspect', 'control', 'setMemoryLimit'], host) }),
    ...(prober && { prober: guard(prober, ['readSecret', 'runCommand', 'openContainers'], host) }),
  };
}

/** Returns a copy of a port whose listed methods first run `check` with the same arguments. */
export function guard<Method extends string, Port extends Record<Method, (...args: never[]) => Promise<unknown>>>(
  port: Port,
  methods: readonly Method[],
  check: (...args: unknown[]) => Promise<void>,
): Port {
  const wrap =
    (method: Method) =>
    async (...args: never[]) => {
      await check(...args);
      return port[method](...args);
    };
  return { ...port, ...Object.fromEntries(methods.map((method) => [method, wrap(method)])) };
}

function limitSearch(index: KnowledgeIndex, getProjects: () => Promise<readonly string[] | undefined>): KnowledgeIndex {
  return {
    ...index,
    async search(tenant, query) {
      const projects = await getProjects();
      return index.search(tenant, projects ? { ...query, filter: { ...query.filter, projects } } : query);
    },
  };
}
