import { createLocation, type DefinitionLocation, type DefinitionProblem, InvalidDefinitionError } from './errors.ts';
import { checkFields, readString } from './fields.ts';
import { isObject, type Json, type JsonObject } from './json.ts';
import { normalizeDefinition } from './normalize-definition.ts';
import type { State, StateLoader } from './state.ts';
import { loadChoice } from './states/choice.ts';
import { loadPass } from './states/pass.ts';
import { loadTask } from './states/task.ts';
import { loadFail, loadSucceed } from './states/terminal.ts';
import { loadWait } from './states/wait.ts';

/** Loaders of the supported state types. */
const stateLoaders: Record<string, StateLoader> = {
  Choice: loadChoice,
  Fail: loadFail,
  Pass: loadPass,
  Succeed: loadSucceed,
  Task: loadTask,
  Wait: loadWait,
};

/** A validated state machine. */
export interface StateMachine {
  readonly startAt: string;
  readonly states: ReadonlyMap<string, State>;
}

const maxNameLength = 80;

/**
 * Validates and compiles a States Language definition.
 *
 * @param definition - Parsed JSON.
 * @param substitutions - Values for `${Name}` placeholders. Each one must be used.
 * @throws InvalidDefinitionError listing everything that is invalid on AWS or unsupported by this interpreter.
 */
export function loadMachine(definition: unknown, substitutions: Record<string, string>): StateMachine {
  const problems: DefinitionProblem[] = [];
  const raw = normalizeDefinition(definition, substitutions, problems);
  const machine = raw === undefined ? undefined : parseMachine(raw, createLocation(problems));
  if (machine === undefined || problems.length > 0) throw new InvalidDefinitionError(problems);
  return machine;
}

function parseMachine(raw: Json, location: DefinitionLocation): StateMachine | undefined {
  if (!isObject(raw)) {
    location.report('a definition must be a parsed JSON object with StartAt and States');
    return undefined;
  }
  checkFields(raw, ['Comment', 'StartAt', 'States', 'Version', 'QueryLanguage'], location);
  if (raw.Version !== undefined && raw.Version !== '1.0')
    location.child('Version').report('only version "1.0" is supported');
  const language = raw.QueryLanguage;
  if (language !== undefined && language !== 'JSONPath')
    location.child('QueryLanguage').report('only JSONPath is supported');
  const childLocation = location.child('States');
  if (!isObject(raw.States) || Object.keys(raw.States).length === 0) {
    childLocation.report('at least one state is required');
    return undefined;
  }
  const states = loadStates(raw.States, childLocation);
  const startAt = readString(raw, 'StartAt', location);
  if (raw.StartAt === undefined) location.child('StartAt').report('StartAt is missing: specify the first state');
  else if (startAt !== undefined && !Object.hasOwn(raw.States, startAt))
    location.child('StartAt').report(describeUnknownState(startAt));
  checkTargets(states, startAt, new Set(Object.keys(raw.States)), childLocation);
  return { startAt: startAt ?? '', states };
}

function loadStates(raw: JsonObject, location: DefinitionLocation): Map<string, State> {
  const states = new Map<string, State>();
  for (const [name, state] of Object.entries(raw)) {
    const childLocation = location.child(name);
    const length = [...name].length;
    if (length > maxNameLength)
      childLocation.report(`a state name is limited to ${maxNameLength} characters, found ${length}`);
    if (name === '') childLocation.report('a state name must not be empty');
    if (!isObject(state)) {
      childLocation.report('a state must be an object with Type');
      continue;
    }
    const type = state.Type;
    const loadState = typeof type === 'string' && Object.hasOwn(stateLoaders, type) ? stateLoaders[type] : undefined;
    if (loadState === undefined)
      childLocation
        .child('Type')
        .report(`Type must be one of ${Object.keys(stateLoaders).join(', ')}; ${describeInvalidType(type)}`);
    else states.set(name, loadState(state, childLocation));
  }
  return states;
}

function describeInvalidType(type: Json | undefined): string {
  if (type === undefined) return 'it is missing';
  return type === 'Map' || type === 'Parallel'
    ? `${type} is not supported yet: do the work in a single task`
    : `found ${JSON.stringify(type)}`;
}

function checkTargets(
  states: Map<string, State>,
  startAt: string | undefined,
  names: ReadonlySet<string>,
  location: DefinitionLocation,
): void {
  for (const state of states.values()) {
    for (const target of state.targets) {
      // A missing Next was already reported.
      if (target.state !== '' && !names.has(target.state)) target.location.report(describeUnknownState(target.state));
    }
  }
  // Reachability cannot be checked if a state failed to load, because its transitions are unknown.
  if (startAt === undefined || !names.has(startAt) || states.size < names.size) return;
  const reached = new Set<string>();
  const pending = [startAt];
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    if (reached.has(name)) continue;
    reached.add(name);
    pending.push(...(states.get(name)?.targets.map((target) => target.state) ?? []));
  }
  for (const name of states.keys()) {
    if (!reached.has(name))
      location.child(name).report('unreachable from StartAt: add a transition to this state or remove it');
  }
  if (![...reached].some((name) => states.get(name)?.isTerminal)) {
    location.report('no reachable state ends the execution: add "End": true, a Succeed or a Fail');
  }
}

const describeUnknownState = (name: string): string => `unknown state ${JSON.stringify(name)}`;
