// Who chose the values of a runbook's plan. Activating a runbook approves its own text, but not what is filled in later.
import type { Json } from '../../../contracts/common/json.ts';
import type { ValueSource, ValueSources } from '../../../contracts/remediation/value-source.ts';
import type { RunbookDefinition, RunbookStep } from '../../../contracts/runbooks/definition.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { attempt, createResolver, renderObject, type Variables } from './template.ts';

/** The values that a runbook's expressions can read, and where each parameter comes from. */
export interface RunbookValues {
  parameters: RunbookDefinition['parameters'];
  variables: Variables;
  params: Readonly<Record<string, Json>>;
  sources: ValueSources;
  /** Who chose the variable `resource`. */
  resourceSource: ValueSource;
}

/** From the most reliable source to the least. */
const sourceOrder = ['runbook', 'alert', 'human', 'llm'] as const;
/** These parameters of actions select a part of the target, and are no new value. */
const selectors = ['container', 'pods'];

/** Whether the runbook itself lists all values of a parameter. */
const isListed = (name: string, { parameters }: RunbookValues): boolean =>
  parameters[name]?.enum !== undefined || parameters[name]?.type === 'boolean';

/** Returns who determines what the commands do. Any value of a model can reach any command, through a step's output. */
export const findCommandSource = (values: RunbookValues): ValueSource =>
  values.resourceSource === 'llm' ||
  Object.entries(values.sources).some(([name, source]) => source === 'llm' && !isListed(name, values))
    ? 'llm'
    : 'runbook';

/** Returns the least reliable source that the parameters of an action depend on. */
function findActionSource(template: Readonly<Record<string, Json>>, values: RunbookValues): ValueSource {
  const { variables, params, sources, resourceSource } = values;
  const written = Object.fromEntries(Object.entries(template).filter(([name]) => !selectors.includes(name)));
  const render = (known: readonly ValueSource[]) => {
    const available = Object.entries(params).filter(
      ([name]) => isListed(name, values) || known.includes(sources[name] ?? 'llm'),
    );
    const alert = known.includes('alert') ? variables.alert : {};
    const resource = known.includes(resourceSource) ? variables.resource : {};
    return attempt(() =>
      renderObject(written, createResolver({ ...variables, alert, resource, params: Object.fromEntries(available) })),
    );
  };
  const result = render(sourceOrder);
  return sourceOrder.find((_, index) => isJsonEqual(render(sourceOrder.slice(0, index + 1)), result)) ?? 'llm';
}

/** Returns the source of a step's action. A runbook's values are known to be safe only where its author aimed them. */
export function findStepSource({ with: params = {}, target }: RunbookStep, values: RunbookValues): ValueSource {
  const source = findActionSource(params, values);
  const targetSource = target
    ? findActionSource({ target: Object.values(target).map(String) }, values)
    : values.resourceSource;
  return source === 'runbook' && targetSource === 'llm' ? 'llm-target' : source;
}
