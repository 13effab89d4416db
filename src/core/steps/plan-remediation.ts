import pMap from 'p-map';
import * as z from 'zod';
import type { FindingRecord, Incident } from '../../contracts/incidents/incident.ts';
import { selectRelevantFindings } from '../incidents/relevant-findings.ts';
import { hasStaleEvidence } from '../incidents/status.ts';
import {
  buildEntry,
  combine,
  fromStep,
  requireInvestigatedIncident,
  type Transition,
} from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { isRecordOf, selectFindingsToPlan } from '../planning/select-findings.ts';
import { addCitations } from '../proposals/citations.ts';
import { openRemediation, refuseRemediation } from '../proposals/open-remediation.ts';
import { draftFindingProposal } from '../proposals/sources/finding.ts';
import { commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { incidentPartition, prefixes } from '../store/keys.ts';
import { loadItems } from '../store/read.ts';
import { schemas, updateItem } from '../store/schemas.ts';
import { openTarget } from '../targets/readers.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** More findings than this indicate a cluster-wide problem, which is escalated. */
const maxRemediations = 10;

/** Opens a remediation with an initial plan for each finding that is relevant to the alert. */
export const planRemediation = defineStep({
  id: 'plan-remediation',
  name: 'Plan remediation',
  input: z.strictObject({ ...StepInput.shape }),
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const guardrails = (await ports.settings.read(tenant, 'guardrails')).value;
    const initial = await requireInvestigatedIncident(store, input);
    const reader = await openTarget(ports, initial.value, { session: incident, at: now });
    const findings = await listRelevantFindings(store, initial.value);
    const state = await reader.readLive(findings);
    const drafts = await pMap(findings, async (finding) => {
      // An unchanged finding can have the record of an earlier investigation.
      const remediation = deriveId(incident, input.execution, 'remediation', finding.id);
      const options = { incident: initial.value, remediation, finding, cluster: state, guardrails, now };
      return { finding, remediation, draft: await draftFindingProposal(ports, { ...options, demo: reader.demo }) };
    });
    return commit<{ verdict: 'planned' | 'none' | 'stale' }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('plan-remediation', input) },
      async () => {
        const storedIncident = await requireInvestigatedIncident(store, input);
        // Investigate alerts that joined since the diagnosis before requesting approval.
        if (hasStaleEvidence(storedIncident.value, now)) return { output: { verdict: 'stale' } };
        const origin = fromStep('plan-remediation', now);
        const changes: Partial<Transition>[] = [];
        const opened: string[] = [];
        const refusals: string[] = [];
        for (const { finding, remediation, draft } of drafts) {
          const planSource = { type: 'finding', finding: finding.id } as const;
          if ('refused' in draft) {
            const object = `${finding.analysis.object.kind}/${finding.analysis.object.name}`;
            const reason = `${object}: ${draft.refused}`;
            refusals.push(reason);
            changes.push(
              refuseRemediation(origin, { id: remediation, incident, tenant, source: planSource, reason }, object),
            );
          } else {
            opened.push(remediation);
            const proposal = await addCitations(store, draft.proposal);
            changes.push(openRemediation(origin, planSource, proposal, { problem: finding.analysis }));
          }
        }
        const planned = opened.length > 0;
        const reason = planned
          ? storedIncident.value.reason
          : `no plan: ${refusals.join('; ') || 'the findings do not explain this alert'}`;
        if (!planned) changes.push({ log: [buildEntry(origin, 'plan_invalidated', incident, { refusals })] });
        const next = { ...storedIncident.value, reason, remediations: opened, updatedAt: now };
        changes.push({ writes: [updateItem(schemas.incident, storedIncident, next)] });
        return { output: { verdict: planned ? 'planned' : 'none' }, ...combine(...changes) };
      },
    );
  },
});

/** Loads the latest records of the findings that are relevant to the alert. */
async function listRelevantFindings(
  store: Parameters<typeof loadItems>[0],
  incident: Incident,
): Promise<FindingRecord[]> {
  const stored = await loadItems(
    store,
    schemas.finding,
    incidentPartition(incident.tenant, incident.id),
    prefixes.finding,
  );
  const found = selectFindingsToPlan(selectRelevantFindings(incident)).flatMap((finding) => {
    const match = stored.findLast(({ value }) => isRecordOf(value, finding));
    return match === undefined ? [] : [match.value];
  });
  // Escalate once instead of flooding approvers with requests.
  return found.length > maxRemediations ? [] : found;
}
