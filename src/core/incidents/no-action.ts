import type { Incident } from '../../contracts/incidents/incident.ts';
import { selectRelevantFindings } from './relevant-findings.ts';

/** Whether an incident's diagnosis concludes that nothing needs doing. A model's finding must be about the incident. */
export function concludesNoAction(incident: Incident): boolean {
  const { findings = [], idle } = incident.diagnosis ?? {};
  return findings.length === 0 ? idle !== undefined : selectRelevantFindings(incident)[0]?.needsNoAction === true;
}
