import { isApplicationResource, isAwsResource } from '../../contracts/common/resource.ts';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';

/** Selects the findings that explain the alerts. Those of the rules always do, but an LLM may name any object. */
export const selectRelevantFindings = (incident: Incident): Finding[] =>
  (incident.diagnosis?.findings ?? []).filter((finding) => finding.origin !== 'llm' || isAbout(incident, finding));

/** Whether Mendgate has an action for a finding that explains the alerts. */
export const hasExecutableFix = (incident: Incident): boolean =>
  selectRelevantFindings(incident).some(({ actions }) => actions.some(({ executable }) => executable));

function isAbout({ resource, namespace, workload }: Incident, { object, affected }: Finding): boolean {
  const targets = [object, ...affected];
  if (resource !== undefined && isAwsResource(resource)) return isAwsResource(object);
  if (resource !== undefined && !isApplicationResource(resource))
    return targets.some(({ kind, name }) => kind === resource.kind && name === resource.name);
  return workload === undefined ? namespace !== undefined : targets.some(({ name }) => name === workload);
}
