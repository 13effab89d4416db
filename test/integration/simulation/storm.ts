// An alert storm on the real steps and state machines, with a simulated clock, clusters, model and AWS quotas.

import { isDeepStrictEqual } from 'node:util';
import { onTestFinished } from 'vitest';
import { openDemoCluster, type Scenario, scenarios } from '../../../src/adapters/demo/index.ts';
import { createSqliteExecutionStore } from '../../../src/adapters/store/sqlite/executions.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import type { Execution } from '../../../src/asl/index.ts';
import { clusterIdentities } from '../../../src/contracts/deployment/clusters.ts';
import type { IncidentView } from '../../../src/contracts/incidents/incident.ts';
import { withRedactionKey } from '../../../src/core/platform/common/evidence-redactor.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { indexes } from '../../../src/core/platform/store/keys.ts';
import { iterateList } from '../../../src/core/platform/store/read.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { recordChanges } from '../../../src/core/steps/record-changes.ts';
import { recordStoredState } from '../../../src/runtime/telemetry/store.ts';
import { toIncidentView } from '../../../src/views/incidents/status-reason.ts';
import investigation from '../../../statemachines/investigation.asl.json' with { type: 'json' };
import remediation from '../../../statemachines/remediation.asl.json' with { type: 'json' };
import { buildAlertmanagerPayload } from '../../support/server/http.ts';
import { listPendingApprovals, type PendingRequest } from '../../support/server/pending-approvals.ts';
import { addDocument, startServerWithLlm } from '../../support/server/reasoning.ts';
import { type TestServer, tenant } from '../../support/server/test-server.ts';
import { busySeconds, createMeter, type Meter, meterPorts } from './quotas.ts';

export interface Storm {
  incidentsPerMinute: number;
  /** The alerts of an incident arrive in one request, and each incident has its own namespace. */
  alertsPerIncident: number;
  minutes: number;
  clusters: number;
  /** Every n-th plan is approved within a minute of its email, and the others keep waiting. */
  approveEvery: number;
  quotas?: Parameters<typeof createMeter>[0];
}

/** After the last alert, the simulation ends once all work is done, or after this time. */
const maxDelayMinutes = 15;

const taskStates = new Set(
  [investigation, remediation].flatMap(({ States }) =>
    Object.entries(States).flatMap(([name, { Type }]) => (Type === 'Task' ? name : [])),
  ),
);

/** Runs a storm. Returns the meter, and the totals that show whether anything was lost. */
export async function simulateStorm(storm: Storm) {
  const meter = createMeter(storm.quotas);
  const total = storm.incidentsPerMinute * storm.minutes;
  const { server, clusters } = await startServer(storm, meter);
  const runJobs = createJobRunner(server, meter);
  const store = createSqliteStore(server.database);
  const approved = new Set<string>();
  const findEmailed = () =>
    new Set(server.published.filter(({ event }) => event === 'approvers_notified').map(({ incident }) => incident));
  const countTotals = async () => {
    const incidents = await listIncidents(store);
    return {
      incidents: incidents.length,
      alerts: incidents.reduce((sum, { alerts }) => sum + alerts, 0),
      emailed: findEmailed().size,
      waiting: (await listPendingApprovals(store, tenant)).length,
      approved: approved.size,
      applied: [...clusters.values()].flatMap((demo) => demo.calls()).filter(({ outcome }) => outcome === 'applied')
        .length,
      escalations: incidents.filter(({ status }) => status === 'escalated').map(({ reason }) => reason),
    };
  };
  const unsent: unknown[] = [];
  let sent = 0;
  let undecided: PendingRequest[] = [];
  for (let second = 0; second < 60 * (storm.minutes + maxDelayMinutes); second++) {
    meter.state.seconds = second;
    for (; sent < Math.min(total, ((second + 1) * storm.incidentsPerMinute) / 60); sent++) {
      const labels = { cluster: `cluster-${sent % storm.clusters}`, namespace: `team-${sent}`, deployment: 'cart' };
      clusters.get(labels.cluster)?.seed(buildOutage(labels.namespace));
      const pods = Array.from({ length: storm.alertsPerIncident }, (_, index) => ({ ...labels, pod: `cart-${index}` }));
      meter.take('API Gateway: requests (`requestsPerSecond`)');
      meter.take('Lambda: concurrent executions', busySeconds.invocation);
      unsent.push(buildAlertmanagerPayload(...pods));
    }
    // Like Alertmanager, the sender repeats a delivery that was refused.
    while (unsent.length > 0 && (await server.deliver(unsent[0])).status === 202) unsent.shift();
    await runJobs();
    if (second % 60 === 30) {
      await runSchedules(server.ports, [...clusters.keys()], meter);
      const emailed = findEmailed();
      const isChosen = ({ id, namespace = '' }: IncidentView) =>
        emailed.has(id) && Number(namespace.replace('team-', '')) % storm.approveEvery === 0;
      const chosen = new Set((await listIncidents(store)).filter(isChosen).map(({ id }) => id));
      undecided = (await listPendingApprovals(store, tenant)).filter(({ incident }) => chosen.has(incident));
    }
    // A user decides one request at a time.
    const request = undecided.shift();
    if (request !== undefined) {
      const body = { verdict: 'approved', planHash: request.planHash };
      meter.take('API Gateway: requests (`requestsPerSecond`)');
      meter.take('Lambda: concurrent executions', busySeconds.invocation);
      if ((await server.decide(request, { as: 'ada', body })).status < 300) approved.add(request.incident);
    }
    if (second % 60 === 59 && isDeepStrictEqual(await countTotals(), getExpectedTotals(storm))) break;
    server.advance(1);
  }
  return { meter, totals: await countTotals(), errors: server.errors };
}

/** Returns the totals of a storm in which nothing was lost. */
export function getExpectedTotals({ incidentsPerMinute, minutes, alertsPerIncident, approveEvery }: Storm) {
  const incidents = incidentsPerMinute * minutes;
  const approved = Math.ceil(incidents / approveEvery);
  const [alerts, waiting] = [incidents * alertsPerIncident, incidents - approved];
  return { incidents, alerts, emailed: incidents, waiting, approved, applied: approved, escalations: [] };
}

export async function listIncidents(store: Ports['store']): Promise<IncidentView[]> {
  const incidents: IncidentView[] = [];
  for await (const { value } of iterateList(store, schemas.incident, { list: indexes.incidents(tenant) }))
    incidents.push(toIncidentView(value));
  return incidents;
}

function buildOutage(namespace: string): Scenario {
  const { workloads } = scenarios['demo-memory'];
  return { namespace, workloads: workloads.filter(({ name }) => name === 'cart') };
}

async function startServer(storm: Storm, meter: Meter) {
  const clusters = new Map<string, ReturnType<typeof openDemoCluster>>();
  const wrapPorts = (ports: Ports): Ports => {
    for (let index = 0; index < storm.clusters; index++) {
      const demo = openDemoCluster({ path: ':memory:', clock: ports.clock, scenarios: [] });
      onTestFinished(demo.close);
      clusters.set(`cluster-${index}`, demo);
    }
    const open: Ports['clusters']['open'] = async (id, identity) =>
      clusters.get(id)?.cluster(identity) ?? ports.clusters.open(id, identity);
    const connected = [...clusters.keys()].map((id) => ({ id, identities: [...clusterIdentities] }));
    const inventory = { ...ports.inventory, clusters: connected };
    const metered = meterPorts({ ...ports, inventory, clusters: { open } }, meter);
    return { ...metered, clusters: withRedactionKey(metered.clusters, metered.secrets) };
  };
  const { server } = await startServerWithLlm({}, { wrapPorts, usersWithEmail: ['ada', 'bob'] });
  await addDocument(server);
  return { server, clusters };
}

/** Returns a function that counts the state transition and the function invocation of a job. */
export function createJobCounter(database: TestServer['database'], meter: Meter) {
  const executions = createSqliteExecutionStore<Execution>(database);
  const attempts = new Map<string, string>();
  return (job: string) => {
    const execution = executions.get(job.replace('execution ', ''));
    if (execution !== undefined) {
      // A retry is a transition too, but the end of a wait is not.
      const attempt = JSON.stringify([execution.state, execution.enteredAt, execution.retries]);
      if (attempts.get(job) === attempt) return;
      attempts.set(job, attempt);
      meter.take('Step Functions: state transitions');
      if (!taskStates.has(execution.state)) return;
    }
    meter.take('Lambda: concurrent executions', busySeconds.invocation);
  };
}

/** Returns a function that runs and counts the due jobs. */
function createJobRunner({ worker, database }: TestServer, meter: Meter) {
  const count = createJobCounter(database, meter);
  return async () => {
    for (let jobs = worker.due(); jobs.length > 0; jobs = worker.due())
      for (const job of jobs) {
        count(job.name);
        // The local queue gives up on an alert after seconds, whereas the one on AWS retries for 20 minutes.
        meter.state.isLenient = job.name === 'alert';
        await job.run();
        meter.state.isLenient = false;
      }
  };
}

/** Runs what only the schedules on AWS do: the gauges of the sweeper, and one recorder for each cluster. */
async function runSchedules(ports: Ports, clusters: readonly string[], meter: Meter): Promise<void> {
  const telemetry = { record: () => {}, log: () => {} };
  // A throttled run is not retried, because the next one continues.
  await recordStoredState(telemetry, ports.store, tenant, ports.clock.now()).catch(() => undefined);
  for (const only of clusters) {
    meter.take('Lambda: concurrent executions', busySeconds.invocation);
    await recordChanges.invoke(ports, { tenant, only }).catch(() => undefined);
  }
}
