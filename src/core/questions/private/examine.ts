// Reads the topic of a question as a diagnosis on demand does, and selects what an overview shows of it.

import type { Principal } from '../../../contracts/auth/principal.ts';
import type { Change } from '../../../contracts/changes/change.ts';
import { isAwsResource, type Resource } from '../../../contracts/common/resource.ts';
import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import { type ClusterStateRecord, formatQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Diagnosis } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { QuestionOverview } from '../../../contracts/llm/overview.ts';
import type { Note } from '../../../contracts/notes/note.ts';
import {
  canAccessProject,
  findOwningProject,
  getCallerScope,
  getProjectLimit,
} from '../../../contracts/tenancy/project.ts';
import { formatCount } from '../../../text/text.ts';
import { describeGaps } from '../../../views/changes/history.ts';
import { formatIncidentTitle } from '../../../views/incidents/overview.ts';
import { createAwsEvidence } from '../../diagnosis/aws/collect.ts';
import { diagnose } from '../../diagnosis/diagnose.ts';
import { toDiagnosis } from '../../diagnosis/result.ts';
import { listRegionChanges } from '../../evidence/history/aws/evidence.ts';
import { recentSeconds } from '../../evidence/history/evidence.ts';
import { getAwsHistory } from '../../evidence/history/list-changes.ts';
import { listRecordedChanges } from '../../incidents/changes.ts';
import { openResource } from '../../incidents/collect/readers.ts';
import { listUnendedIncidents } from '../../incidents/list.ts';
import { openReadContext, type ReadTarget } from '../../llm/investigation/reads/open.ts';
import { limitRecord, type ToolContext } from '../../llm/investigation/reads/reader.ts';
import { listNotes } from '../../notes/lookup.ts';
import { isAbout } from '../../notes/subjects.ts';
import { listProjects } from '../../platform/access/tenancy/projects.ts';
import { keepFirst } from '../../platform/common/keep-first.ts';
import type { Store } from '../../platform/ports/storage.ts';
import type { AnswerPorts } from '../process.ts';
import { buildOverview } from './overview.ts';
import { type FoundTopic, mayReadAws } from './topic.ts';

/** Each costs as many requests as a diagnosis. */
const maxNamespaces = 5;
const maxSubjects = 10;
const maxIncidents = 3;
const maxNotes = 5;

const getNamespace = (subject: Resource) => (isAwsResource(subject) ? undefined : (subject.namespace ?? subject.name));

/**
 * Reads a topic, and opens what a model may read further.
 *
 * @param ports - Must be limited to the user's projects.
 * @param thread - Pays for the reads.
 * @throws MendgateError if the cluster or account cannot be opened.
 */
export async function examineTopic(
  ports: AnswerPorts,
  user: Principal,
  thread: string,
  found: FoundTopic,
): Promise<{ overview: QuestionOverview; context: ToolContext }> {
  const { tenant } = user;
  const at = ports.clock.now();
  const topic = limitTopic(found);
  const { cluster, subjects } = topic;
  const projects = await listProjects(ports.store, tenant);
  const groups = subjects.length > 0 ? [...Map.groupBy(subjects, getNamespace)] : [[undefined, []] as const];
  const targets = groups.map(([namespace, named]) => {
    const owner = findOwningProject(projects, { cluster, namespace });
    // Without a project, a user who is limited to some would get what is open only to the whole tenant.
    const project = canAccessProject(user, owner) ? owner : getProjectLimit(user)?.[0];
    const [resource] = named.filter(({ kind }) => kind !== 'Namespace');
    const workload = resource && !isAwsResource(resource) ? resource.name : undefined;
    return { tenant, id: thread, project, cluster, namespace, workload, resource, spansProjects: true } as const;
  });
  const regions =
    cluster === undefined && subjects.length === 0 && (await mayReadAws(ports, user)) ? ports.aws.regions : [];
  const parts = [];
  for (const target of targets) parts.push(await readTarget(ports, target, subjects, { at, regions }));

  const [first] = parts as [Part, ...Part[]];
  const reads = keepFirst(
    parts.flatMap(({ record }) => record.reads),
    ({ query }) => formatQuery(query),
  );
  const diagnosis: Diagnosis = {
    ...first.diagnosis,
    findings: parts.flatMap((part) => part.diagnosis.findings),
    observations: parts.flatMap((part) => part.diagnosis.observations ?? []),
    evidenceGaps: parts.flatMap((part) => part.diagnosis.evidenceGaps),
  };
  const target = { ...first.target, diagnosis };
  const context = await openReadContext(ports, target, { ...first.record, reads }, user);
  const record = limitRecord(context);
  const changes =
    regions.length > 0 ? await listAccountChanges(ports.store, tenant, regions, at) : listRecordedChanges(record);
  const incidents = await listOpenIncidents(ports.store, tenant, topic);
  const overview = buildOverview(topic, context.subject, record, changes);
  const notes = selectNotes(await listNotes(ports.store, getCallerScope(user)), overview);
  return { context, overview: { ...overview, incidents, notes } };
}

function limitTopic(topic: FoundTopic): FoundTopic {
  const namespaces = [...new Set(topic.subjects.map(getNamespace))].slice(0, maxNamespaces);
  const subjects = topic.subjects.filter((item) => namespaces.includes(getNamespace(item))).slice(0, maxSubjects);
  const omitted = topic.subjects.length - subjects.length;
  const gap = `${formatCount(omitted, 'more name')} would fit. Name one namespace or workload`;
  return { ...topic, subjects, gaps: omitted > 0 ? [...topic.gaps, gap] : topic.gaps };
}

interface Part {
  target: ReadTarget;
  record: ClusterStateRecord;
  diagnosis: Diagnosis;
}

/** Collects and diagnoses one namespace, cluster or AWS resource. Nothing is assumed to be failing because it is asked about. */
async function readTarget(
  ports: AnswerPorts,
  target: ReadTarget,
  subjects: readonly Resource[],
  { at, regions: [region] }: { at: Instant; regions: readonly string[] },
): Promise<Part> {
  const { id, cluster, namespace, resource } = target;
  if (cluster === undefined && resource === undefined) {
    const empty = { schema: 'mendgate.cluster-state/1', source: 'none', at } as const;
    const place = region
      ? { aws: createAwsEvidence(ports.aws, { kind: 'AWS::Account::Region', name: region, region }) }
      : { notExamined: 'You have access to no cluster or AWS account.' };
    const nothing = { healthy: false, findings: [], evidenceGaps: [] };
    return {
      target,
      record: { ...empty, reads: [], ...place },
      diagnosis: { schema: 'mendgate.diagnosis/1', source: 'none', ...nothing },
    };
  }
  const scope = namespace === undefined ? {} : { namespace };
  const named = subjects.filter((item) => item.kind !== 'Namespace' && getNamespace(item) === namespace);
  const record = await (await openResource(ports, target, { session: id, at })).collect(scope);
  const diagnosis = toDiagnosis(diagnose(record, scope));
  if (named.length === 0) return { target, record, diagnosis };
  // An alert that has resolved says where to look, and is no sign of a failure.
  const { observations = [] } = diagnose(record, {
    alerts: named.map((item) => ({ resource: item, isResolved: true })),
  });
  return { target, record, diagnosis: { ...diagnosis, observations } };
}

async function listAccountChanges(store: Store, tenant: string, regions: readonly string[], to: Instant) {
  const from = addSeconds(to, -recentSeconds);
  const histories = await Promise.all(
    regions.map((region) => listRegionChanges(store, { tenant, cluster: getAwsHistory(region), from, to })),
  );
  const changes: Change[] = histories.flatMap((history) => history.changes);
  return { changes, gaps: describeGaps(histories.flatMap(({ gaps }) => gaps)) };
}

/** Selects the notes on what is named or failing, and then the others in a named namespace or cluster. */
function selectNotes(
  notes: readonly Note[],
  overview: Pick<QuestionOverview, 'cluster' | 'subjects' | 'findings'>,
): Note[] {
  const { cluster, subjects, findings } = overview;
  const resources = [...subjects, ...findings.map(({ object }) => object)];
  const isInside = (note: Note) =>
    note.cluster === cluster &&
    (subjects.length === 0 || subjects.some(({ kind, name }) => kind === 'Namespace' && name === note.namespace));
  const direct = notes.filter((note) => resources.some((item) => isAbout(note, cluster, item)));
  return [...new Set([...direct, ...notes.filter(isInside)])].slice(0, maxNotes);
}

async function listOpenIncidents(store: Store, tenant: string, { cluster, subjects }: FoundTopic) {
  const isNamed = ({ workload }: Incident) => subjects.some(({ name }) => name === workload);
  return (await listUnendedIncidents(store, tenant))
    .filter((incident) => incident.cluster === cluster)
    .filter(
      ({ namespace, resource }) =>
        subjects.length === 0 ||
        subjects.some((item) =>
          isAwsResource(item) ? item.name === resource?.name : getNamespace(item) === namespace,
        ),
    )
    .sort((a, b) => Number(isNamed(b)) - Number(isNamed(a)))
    .slice(0, maxIncidents)
    .map((incident) => ({ id: incident.id, title: formatIncidentTitle(incident) }));
}
