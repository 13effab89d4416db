// A plan has placeholders for the credentials in the unchanged lines of a ConfigMap, and its source has the real text. The
// edit is found, proven and made with the credentials of the live object, which are never stored.
import type { Json } from '../../contracts/common/json.ts';
import type { SourceChange, SourceEdit } from '../../contracts/gitops/source.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { createCredentialFiller, redactConfigMap } from '../actions/credentials.ts';
import { hasPlaceholder } from '../platform/common/redaction.ts';
import { readField, withField } from './source-changes.ts';

const mapValues = (changes: readonly SourceChange[], map: (value: Json, keys: string[]) => unknown): SourceChange[] =>
  changes.map(({ path, before, after }) => ({
    path,
    ...(before !== undefined && { before: map(before, path.map(String)) as Json }),
    ...(after !== undefined && { after: map(after, path.map(String)) as Json }),
  }));

/** Returns the changes of an object with its credentials, if it is a ConfigMap among `objects`. Do not store or log them. */
export function restoreSourceCredentials(
  { object, changes }: Pick<SourceEdit, 'object' | 'changes'>,
  objects: readonly KubeObject[],
): SourceChange[] {
  const live = objects.find(
    ({ kind, metadata }) =>
      kind === object.kind && metadata.name === object.name && metadata.namespace === object.namespace,
  );
  return live?.kind === 'ConfigMap' && hasPlaceholder(changes)
    ? mapValues(changes, createCredentialFiller(live))
    : changes;
}

/** Returns an edit as a plan may store it. */
export function redactSourceEdit(edit: SourceEdit): SourceEdit {
  if (edit.object.kind !== 'ConfigMap') return edit;
  const redact = (value: Json, keys: string[]) =>
    readField(redactConfigMap(withField({ kind: 'ConfigMap' }, keys, value) as KubeObject), keys);
  return { ...edit, changes: mapValues(edit.changes, redact) };
}
