import * as z from 'zod';
import type { Change, FieldDiff } from '../../../../contracts/changes/change.ts';
import { secondsBetween } from '../../../../contracts/common/time.ts';
import { formatQuery } from '../../../../contracts/diagnosis/cluster-state.ts';
import { formatObjectRef } from '../../../../contracts/kubernetes/core.ts';
import { formatCount, truncateText } from '../../../../text/text.ts';
import { describeFieldDiff, formatFieldPath, summarizeDiff } from '../../../../views/changes/change.ts';
import { listChangeVerdicts } from '../../../../views/releases/verdict.ts';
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
  id: Name.optional().describe('Shows one in full'),
  filter,
});
const maxListedFields = 4;
const maxFieldsLength = 200;

/** Creates the tool that reads the change history. */
export const createChangesTool = (reader: ScopedReader): AgentTool<z.infer<typeof ChangesInput>> => ({
  name: 'changes',
  description: 'Lists what was created, changed or deleted in the last day.',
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
      const lines = (filter ? renderChanges : renderTimeline)(sortByTime(items));
      return { type: 'cluster', from, text: joinLines([...describeIncomplete(result.incomplete), ...lines]) };
    }
    const change = result.items.find((item) => getChangeId(item) === id);
    return change ? { type: 'cluster', from, text: renderChange(change) } : toNotice(from, 'No change has this ID.');
  },
});

/** Sorts changes, newest first. */
export const sortByTime = (changes: readonly Change[]): Change[] =>
  changes.toSorted((a, b) => compareStrings(b.at, a.at));

/** An incomplete list says so first, or it would be taken for proof that nothing else changed. */
export const describeIncomplete = (reason: string | undefined): string[] =>
  reason === undefined ? [] : [`Changes may be missing: ${reason}`];

/** A release writes its version on each of its objects. Those on a pod are left alone, because a Service may select them. */
const isVersionLabel = ({ path }: FieldDiff): boolean =>
  /^metadata\.labels\.(?:(?:helm\.sh\/)?chart|app\.kubernetes\.io\/version)$/.test(formatFieldPath(path));

const isChecksum = ({ path }: FieldDiff): boolean =>
  path.at(-2) === 'annotations' && /checksum/i.test(String(path.at(-1)));

/** Whether a release has only written its version on an object. */
const isRelabeling = ({ diff = [] }: Change): boolean => diff.length > 0 && diff.every(isVersionLabel);

/** Lists the fields that say most about a change. A checksum on its own may be the only sign that a Secret has changed. */
function selectFields({ diff = [] }: Change): FieldDiff[] {
  const edits = diff.filter((field) => !isVersionLabel(field));
  const [fields = []] = [edits.filter((field) => !isChecksum(field)), edits, diff].filter(({ length }) => length > 0);
  return fields.toSorted((a, b) => +a.path.includes('metadata') - +b.path.includes('metadata'));
}

const renderChanges = (changes: readonly Change[]): string[] =>
  changes.flatMap((change) => {
    const diff = selectFields(change);
    return [
      formatHeading(change),
      ...diff.slice(0, maxListedFields).map((field) => `  ${describeFieldDiff(field)}`),
      ...(diff.length > maxListedFields ? [`  and ${diff.length - maxListedFields} more fields`] : []),
    ];
  });

/** More objects than this are created together only by an installation. */
const maxCreatedTogether = 4;
const togetherSeconds = 15;

const isCreation = ({ type, message }: Change): boolean => (type ?? message) === 'created';

/** Kubernetes creates these with every namespace. Inferred changes also include the creation of everything in a new cluster. */
const isAutomatic = ({ type, object: { kind, name, namespace } }: Change): boolean =>
  kind === 'Namespace' ||
  (type === undefined && namespace === undefined) ||
  ['ServiceAccount/default', 'ConfigMap/kube-root-ca.crt'].includes(`${kind}/${name}`);

/** Tells the changes that may mean something on their own from the creations of many objects at once. New version labels are neither. */
export function splitInstalled(changes: readonly Change[]): { single: Change[]; installed: Change[] } {
  const creations = sortByTime(changes.filter((change) => isCreation(change) && !isAutomatic(change)));
  const installed = [...Map.groupBy(creations, ({ object }) => object.namespace).values()].flatMap((group) =>
    group.flatMap((change, index) => {
      const batch = group.slice(index, index + maxCreatedTogether + 1);
      const seconds = secondsBetween(batch.at(-1)?.at ?? change.at, change.at);
      return batch.length > maxCreatedTogether && seconds <= togetherSeconds ? batch : [];
    }),
  );
  const omitted = new Set(installed);
  const single = changes.filter(
    (change) => !omitted.has(change) && !isRelabeling(change) && !(isCreation(change) && isAutomatic(change)),
  );
  return { single, installed: [...omitted] };
}

/** Formats changes in their order, and counts the objects that were installed in each namespace or got a version label. */
export function renderTimeline(changes: readonly Change[]): string[] {
  const { single, installed } = splitInstalled(changes);
  const installations = [...Map.groupBy(installed, ({ object }) => object.namespace)].map(
    ([namespace, group]) =>
      `${group.length} objects were created in ${namespace ?? 'the cluster'} from ${group.at(-1)?.at} to ${group[0]?.at}`,
  );
  const relabeled = changes.filter(isRelabeling).length;
  const versions = relabeled > 0 ? [`${formatCount(relabeled, 'other update')} only set a version label`] : [];
  return [...renderChanges(single), ...installations, ...versions];
}

const maxPerNamespace = 2;

/** Formats the first changes of each namespace in one line each, so that a busy namespace does not hide the others. */
export function renderBriefly(changes: readonly Change[]): string[] {
  const { single, installed } = splitInstalled(changes);
  const lines = [...Map.groupBy(single, ({ object }) => object.namespace).values()].flatMap((group) =>
    group.slice(0, maxPerNamespace).map((change, index) => {
      const { at, object, type, message } = change;
      const summary = truncateText(summarizeDiff(selectFields(change)) || message || `${type}`, maxFieldsLength);
      const others = index === maxPerNamespace - 1 ? group.length - maxPerNamespace : 0;
      return `${getChangeId(change)} ${at} ${formatObjectRef(object)}: ${summary}${others > 0 ? ` (and ${others} more there)` : ''}`;
    }),
  );
  return [...lines, ...renderTimeline(installed)];
}

function formatHeading(change: Change): string {
  const { at, object, type, by, message, fields, diff, revision, wasHealthy, verdicts } = change;
  const details = [
    diff?.length ? type : message || type,
    !diff?.length &&
      !fields?.every((field) => message.includes(field)) &&
      truncateText(fields?.join(', ') ?? '', maxFieldsLength),
    by && `by ${by}`,
    revision?.replace(/\b([\da-f]{12})[\da-f]{28}\b/, '$1'),
    wasHealthy !== undefined && (wasHealthy ? 'healthy before' : 'already unhealthy before'),
    ...listChangeVerdicts(verdicts),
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
