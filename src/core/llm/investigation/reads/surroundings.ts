// The part of the first request that an engineer would read next: the logs, specs and configuration around the symptom.
import { addSeconds, type Instant } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { listConfigReferences } from '../../../evidence/cluster/configuration/references.ts';
import { isWorkloadKind } from '../../../evidence/cluster/workloads/kinds.ts';
import { formatObjectRef } from '../../../evidence/finding.ts';
import { toObjectKey } from '../../../evidence/format.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { keepFirst } from '../../../platform/common/keep-first.ts';
import { type Section, toSection, withShare } from '../budget.ts';
import { renderRevisions } from '../render.ts';
import { summarizeObject } from '../summarize-object.ts';
import { describePath, type Focus, findView, listConfigMaps } from './focus.ts';
import { noOtherRecords, readLogs } from './logs.ts';
import { describeNamedObjects } from './named-objects.ts';
import type { ScopedReader } from './reader.ts';
import { describeSecretNames } from './secret-names.ts';

/** What the rest of the first request has found. */
export interface Leads {
  /** The lines about the symptoms and changes that the model is already given. */
  symptoms: string;
  /** The current warning events. */
  warnings: string;
  /** The team's words: the runbook and the comments. */
  notes: string;
  /** When the failure began, at the earliest. */
  onset: Instant;
  /** The objects that were changed or created on their own, most relevant first. */
  changed: readonly KubeObject[];
  /** The Jobs that ran at the onset, in the incident's namespaces or with an address in one. */
  jobs: readonly KubeObject[];
  /** Those that only their time connects with the incident. */
  unlinkedJobs: readonly KubeObject[];
}

const maxSuspects = 3;
const maxNamed = 2;
const maxBystanders = 4;
const maxChanged = 3;
const maxConfigMaps = 8;
/** The errors of a bystander are shown from this long before the onset. */
const leadSeconds = 300;
/** How much is shown and read of a workload's logs. The diagnosis has already reported the errors of the whole period. */
const logLimits = {
  failing: { maxLength: 1500, bytes: 1_000_000 },
  suspect: { maxLength: 1000, bytes: 1_000_000 },
  started: { maxLength: 700, bytes: 250_000 },
  named: { maxLength: 2400, bytes: 250_000 },
  bystander: { maxLength: 450, bytes: 250_000 },
};

/**
 * Describes the workloads and objects around the symptom.
 *
 * @returns The first suspects' logs and spec, what else the cause is usually in, and the rest, near and remote. Each is in order of relevance.
 */
export async function describeSurroundings(reader: ScopedReader, cluster: ClusterState, focus: Focus, leads: Leads) {
  const { symptoms, notes, changed, jobs, unlinkedJobs } = leads;
  const inFocus = focus.workloads.map(({ object }) => object);
  const seen = new Set<string>();
  const take = (objects: readonly KubeObject[], count: number) =>
    keepFirst(objects, toObjectKey)
      .filter((object) => !seen.has(toObjectKey(object)))
      .slice(0, count)
      .filter((object) => seen.add(toObjectKey(object)));
  const suspects = take(focus.suspects.length > 0 ? focus.suspects : inFocus.slice(0, 1), maxSuspects);
  const started = take([...jobs, ...focus.clients], maxSuspects);
  // The symptoms name each workload on the path as their source, so only the team's words can single one out.
  const isNamed = (object: KubeObject) =>
    hasName(notes, object) || (!inFocus.includes(object) && hasName(symptoms, object));
  const named = take(focus.candidates.filter(isNamed), maxNamed);
  const bystanders = take(inFocus, maxBystanders);

  const read = (objects: readonly KubeObject[], role: keyof typeof logLimits) =>
    Promise.all(objects.map((object) => describeLog(reader, cluster, object, role, leads))).then((logs) => logs.flat());
  const [suspectLogs, startedLogs, namedLogs, bystanderLogs] = await Promise.all([
    read(suspects, 'suspect'),
    read(started, 'started'),
    read(named, 'named'),
    read(bystanders, 'bystander'),
  ]);
  const { quiet = [], noisy = [] } = Object.groupBy(bystanderLogs, ({ text }) =>
    text === noOtherRecords ? 'quiet' : 'noisy',
  );

  const errors = [symptoms, ...suspectLogs.map(({ text }) => text)].join('\n');
  const describe = (share: number) => (object: KubeObject) => {
    const lines = summarizeObject(object, errors, share);
    return toSection('cluster', formatObjectRef(object), lines, {
      share: share + 200,
      maxLength: 3 * share,
      width: 1000,
    });
  };
  const listSettings = (objects: readonly KubeObject[]) =>
    objects.flatMap((object) => listConfigMaps(cluster, findView(cluster, object))).slice(0, maxConfigMaps);
  const suspected = [...focus.others, ...changed.filter(({ kind }) => !isWorkloadKind(kind)).slice(0, maxChanged)];
  const blocked = suspects
    .map((object) => findView(cluster, object))
    .find((view) => view?.unready.some(({ status }) => status?.phase === 'Pending'));
  const needsSecret = blocked && listConfigReferences(blocked.template).some(({ kind }) => kind === 'Secret');
  const mentioned = await describeNamedObjects(reader, cluster, suspects, `${errors}\n${leads.warnings}`);
  const first = [...suspectLogs.slice(0, 2), ...suspects.slice(0, 1).flatMap(describe(900)), ...mentioned.rules];
  const isChanged = (object: KubeObject) => changed.some((other) => toObjectKey(other) === toObjectKey(object));
  const essential = [
    ...suspectLogs.slice(2),
    ...[...suspected, ...mentioned.objects].flatMap(describe(800)),
    ...started.flatMap(describe(600)),
    ...startedLogs,
    ...namedLogs,
    ...listSettings([...suspects.filter(isChanged), ...started]).flatMap(describe(600)),
    ...suspects.flatMap(describe(700)),
  ];
  const further = [
    ...listSettings(suspects).flatMap(describe(700)),
    ...toSection('cluster', 'dependency path', describePath(cluster, focus.path), { share: 600 }),
    ...(needsSecret ? withShare([await describeSecretNames(reader, blocked.namespace, { maxLength: 1000 })], 400) : []),
    // The recorded changes already say how the revisions of a changed workload differ.
    ...suspects.filter((object) => !isChanged(object)).flatMap((object) => describeRevisions(cluster, object)),
    ...noisy,
    ...listSettings([...named, ...bystanders]).flatMap(describe(600)),
    ...toSection(
      'cluster',
      'logs without further errors',
      quiet.map(({ from }) => from),
      { share: 300 },
    ),
    ...[...named, ...bystanders].flatMap(describe(700)),
  ];
  return { first, essential, further, remote: unlinkedJobs.flatMap(describe(400)) };
}

const hasName = (text: string, { metadata: { name } }: KubeObject): boolean =>
  text.includes(name) && new RegExp(`(?<![\\w/-])${RegExp.escape(name)}(?![\\w-])`).test(text);

async function describeLog(
  reader: ScopedReader,
  cluster: ClusterState,
  object: KubeObject,
  role: keyof typeof logLimits,
  { symptoms, onset }: Leads,
): Promise<Section[]> {
  if (!reader.context.sendLogs) return [];
  const { name, namespace } = object.metadata;
  const limits = logLimits[role === 'suspect' && findView(cluster, object)?.unready.length ? 'failing' : role];
  const selection = { known: symptoms, ...(role === 'bystander' && { errorsSince: addSeconds(onset, -leadSeconds) }) };
  const result = await readLogs(reader, { name, namespace }, { ...limits, selection });
  // The end of a log matters most, so it is not cut.
  return result.type === 'cluster' || role === 'suspect' ? withShare([result], 2 * limits.maxLength) : [];
}

function describeRevisions(cluster: ClusterState, object: KubeObject): Section[] {
  const view = findView(cluster, object);
  const lines = view?.earlier.length ? renderRevisions(view).split('\n') : [];
  return toSection('cluster', `revisions of ${formatObjectRef(object)}`, lines, { share: 500 });
}
