import type { Instant } from '../../contracts/common/time.ts';
import type { Diagnosis, Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { ExhaustedFix } from '../../contracts/learning/exhausted-fix.ts';
import { hasExecutableAction } from '../planning/select-findings.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { describeExhaustion, findExhaustedField, isMemoryLimit, listInsufficientFixes } from './amounts.ts';
import { isSimulatedIncident, toProblem } from './fixes.ts';
import { loadStrategies } from './memory.ts';

/** The source of the evidence that failed fixes provide. */
export const earlierFixes = 'earlier fixes';

/** Loads the fixes of an incident's findings that have failed with ever larger values. */
export async function loadExhaustedFixes(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  incident: Incident,
  findings: readonly Finding[],
  now: Instant,
): Promise<ExhaustedFix[]> {
  const learning = (await settings.read(incident.tenant, 'learning')).value;
  const isSimulated = isSimulatedIncident(incident);
  // Only a fix that Mendgate can run has a history, and reading one costs three queries.
  const fixes = findings.filter(hasExecutableAction).map(async ({ cause, object }) => {
    const strategies = await loadStrategies(store, toProblem({ ...incident, isSimulated }, cause.id, object));
    const field = findExhaustedField(listInsufficientFixes(strategies, learning, now));
    return field ? [{ cause: cause.id, object, ...field }] : [];
  });
  return (await Promise.all(fixes)).flat();
}

/**
 * Withdraws those fixes from their findings, and says why: if more of something never helped, its lack is not the cause.
 * A finding keeps its rank, and the ID of its cause, under which its history is kept and its plans are revalidated.
 */
export const withdrawFixes = <D extends Pick<Diagnosis, 'findings'>>(
  diagnosis: D,
  fixes: readonly ExhaustedFix[],
): D => ({
  ...diagnosis,
  findings: diagnosis.findings.map((finding) => {
    const fix = fixes.find(({ cause, object }) => cause === finding.cause.id && isJsonEqual(object, finding.object));
    return fix ? withdrawFix(finding, fix) : finding;
  }),
});

function withdrawFix(finding: Finding, exhausted: ExhaustedFix): Finding {
  if (finding.evidence.some(({ from }) => from === earlierFixes)) return finding;
  const message = describeExhaustion(exhausted);
  const isLeak = isMemoryLimit(exhausted.path);
  const advice = isLeak
    ? `Find the leak in ${finding.object.name} with a heap profile, or deploy a version without it`
    : `Look for another cause, because ${message}`;
  return {
    ...finding,
    cause: {
      ...finding.cause,
      title: isLeak ? 'Memory leak: larger limits fill up too' : `${finding.cause.title}, for an unknown reason`,
    },
    evidence: [...finding.evidence, { id: `h${finding.rank}`, from: earlierFixes, message }],
    actions: [
      ...finding.actions.filter(({ id }) => id !== exhausted.action),
      { id: 'escalate', params: {}, risk: 'low', message: advice, executable: false, refusal: message },
    ],
  };
}
