import { readsTaskToken, validateContextPath } from './context-object.ts';
import { type DefinitionLocation, stateError } from './errors.ts';
import { isObject, type Json, type JsonObject } from './json.ts';
import { InvalidPath, parseReferencePath, type ReferencePath, readPath } from './reference-path.ts';

/** The values of `$` and `$$`. */
export interface TemplateSources {
  input: Json;
  context: Json;
}

/** A compiled payload template. */
export interface Template {
  render(sources: TemplateSources): Json;
  readonly readsTaskToken: boolean;
}

/** Compiles Parameters or ResultSelector. Reports problems to `location` instead of throwing. */
export function loadTemplate(raw: Json, location: DefinitionLocation, hasTaskToken: boolean): Template {
  const [render, token] = compileNode(raw, location, hasTaskToken);
  return { render, readsTaskToken: token };
}

type TemplateNode = [(sources: TemplateSources) => Json, boolean];

function compileNode(raw: Json, location: DefinitionLocation, hasTaskToken: boolean): TemplateNode {
  if (Array.isArray(raw)) {
    const items = raw.map((item, i) => compileNode(item, location.child(i), hasTaskToken));
    return [(sources) => items.map(([render]) => render(sources)), items.some(([, token]) => token)];
  }
  if (!isObject(raw)) return [() => raw, false];
  const fields: [string, TemplateNode][] = Object.entries(raw).map(([key, value]) => {
    if (!key.endsWith('.$')) return [key, compileNode(value, location.child(key), hasTaskToken)];
    const name = key.slice(0, -2);
    if (Object.hasOwn(raw, name)) location.child(key).report(`${name} and ${key} are mutually exclusive`);
    return [name, compilePath(value, location.child(key), hasTaskToken)];
  });
  return [
    (sources) => Object.fromEntries(fields.map(([key, [render]]) => [key, render(sources)])) as JsonObject,
    fields.some(([, [, token]]) => token),
  ];
}

/** Compiles the value of a field whose name ends in `.$`. */
function compilePath(raw: Json, location: DefinitionLocation, hasTaskToken: boolean): TemplateNode {
  const path =
    typeof raw === 'string' && raw.startsWith('$')
      ? parseReferencePath(raw)
      : new InvalidPath('a field ending in .$ must contain a path ($.name); intrinsic functions are not supported');
  if (path instanceof InvalidPath) {
    location.report(path.message);
    return [() => null, false];
  }
  const problem = validateContextPath(path, hasTaskToken);
  if (problem !== undefined) location.report(problem);
  return [(sources) => evaluatePath(path, sources), readsTaskToken(path)];
}

function evaluatePath(path: ReferencePath, sources: TemplateSources): Json {
  const found = readPath(path, path.context ? sources.context : sources.input);
  if (found === undefined) {
    throw stateError('States.ParameterPathFailure', `The path ${path.text} could not be found in the input`);
  }
  return found;
}
