// Active runbooks as actions. A human has reviewed their commands, so only their parameters need a source.
import pMap from 'p-map';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { normalizeLine } from '../../../contracts/common/text.ts';
import type { ActionCall } from '../../../contracts/remediation/plan.ts';
import type { RunbookDefinition, RunbookParameter } from '../../../contracts/runbooks/definition.ts';
import { getIncidentScope, isInScope } from '../../../contracts/tenancy/project.ts';
import type { ActionRefusal } from '../../actions/action.ts';
import { findAction } from '../../actions/registry.ts';
import { splitName, splitTokens } from '../../planning/llm/tokens.ts';
import { toRunbookActionId } from '../../planning/runbooks/compile.ts';
import { parseParameter } from '../../planning/runbooks/parameters.ts';
import { listRunbooks, requireRunbookVersion } from '../../planning/runbooks/store.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { explainExclusion } from './catalog.ts';
import { collectKnownValues } from './known-values.ts';
import { askHint, type TraceContext, type TracedValue } from './trace-values.ts';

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

/** A runbook must not be a way to call an action that is excluded. */
const isOffered = ({ risk, steps }: RunbookDefinition): boolean =>
  risk !== 'critical' &&
  steps.flatMap(({ uses = '' }) => findAction(uses) ?? []).every((action) => explainExclusion(action) === undefined);

/** Formats a runbook in one line, like an action. */
export function formatRunbookSignature({ name, title, description, parameters }: RunbookDefinition): string {
  const fields = Object.entries(parameters).map(
    ([key, { type, enum: values, default: fallback }]) =>
      `${key}${fallback === undefined ? '' : '?'}:${values?.join('|') ?? type}`,
  );
  const text = normalizeLine([title, description].filter(Boolean).join('. '), 200);
  return `${toRunbookActionId(name)} {${fields.join(',')}}: ${text}`;
}

/** Finds the source of each parameter. A value can reach a shell, so it must be known as a whole. */
export function traceRunbookParams(
  { name: runbook, parameters }: RunbookDefinition,
  params: ActionCall['params'],
  context: TraceContext,
): TracedValue[] | ActionRefusal {
  const values: TracedValue[] = [];
  for (const [name, given] of Object.entries(params)) {
    const parameter = Object.hasOwn(parameters, name) ? parameters[name] : undefined;
    if (parameter === undefined) return { refused: `runbook ${runbook} has no parameter ${name}` };
    let text: string;
    try {
      text = String(parseParameter(name, parameter, given));
    } catch (error) {
      return { refused: toMendgateError(error).message };
    }
    const origin = findOrigin(name, parameter, text, context);
    if (origin === undefined)
      return {
        refused: `the value of ${name} has no source: it must be one that the runbook lists or bounds, or a name or port of the target or a linked object. ${askHint}`,
      };
    values.push({ text, ...origin });
  }
  return values;
}

function findOrigin(
  name: string,
  parameter: RunbookParameter,
  text: string,
  { cluster, target }: TraceContext,
): Omit<TracedValue, 'text'> | undefined {
  if (parameter.type === 'boolean' || parameter.enum !== undefined || parameter.default?.toString() === text)
    return { source: 'runbook', origin: 'is listed in the runbook' };
  const isQuantity = splitTokens(text, name)[0]?.type === 'number' && !/\b(?:id|pid|uid)$/.test(splitName(name));
  if (isQuantity && parameter.type !== 'string' && parameter.maximum !== undefined)
    return { source: 'estimate', origin: "is the LLM's estimate, within the runbook's bounds" };
  if (/image|command|cmd|script|user|role|account|secret/i.test(name)) return undefined;
  if ([target.name, target.namespace, target.region].includes(text))
    return { source: 'state', origin: 'identifies the target' };
  const { linked, services } = collectKnownValues(cluster, target);
  if (services.some(({ metadata, spec }) => metadata.name === text && spec.type !== 'ExternalName'))
    return { source: 'linked', origin: 'is a linked Service' };
  const known = linked.find((item) => item.text === text && (item.type === 'port' || !item.field.startsWith('data.')));
  return known && { source: 'linked', origin: `is in ${known.from}` };
}
