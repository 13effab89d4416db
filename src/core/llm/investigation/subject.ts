import type { AwsEvidence } from '../../../contracts/aws/evidence.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { Guardrails } from '../../../contracts/config/settings.ts';
import type { ConnectionInfo } from '../../../contracts/connectors/request.ts';
import type { ClusterStateRecord, RecordedQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Diagnosis } from '../../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../../contracts/incidents/incident.ts';
import type { RunbookDefinition } from '../../../contracts/runbooks/definition.ts';
import type { CommandInspector } from '../../policy/command-guard/inspector.ts';
import type { ReadScope } from './reads/scope.ts';

/** What an investigation is about. None of it comes from a model. */
export interface InvestigationSubject {
  /** Limits reads, findings and fixes. */
  scope: ReadScope;
  /** What the alerts are about. */
  resource?: Resource | undefined;
  clusterState: ClusterStateRecord;
  /** What was read to check a model's plan, because `clusterState` lacks its targets. It makes no name known. */
  targetReads?: readonly RecordedQuery[];
  /** The same for AWS resources. They are all in the account and Region that the model may read. */
  awsTargets?: AwsEvidence;
  /** The rule-based diagnosis of `clusterState`. */
  diagnosis: Diagnosis;
  /** The records of its findings. Their fixes are the candidate plans. */
  records?: readonly Omit<FindingRecord, 'id'>[];
  guardrails: Guardrails;
  /** The active runbooks that the incident's project may run. */
  runbooks?: readonly RunbookDefinition[];
  /** Judges the commands of a plan. */
  inspector: CommandInspector;
  /** The database connections that the incident's project may use. */
  databases?: readonly ConnectionInfo[];
}
