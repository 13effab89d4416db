import * as z from 'zod';
import { type Change, describeFieldDiff, formatFieldPath } from '../../../../contracts/changes/change.ts';
import { truncateText } from '../../../../contracts/common/text.ts';
import { formatQuery } from '../../../../contracts/diagnosis/cluster-state.ts';
import { formatObjectRef } from '../../../../contracts/kubernetes/core.ts';
import { isFromLastApplied } from '../../../diagnosis/collect/last-applied.ts';
import { compareStrings } from '../../../evidence/state/cluster-state.ts';
import { deriveId } from '../../../platform/store/hash.ts';
import { joinLines, maxObservationLength, renderObject } from '../render.ts';
import type { InvestigationSubject } from '../subject.ts';
import type { AgentTool } from '../tool.ts';
import { allNamespaces, anyNamespace, createMatcher, filter, Name, withOptions } from './inputs.ts';
import { isChangeInScope, type ScopedReader, toFailure, toNotice } from './reader.ts';

/** Returns the ID by which a model names a change. It is the same in every read of the history. */
export const getChangeId = ({ at, object, type, fields = [] }: Change): string =>
  `change-${deriveId(at, formatObjectRef(object), type ?? '', ...fields).slice(0, 6)}`;

/** Finds an observed change in the evidence or the history of a plan's targets, if it is in scope. No text of a model is used. */
export const findChange = (
  { clusterState, targetReads = [], scope }: Pick<InvestigationSubject, 'clusterState' | 'targetReads' | 'scope'>,
  id: string,
): Change | undefined =>
  [...clusterState.reads, ...targetReads]
    .flatMap(({ result }) => (result.is === 'changes' ? result.items : []))
    .find((change) => isChangeInScope(scope, change) && !isFromLastApplied(change) && getChangeId(change) === id);

const ChangesInput = z.strictObject({
  namespace: anyNamespace,
  id: Name.optional().describe('Shows this change with its complete values'),
  filter,
});
const maxListedFields = 4;

/** Creates the tool that reads the change history. */
export const createChangesTool = (reader: ScopedReader): AgentTool<z.infer<typeof ChangesInput>> => ({
  name: 'changes',
  description: 'Lists who created, changed or deleted what in the last day, newest first, with IDs and earlier values.',
  input: ChangesInput,
  async run({ namespace = reader.context.subject.scope.namespace, id, filter }) {
    const query = {
      verb: 'signals',
      of: 'changes',
      namespace: namespace === allNamespaces ? undefined : namespace,
    } as const;
    const from = withOptions(formatQuery(query), { id, filter });
    const result = await reader.read(query);
    if (result.is !== 'changes') return toFailure(from, result);
    if (id === undefined) {
      const matches = createMatcher(filter);
      const items = result.items.filter((change) =>
        matches(`${formatObjectRef(change.object)} ${JSON.stringify(change)}`),
      );
      return { type: 'cluster', from, text: joinLines(renderChanges(sortByTime(items), result.incomplete)) };
    }
    const change = result.items.find((item) => getChangeId(item) === id);
    return change ? { type: 'cluster', from, text: renderChange(change) } : toNotice(from, 'No change has this ID.');
  },
});

/** Sorts changes, newest first. */
export const sortByTime = (changes: readonly Change[]): Change[] =>
  changes.toSorted((a, b) => compareStrings(b.at, a.at));

/** Formats changes briefly. An incomplete list says so first, or it would be taken for proof that nothing else changed. */
export const renderChanges = (changes: readonly Change[], incomplete: string | undefined): string[] => [
  ...(incomplete === undefined ? [] : [`Changes may be missing: ${incomplete}`]),
  ...changes.flatMap((change) => {
    // A release that also updates its labels must still show its edits.
    const diff = (change.diff ?? []).toSorted((a, b) => +a.path.includes('metadata') - +b.path.includes('metadata'));
    return [
      formatHeading(change),
      ...diff.slice(0, maxListedFields).map((field) => `  ${describeFieldDiff(field)}`),
      ...(diff.length > maxListedFields ? [`  and ${diff.length - maxListedFields} more fields`] : []),
    ];
  }),
];

function formatHeading(change: Change): string {
  const { at, object, type, by, message, fields, diff, revision, wasHealthy } = change;
  const details = [
    diff?.length ? type : message,
    !diff?.length && !fields?.every((field) => message.includes(field)) && fields?.join(', '),
    by && `by ${by}`,
    revision,
    wasHealthy !== undefined && (wasHealthy ? 'healthy before' : 'already unhealthy before'),
  ].filter(Boolean);
  return `${getChangeId(change)} ${at} ${formatObjectRef(object)}: ${details.join(', ')}`;
}

function renderChange(change: Change): string {
  const { diff = [], manifest } = change;
  const width = Math.max(200, maxObservationLength / (2 * diff.length + 1));
  const format = (value: unknown) => truncateText(JSON.stringify(value) ?? 'absent', width);
  const lines = [
    formatHeading(change),
    ...diff.map(({ path, before, after }) => `${formatFieldPath(path)} was ${format(before)}, is ${format(after)}`),
    ...(manifest ? [renderObject(manifest)] : []),
  ];
  return truncateText(lines.join('\n'), maxObservationLength);
}
