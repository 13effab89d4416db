import { type StepId, stepWiring } from '../../src/contracts/deployment/wiring.ts';
import investigation from '../../statemachines/investigation.asl.json' with { type: 'json' };
import remediation from '../../statemachines/remediation.asl.json' with { type: 'json' };

/** The state fields used during synthesis. */
export interface State {
  readonly Type: string;
  readonly TimeoutSeconds?: number;
  readonly TimeoutSecondsPath?: string;
}

/** The Amazon States Language definitions, by name. */
export const stateMachineDefinitions = { investigation, remediation } as const;
export type StateMachineName = keyof typeof stateMachineDefinitions;
export const stateMachineNames = Object.keys(stateMachineDefinitions) as StateMachineName[];

/**
 * Maps a state name to its step: "Roll back" has the ID `roll-back` and the placeholder `RollBack`.
 *
 * @throws Error if no such step exists.
 */
function resolveStep(state: string): { id: StepId; placeholder: string } {
  const id = state.toLowerCase().replaceAll(' ', '-');
  if (!Object.hasOwn(stepWiring, id))
    throw new Error(
      `State "${state}" has no matching step. Add ${id} to src/contracts/deployment/wiring.ts or correct the state name.`,
    );
  const placeholder = id.replace(/(?:^|-)(\w)/g, (_, letter: string) => letter.toUpperCase());
  return { id: id as StepId, placeholder };
}

/** Returns the Task states of a state machine, each with its step ID and placeholder. */
export const listTaskStates = (
  machine: StateMachineName,
): { name: string; state: State; id: StepId; placeholder: string }[] =>
  Object.entries(stateMachineDefinitions[machine].States as Readonly<Record<string, State>>)
    .filter(([, state]) => state.Type === 'Task')
    .map(([name, state]) => ({ name, state, ...resolveStep(name) }));
