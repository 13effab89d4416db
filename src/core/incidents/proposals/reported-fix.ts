// The plan that stands for a fix that a user has made another way. It says what must recover, and has nothing to run.

import { isAwsResource, isKubernetesResource, type Resource } from '../../../contracts/common/resource.ts';
import { truncateText } from '../../../contracts/common/text.ts';
import { splitFindings } from '../../../contracts/diagnosis/diagnosis.ts';
import { reportedFixActionId } from '../../../contracts/incidents/fix-report.ts';
import type { FindingRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { ProbeFacts } from '../../../contracts/probes/evidence.ts';
import type { Plan, VerificationSpec } from '../../../contracts/remediation/plan.ts';
import type { Remediation } from '../../../contracts/remediation/remediation.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { isRecordOf } from '../../planning/select-findings.ts';

interface Records {
  incident: Incident;
  findings: readonly FindingRecord[];
  remediations: readonly Remediation[];
}

/** Keeps the plan within the size limit of a stored item. */
const maxFindings = 10;
const maxTitleLength = 80;
/** The cause of an incident without a finding. */
const undiagnosed = { id: 'undiagnosed', title: 'No cause was found' };

/**
 * Builds the plan for a reported fix from the incident's records. The fix must end all of the incident's findings.
 *
 * @param note - The user's masked description of the fix.
 */
export function buildReportedPlan(records: Records, by: string, note: string): Plan {
  const { incident } = records;
  const findings = selectFindings(records);
  const analysis = findings[0]?.analysis;
  const cause = analysis?.cause ?? undiagnosed;
  const target = analysis?.object ?? getSubject(incident);
  return {
    title: truncateText(note, maxTitleLength),
    rootCause: cause.title,
    evidence: (analysis?.evidence ?? []).map((line, index) => ({ id: `e${index + 1}`, ...line })),
    solution: `${by} reported this fix after making it.`,
    basis: `reported by ${by}`,
    confidence: 0,
    pattern: cause.id,
    action: { id: reportedFixActionId, params: {}, risk: 'medium' },
    sources: {},
    target,
    preconditions: findings.map(({ analysis: { analyzer, version, object, cause, facts } }) => ({
      analyzer,
      version,
      object,
      cause: cause.id,
      facts,
    })),
    steps: [
      {
        type: 'command',
        title: note,
        byUser: { reason: `${by} has already made this fix` },
        ref: target,
        effect: 'irreversible',
        source: 'human',
        idempotent: false,
      },
    ],
    verification: selectVerification(incident, findings),
    diff: '',
    blastRadius: { workloads: 0, replicas: 0, services: [] },
  };
}

/** Selects the findings of the latest diagnosis that had any, on the platform of its first one. */
function selectFindings(records: Records): FindingRecord[] {
  const current = splitFindings(records.incident.diagnosis?.findings).flatMap(
    (finding) => records.findings.find((record) => isRecordOf(record, finding)) ?? [],
  );
  const findings = current.length > 0 ? current : listUnfixedFindings(records);
  const isOnAws = ({ analysis }: FindingRecord) => isAwsResource(analysis.object);
  const [first] = findings;
  return findings.filter((record) => first && isOnAws(record) === isOnAws(first)).slice(0, maxFindings);
}

/** An investigation that followed the user's fix has found nothing. The plans before it say what was wrong, unless one ran. */
function listUnfixedFindings({ findings, remediations }: Records): FindingRecord[] {
  const latest = remediations
    .map(({ openedAt }) => openedAt)
    .sort()
    .at(-1);
  const last = remediations.filter(({ openedAt }) => openedAt === latest);
  if (!last.every(({ outcome }) => ['withdrawn', 'expired', 'rejected', 'refused'].includes(outcome))) return [];
  return findings.filter(({ id }) => last.some(({ source }) => source.type === 'finding' && source.finding === id));
}

const getSubject = ({ located, resource, namespace, workload, title }: Incident): Resource =>
  located?.resource ?? resource ?? { kind: 'Application', namespace, name: workload ?? title };

function selectVerification(incident: Incident, findings: readonly FindingRecord[]): VerificationSpec {
  const [first] = findings;
  if (first === undefined) return { type: 'alerts' };
  const { object, facts } = first.analysis;
  if (isAwsResource(object)) return { type: 'aws' };
  const probes = incident.source === 'probe' ? (ProbeFacts.safeParse(facts).data?.probes ?? []) : [];
  if (probes.length > 0) return { type: 'probe', probes };
  if (incident.cluster === undefined || !isKubernetesResource(object)) return { type: 'alerts' };

  const affected = new Map(findings.flatMap(({ affected = [] }) => affected).map((item) => [toTargetKey(item), item]));
  return {
    type: 'kubernetes',
    longestGapSeconds: Math.max(...findings.map(({ analysis }) => analysis.failureStats.longestGapSeconds)),
    ...(affected.size > 0 && { affected: [...affected.values()] }),
  };
}
