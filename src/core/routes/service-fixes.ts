import { MendgateError } from '../../contracts/common/errors.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { ServiceFixRequest } from '../../contracts/probes/review.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { normalizeLine } from '../../text/text.ts';
import { buildPlannedIncident } from '../incidents/planned-incident.ts';
import { openRemediation } from '../incidents/proposals/open-remediation.ts';
import { draftFixProposal } from '../incidents/proposals/service-fix.ts';
import { buildEntry, combine, type Origin } from '../incidents/transitions.ts';
import { commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineHandlers } from './handler.ts';

/** The handler that hands a reviewed fix to the remediation workflow. */
export const serviceFixHandlers = defineHandlers('service-fixes', {
  'submit-service-fix': async (ports, { user: caller, body }) => {
    const { tenant, id: user } = caller;
    const now = ports.clock.now();
    const id = deriveIncidentId(body);
    const remediation = deriveId(tenant, id, 'remediation');
    const incident = buildIncident(body, { id, tenant, openedAt: now, remediations: [remediation] });
    const opened = await commit<boolean>(ports.store, { tenant, incident: id }, async () => {
      if (await loadItem(ports.store, schemas.incident, keys.incident(tenant, id))) return { output: false };
      const draft = await draftFixProposal(ports, { ...body, incident, remediation, now });
      if ('refused' in draft) throw new MendgateError('Unprocessable', draft.refused, 'Probe and review again.');
      const origin: Origin = { at: now, actor: { kind: 'user', id: user } };
      return { output: true, ...buildOpening(origin, body, incident, draft.proposal) };
    });
    return { status: 202, body: { incident: id, remediation, opened } };
  },
});

/** Makes each fix of a report run at most once. The ID keeps the report's ULID timestamp, because incidents sort by ID. */
const deriveIncidentId = ({ report, fix }: ServiceFixRequest): string =>
  report.slice(0, 10) + deriveId(report, fix.service, fix.action).slice(0, 16).toUpperCase();

function buildIncident(
  { issue, fix, report }: ServiceFixRequest,
  identity: Pick<Incident, 'id' | 'tenant' | 'openedAt' | 'remediations'>,
): Incident {
  const title = normalizeLine(`${fix.service}: ${issue.cause.title}`, 200);
  const reason = `reviewed in probe report ${report}`;
  return {
    ...identity,
    title,
    reasons: [{ type: 'requested', request: reason }],
    status: 'open',
    source: 'manual',
    webhook: 'api',
    resource: { kind: 'Application', name: fix.service },
    updatedAt: identity.openedAt,
    alerts: 0,
    dirty: false,
    triage: {
      severity: issue.severity,
      category: 'application',
      confidence: fix.confidence,
      summary: title,
      likelyCause: issue.cause.title,
      affectedServices: issue.affected.map(({ name }) => name),
      recommendedActions: [fix.title],
      actionable: true,
      reasons: [reason],
    },
  };
}

function buildOpening(origin: Origin, request: ServiceFixRequest, incident: Incident, proposal: Proposal) {
  const { report, manifestHash, overrides } = request;
  const { id, title, source } = incident;
  const log = [buildEntry(origin, 'incident_opened', id, { title, source, report, manifestHash })];
  return combine(
    { writes: buildPlannedIncident(incident), log },
    openRemediation(origin, { type: 'probe_review' }, proposal, { detail: overrides ? { overrides } : {} }),
  );
}
