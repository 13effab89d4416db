// Plays the monitoring system and an on-call engineer who approves the first plan, using only the public API.

import { setTimeout } from 'node:timers/promises';
import type { ApprovalRequestView, IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import { isSettled } from '../../../src/contracts/incidents/lifecycle.ts';
import type { Plan } from '../../../src/contracts/remediation/plan.ts';
import { pollUntil } from '../../k8s/poll.ts';
import type { Instance } from './instance.ts';
import { listRevisions } from './scenario.ts';
import type { MonitorAlert, Server } from './server.ts';

const pollIntervalMs = 2000;

/** What Mendgate did about an alert. */
export interface Handling {
  cause?: string | undefined;
  /** The plan that was approved. */
  plan?: Plan;
  /** Whether the approver had to enter a value. */
  hasInput: boolean;
  /** Mendgate's own outcome, which does not affect the score. */
  verdict: string;
  reason: string;
}

/** The alert names an object with the labels of kube-state-metrics, and says nothing about the cause. */
function buildAlert({ scenario, namespace }: Instance): MonitorAlert {
  const target = scenario.alert ?? `${listRevisions(scenario)[0]?.kind ?? 'Deployment'} api`;
  const [kind = '', name = ''] = target.replace('$ns', namespace).split(' ');
  const labels = {
    alertname: `Unhealthy-${namespace}`,
    severity: 'warning',
    ...(kind !== 'Node' && { namespace }),
    [kind === 'Job' ? 'job_name' : kind.toLowerCase()]: name,
  };
  return { labels, startsAt: new Date().toISOString() };
}

async function openIncident(server: Server, alert: MonitorAlert, timeoutMs: number): Promise<string> {
  await server.sendAlert(alert);
  await setTimeout(pollIntervalMs);
  const find = async () => {
    const incidents = await server.api.listAll('list-incidents');
    return incidents.find(({ title }) => title === alert.labels.alertname)?.id;
  };
  return pollUntil('an incident', find, { timeoutMs, intervalMs: pollIntervalMs });
}

/** Enters the value that a plan asks for, or approves it if it is complete. */
async function respond(
  server: Server,
  { scenario, namespace }: Instance,
  request: ApprovalRequestView,
  plan: Plan,
): Promise<Partial<Handling>> {
  const params = { approvalRequest: `${request.incident}.${request.id}` };
  const { planHash } = request;
  if (plan.inputs === undefined) {
    await server.api.call('submit-decision', {
      params,
      body: { verdict: 'approved', planHash, confirm: true },
    });
    return { plan, cause: plan.preconditions[0]?.cause };
  }
  const { answer } = scenario;
  if (answer === undefined) return { verdict: 'unanswered', reason: `${plan.title}: ${plan.inputs[0]?.description}` };
  const inputs = Object.fromEntries(plan.inputs.map(({ name }) => [name, answer.replace('$ns', namespace)]));
  await server.api.call('select-alternative', {
    params,
    body: { action: plan.action.id, inputs, planHash },
  });
  return { hasInput: true };
}

/** Returns Mendgate's verdict once the first plan has ended, or the incident has ended without one. */
function findVerdict(
  { incident, remediations, episodes }: IncidentDetails,
  approved: ApprovalRequestView | undefined,
): Partial<Handling> {
  const remediation = remediations.find(({ id }) => id === approved?.remediation);
  if (remediation?.status === 'ended') return { verdict: remediation.outcome, reason: remediation.reason };
  if (remediation && remediation.proposal !== approved?.proposal) {
    const failure = episodes?.find(({ id, outcome }) => id === approved?.proposal && outcome === 'failure');
    return {
      verdict: failure ? 'rolled_back' : 'replanned',
      reason: failure?.observation.message ?? remediation.reason,
    };
  }
  const hasEnded = isSettled(incident.status);
  return { ...(hasEnded && { verdict: incident.status }), reason: remediation?.reason ?? incident.reason };
}

/** Sends an alert, approves the first plan, resolves the alert if the namespace recovers, and waits for the verdict. */
export async function handleIncident(server: Server, instance: Instance, timeoutMs: number): Promise<Handling> {
  const alert = buildAlert(instance);
  const id = await openIncident(server, alert, timeoutMs);
  const handling: Handling = { hasInput: false, verdict: 'pending', reason: '' };
  let approved: ApprovalRequestView | undefined;
  for (const deadline = Date.now() + timeoutMs; handling.verdict === 'pending' && Date.now() < deadline;) {
    await setTimeout(pollIntervalMs);
    const details = await server.api.call('get-incident', { params: { incident: id } });
    handling.cause ??= details.incident.diagnosis?.findings[0]?.cause.id;
    Object.assign(handling, findVerdict(details, approved));
    // Remediations are listed in the order of their findings.
    const first = details.remediations.find(({ status }) => status !== 'ended');
    const request = details.approvalRequests.find(
      ({ status, remediation }) => status === 'pending' && remediation === first?.id,
    );
    const plan = details.proposals.find((proposal) => proposal.id === request?.proposal)?.plan;
    if (approved === undefined && request && plan) {
      Object.assign(handling, await respond(server, instance, request, plan));
      if (handling.plan) approved = request;
    }
    if (alert.endsAt === undefined && instance.checkHealth().problems.length === 0) {
      alert.endsAt = new Date().toISOString();
      await server.sendAlert(alert);
    }
  }
  return handling;
}
