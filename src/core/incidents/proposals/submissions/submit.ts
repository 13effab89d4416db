import pMap from 'p-map';
import type { SubmissionRequest, SubmissionStatus } from '../../../../contracts/api/submissions.ts';
import type { Principal } from '../../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { isAwsResource } from '../../../../contracts/common/resource.ts';
import type { Incident } from '../../../../contracts/incidents/incident.ts';
import { isKnownKind } from '../../../../contracts/kubernetes/any-kind.ts';
import { AnyKind, kinds } from '../../../../contracts/kubernetes/core.ts';
import type { Proposal } from '../../../../contracts/remediation/remediation.ts';
import type { ProposedAction } from '../../../../contracts/remediation/submission.ts';
import { NamespaceName } from '../../../../contracts/tenancy/project.ts';
import { normalizeLine } from '../../../../text/text.ts';
import { describeSubmitter } from '../../../../views/remediation/submission.ts';
import { checkReply, loadModelGuard } from '../../../llm/prose.ts';
import { assertTenantCluster } from '../../../platform/access/tenancy/clusters.ts';
import { authorizeTarget, type TargetPorts } from '../../../platform/access/tenancy/projects.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { commit } from '../../../platform/store/commit.ts';
import { deriveId } from '../../../platform/store/hash.ts';
import { buildPlannedIncident } from '../../planned-incident.ts';
import { buildEntry, combine, type Origin, type Transition } from '../../transitions.ts';
import { openRemediation } from '../open-remediation.ts';
import { type DraftPorts, draftSubmittedProposal } from '../sources/submission.ts';
import { describeNewSubmission } from './status.ts';

/**
 * Opens an incident with one remediation for each proposed action. If any is refused, nothing is stored.
 *
 * @throws MendgateError `Forbidden` for a target outside the caller's projects, `InvalidInput` for an incomplete one, or
 * `Unprocessable` with the reason for each action that cannot be planned.
 */
export async function submitProposals(
  ports: DraftPorts & Pick<Ports, 'clock' | 'ids' | 'inventory'>,
  caller: Principal,
  body: SubmissionRequest,
): Promise<SubmissionStatus> {
  const { store } = ports;
  const { tenant } = caller;
  const requests = body.proposals.map((request, index) => normalizeRequest(request, body, index));
  const project = await resolveProject(ports, caller, { ...body, proposals: requests });
  if (body.cluster !== undefined) await assertTenantCluster(ports, tenant, body.cluster);
  const now = ports.clock.now();
  const draft: Incident = {
    id: ports.ids.next(),
    tenant,
    project,
    title: '',
    reasons: [{ type: 'requested', request: `submitted by ${describeSubmitter(toSubmitter(caller))}` }],
    status: 'open',
    source: 'manual',
    webhook: 'api',
    cluster: body.cluster,
    namespace: requests.find(({ target }) => !isAwsResource(target))?.target.namespace,
    resource: requests[0]?.target,
    openedAt: now,
    updatedAt: now,
    alerts: 0,
    dirty: false,
    remediations: [],
  };
  const proposals = await draftAll(ports, draft, caller, requests);
  for (const namespace of new Set(proposals.flatMap(listChangedNamespaces)))
    await authorizeTarget(ports, caller, { cluster: draft.cluster, namespace });

  const remediations = proposals.map(({ remediation }) => remediation);
  const guard = await loadModelGuard(ports.settings, tenant);
  const [title, reference] = [body.title, body.reference].map((text) => text && String(checkReply(text, { guard })));
  const incident = { ...draft, title: buildTitle({ ...body, title, reference }, proposals), remediations };
  const opening = buildOpening({ at: now, actor: { kind: 'user', id: caller.id } }, incident, proposals);
  await commit(store, { tenant, incident: incident.id }, async () => ({ output: null, ...opening }));
  return describeNewSubmission(ports, incident, proposals);
}

const toSubmitter = ({ id, credential }: Principal) => ({
  by: id,
  token: credential?.name,
  countsAs: credential?.issuedBy,
});

const cleanText = (text: string, maxLength: number): string => redactText(normalizeLine(text, maxLength));

/** The namespace decides the project and the policy, so a cluster-scoped object must not be given one. */
function normalizeRequest(request: ProposedAction, body: SubmissionRequest, index: number): ProposedAction {
  const invalid = (message: string, hint: string) =>
    new MendgateError('InvalidInput', `proposals.${index}: ${message}`, hint);
  const reason = cleanText(request.reason, 1000);
  if (isAwsResource(request.target)) {
    if (request.cause !== undefined) return { ...request, reason };
    throw invalid(
      'a change to an AWS resource cannot be verified without a cause',
      'Set cause to the ID of a finding.',
    );
  }
  const { name, container, namespace = body.namespace } = request.target;
  const kind = AnyKind.safeParse(request.target.kind).data;
  if (kind === undefined)
    throw invalid(
      `unknown kind ${request.target.kind}`,
      'Use a kind such as Deployment or Certificate.cert-manager.io.',
    );
  if (body.cluster === undefined) throw invalid(`a ${kind} needs a cluster`, 'Set cluster.');
  // An object without a namespace is not found in one, so naming a project's namespace does not lead to it.
  if (isKnownKind(kind) ? !kinds[kind].namespaced : namespace === undefined)
    return { ...request, reason, target: { kind, name } };
  if (!NamespaceName.safeParse(namespace).success) throw invalid(`a ${kind} needs a valid namespace`, 'Set namespace.');
  return { ...request, reason, target: { kind, namespace, name, ...(container && { container }) } };
}

/** Runs before anything is read, so that a refusal reveals nothing about another project's resources. */
async function resolveProject(
  ports: TargetPorts,
  caller: Principal,
  body: SubmissionRequest,
): Promise<string | undefined> {
  const { cluster, project } = body;
  const owners = await pMap(body.proposals, ({ target }) => {
    const scope = isAwsResource(target) ? {} : { cluster, namespace: target.namespace };
    return authorizeTarget(ports, caller, { ...scope, project });
  });
  if (new Set(owners).size === 1) return owners[0];
  throw new MendgateError(
    'InvalidInput',
    'the targets belong to different projects',
    'Submit each project separately.',
  );
}

async function draftAll(
  ports: DraftPorts,
  incident: Incident,
  caller: Principal,
  requests: readonly ProposedAction[],
): Promise<Proposal[]> {
  const draftOne = (request: ProposedAction, index: number) => {
    const remediation = deriveId(incident.tenant, incident.id, 'remediation', index);
    const submission = { ...toSubmitter(caller), request };
    return draftSubmittedProposal(ports, { incident, remediation, now: incident.openedAt }, submission);
  };
  const drafts = await pMap(requests, draftOne, { concurrency: 4 });
  const proposals: Proposal[] = [];
  const refusals: string[] = [];
  for (const [index, draft] of drafts.entries()) {
    if ('refused' in draft) refusals.push(`proposals.${index}: ${cleanText(draft.refused, 600)}`);
    else if (proposals.some(({ planHash }) => planHash === draft.proposal.planHash))
      refusals.push(`proposals.${index}: repeats an earlier proposal`);
    else proposals.push(draft.proposal);
  }
  if (refusals.length === 0) return proposals;
  throw new MendgateError(
    'Unprocessable',
    refusals.join('; '),
    'Nothing was submitted. Run `mendgate catalog actions --format json` to see the actions and their parameters.',
  );
}

/** An action can change more than its target. Undefined stands for a cluster-scoped object. */
const listChangedNamespaces = ({ plan }: Proposal): (string | undefined)[] =>
  plan.steps
    .filter(({ ref }) => !isAwsResource(ref))
    .flatMap((step) => [step.ref, ...(step.type === 'kubernetes.evict' ? step.pods : [])])
    .map(({ namespace }) => namespace);

/** The reference is part of the title, so that a search of the incidents finds it. */
function buildTitle({ title, reference }: SubmissionRequest, [first, ...others]: readonly Proposal[]): string {
  const fallback = `${first?.plan.title}${others.length > 0 ? ` and ${others.length} more` : ''}`;
  return cleanText(`${reference ? `[${reference}] ` : ''}${title ?? fallback}`, 200);
}

function buildOpening(origin: Origin, incident: Incident, proposals: readonly Proposal[]): Transition {
  const { id, title, source } = incident;
  const ids = proposals.map((proposal) => proposal.id);
  const log = [
    buildEntry(origin, 'incident_opened', id, { title, source }),
    buildEntry(origin, 'proposals_submitted', id, { count: ids.length, proposals: ids }),
  ];
  const remediations = proposals.map((proposal) =>
    openRemediation(origin, { type: 'submission' }, proposal, { detail: { reason: proposal.plan.rootCause } }),
  );
  return combine({ writes: buildPlannedIncident(incident), log }, ...remediations);
}
