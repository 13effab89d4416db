import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';

const severities = ['low', 'medium', 'high', 'critical'] as const;
const statuses = ['open', 'waiting', 'running', 'recovered', 'escalated', 'closed'] as const;
const cause = { id: 'pod.memory-limit-exceeded', title: 'OOMKilled: memory limit exceeded' };

/** Builds an incident of realistic size, including fields that the list receives but does not display. */
function buildIncident(number: number, tenant: string): Incident {
  const at = new Date(Date.UTC(2026, 0, 1) + number * 60_000).toISOString();
  const workload = `app-${number % 97}`;
  const pod = `${workload}-7d9c5b6f48-x2x8k`;
  return {
    id: `01K${String(number).padStart(23, '0')}`,
    tenant,
    status: statuses[number % statuses.length] ?? 'open',
    reasons: [{ type: 'cause_found', cause: cause.title }],
    title: `KubePodCrashLooping ${number}`,
    source: 'alertmanager',
    webhook: 'alertmanager',
    cluster: 'prod-eu',
    namespace: `team-${number % 10}`,
    workload,
    openedAt: at,
    updatedAt: at,
    alerts: 1 + (number % 5),
    dirty: false,
    triage: {
      severity: severities[number % severities.length] ?? 'low',
      category: 'application',
      confidence: 0.95,
      summary: `Pod team/${pod} (app) is in waiting state (reason: "CrashLoopBackOff").`,
      likelyCause: 'KubePodCrashLooping: Pod is crash looping.',
      affectedServices: [workload],
      recommendedActions: [`Check the pods of ${workload}: restarts, last state and exit code`],
      actionable: true,
      reasons: ['1 alert firing'],
    },
    health: 'unhealthy',
    diagnosis: {
      schema: 'mendgate.diagnosis/1',
      source: 'prod-eu',
      healthy: false,
      findings: [
        {
          rank: 1,
          object: { kind: 'Deployment', namespace: 'team', name: workload, container: 'app' },
          cause,
          confidence: 0.9,
          evidence: [1, 2, 3, 4].map((index) => ({
            id: `e${index}`,
            from: `pod/team/${pod}`,
            message: 'container app was OOMKilled with a limit of 64Mi, and has had 23 restarts',
          })),
          affected: [],
          actions: [
            {
              id: 'workload.set-resources',
              params: { container: 'app', memoryLimit: '128Mi' },
              risk: 'medium',
              executable: true,
            },
          ],
        },
      ],
      evidenceGaps: [],
    },
    remediations: [],
  };
}

/** Writes `count` incidents to the store. */
export async function seedIncidents(store: Ports['store'], count: number, tenant: string): Promise<void> {
  const batchSize = 50;
  for (let from = 0; from < count; from += batchSize)
    await store.write(
      Array.from({ length: Math.min(batchSize, count - from) }, (_, index) => {
        const incident = buildIncident(from + index, tenant);
        return createItem(schemas.incident, keys.incident(tenant, incident.id), incident);
      }),
    );
}
