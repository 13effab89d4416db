import type { Release, ReleaseContainer, SourceChange, SourceEdit } from '../../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { parseImage } from '../../../../shared/kubernetes/image.ts';
import { formatFieldPath } from '../../../../views/changes/change.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { findContainer } from '../../helm-conventions.ts';
import { readField } from '../../source-changes.ts';
import { isImage } from './images.ts';

const maxContainers = 60;

/** Describes the containers of an object and of the workloads that are deployed with it. */
export function describeRelease(
  live: KubeObject,
  others: readonly KubeObject[],
  changes: readonly SourceChange[],
): Release {
  const labels = live.metadata.labels ?? {};
  const chart = (labels['helm.sh/chart'] ?? labels.chart)?.replace(/-v?\d+\.\d.*/, '');
  const containers = [live, ...others].flatMap((workload) => {
    const all = listContainers(workload);
    const regular = all.filter(({ isInit }) => !isInit);
    const main = regular.find(({ name }) => `-${workload.metadata.name}`.endsWith(`-${name}`)) ?? regular[0];
    return all.map(({ name, image, content }) => {
      const isPlanned = ({ path }: SourceChange) =>
        workload === live &&
        changes.some(
          (other) =>
            findContainer(other.path)?.value === name && isJsonEqual(getInnerPath(other.path), getInnerPath(path)),
        );
      const same = changes.filter((change) => {
        if (findContainer(change.path) === undefined)
          return (
            workload !== live && name === main?.name && isJsonEqual(readField(workload, change.path), change.before)
          );
        if (isPlanned(change)) return false;
        if (!isImage(change)) return isJsonEqual(readField(content, getInnerPath(change.path)), change.before);
        const [own, changed] = [parseImage(image), parseImage(change.before)];
        return own.name === changed.name || (own.tag !== undefined && own.tag === changed.tag);
      });
      const sameFields = same.map(({ path }) => formatFieldPath(path));
      return { workload: workload.metadata.name, name, image, isMain: name === main?.name, sameFields };
    });
  });
  return { names: [], ...(chart && { chart }), containers: containers.slice(0, maxContainers) };
}

/** Adds names of the release or its chart. */
export function addNames(edit: SourceEdit, names: readonly (string | undefined)[]): SourceEdit {
  const { release } = edit;
  const known = names.filter((name) => name !== undefined);
  return release ? { ...edit, release: { ...release, names: [...new Set([...release.names, ...known])] } } : edit;
}

/** Lists the containers that have the live value of a changed field, and must keep it. */
export const listPeers = (release: Release | undefined, { path }: SourceChange): ReleaseContainer[] =>
  release?.containers.filter(({ sameFields }) => sameFields.includes(formatFieldPath(path))) ?? [];

/** Returns the part of a path inside its container, or inside the last `spec`. */
export function getInnerPath(path: SourceChange['path']): SourceChange['path'] {
  const container = findContainer(path);
  return path.slice((container === undefined ? Math.max(0, path.lastIndexOf('spec')) : path.indexOf(container)) + 1);
}

function listContainers({ spec }: KubeObject) {
  const pod = readField(readField(spec, ['jobTemplate', 'spec']) ?? spec, ['template', 'spec']);
  return ['containers', 'initContainers'].flatMap((field) => {
    const list = readField(pod, [field]);
    return (Array.isArray(list) ? list : []).map((content) => ({
      name: String(readField(content, ['name'])),
      image: String(readField(content, ['image'])),
      isInit: field === 'initContainers',
      content,
    }));
  });
}
