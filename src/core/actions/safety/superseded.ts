// Older code can return without any edit of an image, if a plan starts a stopped workload or sends requests to an earlier one.

import type { Resource } from '../../../contracts/common/resource.ts';
import { type KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import { parseImage } from '../../../shared/kubernetes/image.ts';
import { listSelectedWorkloads, type WorkloadSummary } from '../../evidence/cluster/network/services.ts';
import { toTarget } from '../../evidence/finding.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { PlanEffect } from './effect.ts';
import { isDowngrade } from './images.ts';

type Release = Pick<WorkloadSummary, 'object' | 'template'>;

/** Whether a workload runs another version of one of a release's images, and that version is not known to be lower. */
const maySupersede = (successor: Release, { template }: Release): boolean =>
  successor.template.spec.containers.some(({ image }) =>
    template.spec.containers.some(
      (own) =>
        own.image !== image &&
        parseImage(own.image).baseName === parseImage(image).baseName &&
        !isDowngrade(own.image, image),
    ),
  );

const listSuperseded = (releases: readonly Release[], successors: readonly Release[]): Resource[] =>
  releases
    .filter((release) => successors.some((successor) => maySupersede(successor, release)))
    .map(({ object }) => toTarget(object));

function listSelected(cluster: ClusterState, object: KubeObject): WorkloadSummary[] {
  const service = object.kind === 'Service' ? Service.safeParse(object).data : undefined;
  return service ? listSelectedWorkloads(cluster, service) : [];
}

/** Lists the workloads that a plan starts. Nothing shows whether other code has worked on their data in the meantime. */
export const listStartedWorkloads = ({ workloads }: PlanEffect): Resource[] =>
  workloads
    .filter(({ before, after }) => before.spec.replicas === 0 && after.spec.replicas !== 0)
    .map(({ workload }) => toTarget(workload.object));

/** Lists the workloads that a plan sends requests to, although another one has taken over with other code. */
export const listSupersededWorkloads = ({ cluster, objects }: PlanEffect): Resource[] =>
  objects.flatMap((change) => {
    const [before, after] = [listSelected(cluster, change.before), listSelected(cluster, change.after)];
    const added = after.filter(({ object }) => !before.some((other) => other.object === object));
    return listSuperseded(added, before);
  });
