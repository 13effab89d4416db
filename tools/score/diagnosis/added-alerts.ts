// Adds the alert that a recording would have raised, and checks that the diagnosis is no worse for it.

import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import { getCategory } from '../../../src/core/diagnosis/causes/registry.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import type { AnalyzedFinding } from '../../../src/core/diagnosis/result.ts';
import type { Symptoms } from '../../../src/core/diagnosis/symptoms.ts';
import { isWorkloadKind } from '../../../src/core/evidence/cluster/workloads/kinds.ts';
import { isSameTarget } from '../../../src/core/evidence/format.ts';
import type { LoadedRecording } from './score-perturbed.ts';

/** Alerts on a workload that a finding affects, or else on its object. */
export function buildAlert({ at }: ClusterStateRecord, { object, affected, analysis }: AnalyzedFinding): Symptoms {
  const { kind, namespace, name } = affected.find((target) => isWorkloadKind(target.kind)) ?? object;
  const startedAt = analysis.failureStats.since ?? at;
  return { alerts: [{ resource: { kind, namespace, name }, severity: 'medium', startedAt }] };
}

/** Returns the cause that comes first without an alert, if it no longer does with the recorded or an added one. */
export function findDemotedCause({ record, symptoms }: LoadedRecording): string | undefined {
  const [first] = diagnose(record, {}).findings;
  if (first === undefined || getCategory(first.analysis) === 'unknown') return undefined;
  const [withAlert] = diagnose(record, symptoms.find(({ alerts }) => alerts) ?? buildAlert(record, first)).findings;
  return withAlert?.cause.id === first.cause.id && isSameTarget(withAlert.object, first.object)
    ? undefined
    : first.cause.id;
}
