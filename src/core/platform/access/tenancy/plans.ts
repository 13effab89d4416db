import type { User } from '../../../../contracts/auth/user.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { isAwsResource } from '../../../../contracts/common/resource.ts';
import type { ConnectionInfo } from '../../../../contracts/connectors/request.ts';
import type { Incident } from '../../../../contracts/incidents/incident.ts';
import { listAllSteps, type Plan } from '../../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../../contracts/remediation/remediation.ts';
import type { PlanStep } from '../../../../contracts/remediation/step.ts';
import {
  canAccessProject,
  findConnectionOwner,
  findOwningProject,
  getProjectLimit,
  type Project,
} from '../../../../contracts/tenancy/project.ts';
import type { AnyRequest } from '../../../../shared/remediation/request.ts';
import { formatScope } from '../../../../views/tenancy/project.ts';
import type { Store } from '../../ports/storage.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { schemas } from '../../store/schemas.ts';
import { listProjects } from './projects.ts';

type Reader = Pick<Store, 'get'>;

/** Something that a plan acts on, and the project whose members may approve that. */
interface PlanTarget {
  name: string;
  project: string | undefined;
}

/** Lists what a step changes, apart from connections. */
function listObjects(step: PlanStep, cluster: string | undefined, projects: readonly Project[]): PlanTarget[] {
  if (step.type === 'runbook.step') return [];
  if (step.type === 'docker.change' || isAwsResource(step.ref)) return [{ name: step.ref.name, project: undefined }];
  const objects = step.type === 'kubernetes.evict' ? step.pods : [step.ref];
  return objects.map(({ namespace }) => {
    const scope = { cluster, namespace };
    return { name: formatScope(scope), project: findOwningProject(projects, scope) };
  });
}

/** Lists the connections whose credentials Mendgate uses for a step. */
function listUsedConnections(step: PlanStep): ConnectionInfo[] {
  if (step.type === 'runbook.step') return [step.connection ?? [], step.rollbackConnection ?? []].flat();
  return step.type === 'command' && step.command?.program === 'sql' && !step.byUser ? [step.command.connection] : [];
}

/** The owners' settings say who owns each target. The incident's project gets only the connections that any project may use. */
async function listTargets(
  store: Reader,
  incident: Pick<Incident, 'tenant' | 'cluster' | 'project'>,
  plan: Plan,
): Promise<PlanTarget[]> {
  const steps = listAllSteps(plan);
  const { tenant } = incident;
  const projects = await listProjects(store, tenant);
  const targets = steps.flatMap((step) => listObjects(step, incident.cluster, projects));
  for (const step of steps)
    for (const { name } of listUsedConnections(step)) {
      const stored = await loadItem(store, schemas.namedConnection, keys.namedConnection(tenant, name));
      // An owner has reviewed the reads of a runbook, but not those of a model.
      const isOpenToProjects =
        (step.effect === 'read_only' && step.type === 'runbook.step') || stored?.value.spec.shared;
      const project = findConnectionOwner(projects, name) ?? (isOpenToProjects ? incident.project : undefined);
      targets.push({ name: `connection ${name}`, project });
    }
  return targets;
}

/** Returns the name of something that a project's plan changes although no project owns it and it is not shared. */
export async function findUnownedTarget(store: Reader, incident: Incident, plan: Plan): Promise<string | undefined> {
  if (incident.project === undefined) return undefined;
  return (await listTargets(store, incident, plan)).find(({ project }) => project === undefined)?.name;
}

/**
 * Returns the name of a namespace that a project's plan acts on although another project owns it. Connections are
 * checked when they are resolved.
 */
export async function findForeignTarget(
  store: Reader,
  { tenant, incident: id, plan }: Proposal,
): Promise<string | undefined> {
  const incident = (await loadItem(store, schemas.incident, keys.incident(tenant, id)))?.value;
  if (incident?.project === undefined) return undefined;
  const projects = await listProjects(store, tenant);
  return plan.steps
    .flatMap((step) => listObjects(step, incident.cluster, projects))
    .find(({ project }) => project !== undefined && project !== incident.project)?.name;
}

/**
 * Whether a user's projects cover an approval request: its incident, and everything that its plan acts on. A change
 * to something that no project owns, such as a node of a shared cluster or a connection that is not shared, needs
 * tenant-wide access.
 */
export async function coversPlan(
  store: Reader,
  user: User,
  request: Pick<AnyRequest, 'tenant' | 'incident' | 'proposal'>,
): Promise<boolean> {
  if (getProjectLimit(user) === undefined) return true;
  const { tenant } = request;
  const incident = (await loadItem(store, schemas.incident, keys.incident(tenant, request.incident)))?.value;
  if (incident === undefined || !canAccessProject(user, incident.project)) return false;
  const proposal = await loadItem(store, schemas.proposal, keys.proposal(tenant, request.incident, request.proposal));
  // A signature covers the proposal's cluster and project, whichever ones the incident names.
  if (proposal === undefined || !canAccessProject(user, proposal.value.project)) return false;
  const targets = await listTargets(store, { ...proposal.value, tenant }, proposal.value.plan);
  return targets.every(({ project }) => canAccessProject(user, project));
}

/** Throws `Forbidden` unless {@link coversPlan} holds. */
export async function assertCoversPlan(
  store: Reader,
  user: User,
  request: Parameters<typeof coversPlan>[2],
): Promise<void> {
  if (!(await coversPlan(store, user, request)))
    throw new MendgateError(
      'Forbidden',
      `this plan acts outside the projects of ${user.id}`,
      'Ask an approver who is not limited to projects.',
    );
}
