import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import type { OpenLinkResponse } from '../../contracts/api/links.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import type { Decision } from '../../contracts/remediation/remediation.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { getUserTask } from '../../views/decision/request.ts';
import { withholdCommands } from '../../views/decision/steps.ts';
import { formatCitedLine } from '../../views/diagnosis/evidence.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { canApprove } from '../approvals/approvers.ts';
import {
  type ApprovalLink,
  expiredLinkError,
  invalidLinkError,
  linkSecretName,
  outdatedLinkError,
  parseApprovalLink,
} from '../approvals/link.ts';
import { getNotificationKey } from '../approvals/notification-records.ts';
import { isOpen } from '../approvals/requests.ts';
import { loadApprovalWithHeader } from '../incidents/approval-details.ts';
import type { ViewPorts } from '../incidents/request-view.ts';
import { requiresSso } from '../platform/access/auth/email-sign-in.ts';
import { coversPlan } from '../platform/access/tenancy/plans.ts';
import { assertNotSuspended } from '../platform/access/tenancy/tenants.ts';
import { redactJson } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems, requireItem } from '../platform/store/read.ts';
import { anyRequest, schemas } from '../platform/store/schemas.ts';
import { defineHandlers, ok } from './handler.ts';

/**
 * Serves the data for the approval link page. It has no side effects, because email scanners and previews open links
 * automatically. The token is sent in the body to keep it out of access logs.
 */
export const linkHandlers = defineHandlers('links', {
  'open-link': async (ports, { body: input }) => {
    const { store, clock, secrets } = ports;
    const now = clock.now();
    const parsed = parseApprovalLink(input.link, await secrets.read(linkSecretName), now);
    if (parsed.is === 'forged') throw invalidLinkError('Unauthorized');
    if (parsed.is === 'expired') throw expiredLinkError(parsed.link);
    await assertNotSuspended(store, parsed.link.tenant);
    return ok(await loadLinkDetails(ports, parsed.link, now));
  },
});

async function loadLinkDetails(ports: ViewPorts, link: ApprovalLink, now: string): Promise<OpenLinkResponse> {
  const { store, site } = ports;
  const { tenant, incident } = link;
  const approvalRequest = (
    await loadItem(store, anyRequest, keys.approvalRequest(tenant, incident, link.approvalRequest))
  )?.value;
  if (approvalRequest === undefined || approvalRequest.planHash !== link.planHash) throw outdatedLinkError();
  const recipient = (await loadItem(store, schemas.user, keys.user(tenant, link.approver)))?.value;
  if (recipient === undefined || !canApprove(recipient) || !(await coversPlan(store, recipient, approvalRequest)))
    throw new MendgateError(
      'Forbidden',
      'the recipient of this link is no longer an approver',
      'Contact an owner if this is unexpected.',
      { reason: 'no_approver' },
    );
  const pk = incidentPartition(tenant, incident);
  const [storedIncident, details, remediation, notification, decisions] = await Promise.all([
    requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`),
    loadApprovalWithHeader(ports, approvalRequest),
    requireItem(
      store,
      schemas.remediation,
      keys.remediation(tenant, incident, approvalRequest.remediation),
      'remediation',
    ),
    loadItem(store, schemas.notification, getNotificationKey(approvalRequest, recipient.id)),
    loadItems(store, schemas.decision, pk, prefixes.decision),
  ]);
  const { source } = remediation.value;
  const record =
    source.type === 'finding'
      ? await loadItem(store, schemas.finding, keys.finding(tenant, incident, source.finding))
      : undefined;
  const requestDecisions = decisions
    .map(({ value }) => value)
    .filter((item) => item.approvalRequest === approvalRequest.id);
  const open = isOpen(approvalRequest) && approvalRequest.expiresAt > now;
  const { id, title, status, cluster, namespace, workload, openedAt, triage } = storedIncident.value;
  const { status: remediationStatus, outcome, recovery, reason: remediationReason, attempt } = remediation.value;
  // The caller may not be signed in, so apply the same redaction as in the email.
  const response = redactJson<OpenLinkResponse>({
    approvalRequest: omitRawValues(omitCommands(details)),
    incident: {
      id,
      title,
      status,
      reason: describeReasons(storedIncident.value),
      cluster,
      ...(namespace !== undefined && { namespace }),
      ...(workload !== undefined && { workload }),
      openedAt,
      severity: triage?.severity ?? null,
      category: triage?.category ?? null,
    },
    finding: record === undefined ? null : toFinding(record.value, storedIncident.value.diagnosis?.findings),
    sentTo: { id: recipient.id, name: recipient.name },
    usedAt: notification?.value.usedAt ?? null,
    open,
    ended: open ? null : await loadOutcome(store, approvalRequest, requestDecisions),
    remediation: { status: remediationStatus, outcome, recovery, reason: remediationReason, attempt },
  });
  const canEmail = site.sendSignInEmail !== undefined && !requiresSso(site, recipient);
  return { ...response, ...(canEmail && { signInEmail: recipient.email }) };
}

/** A link is not a sign-in. As in the email, it shows no command output and no raw parameters, which an edit repeats and a refusal can quote. */
function omitRawValues({ previousOutput: _output, edit, inputError, ...details }: ApprovalDetails): ApprovalDetails {
  return {
    ...details,
    plan: omitParams(details.plan),
    alternatives: details.alternatives.map(omitParams),
    ...(edit && { edit: { ...edit, before: {}, after: {} } }),
    ...(inputError && { inputError: 'Open the incident to see why the values were refused.' }),
  };
}

/** Whoever has the link need not be a user, so the commands and what they printed are shown only after sign-in. */
function omitCommands({ report, confirmation, ...details }: ApprovalDetails): ApprovalDetails {
  const { plan } = details;
  const steps = plan.steps.map((step) =>
    step.type === 'command' ? { ...step, command: undefined, undo: undefined } : step,
  );
  return {
    ...details,
    plan: { ...plan, steps, reverses: plan.reverses && { ...plan.reverses, command: undefined } },
    confirmation: confirmation && {
      ...confirmation,
      command: undefined,
      // The instructions of a runbook can have a command.
      ...(getUserTask(details) === 'step' && { message: 'The plan waits for a user to run a step.' }),
    },
    steps: details.steps.map(withholdCommands),
    report: report && { by: report.by, at: report.at, steps: report.steps?.map(({ output: _, ...step }) => step) },
  };
}

const omitParams = <T extends { action: object }>(fix: T): T => ({ ...fix, action: { ...fix.action, params: {} } });

/** Converts a stored finding, taking the affected workloads from the incident's diagnosis. */
function toFinding(record: FindingRecord, findings: readonly Finding[] = []): Finding {
  const { object, cause, confidence, evidence } = record.analysis;
  const match = splitFindings(findings).find(
    (item) => item.cause.id === cause.id && JSON.stringify(item.object) === JSON.stringify(object),
  );
  return {
    rank: record.rank,
    object,
    cause,
    confidence,
    evidence: evidence.map((line, index) => ({ id: `e${index + 1}`, from: line.from, message: formatCitedLine(line) })),
    affected: match?.affected ?? [],
    actions: record.actions.map((action) => ({ ...action, params: {}, executable: true })),
  };
}
type Finding = NonNullable<OpenLinkResponse['finding']>;

async function loadOutcome(
  store: Store,
  approvalRequest: AnyRequest,
  requestDecisions: readonly Decision[],
): Promise<NonNullable<OpenLinkResponse['ended']>> {
  const status = isOpen(approvalRequest) ? 'expired' : approvalRequest.status;
  const verdicts = requestDecisions
    .filter(({ verdict }) => verdict !== 'need_more_info')
    .toSorted((a, b) => (a.at < b.at ? -1 : 1));
  const last = verdicts.at(-1);
  const loadUserRef = async ({ by }: Decision) => {
    const user = await loadItem(store, schemas.user, keys.user(approvalRequest.tenant, by));
    return { id: by, name: user?.value.name ?? by };
  };
  return {
    status,
    by: await Promise.all(verdicts.map(loadUserRef)),
    at: status === 'expired' ? approvalRequest.expiresAt : (last?.at ?? null),
    reason: last?.reason ?? null,
  };
}
