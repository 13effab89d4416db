import pMap from 'p-map';
import * as z from 'zod';
import type { FindingRecord, Incident } from '../../contracts/incidents/incident.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import { attachPullRequests } from '../gitops/plan-pull-requests.ts';
import { selectRelevantFindings } from '../incidents/relevant-findings.ts';
import { hasStaleEvidence } from '../incidents/status.ts';
import { requireInvestigatedIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { draftBestProposal } from '../learning/select.ts';
import { isRecordOf, selectFindingsToPlan } from '../planning/select-findings.ts';
import { addCitations } from '../proposals/citations.ts';
import { openFindingSource } from '../proposals/probe-source.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { incidentPartition, keys, prefixes } from '../store/keys.ts';
import { loadItems } from '../store/read.ts';
import { createItem, schemas, updateItem } from '../store/schemas.ts';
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
    const source = await openFindingSource(ports, initial.value, { session: incident, at: now });
    const findings = await listRelevantFindings(store, initial.value);
    const state = await source.fetchState(findings);
    const drafts = await pMap(findings, async (finding) => {
      // An unchanged finding can have the record of an earlier investigation.
      const remediation = deriveId(incident, input.execution, 'remediation', finding.id);
      return {
        finding,
        remediation,
        draft: await attachPullRequests(
          ports,
          await draftBestProposal(ports, {
            incident: initial.value,
            remediation,
            finding,
            attempt: 1,
            cluster: state,
            built: await source.buildPlans?.(finding, remediation),
            guardrails,
            demo: source.demo,
            now,
          }),
        ),
      };
    });
    return commit<{ verdict: 'planned' | 'none' | 'stale' }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('plan-remediation', input) },
      async () => {
        const storedIncident = await requireInvestigatedIncident(store, input);
        // Investigate alerts that joined since the diagnosis before requesting approval.
        if (hasStaleEvidence(storedIncident.value, now)) return { output: { verdict: 'stale' } };
        const writes = [];
        const log = [];
        const opened: string[] = [];
        const refusals: string[] = [];
        for (const { finding, remediation, draft } of drafts) {
          const object = `${finding.analysis.object.kind}/${finding.analysis.object.name}`;
          const base = { id: remediation, incident, tenant, finding: finding.id, attempt: 1, openedAt: now };
          if ('refused' in draft) {
            // Store a refused remediation, so that the incident cannot end as recovered with an unfixed finding.
            const reason = `${object}: ${draft.refused}`;
            refusals.push(reason);
            const refused: Remediation = {
              ...base,
              status: 'ended',
              outcome: 'refused',
              reason,
              proposal: 'none',
              endedAt: now,
            };
            writes.push(createItem(schemas.remediation, keys.remediation(tenant, incident, remediation), refused));
            log.push(
              buildSystemEntry('plan-remediation', now, 'remediation_closed', remediation, {
                object,
                outcome: 'refused',
                reason,
              }),
            );
            continue;
          }
          const proposal = await addCitations(store, draft.proposal);
          const { runbook } = proposal.plan;
          const record: Remediation = {
            ...base,
            ...(runbook && { runbook: { name: runbook.name, version: runbook.version } }),
            status: 'planning',
            outcome: 'pending',
            reason: 'planning in progress',
            proposal: proposal.id,
          };
          opened.push(remediation);
          writes.push(
            createItem(schemas.remediation, keys.remediation(tenant, incident, remediation), record),
            createItem(schemas.proposal, keys.proposal(tenant, incident, proposal.id), proposal),
          );
          log.push(
            buildSystemEntry('plan-remediation', now, 'remediation_opened', remediation, {
              object,
              cause: finding.analysis.cause.id,
            }),
            buildSystemEntry('plan-remediation', now, 'plan_created', proposal.id, {
              action: proposal.plan.action.id,
              planHash: proposal.planHash,
              confidence: proposal.plan.confidence,
              basis: proposal.plan.basis,
            }),
          );
        }
        const planned = opened.length > 0;
        const reason = planned
          ? storedIncident.value.reason
          : `no plan: ${refusals.join('; ') || 'the findings do not explain this alert'}`;
        if (!planned) log.push(buildSystemEntry('plan-remediation', now, 'plan_invalidated', incident, { refusals }));
        return {
          output: { verdict: planned ? ('planned' as const) : ('none' as const) },
          writes: [
            ...writes,
            updateItem(schemas.incident, storedIncident, {
              ...storedIncident.value,
              reason,
              remediations: opened,
              updatedAt: now,
            }),
          ],
          log,
        };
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
