import type { Resource } from '../../../contracts/common/resource.ts';
import type { Probe } from '../../../contracts/probes/manifest.ts';
import type { ProbeResult } from '../../../contracts/probes/report.ts';
import type { ProbeVerification, VerificationSpec } from '../../../contracts/remediation/plan.ts';
import { probeAnalyzerId } from '../../probes/plan.ts';
import { prepareProbes, runProbe } from '../../probes/run-probe.ts';
import { createProbeContext } from '../../probes/run-probes.ts';
import type { CheckContext, PreconditionChecker, RecoveryCheck, Verifier } from './verifier.ts';

/** A check must end well within the timeout of its workflow task. */
const maxTimeoutSeconds = 30;

/** Verifies recovery with service probes. */
export const probeVerifier: Verifier<ProbeVerification> = {
  async check({ probes }, context) {
    const results = await runAll(probes, context);
    const { steps } = context.proposal.plan;
    const changed = steps.flatMap((step) => (step.type === 'docker.change' ? step.container : []));
    const exited = results.find(({ container }) => container?.status === 'exited' && changed.includes(container.id));
    if (exited !== undefined) return { is: 'failed', message: describe(exited) };
    // A rollback would stop a container that may only be slow to start, so a human decides.
    return toRecoveryCheck(results, changed.length === 0);
  },
};

/** A plan from probes is needed while one of the probes that will verify it fails. */
export const probeChecker: PreconditionChecker = {
  handles: ({ analyzer }) => analyzer === probeAnalyzerId,
  async check(_precondition, context) {
    const { verification } = context.proposal.plan;
    if (verification.probes === undefined) return { is: 'unknown', message: 'the plan has no probes' };
    const check = toRecoveryCheck(await runAll(verification.probes, context), false);
    if (check.is === 'passed') return { is: 'gone', state: 'healthy', message: 'all probes pass' };
    return check.is === 'unknown' ? check : { is: 'valid' };
  },
};

/** Extends a verifier with the plan's probes and those that the `probes.verify` setting lists for its target. */
export const withConfiguredProbes = (verifier: Verifier<VerificationSpec>): Verifier<VerificationSpec> => ({
  ...verifier,
  async check(spec, context) {
    const own = await verifier.check(spec, context);
    if (own.is !== 'passed') return own;
    const probes = await listExtraProbes(context);
    if (probes.length === 0) return own;
    const check = toRecoveryCheck(await runAll(probes, context), true);
    return check.is === 'passed' ? own : check;
  },
});

/** Lists the probes that must pass besides the checks of a plan's verifier. */
export async function listExtraProbes({ ports, proposal: { tenant, cluster, plan } }: CheckContext): Promise<Probe[]> {
  const { verify } = (await ports.settings.read(tenant, 'probes')).value;
  const configured = verify
    .filter((entry) => (entry.cluster ?? cluster) === cluster && matchesTarget(entry.target, plan.target))
    .flatMap((entry) => entry.probes);
  return plan.verification.type === 'probe' ? configured : [...configured, ...(plan.verification.probes ?? [])];
}

const matchesTarget = (pattern: Resource, target: Resource): boolean =>
  Object.entries(pattern).every(([field, value]) => target[field as keyof Resource] === value);

async function runAll(probes: readonly Probe[], { ports, proposal }: CheckContext): Promise<ProbeResult[]> {
  const context = await createProbeContext(ports, proposal.tenant);
  await prepareProbes(context, probes);
  const run = async ({ timeoutSeconds = context.settings.timeoutSeconds, ...probe }: Probe) =>
    (await runProbe(context, { ...probe, timeoutSeconds: Math.min(timeoutSeconds, maxTimeoutSeconds) })).result;
  return Promise.all(probes.map(run));
}

function toRecoveryCheck(results: readonly ProbeResult[], failsAtDeadline: boolean): RecoveryCheck {
  const unknown = results.find(({ status }) => status === 'unknown');
  if (unknown !== undefined) return { is: 'unknown', message: `${describe(unknown)} (${unknown.hint})` };
  const failing = results.find(({ cause }) => cause !== undefined && cause !== 'probe.certificate-expiring');
  if (failing !== undefined) return { is: 'waiting', message: describe(failing), failsAtDeadline };
  const containers = results.flatMap(({ container }) => container ?? []);
  return { is: 'passed', restarts: Object.fromEntries(containers.map(({ id, restarts }) => [id, restarts])) };
}

const describe = ({ type, target, message }: ProbeResult): string => `${type} probe of ${target}: ${message}`;
