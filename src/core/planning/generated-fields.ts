// Labels and annotations that a chart or a tool computes, so that a user cannot set them.
import type { FieldPath, SourceChange } from '../../contracts/gitops/source.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { readField } from './source-changes.ts';

const isMetadata = (path: FieldPath, field: string): boolean => path.at(-2) === field && path.at(-3) === 'metadata';

/** Whether a change is to an annotation with a hash, which charts use to restart pods when their configuration changes. */
export const isChecksum = ({ path, before, after }: SourceChange): boolean =>
  isMetadata(path, 'annotations') &&
  String(path.at(-1))
    .split(/[-_./]|(?<=[a-z])(?=[A-Z])/)
    .some((word) => /(?:checksums?|hash|^sha\d*(?:sum)?)$/i.test(word)) &&
  [before, after].every((value) => /^[0-9a-f]{8,128}$/.test(String(value)));

/** Whether a change is to a version label that follows the tag of a planned image. */
export function isVersionLabel({ path, before, after }: SourceChange, planned: readonly SourceChange[]): boolean {
  const hasTag = (image: unknown, tag: unknown) => `${image}@`.includes(`:${tag}@`);
  return (
    isMetadata(path, 'labels') &&
    path.at(-1) === 'app.kubernetes.io/version' &&
    planned.some(
      (change) => change.path.at(-1) === 'image' && hasTag(change.before, before) && hasTag(change.after, after),
    )
  );
}

/** Source: "Labels and Annotations" in Helm's best practices, and the earlier names of those labels. */
const chartLabels = ['helm.sh/chart', 'chart', 'app.kubernetes.io/version', 'app.kubernetes.io/managed-by', 'heritage'];
const toolAnnotation = /^(?:meta\.helm\.sh\/|deployment\.kubernetes\.io\/|argocd\.argoproj\.io\/tracking-id$|rollme$)/;

/** Whether a change is to an annotation that only Mendgate writes. */
export const isMendgateAnnotation = ({ path }: SourceChange): boolean =>
  isMetadata(path, 'annotations') && String(path.at(-1)).startsWith('mendgate/');

/** Whether a change is to a field that the object's chart or its deployment tool computes. */
export function isGenerated({ metadata }: KubeObject, { path, before, after }: SourceChange): boolean {
  const labels = metadata.labels ?? {};
  const key = String(path.at(-1));
  const hasChart =
    'helm.sh/chart' in labels || [labels['app.kubernetes.io/managed-by'], labels.heritage].includes('Helm');
  if (isMetadata(path, 'labels')) return hasChart && chartLabels.includes(key);
  return (
    (isMetadata(path, 'annotations') && toolAnnotation.test(key)) ||
    isChecksum({ path, before: before ?? after, after: after ?? before })
  );
}

/** Whether a workload's pod template has a checksum from its source, which may cover its configuration. */
export function hasSourceChecksum(workload: KubeObject): boolean {
  const path = ['spec', 'template', 'metadata', 'annotations'];
  return Object.entries(readField(workload, path) ?? {})
    .map(([key, value]) => ({ path: [...path, key], before: value, after: value }))
    .some((change) => isChecksum(change) && !isMendgateAnnotation(change));
}
