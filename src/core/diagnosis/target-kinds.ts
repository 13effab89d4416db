import type { AwsEvidence } from '../../contracts/aws/evidence.ts';
import { formatAwsRef } from '../../contracts/aws/resources.ts';
import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { type ClusterStateRecord, hasCluster } from '../../contracts/diagnosis/cluster-state.ts';
import type { ProbeEvidence } from '../../contracts/probes/evidence.ts';
import { analyzeCluster, type ClusterAnalysis } from './analyze-cluster.ts';
import { analyzeAws } from './aws/analyze.ts';
import { analyzeGraph, locateInGraph } from './graph/analyze.ts';
import type { Scope } from './scope.ts';
import { type Inventory, locateSubject, type Subject } from './subjects.ts';

/** Collected evidence about one kind of target. It does no I/O: `targets/readers.ts` collects it. */
interface TargetEvidence {
  /** Ranks the causes in the evidence. */
  analyze(scope: Scope): ClusterAnalysis;
  /** Finds an alert's resource in the evidence. */
  locate(inventory: Inventory, resource: Resource): Subject;
  /** How many queries, resources or services were read, and how many reads failed. */
  count(): { reads: number; evidenceGaps: number };
}

/** Interprets a stored record according to the kind of target that it was collected from. */
export function interpretEvidence(record: ClusterStateRecord): TargetEvidence {
  if (record.aws) return hasCluster(record) ? interpretGraph(record, record.aws) : interpretAws(record.aws, record.at);
  return record.probes ? interpretProbes(record.probes) : interpretCluster(record);
}

const interpretCluster = (record: ClusterStateRecord): TargetEvidence => ({
  analyze: (scope) => analyzeCluster(record, scope),
  locate: locateInCluster,
  count: () => ({
    reads: record.reads.length,
    evidenceGaps: record.reads.filter(({ result }) => result.is === 'unknown').length,
  }),
});

/** AWS evidence covers one resource and its dependencies. A merged incident can have alerts about others. */
const interpretAws = (aws: AwsEvidence, at: string): TargetEvidence => ({
  analyze: () => analyzeAws(aws, at),
  locate(inventory, resource) {
    if (!isAwsResource(resource)) return locateInCluster(inventory, resource);
    const read = [aws.subject, ...aws.resources.map(({ ref }) => ref)].map(formatAwsRef);
    if (!read.includes(formatAwsRef(resource))) return locateOutside(formatAwsRef(aws.subject));
    return { isExplainedBy: ({ object }) => isAwsResource(object) };
  },
  count: () => ({ reads: aws.resources.length, evidenceGaps: aws.gaps.length + (aws.behind?.gaps.length ?? 0) }),
});

function interpretGraph(record: ClusterStateRecord, aws: AwsEvidence): TargetEvidence {
  const [inCluster, inAws] = [interpretCluster(record), interpretAws(aws, record.at)];
  return {
    analyze: (scope) => analyzeGraph(record, aws, scope),
    locate(inventory, resource) {
      const subject = inAws.locate(inventory, resource);
      return isAwsResource(resource) && !subject.notExamined ? locateInGraph(inventory, aws, resource) : subject;
    },
    count() {
      const [first, second] = [inCluster.count(), inAws.count()];
      return { reads: first.reads + second.reads, evidenceGaps: first.evidenceGaps + second.evidenceGaps };
    },
  };
}

const interpretProbes = ({ services, issues, gaps }: ProbeEvidence): TargetEvidence => ({
  analyze() {
    const affected = new Map(issues.map((issue) => [issue.analysis, issue.affected]));
    return { analyses: [...affected.keys()], affected, evidenceGaps: gaps };
  },
  locate: (_inventory, resource) => ({
    isExplainedBy: ({ object, affected }) => [object, ...affected].some(({ name }) => name === resource.name),
    ...(!services.some(({ name }) => name === resource.name) && { notExamined: 'it is not in the manifest' }),
  }),
  count: () => ({ reads: services.length, evidenceGaps: gaps.length }),
});

function locateInCluster(inventory: Inventory, resource: Resource): Subject {
  if (isAwsResource(resource)) return locateOutside('the Kubernetes cluster');
  if (resource.kind !== 'Namespace') return locateSubject(inventory, resource);
  // The API server lists nothing in a namespace that does not exist, which would look healthy.
  const isEmpty = !inventory.workloads.some(({ metadata }) => metadata.namespace === resource.name);
  return {
    isExplainedBy: ({ object, affected }) => [object, ...affected].some(({ namespace }) => namespace === resource.name),
    ...(isEmpty && {
      notExamined: `no workloads were found in it, so check that it exists in cluster ${inventory.record.source}`,
    }),
  };
}

const locateOutside = (read: string): Subject => ({ isExplainedBy: () => false, notExamined: `only ${read} was read` });
