import pMap from 'p-map';
import type { Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { truncateText } from '../../../text/text.ts';
import { findRecommended } from '../../planning/opinions.ts';
import { omitRepeatedWrites } from '../../planning/same-writes.ts';
import { isRecordOf, selectFindingsToPlan } from '../../planning/select-findings.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { openTarget } from '../collect/readers.ts';
import type { InvestigationState } from '../llm-state.ts';
import { selectOwnFindings } from '../related.ts';
import { selectRelevantFindings } from '../relevant-findings.ts';
import type { StepInput } from '../workflow-state.ts';
import type { DraftResult } from './create-proposal.ts';
import { draftFindingProposal, type FindingPorts, listAlternatives } from './sources/finding.ts';

/** More findings than this indicate a cluster-wide problem, which is escalated. */
const maxRemediations = 10;

/** The proposal for a finding, or why it has none. `remediation` is the ID that its remediation would have. */
export interface Draft {
  finding: FindingRecord;
  remediation: string;
  draft: DraftResult;
}

/** Names the object of a finding. */
export const formatObject = ({ analysis: { object } }: FindingRecord): string => `${object.kind}/${object.name}`;

/** Tells a model why findings got no plan. */
export const listRefusals = (drafts: readonly Draft[]): string[] =>
  drafts.flatMap(({ finding, draft }) =>
    'refused' in draft ? truncateText(`${formatObject(finding)}: ${draft.refused}`, 1000) : [],
  );

const getPlan = ({ draft }: Draft) => ('proposal' in draft ? draft.proposal.plan : undefined);

/** Drafts a proposal for each finding to plan for. If the fix that an LLM recommends gets none, the rules' are tried. */
export async function draftProposals(
  ports: FindingPorts,
  input: StepInput & { state: InvestigationState },
  incident: Incident,
  { isPreview = false } = {},
): Promise<Draft[]> {
  const { tenant, now, state } = input;
  const guardrails = (await ports.settings.read(tenant, 'guardrails')).value;
  const reader = await openTarget(ports, incident, { session: incident.id, at: now });
  const stored = await loadItems(
    ports.store,
    schemas.finding,
    incidentPartition(tenant, incident.id),
    prefixes.finding,
  );
  const findRecord = (finding: Finding) => stored.findLast(({ value }) => isRecordOf(value, finding))?.value;
  const drafts = new Map<FindingRecord | undefined, Draft>();
  const isRefused = (finding: Finding) => {
    const draft = drafts.get(findRecord(finding))?.draft;
    return draft !== undefined && 'refused' in draft;
  };
  const common = { incident, guardrails, now, isSimulated: reader.isSimulated, attempt: state.followUp?.attempt ?? 1 };
  const { maxAttempts } = (await ports.settings.read(tenant, 'workflow')).value;
  const relevant = await selectOwnFindings(ports.store, incident, selectRelevantFindings(incident));
  const recommended = findRecommended(relevant);
  for (;;) {
    const findings = selectFindingsToPlan(relevant, isRefused);
    // Escalate once instead of flooding approvers with requests.
    if (findings.length > maxRemediations) return [];
    const selected = findings.flatMap((finding) => findRecord(finding) ?? []);
    const pending = selected.filter((finding) => !drafts.has(finding));
    if (pending.length === 0) return omitRepeatedWrites([...drafts.values()], getPlan);
    // The approver gets one request, with the fixes of the other findings as alternatives.
    const others = (findings[0] === recommended && drafts.size === 0 ? relevant : [])
      .filter((finding) => finding !== recommended)
      .flatMap((finding) => findRecord(finding) ?? [])
      .filter(({ actions }) => actions.length > 0)
      .slice(0, maxRemediations);
    const cluster = await reader.readLive([...pending, ...others]);
    const drafted = await pMap(pending, async (finding) => {
      // An unchanged finding can have the record of an earlier investigation.
      const remediation = deriveId(incident.id, input.execution, 'remediation', finding.id);
      if (common.attempt > maxAttempts)
        return { finding, remediation, draft: { refused: `reached the limit of ${maxAttempts} plans` } };
      const options = { ...common, remediation, finding, cluster, isPreview, isFollowUp: state.followUp !== undefined };
      const alternatives = await pMap(others, (other) => listAlternatives(ports, { ...options, finding: other }));
      return { finding, remediation, draft: await draftFindingProposal(ports, options, alternatives.flat()) };
    });
    for (const item of drafted) drafts.set(item.finding, item);
  }
}
