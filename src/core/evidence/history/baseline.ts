import type { FieldDiff } from '../../../contracts/changes/change.ts';
import type { Baseline } from '../../../contracts/changes/history.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { createPseudonymizer } from '../../platform/common/evidence-redactor.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import { getDesiredState, getManifest } from '../changes/desired-state.ts';
import { diffObjects } from '../changes/diff.ts';
import { countBytes, maskState } from '../changes/mask-state.ts';
import { asRecord } from '../state/parse.ts';

/** Evidence keeps no more of a ConfigMap value either. */
const maxValueLength = 32_768;
const maxOmittedValues = 100;
/** Leaves room below the store's limit for an item. */
const maxStateBytes = 128_000;
const maxDiffBytes = 64_000;
const maxListedFields = 20;

/** How objects are prepared for storage. `key` is the key of the pseudonyms. */
export interface RedactionOptions {
  key: string;
  ignoredAnnotations: readonly string[];
}

/** Reduces an object to its manifest, redacted and limited in size. */
export function createBaseline(object: KubeObject, { key, ignoredAnnotations }: RedactionOptions): Baseline {
  const pseudonymize = createPseudonymizer(key);
  const annotations = Object.entries(object.metadata.annotations ?? {}).filter(
    ([name]) => !ignoredAnnotations.some((prefix) => name.startsWith(prefix)),
  );
  const manifest = getManifest({
    ...object,
    metadata: { ...object.metadata, annotations: Object.fromEntries(annotations) },
  });
  const identity = { uid: object.metadata.uid, keyId: pseudonymize('') };
  const { kept, omitted } = omitLargeValues(manifest);
  if (omitted.length <= maxOmittedValues && countBytes(kept) <= maxStateBytes) {
    const state = maskState(kept, key);
    const hashes = omitted.map(({ path, value }) => ({ path, hash: pseudonymize(JSON.stringify(value)) }));
    if (countBytes(state) <= maxStateBytes) return { ...identity, state, omitted: hashes };
  }
  const { apiVersion, kind, metadata } = manifest;
  return {
    ...identity,
    state: { apiVersion, kind, metadata: { name: metadata.name, namespace: metadata.namespace } },
    omitted: [{ path: [], hash: pseudonymize(JSON.stringify(manifest)) }],
  };
}

function omitLargeValues({ binaryData, ...object }: KubeObject) {
  const omitted: { path: string[]; value: unknown }[] = binaryData ? [{ path: ['binaryData'], value: binaryData }] : [];
  if (object.kind !== 'ConfigMap' || !object.data) return { kept: object, omitted };
  const { large = [], small = [] } = Object.groupBy(Object.entries(asRecord(object.data)), ([, value]) =>
    String(value).length > maxValueLength ? 'large' : 'small',
  );
  omitted.push(...large.map(([name, value]) => ({ path: ['data', name], value })));
  return { kept: { ...object, data: Object.fromEntries(small) }, omitted };
}

/** What differs between two baselines. `uncompared` names the fields that changed but whose values are not kept. */
export interface Comparison {
  diff: FieldDiff[];
  uncompared: string[];
}

/** Compares two baselines of an object. `key` is the key of the pseudonyms in `after`. */
export function compareBaselines(before: Baseline, after: Baseline, key: string): Comparison {
  const omitted = [...before.omitted, ...after.omitted];
  const getHash = (baseline: Baseline, path: string[]) =>
    baseline.omitted.find((part) => part.path.join() === path.join())?.hash;
  const changedParts = omitted.filter(({ path }) => getHash(before, path) !== getHash(after, path));
  // After the key was replaced, all hashes differ, and none shows whether its value changed.
  const isSameKey = before.keyId === after.keyId;
  const uncompared = isSameKey ? changedParts.map(({ path }) => formatFieldPath(path) || 'the object') : [];
  // A new cluster IP is not an edit, and no patch can undo it.
  const compare = (state: Baseline['state']) => diffObjects(getDesiredState(state), getDesiredState(after.state));
  const plain = compare(before.state);
  // A value that only a newer rule or pattern masks has not changed, and must not be copied into a change.
  const diff = (hasPlaceholder(plain) ? compare(maskState(before.state, key)) : plain).filter(
    (field) =>
      !omitted.some(({ path }) => path.every((part, index) => (field.path[index] ?? part) === part)) &&
      (isSameKey || !hasPlaceholder(field.before ?? '') || !hasPlaceholder(field.after ?? '')),
  );
  const isTooLarge = countBytes(diff) > maxDiffBytes;
  if (isTooLarge) uncompared.push(...diff.map(({ path }) => formatFieldPath(path).slice(0, 300)));
  return { diff: isTooLarge ? [] : diff, uncompared: [...new Set(uncompared)].slice(0, maxListedFields) };
}
