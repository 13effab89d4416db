// The answer to a question outside an incident, for the console, the CLI, Slack and the model.

import type { CreateIncidentRequest } from '../../contracts/api/incidents.ts';
import { isAwsResource } from '../../contracts/common/resource.ts';
import type { QuestionOverview, QuestionTopic } from '../../contracts/llm/overview.ts';
import type { PrivateQuestion } from '../../contracts/llm/private-thread.ts';
import { addPeriod, formatCount, normalizeLine } from '../../text/text.ts';
import { gapLabel } from '../changes/report.ts';
import { noChangesMessage, summarizeChange } from '../changes/sentence.ts';
import { formatAwsLocation, formatResource } from '../common/resource.ts';
import type { Entry } from '../decision/section.ts';
import { formatCitedLine } from '../diagnosis/evidence.ts';
import { formatWithResource } from '../diagnosis/observation.ts';
import { shortenIncidentId } from '../incidents/overview.ts';
import { describeNotes } from '../notes/notes.ts';

/** Says what a question was taken to be about, so that the asker can correct it. */
export function describeTopic({ cluster, subjects, isDefault, otherClusters }: QuestionTopic): string[] {
  const place = cluster === undefined ? formatAwsLocation(subjects[0]) : `cluster ${cluster}`;
  const topic =
    subjects.length > 0
      ? `${subjects.map(formatResource).join(', ')} in ${place}`
      : place && `All that you can read in ${place}`;
  return [
    ...(topic ? [addPeriod(topic)] : []),
    ...(isDefault ? ['The question names no workload, namespace or AWS resource that you can read.'] : []),
    ...(otherClusters.length > 0 ? [`To ask about another cluster, name it: ${otherClusters.join(', ')}.`] : []),
  ];
}

/** Says which workloads have their replicas. */
export const describeReplicas = ({ workloads, readyWorkloads: count }: QuestionOverview): string[] => [
  ...workloads.map(
    ({ object, ready, desired }) => `${formatResource(object)} has ${ready} of ${desired} replicas ready.`,
  ),
  ...(count > 0
    ? [`${formatCount(count, workloads.length > 0 ? 'other workload' : 'workload')} with all replicas ready.`]
    : []),
];

function describeFindings({ cluster, subjects, findings, otherFindings, gaps }: QuestionOverview): string[] {
  const wasExamined = cluster !== undefined || subjects.length > 0;
  const nothing =
    gaps.length > 0 ? 'The rules found no fault in what they could read.' : 'The rules found no fault here.';
  return [
    ...findings.flatMap(({ object, title, evidence }) => [
      addPeriod(`${formatResource(object)}: ${title}`),
      ...evidence.map((line) => `> ${line.from}: ${formatCitedLine(line)}`),
    ]),
    ...(findings.length === 0 && wasExamined ? [nothing] : []),
    ...(otherFindings > 0 ? [`The rules have ${formatCount(otherFindings, 'finding')} about other objects.`] : []),
  ];
}

/** Names the incidents that have not ended. */
export const describeIncidents = ({ incidents }: QuestionOverview): string[] =>
  incidents.map(({ id, title }) => `${shortenIncidentId(id)}: ${title}`);

/** Lists the changes of the last day, newest first. */
export function describeChanges({ changes: { items, omitted, gaps, until } }: QuestionOverview): string[] {
  if (items.length + omitted + gaps.length === 0) return [noChangesMessage];
  return [
    ...(items.length === 0 ? ['No change is known.'] : []),
    ...items.map((change) => summarizeChange(change, { today: until })),
    ...(omitted > 0 ? [`${formatCount(omitted, 'more change')}.`] : []),
    ...gaps.map((gap) => addPeriod(`${gapLabel}: ${gap}`)),
  ];
}

/** A part of an overview. `shows` names the field for which the console has a richer form than its lines. */
export type OverviewPart = Entry & { shows?: 'incidents' | 'changes' };

/** Lists the parts of an overview that follow its topic. */
export const describeOverview = (overview: QuestionOverview): OverviewPart[] =>
  [
    {
      label: 'Health',
      lines: [...describeReplicas(overview), ...describeFindings(overview)],
      hasQuotes: true as const,
    },
    { label: 'Seen', lines: overview.observations.map(formatWithResource) },
    { label: 'Incident', shows: 'incidents' as const, lines: describeIncidents(overview) },
    ...describeNotes(overview.notes),
    { label: 'Changes', shows: 'changes' as const, lines: describeChanges(overview) },
    { label: 'Unknown', lines: overview.gaps.map(addPeriod) },
  ].filter(({ lines }) => lines.length > 0);

/** Fills in the manual investigation of what a question is about. It has nothing of the answer, which is private. */
export function toIncidentRequest({ text, overview }: PrivateQuestion): CreateIncidentRequest {
  const [subject] = overview?.subjects.filter((item) => !isAwsResource(item)) ?? [];
  const isNamespace = subject?.kind === 'Namespace';
  return {
    title: normalizeLine(text, 200),
    cluster: overview?.cluster,
    namespace: isNamespace ? subject.name : subject?.namespace,
    workload: isNamespace ? undefined : subject?.name,
  };
}
