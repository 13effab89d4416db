// Decides from a Kubernetes object whether a temporary change to it has ended.
import type { FieldDiff, FieldPath } from '../../contracts/changes/change.ts';
import { tryParseJson } from '../../contracts/common/json.ts';
import { type Instant, parseInstant } from '../../contracts/common/time.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { type PlanStep, unwrapGitStep } from '../../contracts/remediation/step.ts';
import type { TemporaryChange, TemporaryEnd } from '../../contracts/remediation/temporary-change.ts';
import { hasHandoverMark } from '../../shared/kubernetes/field-managers.ts';
import { isInEffect } from '../evidence/changes/revert.ts';
import { isDeployerManager, readLastApplied } from '../evidence/cluster/deployer.ts';
import { findEdits } from '../evidence/history/authors.ts';
import { asRecord } from '../evidence/state/parse.ts';
import { isSourceOf, readField } from '../planning/source-changes.ts';
import { listFields } from './fields.ts';

/**
 * Returns how a change has ended, or undefined while one of its fields still has a value that the source lacks.
 *
 * @param steps - Those of the change. Unlike the record, they have values that are not masked.
 * @param object - Undefined if it does not exist.
 */
export function findObjectEnd(
  change: TemporaryChange,
  steps: readonly PlanStep[],
  object: KubeObject | undefined,
  now: Instant,
): Pick<TemporaryEnd, 'type' | 'by'> | undefined {
  const types = steps.map((step) => unwrapGitStep(step).type);
  if (types.at(-1) === 'kubernetes.delete') return object && { type: 'reverted' };
  if (object === undefined || object.metadata.deletionTimestamp) return { type: 'deleted' };
  // A stopgap that was made in Git has always been in its source.
  const deployers = steps.some(({ type }) => type === 'git.change') ? [] : listDeployers(object);
  if (types.includes('kubernetes.create')) return deployers[0] && { type: 'deployed', by: deployers[0].name };

  const { kept = [], lost = [] } = Object.groupBy(listFields(steps), (field) =>
    hasValue(object, field) ? 'kept' : 'lost',
  );
  const keepers = kept.map((field) => deployers.find((deployer) => hasKept(deployer, field, change, object)));
  if (keepers.includes(undefined)) return undefined;
  if (lost.length === 0) return { type: 'deployed', by: keepers[0]?.name };
  const present = lost.map(({ path }) => ({ path, after: read(object, path) }));
  const isReverted = lost.every((field) => hasValue(object, { ...field, before: field.after, after: field.before }));
  return { type: isReverted ? 'reverted' : 'changed', by: findEdits(object, present, change.since, now)[0]?.by };
}

/** A path selects a list element by its key or else by its position, which `getField` does not support. */
const read = (root: unknown, path: FieldPath) =>
  readField(
    root,
    path.map((part) => (typeof part === 'string' ? part : { ...part, index: 0 })),
  );

/** Whether an object has the `after` value of a field or, for a text, its lines. */
function hasValue(object: unknown, field: FieldDiff): boolean {
  const value = read(object, field.path);
  if (field.context) return isInEffect({ value }, { ...field, path: ['value'] });
  return field.after === undefined ? value === undefined : isSourceOf(field.after, value);
}

/** The field manager of a deployment tool. Source: Kubernetes API, ManagedFieldsEntry v1 of meta/v1. */
interface DeployerEntry {
  name: string;
  at: Instant | undefined;
  fields: unknown;
}

const listDeployers = ({ metadata: { managedFields } }: KubeObject): DeployerEntry[] =>
  (Array.isArray(managedFields) ? managedFields : [])
    .map(asRecord)
    .filter(
      ({ manager, operation, subresource }) =>
        !subresource && (operation === 'Apply' || isDeployerManager(String(manager))),
    )
    .map(({ manager, time, fieldsV1 }) => ({ name: String(manager), at: parseInstant(time), fields: fieldsV1 }));

/** Whether a tool has deployed an object since a fix, and has set a field to the value of the fix or left it so. */
function hasKept(deployer: DeployerEntry, field: FieldDiff, { since, stopgap }: TemporaryChange, object: KubeObject) {
  // A manager owns a field of the fix because it has applied the same value, or because Mendgate has handed the field over.
  if (field.after !== undefined && !hasHandoverMark(deployer.fields) && owns(deployer.fields, object, field.path))
    return true;
  // A client-side apply sends nothing for an equal value, but records its manifest.
  const manifest = deployer.name === 'kubectl-client-side-apply' ? readLastApplied(object) : undefined;
  if (field.after !== undefined && manifest !== undefined && hasValue(manifest, field)) return true;
  // A tool sets back each value that its source declares otherwise. A stopgap must be declared, and not only survive.
  return stopgap === undefined && field.before !== undefined && deployer.at !== undefined && deployer.at > since;
}

/** The maps that one manager owns as a whole. An empty set for another map stands for the map without its keys. */
const atomicMaps = /^(?:selector|nodeSelector|\w+Ref)$/;

/** Whether a set of managed fields has a field of a value. It identifies list elements by their own keys, such as a port. */
function owns(fields: unknown, value: unknown, [part, ...rest]: FieldPath): boolean {
  if (part === undefined) return true;
  const child = read(value, [part]);
  const isAtomic = Array.isArray(child) || (typeof part === 'string' && atomicMaps.test(part));
  const selects = (key: string) =>
    Array.isArray(value) ? key.startsWith('k:') && isSourceOf(tryParseJson(key.slice(2)), child) : key === `f:${part}`;
  return Object.entries(asRecord(fields)).some(
    ([key, inner]) =>
      selects(key) && ((isAtomic && Object.keys(asRecord(inner)).length === 0) || owns(inner, child, rest)),
  );
}
