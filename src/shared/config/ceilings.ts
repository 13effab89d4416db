// The values that no plan raises above a guardrail.

import type { Guardrails } from '../../contracts/config/settings.ts';

/** The highest value of a field. */
export interface Ceiling {
  /** What the field is called in a refusal. */
  label: string;
  /** A number or a Kubernetes quantity. */
  limit: string | number;
  /** The unit of the field, if its values have none. */
  unit?: 'Mi';
}

/** Returns the ceiling of a field by its schema, such as `spec.indexes.*.readCapacity`, if it has one. */
export function findCeiling(schema: string, guardrails: Guardrails): Ceiling | undefined {
  const { maxMemoryLimit, maxReplicas, maxVolumeSize, aws } = guardrails;
  const ceilings: [RegExp, Ceiling][] = [
    [/^spec\.memorySize$/, { label: 'the memory size', limit: maxMemoryLimit, unit: 'Mi' }],
    [/\.limits\.memory$/, { label: 'the memory limit', limit: maxMemoryLimit }],
    [/^spec\.(?:replicas|minReplicas|maxReplicas)$/, { label: 'the replica count', limit: maxReplicas }],
    [/^spec\.resources\.requests\.storage$/, { label: 'the size', limit: maxVolumeSize }],
    [
      /^spec\.(?:reservedConcurrency|eventSources\.\*\.maximumConcurrency)$/,
      { label: 'the concurrency', limit: aws.maxConcurrency },
    ],
    [
      /^spec\.(?:(?:indexes\.\*\.)?(?:read|write)Capacity|max(?:Read|Write)RequestUnits)$/,
      { label: 'the capacity', limit: aws.maxCapacityUnits },
    ],
  ];
  return ceilings.find(([pattern]) => pattern.test(schema))?.[1];
}
