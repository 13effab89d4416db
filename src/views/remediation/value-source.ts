import type { ValueSource, ValueSources } from '../../contracts/remediation/value-source.ts';

const descriptions: Record<ValueSource, string> = {
  history: "from this resource's own history",
  earlier: 'an earlier value that the diagnosis does not point to',
  state: "from this resource's current state",
  linked: 'from an object that is linked to this resource',
  calculation: 'calculated from observed values',
  estimate: 'estimated by Mendgate',
  default: 'a default in place of the configured value',
  typo: 'the correction of an evident typo',
  human: 'entered by a user',
  runbook: 'from the runbook',
  alert: 'from the text of the alert',
  submitter: 'chosen by the submitter',
  llm: 'chosen by the LLM',
  'llm-target': 'from the runbook, for a resource that the LLM chose',
};

/** Describes a source as a phrase, such as "chosen by the LLM". */
export const describeSource = (source: ValueSource): string => descriptions[source];

/** Says where a plan's values come from, in one line. Parameters are named only if their sources differ. */
export function describeSources(sources: ValueSources): string | undefined {
  const groups = [...new Set(Object.values(sources))].map((source, _, all) => {
    const names = Object.keys(sources).filter((name) => sources[name] === source);
    return all.length === 1 ? descriptions[source] : `${names.join(', ')}: ${descriptions[source]}`;
  });
  return groups.join('; ') || undefined;
}
