import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { parseImage } from '../../../shared/kubernetes/image.ts';
import { listContainers } from '../../evidence/cluster/pods/pod-state.ts';

/** Returns the numbers that an image's tag starts with, such as 16 and 2 for `postgres:16.2-alpine`. */
const getVersion = (image: string | undefined): number[] =>
  /^(?:v|pg)?(\d{1,9}(?:\.\d{1,9}){0,3})(?:[-_+]|$)/
    .exec(parseImage(image).tag ?? '')?.[1]
    ?.split('.')
    .map(Number) ?? [];

/** Whether `after` has a lower version of the same repository, comparing the first `depth` numbers. */
export function isDowngrade(before: string | undefined, after: string | undefined, depth = 4): boolean {
  if (parseImage(before).baseName !== parseImage(after).baseName) return false;
  const next = getVersion(after);
  const differences = getVersion(before).map((part, index) => (next[index] ?? part) - part);
  return (differences.slice(0, depth).find((difference) => difference !== 0) ?? 0) < 0;
}

/** Whether one of the pods has started a container with this image. */
export const hasRun = (pods: readonly Pod[], image: string | undefined): boolean =>
  pods
    .flatMap(listContainers)
    .some(
      ({ spec, status: { ready, state, lastState } }) =>
        spec.image === image && (ready || state?.running || state?.terminated || lastState?.terminated),
    );
