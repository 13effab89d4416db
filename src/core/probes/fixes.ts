import type { Guardrails } from '../../contracts/config/settings.ts';
import type { Service } from '../../contracts/probes/manifest.ts';
import type { ContainerState } from '../../contracts/probes/observations.ts';
import type { ProbeStatus, ServiceFix } from '../../contracts/probes/report.ts';
import type { ProbeSettings } from '../../contracts/probes/settings.ts';
import type { Origin } from '../../contracts/remediation/plan.ts';
import { containerActions } from '../actions/containers.ts';
import type { ProbeCauseId } from '../diagnosis/causes/services/causes.ts';
import { isDependencySignal } from '../evidence/logs/resolved.ts';
import type { LogSignal } from '../evidence/logs/signal.ts';

/** The settings that limit and label fixes. */
export interface ServiceFixContext {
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
type ChosenAction = Pick<ServiceFix, 'action' | 'confidence' | 'reasoning'> & { origin?: Origin };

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
export function suggestFixes(symptoms: Symptoms, context: ServiceFixContext): ServiceFix[] {
  const runbook = suggest('runbook.run', 0.7, 'The manifest names this runbook for the service.');
  return [...suggestContainerFixes(symptoms), runbook]
    .flatMap((suggestion) => buildFix(suggestion, symptoms, context) ?? [])
    .sort((a, b) => b.confidence - a.confidence);
}

const suggest = (action: ServiceFix['action'], confidence: number, reasoning: string): ChosenAction => ({
  action,
  confidence,
  reasoning,
});

function suggestContainerFixes({ cause, signal, status }: Symptoms): ChosenAction[] {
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
  suggestion: ChosenAction,
  target: FixTarget,
  { settings, guardrails }: ServiceFixContext,
): ServiceFix | undefined {
  const { action, confidence, reasoning, origin = 'rules' } = suggestion;
  const call = describeCall(action, target, guardrails);
  if (call === undefined || guardrails.disabledActions?.includes(action)) return undefined;
  const confidenceLabel =
    (['high', 'medium'] as const).find((label) => confidence >= settings.confidence[label]) ?? 'low';
  return {
    service: target.service.name,
    action,
    ...call,
    origin,
    confidence,
    confidenceLabel,
    reasoning,
  };
}

/** Returns an action's call for the target's state, or undefined if it does not apply. */
function describeCall(
  action: ServiceFix['action'],
  { service: { runbook }, container }: FixTarget,
  guardrails: Guardrails,
): Pick<ServiceFix, 'title' | 'params' | 'risk'> | undefined {
  if (action !== 'runbook.run') {
    const { risk, build } = containerActions[action];
    const draft = container && build(container, guardrails);
    return draft && { title: draft.title, params: draft.params, risk };
  }
  if (runbook === undefined) return undefined;
  const { name, params = {} } = runbook;
  // A runbook's plan has its own risk, which is not known before it is compiled.
  return { title: `Run runbook ${name}`, params: { name, params }, risk: 'high' };
}
