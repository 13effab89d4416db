import { listParts } from '../../../contracts/changes/suspect.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { PlanInput, SourcedCall } from '../../../contracts/remediation/plan.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import { classifyName } from '../../platform/common/secrets/names.ts';

const maxValueLength = 200;

/**
 * Suggests, for each value that a call asks for, what the same setting was before a recorded change. Credentials and
 * redacted values are never suggested.
 */
export function suggestEarlierValues(call: SourcedCall, { object, suspects = [] }: AnalysisResult): SourcedCall {
  const { kind, namespace, name } = call.target ?? object;
  if (call.inputs === undefined || kind === 'Secret') return call;
  const fields = suspects
    .flatMap(listParts)
    .filter((part) => part.object.kind === kind && part.object.namespace === namespace && part.object.name === name)
    .flatMap((part) => part.fields ?? []);
  const suggest = (input: PlanInput): PlanInput => {
    // The input `value` belongs to the key or variable that another parameter names.
    const setting = input.name === 'value' ? (call.params.key ?? call.params.name) : input.name;
    if (typeof setting !== 'string' || classifyName(setting) === 'secret') return input;
    const field = fields.find(({ path, context }) => {
      const last = path.findLast((segment) => segment !== 'value');
      return context === undefined && (typeof last === 'object' ? last.value : last) === setting;
    });
    const before = typeof field?.before === 'object' ? asRecord(field.before).value : field?.before;
    const value = ['string', 'number'].includes(typeof before) ? String(before) : '';
    if (value === '' || value.length > maxValueLength || hasPlaceholder(value)) return input;
    const suggestions = [...new Set([value, ...(input.suggestions ?? [])])];
    return { ...input, suggestions, sources: { ...input.sources, [value]: 'before the last change' } };
  };
  return { ...call, inputs: call.inputs.map(suggest) };
}
