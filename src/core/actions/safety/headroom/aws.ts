// The room that AWS resources have for more tasks, pods or concurrent executions of their clients.

import { findResourceType } from '../../../../contracts/aws/resource-types/registry.ts';
import { awsKinds } from '../../../../contracts/aws/resources.ts';
import type { Resource } from '../../../../contracts/common/resource.ts';
import { isRestored } from '../../../../contracts/remediation/value-source.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { measureConnections } from '../../../evidence/aws/connections.ts';
import { listLimits } from '../../../evidence/aws/limits.ts';
import { formatMetricValue } from '../../../evidence/aws/units.ts';
import { type AwsView, findAwsView, getLatest, isViewOf, listRelated } from '../../../evidence/aws/view.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { PlanEffect } from '../effect.ts';
import { countFitting, type Growth, type Room } from './growth.ts';

/** The fields that say how many copies of a program run at once, with what they count. */
const countUnits: Readonly<Record<string, string>> = {
  'spec.desiredCount': 'tasks',
  'spec.reservedConcurrency': 'concurrent executions',
  'spec.eventSources.*.maximumConcurrency': 'concurrent executions',
};

/** Lists the services and functions that a plan grows. A size that is restored had room before. */
export const listAwsGrowths = ({ cluster, effects }: PlanEffect): Growth[] =>
  effects.flatMap(({ resource, field, source }) => {
    const [unit, view] = [countUnits[field?.schema ?? ''], findAwsView(cluster, resource)];
    const [before, after] = [Number(field?.before), Number(field?.after)];
    if (unit === undefined || view === undefined || !(after > before) || isRestored(source)) return [];
    const callees = (view.calls ?? []).map((ref) => ({ ...resource, namespace: undefined, ...ref }));
    return { name: resource.name, unit, after, ...measureAwsDependencies(cluster, callees, before) };
  });

/** Measures the resources that a client with `present` units calls. A proxy pools its connections, so it is not followed. */
export function measureAwsDependencies(
  cluster: ClusterState,
  resources: readonly Resource[],
  present: number,
): Pick<Growth, 'rooms' | 'saturation'> {
  const views = resources
    .flatMap((resource) => findAwsView(cluster, resource) ?? [])
    .flatMap((view): AwsView[] =>
      view.ref.kind === awsKinds.databaseCluster ? listRelated(view, 'database') : [view],
    );
  const full = views.find((view) => isViewOf(view, 'database') && measureConnections(view).isFull);
  const unread = resources
    .filter((resource) => resource.kind === awsKinds.database && findAwsView(cluster, resource) === undefined)
    .map((resource) => ({
      dependency: resource.name,
      count: undefined,
      basis: `${formatAwsRef(resource)} was not read`,
    }));
  return {
    rooms: [
      ...views.flatMap((view) => [...measureDatabase(view, present), ...measureLimits(view, present)]),
      ...unread,
    ],
    saturation: full && `${full.ref.name} has hardly any free connections`,
  };
}

function measureDatabase(view: AwsView, present: number): Room[] {
  if (!isViewOf(view, 'database')) return [];
  const dependency = view.ref.name;
  const { used, max, isEstimate } = measureConnections(view);
  const cpu = Math.round(getLatest(view, 'CPUUtilization') ?? 0);
  const connections =
    used === undefined || max === undefined
      ? { count: undefined, basis: 'the use or the limit of its connections was not read' }
      : {
          count: countFitting(present, { used, max }),
          basis: `${used} of ${isEstimate ? 'about ' : ''}${max} connections are in use`,
        };
  return [
    { dependency, ...connections },
    { dependency, count: countFitting(present, { used: cpu, max: 100 }), basis: `its CPU is at ${cpu} %` },
  ];
}

/** Measures the limits beyond which a resource throttles requests, such as the capacity of a table. */
function measureLimits(view: AwsView, present: number): Room[] {
  const signals = findResourceType(view.ref.kind)?.signals ?? {};
  return listLimits(view).flatMap(({ metric, name, value: max, failures }) => {
    const used = getLatest(view, metric);
    if (used === undefined || !failures.some((failure) => signals[failure]?.role === 'throttles')) return [];
    const [use, limit] = [used, max].map((value) => formatMetricValue(view, metric, value));
    const basis = `it uses ${use} of its ${name} of ${limit}`;
    return { dependency: view.ref.name, count: countFitting(present, { used, max }), basis };
  });
}
