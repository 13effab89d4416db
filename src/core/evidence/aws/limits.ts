// The limits that the settings of a resource put on its metrics.

import type { AwsResourceEvidence } from '../../../contracts/aws/evidence.ts';
import { toRecords } from '../../../contracts/aws/resource-types/action.ts';
import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import type { FieldDiff, FieldPath } from '../../../contracts/changes/change.ts';
import { buildMetricQuery, formatDimensions } from './metrics.ts';

/** The most that one metric may reach. */
export interface MetricLimit {
  /** The key of the metric in the evidence. */
  metric: string;
  /** The setting that has it. */
  path: FieldPath;
  /** What users call the limit. */
  name: string;
  /** In the unit of the metric. */
  value: number;
  /** The keys of the metrics that count the requests which fail at this limit. */
  failures: string[];
}

/** Lists the limits of a resource and of its parts, such as the indexes of a table. */
export function listLimits(resource: Pick<AwsResourceEvidence, 'ref' | 'state' | 'settings'>): MetricLimit[] {
  const { ref, state, settings = {} } = resource;
  const declared = Object.entries(findResourceType(ref.kind)?.settings ?? {});
  const readLimits = (values: Record<string, unknown>) =>
    declared.flatMap(([key, { caps }]): MetricLimit[] => {
      const value = values[key];
      if (caps === undefined || typeof value !== 'number') return [];
      return [
        { metric: caps.signal, path: [key], name: caps.name, value: value * caps.scale, failures: [caps.failures] },
      ];
    });
  const whole = buildMetricQuery(ref, state, '', '');
  const ofParts = declared.flatMap(([key, { partDimension }]) => {
    if (partDimension === undefined || whole === undefined) return [];
    return toRecords(settings[key]).flatMap((part) => {
      const dimensions = { ...whole.dimensions, [partDimension]: String(part.name) };
      const toKey = (signal: string) => `${signal} (${formatDimensions({ ...whole, dimensions })})`;
      return readLimits(part).map(({ metric, path, name, value, failures }) => ({
        metric: toKey(metric),
        path: [key, { key: 'name', value: String(part.name) }, ...path],
        name: `${name} (${part.name})`,
        value,
        // A part that is at its limit also fails the requests to the whole.
        failures: [...failures.map(toKey), ...failures],
      }));
    });
  });
  return [...readLimits(settings), ...ofParts];
}

/** Whether a limit was lowered. An absent limit is the highest. */
export const isLowered = ({ before, after }: FieldDiff): boolean =>
  after !== undefined && (before === undefined || Number(after) < Number(before));
