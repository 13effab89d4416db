import type { Pod } from '../../../../contracts/kubernetes/core.ts';

/**
 * Returns the name of the VerticalPodAutoscaler that set a pod's resources at admission.
 *
 * @see `ResourceUpdatesAnnotation` in kubernetes/autoscaler.
 */
export const findVerticalAutoscaler = ({ metadata }: Pod): string | undefined =>
  /^Pod resources updated by ([a-z0-9.-]{1,253}):/.exec(metadata.annotations?.vpaUpdates ?? '')?.[1];

/** Says how to change what a VerticalPodAutoscaler sets. */
export const verticalAutoscalerAdvice = 'raise its minAllowed, or set its controlledValues to RequestsOnly';
