import investigation from '../../../statemachines/investigation.asl.json' with { type: 'json' };
import remediation from '../../../statemachines/remediation.asl.json' with { type: 'json' };
import { loadMachine, type StateMachine } from '../../asl/index.ts';
import type { Json } from '../../contracts/common/json.ts';
import type { StepId } from '../../contracts/deployment/wiring.ts';
import type { Ports } from '../../core/platform/ports/ports.ts';
import { workflowSteps } from '../../core/steps/registry.ts';
import { TaskPayload } from '../../core/steps/step.ts';
import { logFailure } from '../telemetry/logger.ts';
import { observeStep, type Telemetry } from '../telemetry/telemetry.ts';

/** Converts a state name to its function placeholder: `Diagnose incident` becomes `DiagnoseIncident`. */
const toPlaceholderName = (stateName: string): string =>
  stateName
    .replaceAll('-', ' ')
    .split(' ')
    .map((word) => word.charAt(0).toUpperCase() + word.slice(1).toLowerCase())
    .join('');

const stepIds = Object.fromEntries(workflowSteps.map((step) => [`\${${toPlaceholderName(step.name)}}`, step.id]));

type StateMachines = Readonly<Record<'investigation' | 'remediation', StateMachine>>;
let machines: StateMachines | undefined;

/** Loads the same definitions that are deployed to AWS, once, replacing each placeholder with its step ID. */
export function loadStateMachines(): StateMachines {
  machines ??= { investigation: loadMachine(investigation, stepIds), remediation: loadMachine(remediation, stepIds) };
  return machines;
}

/** Creates the task handlers, keyed by function name. Each step receives only the ports it declares. */
export function createTaskHandlers(
  ports: Ports,
  telemetry?: Telemetry,
): Record<string, (payload: unknown) => Promise<Json>> {
  return Object.fromEntries(
    workflowSteps.map((step) => {
      const stepPorts = Object.fromEntries(step.uses.map((name) => [name, ports[name as keyof Ports]]));
      // The cast is safe because each step is type-checked against its declared ports.
      const invoke = step.invoke as (stepPorts: unknown, payload: unknown) => Promise<Json>;
      const task = (payload: unknown) => {
        const { step: _name, ...input } = TaskPayload.parse(payload);
        if (telemetry === undefined) return invoke(stepPorts, input);
        return observeStep(telemetry, step.id, input, () => invoke(stepPorts, input)).catch((error: unknown) => {
          logFailure(telemetry.log, 'warn', error, { source: 'step' });
          throw error;
        });
      };
      return [step.id satisfies StepId, task];
    }),
  );
}
