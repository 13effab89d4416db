import type { Instant } from '../../contracts/common/time.ts';
import type { Diagnosis, Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Ports } from '../platform/ports/ports.ts';
import {
  describeExhaustion,
  type ExhaustedField,
  findExhaustedField,
  isMemoryLimit,
  listInsufficientFixes,
} from './amounts.ts';
import { getDataset, toProblem } from './fixes.ts';
import { loadStrategies } from './memory.ts';

/** The source of the evidence that failed fixes provide. */
export const earlierFixes = 'earlier fixes';

/**
 * Adds what repeated failures show to the findings of an incident: if more of something never helped, its lack is not
 * the cause. A finding keeps the ID of its cause, under which its history is kept and its plans are revalidated.
 */
export async function reviseDiagnosis<D extends Pick<Diagnosis, 'findings'>>(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  incident: Incident,
  diagnosis: D,
  now: Instant,
): Promise<D> {
  const learning = (await settings.read(incident.tenant, 'learning')).value;
  const demo = getDataset(incident) === 'demo';
  const findings = diagnosis.findings.map(async (finding) => {
    // Only a fix that Mendgate can run has a history, and reading one costs three queries.
    if (!finding.actions.some(({ executable }) => executable)) return finding;
    const strategies = await loadStrategies(store, toProblem({ ...incident, demo }, finding.cause.id, finding.object));
    const exhausted = findExhaustedField(listInsufficientFixes(strategies, learning, now));
    return exhausted ? reviseFinding(finding, exhausted) : finding;
  });
  return { ...diagnosis, findings: await Promise.all(findings) };
}

function reviseFinding(finding: Finding, exhausted: ExhaustedField): Finding {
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
