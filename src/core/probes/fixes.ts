import type { Guardrails } from '../../contracts/config/settings.ts';
import { parseQuantity, quantityToNumber } from '../../contracts/kubernetes/quantity.ts';
import type { Service } from '../../contracts/probes/manifest.ts';
import { type ContainerState, isStopped } from '../../contracts/probes/observations.ts';
import { type Fix, formatMebibytes, type ProbeStatus } from '../../contracts/probes/report.ts';
import type { ProbeSettings } from '../../contracts/probes/settings.ts';
import type { Origin, Risk } from '../../contracts/remediation/plan.ts';
import type { ProbeCauseId } from '../causes/services/causes.ts';
import { isDependencySignal } from '../model/logs/resolved.ts';
import type { LogSignal } from '../model/logs/signal.ts';

/** The settings that limit and label fixes. */
export interface FixContext {
  settings: ProbeSettings;
  guardrails: Guardrails;
}

interface FixTarget {
  service: Service;
  container: ContainerState | undefined;
}
interface Symptoms extends FixTarget {
  status: ProbeStatus;
  cause: ProbeCauseId;
  signal: LogSignal | undefined;
}
type Suggestion = Pick<Fix, 'action' | 'confidence' | 'reasoning'> & { origin?: Origin };

/** The risk of each action. A runbook's plan has its own risk, which is not known before it is compiled. */
export const fixRisks: Record<Fix['action'], Risk> = {
  'container.start': 'low',
  'container.restart': 'medium',
  'container.set-memory': 'medium',
  'runbook.run': 'high',
};

const restartableCauses: readonly ProbeCauseId[] = [
  'container.unhealthy',
  'probe.timeout',
  'probe.connection-refused',
  'probe.connection-failed',
  'probe.server-error',
];
const leakSignals: readonly LogSignal['kind'][] = [
  'out-of-memory',
  'too-many-files',
  'too-many-connections',
  'connection-lost',
];

/** Returns the fixes that the evidence supports, best first. */
export function suggestFixes(symptoms: Symptoms, context: FixContext): Fix[] {
  const runbook = suggest('runbook.run', 0.7, 'The manifest names this runbook for the service.');
  return [...suggestContainerFixes(symptoms), runbook]
    .flatMap((suggestion) => buildFix(suggestion, symptoms, context) ?? [])
    .sort((a, b) => b.confidence - a.confidence);
}

const suggest = (action: Fix['action'], confidence: number, reasoning: string): Suggestion => ({
  action,
  confidence,
  reasoning,
});

function suggestContainerFixes({ cause, signal, status }: Symptoms): Suggestion[] {
  if (cause === 'container.oom-killed')
    return [
      suggest('container.set-memory', 0.85, 'The kernel killed the process for using too much memory.'),
      suggest('container.start', 0.4, 'This helps only if the memory peak does not recur.'),
    ];
  if (cause === 'container.stopped') return [suggest('container.start', 0.9, 'It was stopped and did not crash.')];
  if (cause === 'container.crashed' && signal !== undefined && isDependencySignal(signal.kind))
    return [suggest('container.start', 0.6, 'It exited because of a dependency, which may have recovered since.')];
  if (cause === 'container.crashed' || cause === 'container.start-failed')
    return [
      suggest('container.start', 0.3, 'It will fail again unless the error was temporary or has been corrected.'),
    ];
  if (status !== 'failed' || !restartableCauses.includes(cause)) return [];
  // A restart does not correct a wrong password or a full disk.
  if (signal !== undefined && !leakSignals.includes(signal.kind)) return [];
  return [
    suggest(
      'container.restart',
      0.6,
      'It runs but does not work. A restart clears a hung process or leaked resources.',
    ),
  ];
}

/** Completes a suggestion with observed values. Returns undefined if the action is disabled or does not apply. */
export function buildFix(
  suggestion: Suggestion,
  target: FixTarget,
  { settings, guardrails }: FixContext,
): Fix | undefined {
  const { action, confidence, reasoning, origin = 'rules' } = suggestion;
  const call = describeCall(action, target, guardrails);
  if (call === undefined || guardrails.disabledActions?.includes(action)) return undefined;
  const confidenceLabel =
    (['high', 'medium'] as const).find((label) => confidence >= settings.confidence[label]) ?? 'low';
  return {
    service: target.service.name,
    action,
    ...call,
    risk: fixRisks[action],
    origin,
    confidence,
    confidenceLabel,
    reasoning,
  };
}

/** Returns the title and parameters of an action for the target's state, or undefined if it does not apply. */
export function describeCall(
  action: Fix['action'],
  { service: { runbook }, container }: FixTarget,
  guardrails: Guardrails,
): Pick<Fix, 'title' | 'params'> | undefined {
  if (action === 'runbook.run')
    return (
      runbook && { title: `Run runbook ${runbook.name}`, params: { name: runbook.name, params: runbook.params ?? {} } }
    );
  if (container === undefined) return undefined;
  const { id, name, status, memoryLimitBytes: before } = container;
  const params = { container: name, id };
  if (action === 'container.start')
    return isStopped(container) ? { title: `Start container ${name}`, params } : undefined;
  if (action === 'container.restart')
    return status === 'running' ? { title: `Restart container ${name}`, params } : undefined;
  const after = getRaisedLimit(before, guardrails);
  if (after <= before) return undefined;
  const change = `from ${formatMebibytes(before)} to ${formatMebibytes(after)}`;
  return {
    title: `Raise the memory limit of ${name} ${change}${isStopped(container) ? ' and start it' : ''}`,
    params: { ...params, memoryLimitBytes: after },
  };
}

/** A container without a limit ran out of the host's memory, so 0 stays 0. */
function getRaisedLimit(bytes: number, { memoryFactor, maxMemoryLimit }: Guardrails): number {
  return Math.floor(Math.min(bytes * memoryFactor, quantityToNumber(parseQuantity(maxMemoryLimit) ?? 0n)));
}
