// The diff of a plan. It is rendered from what the steps send, so it cannot show anything else.

import { FILE_HEADERS_ONLY, formatPatch, type StructuredPatch, structuredPatch } from 'diff';
import { stringify } from 'yaml';
import { listChangedValues } from '../../contracts/aws/changes.ts';
import { isRecord, mapChildren } from '../../contracts/common/json.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { DiffPart, Plan } from '../../contracts/remediation/plan.ts';
import type { AwsStep, DeleteStep, DockerStep, PatchStep, PlanStep } from '../../contracts/remediation/step.ts';
import { formatCount } from '../../text/text.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { formatFieldPath } from '../../views/changes/change.ts';
import { formatMebibytes } from '../../views/probes/report.ts';
import { isTest, isTested, readExcerpt } from '../actions/patch-excerpt.ts';
import { escapeHiddenInLines } from '../actions/safety/effects/quoting.ts';
import { formatObjectRef } from '../evidence/finding.ts';
import { createPseudonymizer } from '../platform/common/evidence-redactor.ts';
import { formatPointer, getValueAt, parsePointer } from '../platform/common/json.ts';
import { createMasker, redactPlan } from '../platform/common/masking.ts';
import { isPlaceholder, isVariable } from '../platform/common/redaction.ts';

/**
 * Returns a plan as users see it: redacted, and with the diff of its steps instead of the stored one. Only a fix that a
 * user has reported keeps its diff, which Mendgate has observed.
 */
export function presentPlan(plan: Plan): Plan {
  const isReported = plan.steps.every((step) => step.type === 'command' && step.command === undefined);
  return redactPlan(isReported ? { ...plan, diffParts: undefined } : addDiff(plan));
}

/** Gives a plan the diff of its steps, as text and as parts. */
export function addDiff(plan: Plan): Plan {
  const changes = listChanges(plan.steps);
  return { ...plan, diff: formatChanges(changes), diffParts: changes.map(toPart) };
}

/** The comparison of an object, or the text of a diff that has another source. */
type Comparison = StructuredPatch | string;
type Change = { step: number; comparison: Comparison };

function listChanges(steps: readonly PlanStep[]): Change[] {
  const files = steps.map((item, step) => ({ step, comparison: (item.type === 'git.change' && item.fileDiff) || '' }));
  const objects = steps.map((item, step) => ({ step, comparison: compareStep(item) }));
  return [...files, ...objects].filter(({ comparison }) => comparison !== '');
}

const formatChanges = (changes: readonly Change[]): string =>
  escapeHiddenInLines(
    changes
      .map(({ comparison }) =>
        typeof comparison === 'string' ? comparison : formatPatch(comparison, FILE_HEADERS_ONLY),
      )
      .join(''),
  );

function toPart({ step, comparison }: Change): DiffPart {
  if (typeof comparison === 'string') return { step, lines: escapeHiddenInLines(comparison).trimEnd().split('\n') };
  const lines = comparison.hunks.flatMap((hunk, index) => (index === 0 ? hunk.lines : ['@@', ...hunk.lines]));
  return { step, object: escapeHiddenInLines(comparison.oldFileName ?? ''), lines: lines.map(escapeHiddenInLines) };
}

/**
 * Renders the unified diff of some steps, beginning with the files that they edit in Git. Secret values are hidden, but
 * the diff shows whether they change. A command has no diff, because it is shown itself.
 */
export const renderDiff = (steps: readonly PlanStep[]): string => formatChanges(listChanges(steps));

function compareStep(step: PlanStep): Comparison {
  switch (step.type) {
    case 'kubernetes.patch':
      return comparePatch(step);
    case 'kubernetes.create':
      return compareFields(step.ref, undefined, createMask()(step.manifest));
    case 'kubernetes.delete':
      return compareFields(step.ref, createMask()(describeDeleted(step)), undefined);
    case 'kubernetes.evict':
      return compareFields(
        step.ref,
        createMask()(step.pods.map((pod) => formatRef({ kind: 'Pod', ...pod }))),
        undefined,
      );
    case 'git.change':
      return step.changes.length > 0 ? compareStep(step.equivalent) : '';
    case 'aws.change':
      return compareAwsChange(step);
    case 'docker.change':
      return renderDockerChange(step);
    case 'git.keep':
    case 'runbook.step':
    case 'command':
      return '';
  }
}

/** Equal secrets get equal pseudonyms from one mask. */
function createMask(): (value: unknown) => unknown {
  const masker = createMasker(createPseudonymizer());
  return (value) => masker.json(value, '');
}

const formatRef = ({ kind, ...metadata }: Resource): string => formatObjectRef({ kind, metadata });

function describeDeleted({ ref, manifest, dependents }: DeleteStep): unknown {
  if (manifest === undefined && dependents === undefined) return [formatRef(ref)];
  return {
    ...(manifest ?? { kind: ref.kind, metadata: { name: ref.name } }),
    ...(dependents?.length && { 'deleted with it': dependents.map(formatRef) }),
  };
}

function compareAwsChange({ ref, change, details = [] }: AwsStep): StructuredPatch {
  const fields = [...listChangedValues(change), ...details];
  const [before = '', after = ''] = (['before', 'after'] as const).map((side) =>
    fields
      .map((field) => (field[side] === undefined ? '' : stringify({ [formatFieldPath(field.path)]: field[side] })))
      .join(''),
  );
  return compareTexts(formatAwsRef(ref), before, after);
}

function renderDockerChange({ change }: DockerStep): string {
  if (change.action === 'set-memory')
    return `-memory: ${formatMebibytes(change.before)}\n+memory: ${formatMebibytes(change.after)}\n`;
  return change.action === 'start' ? '-status: stopped\n+status: running\n' : '';
}

function comparePatch(step: PatchStep): StructuredPatch {
  const excerpt = readExcerpt(step);
  const versions = [excerpt.before, excerpt.after].map((version) => structuredClone(version));
  const written = step.patch.filter((op) => !isTest(op)).map(({ path }) => parsePointer(path) ?? []);
  const paths = [...written, ...addContext(step, versions, written)];
  // Whole lists are masked, because a secret in a container's `args` can follow its flag in `command`.
  const lists = paths.map(cutAtList);
  const mask = createMask();
  const [before, after] = versions.map((version) => pickPaths(mask(pickPaths(version, lists)), paths));
  return compareFields(step.ref, before, after);
}

type Path = readonly string[];

/** A few values that are as short as a label are shown. Any others are counted. */
const contextLimits = { count: 5, value: /^[\w.-]{0,63}$/ };
const omissionKey = '...';

/**
 * Adds context to each map that an excerpt would show as empty, although fields stay in it.
 *
 * @param versions - The object before and after the change. A count of the fields that are left out is written to both.
 * @returns The further paths to show.
 */
function addContext({ patch, inverse }: PatchStep, versions: readonly KubeObject[], paths: readonly Path[]): Path[] {
  const maps = versions.flatMap((version) => listHiddenMaps(version, paths));
  return maps.flatMap(({ path, fields }) => {
    const values = Object.values(fields);
    const isShort = (value: unknown) => typeof value === 'string' && contextLimits.value.test(value);
    const isKnown = isTested([...patch, ...inverse], formatPointer(path));
    // The other keys of a ConfigMap have nothing to do with the change, and could be secret.
    if (isKnown && path[0] !== 'data' && values.length <= contextLimits.count && values.every(isShort))
      return Object.keys(fields).map((key) => [...path, key]);
    const omission = isKnown ? formatCount(values.length, 'unchanged field') : 'unchanged fields';
    for (const version of versions) {
      const map = getValueAt(version, path);
      if (map.found && isRecord(map.value)) map.value[omissionKey] = omission;
    }
    return [[...path, omissionKey]];
  });
}

/** Lists the maps that have no field on the given paths. An element of a list is recognized by its name. */
function listHiddenMaps(value: unknown, paths: readonly Path[], path: Path = []): HiddenMap[] {
  if (typeof value !== 'object' || value === null || paths.some(({ length }) => length === 0)) return [];
  const fields = { ...value } as Record<string, unknown>;
  const present = [...Map.groupBy(paths, ([head = '']) => head)].filter(([head]) => Object.hasOwn(fields, head));
  if (present.length > 0)
    return present.flatMap(([head, own]) =>
      listHiddenMaps(
        fields[head],
        own.map((item) => item.slice(1)),
        [...path, head],
      ),
    );
  const isNamedElement = /^\d+$/.test(path.at(-1) ?? '') && hasName(value);
  return Array.isArray(value) || isNamedElement ? [] : [{ path, fields }];
}

interface HiddenMap {
  path: Path;
  fields: Record<string, unknown>;
}

function cutAtList(path: readonly string[]): readonly string[] {
  const end = path.findIndex((key) => /^\d+$/.test(key));
  return end < 0 ? path : path.slice(0, end);
}

function compareFields(ref: Resource, oldFields: unknown, newFields: unknown): StructuredPatch {
  const previous = new Map<string, string>();
  const [before = '', after = ''] = [oldFields, newFields].map((fields) => toYaml(hideVariables(fields, previous)));
  return compareTexts(formatRef(ref), before, after);
}

/** The excerpts are small, so all context is shown. This makes clear which container a line belongs to. */
const compareTexts = (name: string, before: string, after: string): StructuredPatch =>
  structuredPatch(name, name, before, after, 'current', 'planned', { context: 200 });

const toYaml = (value: unknown): string =>
  value === undefined ? '' : stringify(value, { lineWidth: 0, aliasDuplicateObjects: false });

/** Reduces a value to the given paths. List elements keep their `name` for identification. */
function pickPaths(value: unknown, paths: readonly (readonly string[])[]): unknown {
  if (paths.some((path) => path.length === 0)) return value;
  if (typeof value !== 'object' || value === null) return undefined;
  const heads = [...new Set(paths.map((path) => path[0] ?? ''))];
  const getSubpaths = (head: string) => paths.filter((path) => path[0] === head).map((path) => path.slice(1));
  if (Array.isArray(value))
    return heads.flatMap((head) => {
      const element: unknown = value[Number(head)];
      const part = pickPaths(element, getSubpaths(head));
      if (part === undefined) return [];
      return [isRecord(part) && hasName(element) ? { name: element.name, ...part } : part];
    });
  const fields = value as Record<string, unknown>;
  return Object.fromEntries(
    heads
      .filter((head) => Object.hasOwn(fields, head))
      .map((head) => [head, pickPaths(fields[head], getSubpaths(head))])
      .filter(([, part]) => part !== undefined),
  );
}

const hasName = (value: unknown): value is { name: string } =>
  typeof value === 'object' && value !== null && 'name' in value && typeof value.name === 'string';

/** Hides the variables that are masked as a whole, and marks those that differ from the value recorded in `previous`. */
function hideVariables(value: unknown, previous: Map<string, string>, path = ''): unknown {
  if (!isVariable(value))
    return mapChildren(value, (child, key) =>
      hideVariables(child, previous, `${path}/${key === '' && hasName(child) ? child.name : key}`),
    );
  if (!isPlaceholder(value.value)) return value;
  const isChanged = (previous.get(path) ?? value.value) !== value.value;
  previous.set(path, value.value);
  return { ...value, value: isChanged ? '(hidden, changed)' : '(hidden)' };
}
