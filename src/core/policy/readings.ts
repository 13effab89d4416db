// A condition sees one action in one location, but a plan can have several of each. Each combination is a reading of the plan.
import { Severity } from '../../contracts/alerts/alert.ts';
import { defaultSeverity, type PolicyFacts } from './facts.ts';

/** Lists the facts of a plan once for each location that it changes, beginning with its own. */
export const listByLocation = (facts: PolicyFacts): PolicyFacts[] => [
  facts,
  ...(facts.otherLocations ?? []).map(({ cluster, namespace = '' }) => ({ ...facts, cluster, namespace })),
];

/** Lists the facts that a plan could have had without those that a caller selected, perhaps to avoid a strict rule. */
export function listWithoutIncident(facts: PolicyFacts): PolicyFacts[] {
  const { chosen } = facts;
  if (chosen === undefined) return [];
  const target = chosen.hasChosenTarget && { cluster: '', namespace: '' };
  const severities = chosen.severity === 'replaced' ? Severity.options : [defaultSeverity];
  return severities.map((severity) => ({ ...facts, ...target, severity }));
}

/** Lists every reading of a plan: itself and each of its parts alone, in each location, with and without a caller's choices. */
export const listReadings = (facts: PolicyFacts): PolicyFacts[] =>
  [{}, ...(facts.parts ?? [])]
    .map((part): PolicyFacts => ({ ...facts, ...part, sameActions: [] }))
    .flatMap(listByLocation)
    .flatMap((reading) => [reading, ...listWithoutIncident(reading)]);
