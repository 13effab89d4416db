// @module-tag slow
import { expect, test } from 'vitest';
import type { Resource } from '../../../src/contracts/common/resource.ts';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { collectClusterState } from '../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { isWorkloadKind } from '../../../src/core/evidence/cluster/workloads/kinds.ts';
import { collectionSettings, incidentsFolder, listRecordedIncidents } from '../../../tools/score/diagnosis/dataset.ts';
import { loadIncident } from '../../../tools/score/diagnosis/replay.ts';
import { revalidateBothWays } from '../../support/builders/revalidation.ts';

/** Collects everything in the namespace of a recorded incident's first finding, for the narrower reads to be compared with. */
async function replay(name: string) {
  const { cluster, incident } = loadIncident(incidentsFolder, name);
  const options = { cluster, source: name, at: incident.evidence.at, settings: collectionSettings };
  const namespace = diagnose(await collectClusterState({ ...options, scope: {} }), {}).findings[0]?.object.namespace;
  const scope = namespace === undefined ? {} : { namespace };
  const collect = (alerting?: Resource[]) =>
    collectClusterState({ ...options, scope, alerting, mayFollow: () => true });
  const record = await collect();
  return { cluster, namespace, collect, record, findings: diagnose(record, scope).findings };
}

const explain = (record: ClusterStateRecord, resource: Resource) =>
  diagnose(record, { alerts: [{ resource }] }).findings.map(({ cause, object }) => `${cause.id} ${object.name}`);

test.for(listRecordedIncidents())('%s has the same findings if only the needed evidence is read', async (name) => {
  const { cluster, namespace, collect, record, findings } = await replay(name);
  for (const { analysis, affected } of findings) {
    const own = analysis.object.namespace === namespace ? record : undefined;
    const { onDemand, collected } = await revalidateBothWays(analysis, { cluster, at: record.at }, own);
    expect(onDemand, analysis.cause.id).toEqual(collected);

    const alerting = affected.findLast(({ kind }) => isWorkloadKind(kind)) ?? analysis.object;
    expect(explain(await collect([alerting]), alerting)).toEqual(explain(record, alerting));
  }
});
