import { type Document, isNode } from 'yaml';
import * as z from 'zod';
// A use of `z.core` would put all of zod's translations into the bundle.
import { toDotPath } from 'zod/v4/core';
import { MendgateError } from '../../contracts/common/errors.ts';
import { listDependencies, listProbes, ServiceManifest } from '../../contracts/probes/manifest.ts';
import { parseYamlDocument } from '../../shared/common/parse-yaml.ts';
import { normalizeLine } from '../../text/text.ts';

/** Values for the variables of a manifest or Compose file. */
export type Variables = Readonly<Record<string, string | undefined>>;

type Path = readonly PropertyKey[];
interface Problem {
  path: Path;
  message: string;
}

const maxDepth = 8;
const maxProblems = 10;
/** For the values of all uses of variables together. */
const maxExpandedCharacters = 1_000_000;
const variablePattern = /\$\$(?=\{)|\$\{(?!secret:\w+\})(?:(\w+)(?::-([^{}]*))?\})?/g;
const secretNamePattern = /(?:TOKEN|SECRET|PASSWORD|PASSWD|PASS|KEY|CREDENTIALS?)$/i;
const Envelope = z.looseObject(
  { variables: z.record(z.string(), z.union([z.string(), z.number()])).default({}) },
  'must be a mapping with a list of services',
);

/**
 * Parses a manifest in YAML or JSON and expands its variables. Credentials from `environment` are replaced with
 * references, so that the result can be stored.
 *
 * @throws MendgateError `InvalidInput`, with the line and column of each problem.
 */
export function parseManifest(source: string, file: string, environment: Variables): ServiceManifest {
  const { value, reject } = readYaml(source, file);
  const envelope = Envelope.safeParse(value);
  if (!envelope.success) throw reject(envelope.error.issues);
  const { variables: defaults, ...body } = envelope.data;
  const problems: Problem[] = [];
  const expanded = expandValue(body, [], { environment, defaults, problems, characters: 0 });
  if (problems.length > 0) throw reject(problems);
  const manifest = ServiceManifest.safeParse(expanded);
  if (!manifest.success) throw reject(manifest.error.issues.flatMap(toProblems));
  problems.push(...checkServices(manifest.data));
  if (problems.length > 0) throw reject(problems);
  return manifest.data;
}

/**
 * Parses bounded YAML. `reject` creates an error that gives the location of each problem.
 *
 * @throws MendgateError `InvalidInput` for a syntax error.
 */
export function readYaml(source: string, file: string): { value: unknown; reject(problems: Problem[]): MendgateError } {
  const invalid = (lines: string[]) => {
    const shown = lines.slice(0, maxProblems).map((line) => normalizeLine(line, 500));
    return new MendgateError('InvalidInput', shown.join('\n  '), 'Correct the listed fields of the manifest.');
  };
  const { document, lineCounter } = parseYamlDocument(source);
  const locate = (offset: number) => {
    const { line, col } = lineCounter.linePos(offset);
    return `${file}:${line}:${col}`;
  };
  const format = ({ path, message }: Problem) =>
    `${locate(findOffset(document, path))}: ${toDotPath(path) || 'the file'}: ${message}`;
  if (document.errors.length > 0)
    throw invalid(document.errors.map(({ pos, message }) => `${locate(pos[0])}: ${message}`));
  try {
    return { value: document.toJS(), reject: (problems) => invalid(problems.slice(0, maxProblems).map(format)) };
  } catch (error) {
    throw invalid([`${file}: ${(error as Error).message}`]);
  }
}

/** A missing field is reported at its nearest parent. */
function findOffset(document: Document, path: Path): number {
  if (path.length === 0) return 0;
  const node = document.getIn(path, true);
  return isNode(node) && node.range ? node.range[0] : findOffset(document, path.slice(0, -1));
}

const toProblems = (issue: z.core.$ZodIssue): Problem[] =>
  issue.code === 'unrecognized_keys'
    ? issue.keys.map((key) => ({ path: [...issue.path, key], message: 'unknown field' }))
    : [issue];

interface Expansion {
  environment: Variables;
  defaults: Record<string, string | number>;
  problems: Problem[];
  /** The length of all values that were inserted so far. */
  characters: number;
}

/** Expands parsed values instead of the source, so that a variable cannot change the structure. */
function expandValue(value: unknown, path: Path, expansion: Expansion): unknown {
  if (typeof value === 'string') return expandText(value, path, expansion);
  if (typeof value !== 'object' || value === null || expansion.problems.length >= maxProblems) return value;
  if (path.length > maxDepth) {
    expansion.problems.push({ path, message: 'is nested too deeply' });
    return null;
  }
  if (Array.isArray(value)) return value.map((item, index) => expandValue(item, [...path, index], expansion));
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, expandValue(item, [...path, key], expansion)]),
  );
}

function expandText(text: string, path: Path, expansion: Expansion): string {
  const { environment, defaults, problems } = expansion;
  const report = (message: string) => {
    problems.push({ path, message });
    return '';
  };
  const resolve = (match: string, name: string | undefined, fallback: string | undefined) => {
    if (match === '$$') return '$';
    if (name === undefined) return report(`a variable must be written \${NAME} or \${NAME:-default}`);
    const value = Object.hasOwn(environment, name) ? environment[name] : undefined;
    if (value) return isSecret(name, path) ? `\${secret:${name}}` : value;
    if (Object.hasOwn(defaults, name)) return String(defaults[name]);
    return fallback ?? report(`the variable ${name} is not set. Export it, or give it a default under "variables".`);
  };
  return text.replace(variablePattern, (match, name: string | undefined, fallback: string | undefined) => {
    if (expansion.characters > maxExpandedCharacters) return '';
    const value = resolve(match, name, fallback);
    expansion.characters += value.length;
    if (expansion.characters <= maxExpandedCharacters) return value;
    return report(`the variables expand to more than ${maxExpandedCharacters} characters`);
  });
}

function isSecret(name: string, path: Path): boolean {
  const field = String(path.at(-1));
  if (path.at(-2) === 'headers') return field.toLowerCase() !== 'host';
  return ['url', 'externalUrl', 'body', 'command'].includes(field) && secretNamePattern.test(name);
}

function* checkServices({ services }: ServiceManifest): Generator<Problem> {
  const byName = new Map(services.toReversed().map((service) => [service.name, service]));
  for (const [index, service] of services.entries()) {
    const { name, dependsOn = [] } = service;
    const path = ['services', index];
    if (byName.get(name) !== service) yield { path: [...path, 'name'], message: `${name} is defined twice` };
    if (listProbes(service).length === 0) yield { path, message: 'needs a url, a container or probes' };
    for (const dependency of dependsOn)
      if (!byName.has(dependency)) yield { path: [...path, 'dependsOn'], message: `there is no service ${dependency}` };
    if (listDependencies(byName, name).has(name))
      yield { path: [...path, 'dependsOn'], message: `${name} is part of a dependency cycle` };
  }
}
