// A Job or a pod keeps the template that it was created from, so it goes on failing after that template is corrected.

import type { AnalysisResult } from '../../../../contracts/diagnosis/diagnosis.ts';
import { type KubeObject, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { citeObject, toCitedLine } from '../../../../views/diagnosis/provenance.ts';
import { listJobRuns, readCronJob } from '../../../evidence/cluster/batch/runs.ts';
import { belongsToRevision } from '../../../evidence/cluster/workloads/controller-revisions.ts';
import { describeTemplateChanges } from '../../../evidence/cluster/workloads/template-diff.ts';
import { getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { FixValues } from '../fix.ts';
import { getCause } from '../registry.ts';
import { findSubject } from './objects.ts';

/** The actions that replace an outdated instance, whatever the cause of its failure. */
export const replacementActions = ['job.delete', 'pod.delete'] as const;

/** A failing Job or pod that its controller does not update. */
interface Instance {
  object: KubeObject;
  template: PodTemplate;
  blocksLaterRuns?: boolean;
  /** Absent for a Job that has ended. */
  replacement?: FixValues & { id: (typeof replacementActions)[number] };
}

const reason = 'The template no longer has the value that fails. Whether its new value works is not known.';

/** Finds the failing instance of a finding, if the template of its workload no longer has the fault. */
export function findOutdatedInstance(
  cluster: ClusterState,
  analysis: AnalysisResult,
): (Instance & { changes: string[] }) | undefined {
  if (!['CronJob', 'StatefulSet', 'DaemonSet'].includes(analysis.object.kind)) return undefined;
  const source = findSubject({ cluster, analysis });
  const result = source && getWorkloadView(cluster, source);
  if (source === undefined || result?.is !== 'found') return undefined;
  const { view } = result;
  const instance = source.kind === 'CronJob' ? findLatestRun(cluster, source) : findPodsAwaitingDeletion(view);
  if (instance === undefined) return undefined;
  const hasFault = (template: PodTemplate) => getCause(analysis.analyzer)?.isInTemplate?.(template, analysis.facts);
  if (!hasFault(instance.template) || hasFault(view.template)) return undefined;
  return { ...instance, changes: describeTemplateChanges(instance.template, view.template) };
}

function findLatestRun(cluster: ClusterState, cronJob: KubeObject): Instance | undefined {
  const listed = listJobRuns(cluster, cronJob);
  const [job] = listed.is === 'found' ? listed.runs : [];
  const template = PodTemplate.safeParse(job?.spec?.template).data;
  if (job === undefined || template === undefined) return undefined;
  if (!job.status?.active) return { object: job, template };
  return {
    object: job,
    template,
    blocksLaterRuns: readCronJob(cronJob)?.spec.concurrencyPolicy === 'Forbid',
    replacement: { id: 'job.delete', target: toTarget(job), params: {}, source: 'state', reason },
  };
}

/** Takes the template from the pods' revision, because admission may have edited the pods themselves. */
function findPodsAwaitingDeletion({ object, earlier, unready }: WorkloadView): Instance | undefined {
  const [first] = unready;
  if (first === undefined || asRecord(object.spec.updateStrategy).type !== 'OnDelete') return undefined;
  const revision = earlier.find(({ replicaSet }) => unready.every((pod) => belongsToRevision(pod, replicaSet, object)));
  if (revision === undefined) return undefined;
  const params = { pods: unready.map(({ metadata }) => metadata.name) };
  return {
    object: first,
    template: revision.template,
    replacement: { id: 'pod.delete', params, source: 'state', reason },
  };
}

/** Says so in a result if its failing instance is outdated, and replaces its advice to edit the template. */
export function withOutdatedInstance(cluster: ClusterState, analysis: AnalysisResult): AnalysisResult {
  const instance = findOutdatedInstance(cluster, analysis);
  if (instance === undefined) return analysis;
  const { object, blocksLaterRuns, changes, replacement } = instance;
  const name = `${object.kind} ${object.metadata.name}`;
  const source = `${analysis.object.kind} ${analysis.object.name}`;
  const message = `${name} has an outdated template${blocksLaterRuns ? ' and blocks later runs' : ''}. Changed since then: ${changes.join('; ')}`;
  const advice = replacement ? `Delete ${name}` : 'Start a new run or wait for the next one';
  return {
    ...analysis,
    evidence: analysis.evidence.toSpliced(1, 0, toCitedLine({ from: citeObject(object), message })),
    recommendations: [
      {
        id: replacement?.id ?? 'job.recreate',
        message: `${advice}, because ${source} no longer has the value that fails`,
      },
    ],
  };
}
