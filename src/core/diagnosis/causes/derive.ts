import { revertActionIds } from '../../../contracts/changes/revert.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { SourcedCall } from '../../../contracts/remediation/plan.ts';
import { findAction } from '../../actions/registry.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { awsCauses, getAwsCause } from './aws/registry.ts';
import { listUndoCalls, suspectChange } from './changes/suspect-change.ts';
import type { FixContext, FixValues } from './fix.ts';
import { causes, getCause, isSymptom } from './registry.ts';

/** A finding and the redacted cluster state that it came from. */
export interface FindingContext extends Pick<FixContext, 'cluster' | 'guardrails'> {
  analysis: AnalysisResult;
}

const listFixes = (id: string) => (getCause(id) ?? getAwsCause(id))?.fixes ?? [];

/** Lists the ids of the actions that can be proposed for a cause. */
export const listDerivableActions = (cause: string): string[] => [
  ...new Set(
    cause === suspectChange.id ? Object.values(revertActionIds) : listFixes(cause).map(({ action }) => action),
  ),
];

/** Whether any action can be proposed for the cause of a result. */
export const hasFixes = ({ analyzer }: AnalysisResult): boolean => listDerivableActions(analyzer).length > 0;

/**
 * Whether a likely change replaces a result: one that only restates a failure, or that is inferred from the lack of
 * another cause and is not about a release itself.
 */
export const yieldsToChange = (analysis: AnalysisResult): boolean =>
  getCause(analysis.analyzer)?.yieldsToOtherCauses === 'always'
    ? !listDerivableActions(analysis.analyzer).includes('workload.roll-back')
    : isSymptom(analysis) && !hasFixes(analysis);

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
  const calls = addUndoCalls(own, analysis)
    .sort((a, b) => Number(a.isLastResort ?? false) - Number(b.isLastResort ?? false))
    .map(({ isLastResort: _, source = 'state', ...call }): SourcedCall => {
      const action = findAction(call.id);
      const params = action?.listInputs && action.params.safeParse(call.params);
      const inputs = call.inputs ?? (params?.success ? action?.listInputs?.(params.data) : undefined);
      return { ...call, ...(inputs && { inputs }), source, risk: action?.risk ?? 'critical' };
    });
  const keys = calls.map(({ id, params, target }) => JSON.stringify([id, params, target]));
  return calls
    .filter((_, index) => keys.indexOf(keys[index] ?? '') === index)
    .sort((a, b) => Number(a.inputs !== undefined) - Number(b.inputs !== undefined));
}

type Call = FixValues & { id: string };

/** Orders a rule's fixes and the reverts of the finding's suspects. A call may be listed twice; its first place counts. */
function addUndoCalls(own: readonly Call[], analysis: AnalysisResult): Call[] {
  const reverts = listUndoCalls(analysis);
  const [suspect] = analysis.suspects ?? [];
  const [firstRevert, ...otherReverts] = reverts;
  if (suspect === undefined || firstRevert === undefined) return [...own];
  const isOnSuspect = ({ target = analysis.object }: Call) => toTargetKey(target) === toTargetKey(suspect.object);
  const rollback = own.find((call) => call.id === 'workload.roll-back' && isOnSuspect(call));
  // The rollback then stands in for the first revert: it has the same effect, and can earn autonomy.
  if (rollback && suspect.isWholeRelease)
    return [...(firstRevert.isLastResort ? own : promoteRollback(own, rollback)), ...otherReverts];

  const best = own.find(({ inputs, isLastResort }) => inputs === undefined && !isLastResort);
  if (best === undefined || best === rollback || !isOnSuspect(best)) return [...reverts, ...own];
  // A rule that offers no rollback knows how to make a release work, which keeps what its author wanted.
  const isRelease = suspect.fields?.every(({ path }) => path.includes('template')) === true;
  // An estimate is no such knowledge: a larger limit only delays the leak of a new image.
  const isGuess = best.source === 'estimate' && suspect.fields?.some(({ path }) => path.at(-1) === 'image');
  const keepsRelease = isRelease && rollback === undefined && best.id !== 'workload.restart' && !isGuess;
  return best.source === 'history' || keepsRelease ? [best, ...reverts, ...own] : [...reverts, ...own];
}

/** Puts a rollback first, behind only the fixes that the rule prefers to it and that also restore an earlier value. */
function promoteRollback(own: readonly Call[], rollback: Call): Call[] {
  const { isLastResort, ...promoted } = rollback;
  const preferred = isLastResort ? own.filter((call) => call !== rollback) : own.slice(0, own.indexOf(rollback));
  return [...preferred.filter(({ source }) => source === 'history'), promoted, ...own];
}
