import { expect, test } from 'vitest';
import type { Resource } from '../../../../src/contracts/common/resource.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { collectIncident, incidentsFolder } from '../../../../tools/incidents/dataset.ts';
import { loadIncident } from '../../../../tools/incidents/replay.ts';
import { clusterRecord, crashLoopStatus, pod } from '../../../support/builders/objects.ts';

const lostNode = analyzeRecord(await collectIncident(loadIncident(incidentsFolder, '337-database-node-lost')));

test.for<[Resource, boolean]>([
  [{ kind: 'Node', name: 'kis-db-1' }, true],
  [{ kind: 'Host', name: 'kis-db-1' }, true],
  [{ kind: 'Pod', namespace: 'praxis-daten', name: 'oracle-0' }, true],
  [{ kind: 'Service', namespace: 'praxis', name: 'patienten' }, true],
  [{ kind: 'Application', name: 'patienten' }, true],
  [{ kind: 'Workload', namespace: 'praxis', name: 'oracle' }, false],
  [{ kind: 'Deployment', namespace: 'praxis-daten', name: 'oracle' }, false],
  [{ kind: 'Workload', name: 'kis-db-1' }, false],
  [{ kind: 'Host', name: 'oracle' }, false],
  [{ kind: 'AWS::RDS::DBInstance', name: 'oracle' }, false],
])('a lost node explains %j: %s', ([resource, isExplained]) => {
  const { findings, evidenceGaps } = selectFindings(lostNode, [resource], () => []).diagnosis;
  expect(findings.map(({ object }) => object.name)).toEqual(isExplained ? ['kis-db-1'] : []);
  expect(evidenceGaps.some(({ reason }) => reason.includes('was not examined'))).toBe(!isExplained);
});

test('each of many failing workloads gets its own finding', () => {
  const names = Array.from({ length: 30 }, (_, index) => `app${index}`);
  const pods = names.map((name) =>
    pod(name, { metadata: { ownerReferences: [] }, statuses: [crashLoopStatus('app', 137, 'OOMKilled')] }),
  );
  const state = analyzeRecord(clusterRecord(pods));
  for (const name of names)
    expect(selectFindings(state, [{ kind: 'Pod', namespace: 'shop', name }], () => [])).toMatchObject({
      diagnosis: { findings: [{ rank: 1, object: { name } }] },
      analyses: [{ object: { name } }],
      unrelated: { count: 29 },
    });
});
