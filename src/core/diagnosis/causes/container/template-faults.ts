// Whether a pod template has the value that a finding is about.

import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { getRegistry } from '../../../../shared/kubernetes/image.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';

interface ImageFacts {
  container: string;
  image: string;
}

/** Whether the container has the image that fails. */
export const hasImage = (template: PodTemplate, { container, image }: ImageFacts): boolean =>
  findContainer(template, container)?.image === image;

/** Whether the container pulls from the registry that fails. */
export const hasRegistry = (template: PodTemplate, { container, image }: ImageFacts): boolean =>
  getRegistry(findContainer(template, container)?.image) === getRegistry(image);

/** Whether the memory limit of the container is at most the one that it has exceeded. */
export const hasLowMemoryLimit = (
  template: PodTemplate,
  { container, memoryLimit }: { container: string; memoryLimit: string | undefined },
): boolean =>
  (parseQuantity(findContainer(template, container)?.resources?.limits?.memory) ?? Infinity) <=
  (parseQuantity(memoryLimit) ?? 0);
