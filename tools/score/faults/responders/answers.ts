import type { Json } from '../../../../src/contracts/common/json.ts';
import type { PlanInput } from '../../../../src/contracts/remediation/plan.ts';
import { type Change, getOriginalValue } from '../change.ts';
import { getField, getId, isContainer, listChildren, listFields, type Manifest } from '../manifests.ts';

/** Whether the object is the faulty one, or refers to the faulty ConfigMap. */
function isAffected(manifest: Manifest, { object }: Change): boolean {
  const refersToIt = listFields(manifest).some(({ value }) => object === `ConfigMap/${value}`);
  return getId(manifest) === object || refersToIt;
}

/** Returns what `original` has in the place where `faulty` has `part`, if they differ nowhere else. */
function findCounterpart(original: string, faulty: string, part: string): string | undefined {
  const start = faulty.indexOf(part);
  const [prefix, suffix] = [faulty.slice(0, start), faulty.slice(start + part.length)];
  if (start < 0 || !original.startsWith(prefix) || !original.endsWith(suffix)) return undefined;
  return original.slice(start, original.length - suffix.length);
}

/** Without a `command`, the line starts with the image's entry point, which the manifests do not show. */
function formatCommandLine(container: Json | undefined): string | undefined {
  if (getField(container, ['command']) === undefined) return undefined;
  const words = ['command', 'args'].flatMap((field) => listChildren(getField(container, [field])));
  return words.map(([, word]) => `'${String(word).replaceAll("'", "'\\''")}'`).join(' ');
}

function findPortNumber(manifests: readonly Manifest[], service: Manifest, name: string): Json | undefined {
  return manifests
    .filter(({ metadata }) => metadata.name === service.metadata.name)
    .flatMap((manifest) => listFields(manifest))
    .find(({ path }) => path.join('.').endsWith(`ports.${name}.containerPort`))?.value;
}

/**
 * Answers as an engineer who knows the correct manifests, but has not found the fault. There is an answer only if the
 * question names the faulty field or quotes the faulty value.
 *
 * @param object - What the plan changes, as `Kind/name`.
 */
export function answerQuestion(
  manifests: readonly Manifest[],
  fault: Change,
  object: string,
  { name, description, type }: PlanInput,
): string | undefined {
  const manifest = manifests.find((item) => getId(item) === object);
  if (manifest === undefined || !isAffected(manifest, fault)) return undefined;
  const commandIndex = fault.path.findIndex((key) => key === 'command' || key === 'args');
  if (commandIndex >= 0 && description.includes('command line'))
    return formatCommandLine(getField(manifest, fault.path.slice(0, commandIndex)));

  const original = getOriginalValue(manifests, fault);
  if (original === undefined || isContainer(original)) return undefined;
  const quoted = /(?:instead of |It replaces "|It is ")(.+?)(?:"|" now)?$/.exec(description)?.[1];
  const counterpart = quoted && findCounterpart(String(original), String(fault.value), quoted);
  if (counterpart) return counterpart;

  const field = fault.path.findLast((key) => !/^(value|\d+)$/.test(key)) ?? '';
  if (!`${name} ${description}`.toLowerCase().includes(field.toLowerCase())) return undefined;
  const portNumber = type === 'integer' ? findPortNumber(manifests, manifest, String(original)) : undefined;
  return String(portNumber ?? original);
}
