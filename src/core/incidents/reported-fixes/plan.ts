// The plan that stands for a fix that a user has made another way. It says what must recover, and has nothing to run.

import type { Json } from '../../../contracts/common/json.ts';
import { isAwsResource, isKubernetesResource } from '../../../contracts/common/resource.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import { splitFindings } from '../../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { ProbeFacts } from '../../../contracts/probes/evidence.ts';
import type { Plan, Precondition, VerificationSpec } from '../../../contracts/remediation/plan.ts';
import { reportedFixActionId, undiagnosedCause } from '../../../views/incidents/fix-report.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { isSameObject } from '../../execution/executors/kubernetes/client.ts';
import { findObject } from '../../execution/verification/readers/kubernetes/cause.ts';
import { getSubject } from '../../learning/fixes.ts';
import { isRecordOf } from '../../planning/select-findings.ts';
import type { ControlRecords } from '../controls/list.ts';
import type { FixEvidence } from './evidence.ts';

type Records = Pick<ControlRecords, 'incident' | 'findings' | 'remediations'>;

/** Who has made a fix, and their masked description of it. */
export interface Claim {
  by: string;
  note: string;
}

/** Keeps the plan within the size limit of a stored item. */
const maxFindings = 10;

/** Lists the findings that a user's fix must end, most relevant first. */
export const listFindingsToEnd = (records: Records): Precondition[] => selectFindings(records).map(toPrecondition);

/**
 * Builds the plan for a fix that a user has made. The note is only the title of its step, because the title of a plan is
 * also shown outside the incident's project.
 *
 * @param claim - Undefined if Mendgate has noticed the change by itself.
 * @param evidence - Undefined until the target has been read.
 */
export function buildReportedPlan(records: Records, claim: Claim | undefined, evidence?: FixEvidence): Plan {
  const { incident } = records;
  const { edit, before, after, diff = '' } = evidence ?? {};
  // A fix is remembered for its first finding, which must be the one whose object was edited.
  const isEdited = ({ analysis }: FindingRecord) => Number(edit && isSameObject(analysis.object, edit.finding.object));
  const findings = selectFindings(records).sort((a, b) => isEdited(b) - isEdited(a));
  const analysis = findings[0]?.analysis;
  const target = analysis?.object ?? getSubject(incident);
  const title = claim ? `Fix reported by ${claim.by}` : `Change to ${target.name} by a user`;
  return {
    title,
    rootCause: analysis?.cause.title ?? 'No cause was found',
    evidence: (analysis?.evidence ?? []).map((line, index) => ({ id: `e${index + 1}`, ...line })),
    solution: 'A user made this fix without a plan. Mendgate only verifies it.',
    basis: claim ? `reported by ${claim.by}` : 'noticed by Mendgate',
    confidence: 0,
    pattern: analysis?.cause.id ?? undiagnosedCause,
    action: { id: reportedFixActionId, params: edit ? { changes: edit.changes as Json } : {}, risk: 'medium' },
    sources: {},
    target,
    preconditions: findings.map(toPrecondition),
    steps: [
      {
        type: 'command',
        title: claim?.note ?? title,
        byUser: { reason: 'a user has already made this fix' },
        ref: target,
        effect: 'irreversible',
        source: 'human',
        idempotent: false,
      },
    ],
    verification:
      findings.length > 0 ? selectVerification(incident, findings) : selectHealthCheck(incident, before ?? after),
    diff,
    blastRadius: { workloads: 0, replicas: 0, services: [] },
  };
}

function toPrecondition({ analysis: { analyzer, version, object, cause, facts } }: FindingRecord): Precondition {
  return { analyzer, version, object, cause: cause.id, facts };
}

/** Selects the findings of the latest diagnosis that had any, on the platform of its first one. */
function selectFindings(records: Records): FindingRecord[] {
  const current = splitFindings(records.incident.diagnosis?.findings).flatMap(
    (finding) =>
      records.findings.find((record) => isRecordOf(record, finding)) ??
      // Failed fixes revise a finding without another record.
      records.findings.find(({ analysis }) => isSameObject(analysis.object, finding.object)) ??
      [],
  );
  const findings = current.length > 0 ? [...new Set(current)] : listUnfixedFindings(records);
  const isOnAws = ({ analysis }: FindingRecord) => isAwsResource(analysis.object);
  const [first] = findings;
  return findings.filter((record) => first && isOnAws(record) === isOnAws(first)).slice(0, maxFindings);
}

/** An investigation that followed the user's fix has found nothing. The plans before it say what was wrong, unless one ran. */
function listUnfixedFindings({ findings, remediations }: Records): FindingRecord[] {
  const planned = remediations.filter(({ source }) => source.type !== 'report');
  const latest = planned
    .map(({ openedAt }) => openedAt)
    .sort()
    .at(-1);
  const last = planned.filter(({ openedAt }) => openedAt === latest);
  if (!last.every(({ outcome }) => ['withdrawn', 'expired', 'rejected', 'refused'].includes(outcome))) return [];
  return findings.filter(({ id }) => last.some(({ source }) => source.type === 'finding' && source.finding === id));
}

function selectVerification(incident: Incident, findings: readonly FindingRecord[]): VerificationSpec {
  const [first] = findings.map(({ analysis }) => analysis);
  if (first && isAwsResource(first.object)) return { type: 'aws' };
  const probes = incident.source === 'probe' ? (ProbeFacts.safeParse(first?.facts).data?.probes ?? []) : [];
  if (probes.length > 0) return { type: 'probe', probes };
  if (incident.cluster === undefined || !first || !isKubernetesResource(first.object)) return { type: 'alerts' };

  const affected = new Map(findings.flatMap(({ affected = [] }) => affected).map((item) => [toTargetKey(item), item]));
  return {
    type: 'kubernetes',
    longestGapSeconds: Math.max(...findings.map(({ analysis }) => analysis.failureStats.longestGapSeconds)),
    ...(affected.size > 0 && { affected: [...affected.values()] }),
  };
}

/** An alert also resolves when its pods are replaced, so a subject in the cluster must be healthy too. A pod may be gone. */
function selectHealthCheck(incident: Incident, state: ClusterStateRecord | undefined): VerificationSpec {
  const subject = getSubject(incident);
  const exists = state !== undefined && findObject(createClusterState(state), subject).is === 'found';
  return { type: exists && subject.kind !== 'Pod' ? 'kubernetes' : 'alerts' };
}
