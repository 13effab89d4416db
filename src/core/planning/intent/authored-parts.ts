// What the author of a release did, as opposed to what its revert restores.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import type { ReleasePart } from '../../../contracts/changes/revert.ts';
import { listParts, type Suspect } from '../../../contracts/changes/suspect.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import { findObject } from '../../actions/safety/effect.ts';
import { listDifferences } from '../../diagnosis/changes/differences.ts';
import { diffObjects } from '../../evidence/changes/diff.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';

/** The objects of one `kubectl delete` or prune disappear within this time. */
const deletionSeconds = 10;

/**
 * Lists the parts of a release as its author made them. A ConfigMap that a generator has replaced was edited, and a
 * deleted object may have gone together with its workload.
 */
export function listAuthoredParts(cluster: ClusterState, suspect: Suspect): ReleasePart[] {
  const { at, manifest, object } = suspect;
  const deleted = listDifferences(cluster, object.namespace).filter(({ type }) => type === 'deleted');
  const findConfigMap = (name: Json | undefined) => {
    const ref = { kind: 'ConfigMap', namespace: object.namespace, name: String(name) };
    return (
      findObject(cluster, ref)[0] ?? deleted.find(({ target }) => toTargetKey(target) === toTargetKey(ref))?.manifest
    );
  };
  const replaced = new Set<string>();
  const toEdits = (field: FieldDiff): FieldDiff[] => {
    const isReference = /^configMap/.test(String(field.path.at(-2))) && field.path.at(-1) === 'name';
    const [old, next] = isReference ? [findConfigMap(field.before), findConfigMap(field.after)] : [];
    if (old === undefined || next === undefined) return [field];
    replaced.add(toObjectKey(old));
    return diffObjects(old, next).filter(({ path }) => path[0] === 'data');
  };
  const parts = listParts(suspect).map((part) => ({ ...part, fields: part.fields?.flatMap(toEdits) }));
  const retired = deleted
    .filter((other) => manifest && at && Math.abs(secondsBetween(other.at, at)) <= deletionSeconds)
    .map((other) => ({ object: other.target, manifest: other.manifest }));
  return [...parts.filter((part) => !replaced.has(toTargetKey(part.object))), ...retired];
}

const commentSign = /^\s*(?:#|;|\/\/|-- )[#;/\s]*/;
const stripComment = (line: string): string => line.replace(commentSign, '').trim();

/** Lists the lines of a text, or the items of a list. */
const listLines = (value: Json | undefined): string[] =>
  [value ?? []].flat().flatMap((item) => (typeof item === 'string' ? item : JSON.stringify(item)).split('\n'));

/** Finds what a change explains in the comments of a file. A setting that it comments out explains nothing. */
export function findNewComment(parts: readonly ReleasePart[]): string | undefined {
  const files = parts.flatMap(({ fields = [] }) => fields).filter(({ path }) => path[0] === 'data');
  const old = new Set(files.flatMap(({ before }) => listLines(before)).map(stripComment));
  const comments = files.flatMap(({ after }) => listLines(after)).filter((line) => commentSign.test(line));
  return (
    comments
      .map(stripComment)
      .filter((text) => text !== '' && !old.has(text))
      .join(' ') || undefined
  );
}

/** The fields that tell a server what to do. Others, such as its limits, are imposed on it. */
const instructionFields = ['data', 'command', 'args', 'env', 'selector'];

/** Whether a change gives a server new instructions, and leaves the earlier ones in place, if only as comments. */
export const onlyAdds = ({ fields, manifest }: ReleasePart): boolean =>
  manifest === undefined &&
  (fields ?? [])
    .filter(({ path }) => !path.includes('metadata'))
    .every(({ path, before, after }) => {
      const kept = new Set(listLines(after).map(stripComment));
      const isInstruction = instructionFields.some((name) => path.includes(name));
      return isInstruction && listLines(before).every((line) => kept.has(stripComment(line)));
    });
