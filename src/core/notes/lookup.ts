// Notes are looked up whenever they are shown or decide, so no record has an outdated copy or one of another project.

import type { Resource } from '../../contracts/common/resource.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasCaution, type Note } from '../../contracts/notes/note.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { type AccessScope, findOwningProject } from '../../contracts/tenancy/project.ts';
import { formatSubject } from '../../views/notes/notes.ts';
import { listEffects } from '../actions/safety/effects/effects.ts';
import { compareStrings } from '../evidence/state/cluster-state.ts';
import { listProjects } from '../platform/access/tenancy/projects.ts';
import type { Store } from '../platform/ports/storage.ts';
import { notePartition, prefixes } from '../platform/store/keys.ts';
import { listItems, loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { listTargets } from '../policy/facts.ts';
import { findNoteGroup, isAbout } from './subjects.ts';

type Reader = Pick<Store, 'get' | 'query'>;

/** Some resources, and the cluster that those of Kubernetes are in. */
interface Resources {
  cluster?: string | undefined;
  resources: readonly Resource[];
}

/** For more groups than this, one query reads all notes of the tenant. */
const maxQueries = 4;

/** Reads the notes about some resources or, without any given, all. Those that ask for caution are first. */
async function readNotes(store: Reader, tenant: string, about?: Resources, read = listItems): Promise<Note[]> {
  const groups = about && new Set(about.resources.flatMap((item) => findNoteGroup(about.cluster, item) ?? []));
  const starts = groups && groups.size <= maxQueries ? [...groups].map(prefixes.note) : [prefixes.notes];
  const stored = await Promise.all(starts.map((prefix) => read(store, schemas.note, notePartition(tenant), prefix)));
  return stored
    .flat()
    .map(({ value }) => value)
    .filter((note) => about?.resources.some((item) => isAbout(note, about.cluster, item)) ?? true)
    .sort(
      (a, b) => Number(a.informational) - Number(b.informational) || compareStrings(formatSubject(a), formatSubject(b)),
    );
}

async function selectByOwner(
  store: Reader,
  tenant: string,
  notes: readonly Note[],
  isAllowed: (project: string | undefined) => boolean,
): Promise<Note[]> {
  const projects = notes.length > 0 ? await listProjects(store, tenant) : [];
  return notes.filter((note) => isAllowed(findOwningProject(projects, note)));
}

/**
 * Lists the notes that a user may read. One on something that no project owns needs access to all projects.
 *
 * @param about - Selects only the notes about these resources.
 */
export async function listNotes(store: Reader, { tenant, projects }: AccessScope, about?: Resources): Promise<Note[]> {
  const notes = await readNotes(store, tenant, about);
  if (projects === 'all') return notes;
  return selectByOwner(store, tenant, notes, (owner) => owner !== undefined && projects.includes(owner));
}

/**
 * Lists the notes about what an incident is about, and about what the given plans change. Its project decides, and not
 * the reader, because messages and the model's conversation have the same notes. An incident that a project was given
 * also has the notes on its resources that no project owns, such as those in AWS.
 *
 * @param more - Further resources that it is about.
 */
export async function listIncidentNotes(
  store: Reader,
  incident: Incident,
  plans: readonly Plan[],
  more: readonly Resource[] = [],
): Promise<Note[]> {
  const { tenant, project, cluster } = incident;
  const resources = [...listIncidentResources(incident), ...plans.flatMap(listPlanResources), ...more];
  const notes = await readNotes(store, tenant, { cluster, resources });
  if (project === undefined) return notes;
  return selectByOwner(store, tenant, notes, (owner) => owner === undefined || owner === project);
}

function listIncidentResources({ resource, located, namespace, workload, diagnosis }: Incident): Resource[] {
  const named =
    namespace === undefined || workload === undefined ? [] : [{ kind: 'Workload', namespace, name: workload }];
  const found = diagnosis?.findings.map(({ object }) => object) ?? [];
  return [resource ?? [], located?.resource ?? [], named, found].flat();
}

/** A fix changes how its failing resource behaves, also if it writes only to an autoscaler or a ConfigMap. */
const listPlanResources = (plan: Plan): Resource[] => [
  ...listTargets(plan),
  ...plan.preconditions.map(({ object }) => object),
];

/**
 * Whether a plan changes something with a note that a user must read first. The notes of every project count.
 *
 * @throws UnreadableItemError, so that a damaged note does not let the plan run unattended.
 */
export async function changesNotedResource(store: Reader, { tenant, cluster, plan }: Proposal): Promise<boolean> {
  const resources = listEffects(plan).length > 0 ? listPlanResources(plan) : [];
  return hasCaution(await readNotes(store, tenant, { cluster, resources }, loadItems));
}
