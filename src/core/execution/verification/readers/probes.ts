// Measures with service probes.

import { PostponedError } from '../../../../contracts/common/errors.ts';
import type { Probe } from '../../../../contracts/probes/manifest.ts';
import type { ProbeResult } from '../../../../contracts/probes/report.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { getTargetName } from '../../../platform/common/service-names.ts';
import { listConfiguredProbes } from '../../../probes/own-requests/address.ts';
import { prepareProbes, runServiceProbes } from '../../../probes/run-probe.ts';
import { createProbeContext } from '../../../probes/run-probes.ts';
import type { CheckContext } from '../context.ts';
import { isKubeletPath } from './health-checks.ts';
import { coversProbe, probeLagSeconds } from './own-requests.ts';
import type { FixRound } from './round.ts';
import { recordState, type TargetReading, type TargetState } from './target-state.ts';

/** A check must end well within the timeout of its workflow task. */
const maxTimeoutSeconds = 30;

/** Runs the probes of a plan that has no other targets. */
export async function readPlanProbes(round: FixRound): Promise<TargetReading | undefined> {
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
    ...((await selectWorkProbes(verification.probes, round)).length > 0 && { isWork: true as const }),
  } as const;
  return { state, indicators: [recordState(round, definition, state)] };
}

/**
 * Runs the probes that the `probes.verify` setting lists for a plan's target, and those that the plan adds, unless
 * Mendgate's own requests cover them.
 */
export async function readConfiguredProbes(round: FixRound): Promise<Indicator[]> {
  // A probe shows only the present.
  if (round.isReplayed) return [];
  const { target: resource, verification } = round.proposal.plan;
  const configured = await listConfiguredProbes(round.ports.settings, round.proposal);
  const added = verification.type === 'probe' ? [] : (verification.probes ?? []);
  const probes = [...configured, ...added].filter((probe) => !coversProbe(round, probe));
  const work = await selectWorkProbes(probes, round);
  const groups = [
    { id: 'probes of work', name: 'the configured probes', isWork: true, probes: work },
    {
      id: 'health probes',
      name: 'the configured health probes',
      probes: probes.filter((item) => !work.includes(item)),
    },
  ] as const;
  const read = async ({ probes: members, ...group }: (typeof groups)[number]) =>
    recordState(
      round,
      { ...group, resource, kind: 'check', lagSeconds: probeLagSeconds },
      toProbeState(await runPlanProbes(members, round), true),
    );
  return Promise.all(groups.filter((group) => group.probes.length > 0).map(read));
}

/** Selects the probes that make a service work. A port, a name, a certificate or a container only shows that it could. */
async function selectWorkProbes(probes: readonly Probe[], round: FixRound): Promise<Probe[]> {
  const work: Probe[] = [];
  for (const probe of probes)
    if (probe.type === 'command' || ('url' in probe && !(await isKubeletPath(round, probe.url)))) work.push(probe);
  return work;
}

/**
 * Runs probes within the time limit of a check. A probe that was not sent is left out if another one has failed.
 *
 * @throws PostponedError if a probe did not get its turn, and the others show no failure.
 */
export async function runPlanProbes(
  probes: readonly Probe[],
  { ports, proposal }: CheckContext,
): Promise<ProbeResult[]> {
  const context = await createProbeContext(ports, proposal.tenant);
  await prepareProbes(context, probes);
  const limited = probes.map(({ timeoutSeconds = context.settings.timeoutSeconds, ...probe }) => ({
    ...probe,
    timeoutSeconds: Math.min(timeoutSeconds, maxTimeoutSeconds),
  }));
  const outcomes = await runServiceProbes(context, getTargetName(proposal.plan.target), limited);
  const results = outcomes.filter(({ isPostponed }) => !isPostponed).map(({ result }) => result);
  const postponed = outcomes.find(({ isPostponed }) => isPostponed)?.result;
  if (postponed && !results.some(isFailure)) throw new PostponedError(describe(postponed), postponed.hint ?? '');
  return results;
}

const isFailure = ({ cause }: ProbeResult): boolean => cause !== undefined && cause !== 'probe.certificate-expiring';

/** Summarizes the results of probes. `hasError` says whether a failure is more than a slow start. */
export function toProbeState(results: readonly ProbeResult[], hasError: boolean): TargetState {
  const unknown = results.find(({ status }) => status === 'unknown');
  if (unknown !== undefined) return { is: 'unknown', message: `${describe(unknown)} (${unknown.hint})` };
  const failing = results.filter(isFailure);
  if (failing[0] !== undefined)
    return { is: 'waiting', message: describe(failing[0]), hasError, unhealthyShare: failing.length / results.length };
  const containers = results.flatMap(({ container }) => container ?? []);
  return { is: 'passed', restarts: Object.fromEntries(containers.map(({ id, restarts }) => [id, restarts])) };
}

const describe = ({ type, target, message }: ProbeResult): string => `${type} probe of ${target}: ${message}`;
