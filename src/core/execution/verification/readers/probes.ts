// Measures with service probes.
import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Probe } from '../../../../contracts/probes/manifest.ts';
import type { ProbeResult } from '../../../../contracts/probes/report.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { prepareProbes, runProbe } from '../../../probes/run-probe.ts';
import { createProbeContext } from '../../../probes/run-probes.ts';
import type { CheckContext } from '../context.ts';
import type { Round } from './round.ts';
import { recordState, type TargetReading, type TargetState } from './target-state.ts';

/** A check must end well within the timeout of its workflow task. */
const maxTimeoutSeconds = 30;

/** A load balancer takes a moment to send requests to new pods. */
const lagSeconds = 30;

/** Runs the probes of a plan that has no other targets. */
export async function readPlanProbes(round: Round): Promise<TargetReading | undefined> {
  const { verification, steps, target } = round.proposal.plan;
  if (verification.type !== 'probe') return undefined;
  // The plan's precondition has just run these probes.
  let state: TargetState = { is: 'waiting', message: 'a probe failed' };
  if (!round.isBeforeFix) {
    const results = await runPlanProbes(verification.probes, round);
    const changed = steps.flatMap((step) => (step.type === 'docker.change' ? step.container : []));
    const exited = results.find(({ container }) => container?.status === 'exited' && changed.includes(container.id));
    // A rollback would stop a container that may only be slow to start, so a human decides.
    state = exited ? { is: 'failed', message: describe(exited) } : toProbeState(results, changed.length === 0);
  }
  const definition = {
    id: 'probes of the plan',
    name: `the probes of ${target.name}`,
    resource: target,
    kind: 'check',
  } as const;
  return { state, indicators: [recordState(round, definition, state)] };
}

/** Runs the probes that the `probes.verify` setting lists for a plan's target, and those that the plan adds. */
export async function readConfiguredProbes(round: Round): Promise<Indicator[]> {
  // A probe shows only the present.
  const probes = round.isReplayed ? [] : await listExtraProbes(round);
  if (probes.length === 0) return [];
  const { target: resource } = round.proposal.plan;
  const definition = {
    id: 'configured probes',
    name: 'the configured probes',
    resource,
    kind: 'check',
    isWork: true,
    lagSeconds,
  } as const;
  return [recordState(round, definition, toProbeState(await runPlanProbes(probes, round), true))];
}

async function listExtraProbes({ ports, proposal: { tenant, cluster, plan } }: CheckContext): Promise<Probe[]> {
  const { verify } = (await ports.settings.read(tenant, 'probes')).value;
  const configured = verify
    .filter((entry) => (entry.cluster ?? cluster) === cluster && matchesTarget(entry.target, plan.target))
    .flatMap((entry) => entry.probes);
  return plan.verification.type === 'probe' ? configured : [...configured, ...(plan.verification.probes ?? [])];
}

const matchesTarget = (pattern: Resource, target: Resource): boolean =>
  Object.entries(pattern).every(([field, value]) => target[field as keyof Resource] === value);

/** Runs probes within the time limit of a check. */
export async function runPlanProbes(
  probes: readonly Probe[],
  { ports, proposal }: CheckContext,
): Promise<ProbeResult[]> {
  const context = await createProbeContext(ports, proposal.tenant);
  await prepareProbes(context, probes);
  const run = async ({ timeoutSeconds = context.settings.timeoutSeconds, ...probe }: Probe) =>
    (await runProbe(context, { ...probe, timeoutSeconds: Math.min(timeoutSeconds, maxTimeoutSeconds) })).result;
  return Promise.all(probes.map(run));
}

/** Summarizes the results of probes. `hasError` says whether a failure is more than a slow start. */
export function toProbeState(results: readonly ProbeResult[], hasError: boolean): TargetState {
  const unknown = results.find(({ status }) => status === 'unknown');
  if (unknown !== undefined) return { is: 'unknown', message: `${describe(unknown)} (${unknown.hint})` };
  const failing = results.filter(({ cause }) => cause !== undefined && cause !== 'probe.certificate-expiring');
  if (failing[0] !== undefined)
    return { is: 'waiting', message: describe(failing[0]), hasError, unhealthyShare: failing.length / results.length };
  const containers = results.flatMap(({ container }) => container ?? []);
  return { is: 'passed', restarts: Object.fromEntries(containers.map(({ id, restarts }) => [id, restarts])) };
}

const describe = ({ type, target, message }: ProbeResult): string => `${type} probe of ${target}: ${message}`;
