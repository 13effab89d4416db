// Measures the checks that a monitoring system runs against the objects of an incident.

import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { findSignalGap } from './metrics.ts';
import {
  findIndicator,
  inspect,
  listOwnIndicators,
  type Round,
  recordSample,
  type Sample,
  toUnreadable,
} from './round.ts';
import { dedupe, expand, listNamedResources, resolveServices } from './workloads.ts';

/** A monitoring system may run a check only every few minutes. */
const lagSeconds = 180;
const maxObjects = 5;

/** Measures the external checks of each object that had any before the fix, or whose source failed then. */
export async function readExternalChecks(round: Round): Promise<Indicator[]> {
  const indicators: Indicator[] = [];
  for (const resource of await listCheckedObjects(round)) {
    const [id, name] = [`checks ${toTargetKey(resource)}`, `the external checks of ${formatResource(resource)}`];
    const wasReported = findIndicator(round, id)?.measurements.some(({ is }) => is !== 'unknown');
    const missing: Sample = { is: 'unknown', omitsName: true, message: 'are no longer reported' };
    const sample = await inspect(round, resource, (cluster) => measureChecks(cluster, resource));
    if (sample || wasReported)
      indicators.push(
        recordSample(round, { id, name, resource, kind: 'metric', isWork: true, lagSeconds }, sample ?? missing),
      );
  }
  return indicators.slice(0, maxObjects);
}

async function listCheckedObjects(round: Round): Promise<Resource[]> {
  if (!round.isBeforeFix) return listOwnIndicators(round).flatMap(({ resource }) => resource ?? []);
  const named = listNamedResources(round);
  return dedupe([...(await expand(round, named, resolveServices)).map(toTarget), ...named]);
}

function measureChecks(cluster: ClusterState, resource: Resource): Sample | undefined {
  const gap = findSignalGap(cluster, 'checks', resource.namespace);
  if (gap !== undefined) return toUnreadable(gap);
  const read = cluster.signals('checks', resource.namespace);
  const checks = (read.is === 'found' ? read.items : []).filter(
    ({ target }) => target.kind === resource.kind && target.name === resource.name,
  );
  const failing = checks.find(({ ok }) => !ok);
  if (failing === undefined) return checks.length > 0 ? { is: 'good' } : undefined;
  const check = [failing.type, failing.target.port].filter(Boolean).join('/');
  return { is: 'bad', message: `the ${check} check of ${formatResource(resource)} fails` };
}
