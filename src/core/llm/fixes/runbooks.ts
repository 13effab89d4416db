// Active runbooks as actions. A human has reviewed their commands, so only their parameters are checked.

import pMap from 'p-map';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import type { ActionCall, Target } from '../../../contracts/remediation/plan.ts';
import type { RunbookDefinition, RunbookParameter } from '../../../contracts/runbooks/definition.ts';
import { getIncidentScope, isInScope } from '../../../contracts/tenancy/project.ts';
import { normalizeLine } from '../../../text/text.ts';
import type { ActionRefusal } from '../../actions/action.ts';
import { findAction } from '../../actions/registry.ts';
import { splitName } from '../../actions/safety/effects/assignments.ts';
import { toRunbookActionId } from '../../planning/runbooks/compile.ts';
import { parseParameter } from '../../planning/runbooks/parameters.ts';
import { listRunbooks, requireRunbookVersion } from '../../planning/runbooks/store.ts';
import type { Store } from '../../platform/ports/storage.ts';

/** Each one is described in every request. */
const maxOffered = 30;

/** Loads the active runbooks that a model may propose for an incident. If there are many, the latest ones. */
export async function loadOfferedRunbooks(
  store: Store,
  incident: Parameters<typeof getIncidentScope>[0],
): Promise<RunbookDefinition[]> {
  const runbooks = (await listRunbooks(store, incident.tenant))
    .filter(({ limitedTo }) => isInScope(getIncidentScope(incident), limitedTo))
    .flatMap(({ name, active }) => (active ? { name, ...active } : []))
    .sort((a, b) => Date.parse(b.at) - Date.parse(a.at))
    .slice(0, maxOffered);
  const load = ({ name, version }: (typeof runbooks)[number]) =>
    requireRunbookVersion(store, incident.tenant, name, version);
  return (await pMap(runbooks, load, { concurrency: 8 })).map(({ definition }) => definition).filter(isOffered);
}

/** A runbook must not be a way to call an action with critical risk. */
const isOffered = ({ risk, steps }: RunbookDefinition): boolean =>
  [risk, ...steps.map(({ uses = '' }) => findAction(uses)?.risk)].every((item) => item !== 'critical');

/** Formats a runbook in one line, like an action. */
export function formatRunbookSignature({ name, title, description, parameters }: RunbookDefinition): string {
  const fields = Object.entries(parameters).map(
    ([key, { type, enum: values, default: fallback }]) =>
      `${key}${fallback === undefined ? '' : '?'}:${values?.join('|') ?? type}`,
  );
  const text = normalizeLine([title, description].filter(Boolean).join('. '), 200);
  return `${toRunbookActionId(name)} {${fields.join(',')}}: ${text}`;
}

/**
 * Selects the parameters that a model may give to a runbook: a choice that it lists, a number that it bounds, or the
 * target's own name. Any other value can reach a shell as an address or a command, so it is left to the approver.
 */
export function selectRunbookParams(
  { name: runbook, parameters }: RunbookDefinition,
  given: ActionCall['params'],
  target: Target,
): { params: ActionCall['params'] } | ActionRefusal {
  const params: ActionCall['params'] = {};
  for (const [name, value] of Object.entries(given)) {
    const parameter = Object.hasOwn(parameters, name) ? parameters[name] : undefined;
    if (parameter === undefined) return { refused: `runbook ${runbook} has no parameter ${name}` };
    try {
      const text = String(parseParameter(name, parameter, value));
      if (!isModelChoice(name, parameter, text, target))
        return {
          refused: `an LLM cannot choose this value of ${name}: leave it out, and the approver enters it if it has no default`,
        };
    } catch (error) {
      return { refused: toMendgateError(error).message };
    }
    params[name] = value;
  }
  return { params };
}

function isModelChoice(name: string, parameter: RunbookParameter, text: string, target: Target): boolean {
  if (parameter.type === 'boolean' || parameter.enum !== undefined || parameter.default?.toString() === text)
    return true;
  if (parameter.type !== 'string')
    return parameter.maximum !== undefined && !/\b(?:id|pid|uid|port)$/.test(splitName(name));
  return (
    !/image|command|cmd|script|user|role|account|secret/i.test(name) &&
    [target.name, target.namespace, target.region].includes(text)
  );
}
