import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { SourcedCall } from '../../contracts/remediation/plan.ts';
import { findAction } from '../actions/registry.ts';
import { awsCauses, getAwsCause } from './aws/registry.ts';
import type { FixContext } from './fix.ts';
import { causes, getCause } from './registry.ts';

/** A finding and the redacted cluster state that it came from. */
export interface FindingContext extends Pick<FixContext, 'cluster' | 'guardrails'> {
  analysis: AnalysisResult;
}

const listFixes = (id: string) => (getCause(id) ?? getAwsCause(id))?.fixes ?? [];

/** Lists the ids of the actions that can be proposed for a cause. */
export const listDerivableActions = (cause: string): string[] => [
  ...new Set(listFixes(cause).map(({ action }) => action)),
];

/** Lists the ids of the causes that an action can be proposed for. */
export const listCausesFixedBy = (action: string): string[] =>
  [...causes, ...awsCauses]
    .filter(({ fixes }) => fixes.some((fix) => fix.action === action))
    .map(({ id }) => id)
    .sort();

/** Derives the action calls that fix a finding, best first. Complete calls precede those that need inputs. */
export function deriveActionCalls({ analysis, cluster, guardrails }: FindingContext): SourcedCall[] {
  const { id: cause } = analysis.cause;
  const context: FixContext<AnalysisResult['facts']> = {
    analysis,
    facts: analysis.facts,
    cluster,
    guardrails,
    hasSameCause: (object) => getCause(cause)?.analyze(cluster, object).is === 'finding',
  };
  const calls = listFixes(cause)
    .flatMap(({ action: id, derive }) =>
      [derive(context)].flat().flatMap((values) => (values ? { id, ...values } : [])),
    )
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
