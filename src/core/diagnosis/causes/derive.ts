import { revertActionIds } from '../../../contracts/changes/revert.ts';
import { listBlamed, type Suspect } from '../../../contracts/changes/suspect.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { SourcedCall } from '../../../contracts/remediation/plan.ts';
import { findRestoredRevision, needsRevision } from '../../actions/changes/revisions.ts';
import { applyChanges } from '../../actions/patch.ts';
import { findAction } from '../../actions/registry.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { awsCauses, getAwsCause } from './aws/registry.ts';
import { suspectChange, toUndoCall } from './changes/suspect-change.ts';
import { suggestEarlierValues } from './earlier-values.ts';
import type { FixContext, FixValues } from './fix.ts';
import { findOutdatedInstance } from './fixes/outdated-instance.ts';
import { causes, getCause } from './registry.ts';

/** A finding and the redacted cluster state that it came from. */
export interface FindingContext extends Pick<FixContext, 'cluster' | 'guardrails'> {
  analysis: AnalysisResult;
}

const listFixes = (id: string) => (getCause(id) ?? getAwsCause(id))?.fixes ?? [];

/** Lists the ids of the actions that can be proposed for a cause. */
export const listDerivableActions = (cause: string): string[] => [
  ...new Set([...listUndoActions(cause), ...listFixes(cause).map(({ action }) => action)]),
];

function listUndoActions(cause: string): string[] {
  if (cause === suspectChange.id) return Object.values(revertActionIds);
  return getCause(cause)?.producedBy === undefined ? [] : [revertActionIds.revert];
}

/** Whether any action can be proposed for the cause of a result. */
export const hasFixes = ({ analyzer }: AnalysisResult): boolean => listDerivableActions(analyzer).length > 0;

/** Lists the ids of the causes that an action can be proposed for. */
export const listCausesFixedBy = (action: string): string[] =>
  [...causes, ...awsCauses]
    .filter(({ id }) => listDerivableActions(id).includes(action))
    .map(({ id }) => id)
    .sort();

/** The fact that names the deleted pod whose stored log a finding rests on. */
export const deletedPodFact = 'deletedPod';

/** Derives the action calls that fix a finding, best first. Complete calls precede those that need inputs. */
export function deriveActionCalls({ analysis, cluster, guardrails }: FindingContext): SourcedCall[] {
  // Nothing in the cluster can confirm such a finding before a change, or show afterwards that it helped.
  if (deletedPodFact in analysis.facts) return [];
  const outdated = findOutdatedInstance(cluster, analysis);
  if (outdated !== undefined) return outdated.replacement ? [toSourcedCall(outdated.replacement)] : [];
  const { id: cause } = analysis.cause;
  const context: FixContext<AnalysisResult['facts']> = {
    analysis,
    facts: analysis.facts,
    cluster,
    guardrails,
    hasSameCause: (object) => getCause(cause)?.analyze(cluster, object).is === 'finding',
  };
  const own = listFixes(cause).flatMap(({ action: id, derive }) =>
    [derive(context)].flat().flatMap((values) => (values ? { id, ...values } : [])),
  );
  const calls = addUndoCalls(own, listBlamed(analysis), cluster).map(toSourcedCall);
  const keys = calls.map(({ id, params, target }) => JSON.stringify([id, params, target]));
  return calls
    .filter((_, index) => keys.indexOf(keys[index] ?? '') === index)
    .map((call) => suggestEarlierValues(call, analysis))
    .sort((a, b) => Number(a.inputs !== undefined) - Number(b.inputs !== undefined));
}

type Call = FixValues & { id: string };

/** Lists the options of a finding, and the calls that undo the changes that are only context. They are planned if a user asks. */
export function listOptionalCalls({
  analysis: { suspects = [], options = [] },
  cluster,
}: FindingContext): SourcedCall[] {
  const undoCalls = suspects
    .filter((suspect) => !listBlamed({ suspects }).includes(suspect))
    .flatMap((suspect) => listUndoCalls(suspect, cluster));
  const reason = 'The evidence does not show that this helps. It is a mitigation, which does not remove the cause.';
  return [
    ...undoCalls.map((call) => toSourcedCall({ ...call, source: 'earlier' })),
    ...options.map((call) => toSourcedCall({ ...call, source: 'estimate', reason })),
  ];
}

function toSourcedCall({ source = 'state', ...call }: Call): SourcedCall {
  const action = findAction(call.id);
  // A masked setting of an AWS resource is never restored, so it is not asked for.
  const params =
    call.target && isAwsResource(call.target) ? undefined : action?.listInputs && action.params.safeParse(call.params);
  const inputs = call.inputs ?? (params?.success ? action?.listInputs?.(params.data) : undefined);
  return { ...call, ...(inputs && { inputs }), source, risk: action?.risk ?? 'critical' };
}

/**
 * The state before a blamed release has worked, and the result of a rule's fix has not, so the undo comes first. If the
 * release changed only one amount, the rule's fix for that amount stays first, because it can earn autonomy.
 */
function addUndoCalls(fixes: readonly Call[], blamed: readonly Suspect[], cluster: ClusterState): Call[] {
  const [first] = blamed;
  const amounts = first && changesOneAmount(first) ? fixes.filter(({ source }) => source === 'history') : [];
  return [...amounts, ...blamed.flatMap((suspect) => listUndoCalls(suspect, cluster)), ...fixes];
}

/** A call stores no secret, so it names the revision that has the earlier values which were redacted. */
function listUndoCalls(suspect: Suspect, cluster: ClusterState): Call[] {
  const { object: target, fields = [] } = suspect;
  const call = toUndoCall(suspect);
  if (call === undefined) return [];
  const revision = fields.some(needsRevision) ? findRestoredRevision({ cluster, target }, fields) : undefined;
  return [revision ? { ...call, params: { ...call.params, replicaSet: revision.replicaSet } } : call];
}

const changesOneAmount = ({ fields = [], others }: Suspect): boolean =>
  others === undefined &&
  fields.length === 1 &&
  fields.every(({ path }) => path.includes('resources') || path.at(-1) === 'replicas');

type DraftableCall = Pick<Call, 'id' | 'params' | 'target' | 'inputs'>;

/** Drafts a call without checking it. Undefined if the call is incomplete or refused. */
export function draftCall({ id, params, target, inputs }: DraftableCall, { analysis, ...context }: FindingContext) {
  const action = findAction(id);
  const parsed = inputs ? undefined : action?.params.safeParse(params);
  const draft = parsed?.success
    ? action?.build(parsed.data, { ...context, target: target ?? analysis.object })
    : undefined;
  return draft === undefined || 'refused' in draft ? undefined : draft;
}

/** Returns what a call would write, without the restarts that load it. Undefined if the call is incomplete or refused. */
export function draftResult(call: DraftableCall, context: FindingContext) {
  const draft = draftCall(call, context);
  if (draft === undefined) return undefined;
  if (draft.steps !== undefined)
    return draft.steps.map((step) => [step.ref, 'change' in step ? step.change : step.command]);
  return draft.writes
    .filter((write) => !write.isRestart)
    .map((write) => (write.verb === 'patch' ? applyChanges(write.object, write.changes) : write.object));
}
