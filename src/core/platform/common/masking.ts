// Masks what a workload's configuration and output may disclose, beyond the credentials that ./redaction.ts recognizes.
// It also hides harmless values, so code that refuses credentials uses ./redaction.ts instead.

import { stringify } from 'yaml';
import { type Json, mapChildren, type PatchOp } from '../../../contracts/common/json.ts';
import { hasPlaceholder } from '../../../contracts/common/placeholders.ts';
import type { PlannedPullRequest, SourceChange } from '../../../contracts/gitops/source.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { FinalStep, PatchStep, PlanStep } from '../../../contracts/remediation/step.ts';
import { mergeSpans, replaceSpans, type Span } from '../../../text/spans.ts';
import { hideDeclaredSecrets, isIdentityField, isOtherObject } from './other-kinds.ts';
import { createRedactor, hide, isStrings, isVariable, memoize, type Replacer, redactJson } from './redaction.ts';
import { blankIgnoredText } from './secrets/find-secrets.ts';
import { findPasswordForms, findUnknownValues } from './secrets/forms.ts';
import { getOwnPatterns } from './secrets/own-patterns.ts';
import { findContactDetails, findIdentifiers } from './secrets/personal-data.ts';
import { blankPublicForms, findLoneTokens } from './secrets/standard-forms.ts';

/** Redacts credentials, and masks other values by their form. Each function is idempotent. */
export interface Masker {
  /** Masks a log or message. */
  text(text: string): string;
  /** Masks an object, or the part of one that is stored under `key`. Unchanged parts keep their identity. */
  json(value: unknown, key: string): unknown;
}

/** Fields whose strings are configuration, at any depth. */
const configurationFields = new Set([
  ...['annotations', 'data', 'stringData', 'command', 'args', 'path'],
  // Storage drivers and custom resources
  ...['parameters', 'volumeAttributes', 'config', 'helm'],
]);
/** Fields that identify or link objects, or say who made a change. */
const identifyingField =
  /^(?:name|key|labels|matchLabels|matchExpressions|selector|nodeSelector|image|uid|caBundle|by)$|(?:Name|ID|Id)$/;

/** Text without a digit or `@`, counters, IPv4 addresses and timestamps. Only a tenant's own patterns can match them. */
const unmaskedForm = /^(?:[^\d@]*|\d{1,12}|(?:\d{1,3}\.){3}\d{1,3}|\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?Z)$/;

const findPersonalData = (text: string): Span[] => [...findIdentifiers(text), ...findContactDetails(text)];

/** Creates a masker that replaces each value with the result of `replace`. */
export function createMasker(replace: Replacer): Masker {
  const redactor = createRedactor(replace);

  function mask(original: string, find: (text: string) => Iterable<Span>): string {
    if (original.length < 6 && getOwnPatterns().length === 0) return original;
    const text = blankIgnoredText(original);
    return replaceSpans(original, mergeSpans([...find(blankPublicForms(text)), ...findPersonalData(text)]), replace);
  }
  const maskText = memoize((text) => mask(text, findPasswordForms));
  // A field's value has a name, so only a log or message can have a token that stands alone.
  const maskLog = memoize((log) => mask(log, (text) => [...findPasswordForms(text), ...findLoneTokens(text)]));
  const getValueMasker = memoize((key) => {
    const name = key.replaceAll('\0', '');
    return memoize((value) => mask(value, (text) => findUnknownValues(text, name)));
  });
  const isIdentifying = memoize((key) => identifyingField.test(key));
  const maskValue = (name: string, value: string) => getValueMasker(name)(value);

  function visitConfiguration(value: unknown, key: string): unknown {
    if (typeof value === 'string') return maskValue(key, value);
    if (isVariable(value)) return visit(value, key);
    if (!isStrings(value)) return mapChildren(value, visitConfiguration);
    let previous = key;
    return mapChildren(value, (item) => {
      const name = previous.startsWith('-') ? previous : key;
      previous = item as string;
      return maskValue(name, previous);
    });
  }

  function visit(value: unknown, key: string): unknown {
    if (isVariable(value))
      return mapChildren(value, (child, name) => (name === 'value' ? maskValue(value.name, value.value) : child));
    if (configurationFields.has(key)) return visitConfiguration(value, key);
    if (isIdentifying(key)) return value;
    if (typeof value !== 'string') return mapChildren(value, visit);
    return unmaskedForm.test(value) && getOwnPatterns().length === 0 ? value : maskText(value);
  }

  /** Without a schema, any field may be configuration, apart from the identity and the messages of the status. */
  function visitOtherField(value: unknown, field: string): unknown {
    if (isIdentityField(field)) return visit(value, field);
    if (field !== 'status' || typeof value !== 'object') return visitConfiguration(value, field);
    return mapChildren(value, (child, name) =>
      (/^(?:conditions|message)$/.test(name) ? visit : visitConfiguration)(child, name),
    );
  }

  return {
    text: (text) => maskLog(redactor.text(text)),
    json: (value, key) =>
      isOtherObject(value)
        ? mapChildren(redactor.json(hideDeclaredSecrets(value, replace), key), visitOtherField)
        : visit(redactor.json(value, key), key),
  };
}

/** Masks a log or message with `secret:redacted`. */
export const maskText = (text: string): string => createMasker(hide).text(text);

/** Masks only personal data, for text that also contains names and labels. */
export const maskPersonalData = (text: string): string =>
  replaceSpans(text, mergeSpans(findPersonalData(blankIgnoredText(text))), hide);

/** Masks an object or a patch with `secret:redacted`. */
export const maskJson = <T>(value: T): T => createMasker(hide).json(value, '') as T;

/** Masks the value at a JSON Pointer in an object with `secret:redacted`. The path says whether it is configuration. */
function maskField(path: string, value: unknown, replace: Replacer): unknown {
  const keys = path.split('/').slice(1);
  const nested = keys.reduceRight((inner, key) => (/^(?:\d+|-)$/.test(key) ? [inner] : { [key]: inner }), value);
  const masked = createMasker(replace).json(nested, '');
  return keys.reduce((outer) => Object.values(outer as object)[0], masked);
}

/** Redacts the steps and final steps of a plan for display. */
export const redactPlan = (plan: Plan): Plan => ({
  ...plan,
  steps: plan.steps.map((step) => redactStep(step, plan.diff)),
  ...(plan.finalSteps && { finalSteps: plan.finalSteps.map((step) => redactStep(step) as FinalStep) }),
});

/**
 * Returns a redacted copy of a step for display. Execution and the plan hash use the original.
 *
 * @param diff - The diff of the plan. It was masked with the whole object at hand, which a patch does not have.
 */
export function redactStep(step: PlanStep, diff = ''): PlanStep {
  if (step.type === 'kubernetes.patch') return redactPatchStep(step, diff);
  if (step.type === 'kubernetes.create') return maskJson(step);
  if (step.type === 'git.keep') return { ...step, pullRequest: omitEditValues(step.pullRequest) };
  if (step.type !== 'git.change') return redactJson(step);
  const { pullRequest, equivalent, restart } = step;
  return {
    ...step,
    equivalent: equivalent.type === 'kubernetes.patch' ? redactPatchStep(equivalent, diff) : maskJson(equivalent),
    ...(restart && { restart: redactPatchStep(restart, diff) }),
    changes: omitValues(step.changes),
    ...(pullRequest && { pullRequest: omitEditValues(pullRequest) }),
  };
}

/** The direct write shows the values. */
const omitValues = (changes: readonly SourceChange[]): SourceChange[] => changes.map(({ path }) => ({ path }));

const omitEditValues = (pullRequest: PlannedPullRequest): PlannedPullRequest => ({
  ...pullRequest,
  suggested: undefined,
  others: undefined,
  edit: { ...pullRequest.edit, changes: omitValues(pullRequest.edit.changes) },
});

/** Equal secrets get equal placeholders, so that a command can read those that it does not change from the object. */
function redactPatchStep(step: PatchStep, diff: string): PatchStep {
  const numbers = new Map<string, number>();
  const replace: Replacer = (secret) => {
    if (!numbers.has(secret)) numbers.set(secret, numbers.size + 1);
    return `<secret-${numbers.get(secret)}>`;
  };
  // The first of a container's `args` can be the value of a flag in its `command`.
  const hideFirstArgument = (word: Json): Json =>
    typeof word === 'string' && !/^-|\n/.test(word) && !hasPlaceholder(word) && !isListedIn(diff, word)
      ? replace(word)
      : word;

  function redactField(path: string, value: Json): Json {
    if (typeof value === 'string' && /\/env\/\d+\/value$/.test(path)) {
      const test = step.patch.find((op) => op.op === 'test' && op.path === path.replace(/value$/, 'name'));
      if (test?.op !== 'test') return replace(value);
      return (createMasker(replace).json({ name: test.value, value }, 'env') as { value: string }).value;
    }
    const masked = maskField(path, value, replace) as Json;
    if (path.endsWith('/args/0')) return hideFirstArgument(masked);
    if (!path.endsWith('/args') || !Array.isArray(masked)) return masked;
    return masked.map((word, index) => (index === 0 ? hideFirstArgument(word) : word));
  }

  const redactOp = (op: PatchOp): PatchOp => ('value' in op ? { ...op, value: redactField(op.path, op.value) } : op);
  return {
    ...step,
    changes: step.changes.map(({ path, before, after }) => ({
      path,
      ...(before !== undefined && { before: redactField(path, before) }),
      ...(after !== undefined && { after: redactField(path, after) }),
    })),
    patch: step.patch.map(redactOp),
    inverse: step.inverse.map(redactOp),
  };
}

/** Whether a diff of YAML shows a text as an item of a list. YAML can fold a long text into several lines. */
function isListedIn(diff: string, text: string): boolean {
  const unfold = (yaml: string) => ` ${yaml} `.replace(/\s+/g, ' ');
  return unfold(diff.replace(/^[-+]/gm, '')).includes(unfold(stringify([text])));
}
