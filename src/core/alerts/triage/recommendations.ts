import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { IncidentCategory } from '../../../contracts/incidents/incident.ts';

/** Read-only investigation steps by category. Changes are proposed only through plans. */
const advice: Readonly<Record<IncidentCategory, readonly string[]>> = {
  application: [
    'Check the pods of {target} for restarts, last state and exit code',
    'Read the previous container logs of {target}',
    'Check the last rollout of {target} for image, environment or limit changes',
  ],
  infrastructure: [
    'Check the node conditions for readiness and resource pressure',
    'Check for evicted or unschedulable pods',
    'Check free space on persistent volumes',
  ],
  network: [
    'Check whether {target} has ready endpoints',
    'Check DNS resolution and network policies for {target}',
    'Compare the latency and error rate of {target} with its dependencies',
  ],
  database: [
    "Check the database's connections, locks and storage",
    'Identify the services that are blocked on the database',
    'Check the last schema change, failover or backup',
  ],
  security: [
    'Review the audit log around the time of the alert',
    'Check that the referenced certificates and keys are valid',
    'Notify the security team before making changes',
  ],
  other: ['Open the alert in the monitoring system', 'Check for changes to {target} shortly before the alert fired'],
};
const defaultTarget = 'the affected service';

/** Returns the first investigation steps for a category, naming the affected workload if it is known. */
export function recommendNextSteps(category: IncidentCategory, alerts: readonly Alert[]): string[] {
  const named = alerts.find((alert) => (alert.workload ?? alert.service) !== undefined);
  const name = named?.workload ?? named?.service;
  const target =
    name === undefined ? defaultTarget : named?.namespace === undefined ? name : `${named.namespace}/${name}`;
  // Use a replacer function, because a replacement string would expand `$&` in the name.
  return advice[category].map((text) => text.replaceAll('{target}', () => target)).slice(0, 10);
}
