import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';

/** Where a value in a plan comes from. Mendgate determines it: a model or a submitter cannot state it. */
export const ValueSource = z.enum([
  'history',
  'state',
  'linked',
  'calculation',
  'estimate',
  'default',
  'typo',
  'human',
  'runbook',
  'submitter',
  'llm',
  // Stored before sources were recorded.
  'unknown',
]);
export type ValueSource = z.infer<typeof ValueSource>;
nameSchema({ ValueSource }, 'Where a value in a plan comes from.');

/** The source of each parameter of an action, by name. */
export const ValueSources = z.record(z.string(), ValueSource);
export type ValueSources = z.infer<typeof ValueSources>;

const descriptions: Record<ValueSource, string> = {
  history: "from this resource's own history",
  state: "from this resource's current state",
  linked: 'from an object that is linked to this resource',
  calculation: 'calculated from observed values',
  estimate: 'estimated, not measured',
  default: 'a default in place of the configured value',
  typo: 'the correction of an evident typo',
  human: 'entered by a user',
  runbook: 'from the runbook',
  submitter: 'chosen by the submitter',
  llm: 'chosen by the LLM',
  unknown: 'of unknown origin',
};

/** Gives every parameter the same source. */
export const attributeValues = (params: object, source: ValueSource): ValueSources =>
  Object.fromEntries(Object.keys(params).map((name) => [name, source]));

/** Says where a plan's values come from, in one line. Parameters are named only if their sources differ. */
export function describeSources(sources: ValueSources): string | undefined {
  const groups = [...new Set(Object.values(sources))].map((source, _, all) => {
    const names = Object.keys(sources).filter((name) => sources[name] === source);
    return all.length === 1 ? descriptions[source] : `${names.join(', ')}: ${descriptions[source]}`;
  });
  return groups.join('; ') || undefined;
}
