import { readsTaskToken, validateContextPath } from './context-object.ts';
import { type DefinitionLocation, StateError, stateError } from './errors.ts';
import { type IntrinsicArgument, type IntrinsicCall, parseIntrinsicCall } from './intrinsic-parser.ts';
import { intrinsicFailure, intrinsics } from './intrinsics.ts';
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

/** A compiled reference path or intrinsic call. */
export interface Expression {
  /** Throws States.ParameterPathFailure if a path does not resolve, or States.IntrinsicFailure if a function fails. */
  evaluate(sources: TemplateSources): Json;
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
    return [name, compileExpression(value, location.child(key), hasTaskToken)];
  });
  return [
    (sources) => Object.fromEntries(fields.map(([key, [render]]) => [key, render(sources)])) as JsonObject,
    fields.some(([, [, token]]) => token),
  ];
}

function compileExpression(raw: Json, location: DefinitionLocation, hasTaskToken: boolean): TemplateNode {
  const expression = loadExpression(raw, location, hasTaskToken);
  return expression === undefined ? [() => null, false] : [expression.evaluate, expression.readsTaskToken];
}

/** Compiles the value of a field whose name ends in `.$`. Returns undefined if it cannot be parsed. */
export function loadExpression(raw: Json, location: DefinitionLocation, hasTaskToken: boolean): Expression | undefined {
  if (typeof raw !== 'string' || !/^(?:\$|States\.)/.test(raw)) {
    location.report("a field ending in .$ must contain a path ($.name) or an intrinsic (States.Format('…', $.name))");
    return undefined;
  }
  const parsed = raw.startsWith('$') ? parseReferencePath(raw) : parseIntrinsicCall(raw);
  if (typeof parsed === 'string' || parsed instanceof InvalidPath) {
    location.report(typeof parsed === 'string' ? parsed : parsed.message);
    return undefined;
  }
  const paths = 'steps' in parsed ? [parsed] : collectPaths(parsed);
  const problems = paths.flatMap((path) => validateContextPath(path, hasTaskToken) ?? []);
  for (const message of problems) location.report(message);
  return {
    evaluate: (sources) => ('steps' in parsed ? evaluatePath(parsed, sources) : evaluateCall(parsed, sources)),
    readsTaskToken: paths.some(readsTaskToken),
  };
}

function collectPaths(parsed: IntrinsicCall): ReferencePath[] {
  return parsed.arguments.flatMap((arg) =>
    arg.is === 'path' ? [arg.path] : arg.is === 'call' ? collectPaths(arg.call) : [],
  );
}

function evaluatePath(path: ReferencePath, sources: TemplateSources): Json {
  const found = readPath(path, path.context ? sources.context : sources.input);
  if (found === undefined) {
    throw stateError('States.ParameterPathFailure', `The path ${path.text} could not be found in the input`);
  }
  return found;
}

function evaluateCall(parsed: IntrinsicCall, sources: TemplateSources): Json {
  const values = parsed.arguments.map((arg, i) =>
    evaluateArgument(arg, sources, parsed.name === 'States.Format' && i === 0),
  );
  try {
    return (intrinsics[parsed.name] as (typeof intrinsics)[string]).run(...values);
  } catch (error) {
    // Include the function name, because a template can contain many calls.
    throw error instanceof StateError ? stateError(error.error, `${parsed.name}: ${error.message}`) : error;
  }
}

function evaluateArgument(parsed: IntrinsicArgument, sources: TemplateSources, isTemplate: boolean): Json {
  switch (parsed.is) {
    case 'value':
      return parsed.value;
    case 'text':
      return isTemplate ? splitFormatTemplate(parsed.raw) : parsed.value;
    case 'path':
    case 'call': {
      const value = parsed.is === 'path' ? evaluatePath(parsed.path, sources) : evaluateCall(parsed.call, sources);
      if (!isTemplate) return value;
      if (typeof value !== 'string') throw intrinsicFailure('States.Format: the template must be a string');
      return value.split('{}');
    }
  }
}

/** Splits a States.Format template at each `{}`. An escaped `\{\}` remains literal text. */
function splitFormatTemplate(raw: string): string[] {
  const parts = [''];
  for (const [token] of raw.matchAll(/\\.|\{\}|[^\\]/gs)) {
    if (token === '{}') parts.push('');
    else parts[parts.length - 1] += token.startsWith('\\') ? token.slice(1) : token;
  }
  return parts;
}
