import { toMendgateError } from '../../../contracts/common/errors.ts';
import type { FindingRecord } from '../../../contracts/incidents/incident.ts';
import { ProbeFacts } from '../../../contracts/probes/evidence.ts';
import { Service } from '../../../contracts/probes/manifest.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import { containerActions } from '../../actions/containers.ts';
import { checkLivePlan } from '../../planning/live-state.ts';
import type { BuiltPlans } from '../../planning/select-plan.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { findLiteralCredential } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { buildContainerPlan, buildProbePrecondition, type FixRequest } from '../../probes/plan.ts';
import { createProposal, type DraftResult, type ProposalOptions } from './create-proposal.ts';
import { draftRunbookProposal } from './runbook-proposal.ts';

/** The ports that planning a fix for a probed service uses. */
export type FixPorts = Parameters<typeof draftRunbookProposal>[0] & Pick<Ports, 'docker'>;
type PlanResult = { plan: Plan } | { refused: string };

/** A fix from a probe report and the remediation that it is for. */
export type FixDraftOptions = FixRequest & ProposalOptions;

/** Drafts the proposal for a fix from the current state. It is refused if that state no longer leads to the same fix. */
export async function draftFixProposal(ports: FixPorts, options: FixDraftOptions): Promise<DraftResult> {
  const { fix } = options;
  if (findLiteralCredential(options.probes))
    return {
      refused: `a probe of ${fix.service} contains a credential, which a plan must not store: move it to an environment variable`,
    };
  const result = await (fix.action === 'runbook.run'
    ? planRunbook(ports, options)
    : planContainer(ports, options, fix.action));
  return 'refused' in result
    ? result
    : { proposal: createProposal(options, { plan: result.plan, isSimulated: false }) };
}

/** Builds the plans for a finding about a probed service. Returns undefined for any other finding. */
export async function buildServicePlans(
  ports: FixPorts,
  { incident, remediation, now }: ProposalOptions,
  { analysis, affected = [] }: Pick<FindingRecord, 'analysis' | 'affected'>,
): Promise<BuiltPlans | undefined> {
  if (incident.source !== 'probe') return undefined;
  const { fixes, probes } = ProbeFacts.parse(analysis.facts);
  const evidence = analysis.evidence.map((line, index) => ({ id: `e${index + 1}`, ...line }));
  const request = { incident, remediation, now, probes, issue: { cause: analysis.cause, evidence, affected } };
  const drafts = await Promise.all(
    fixes.map((fix) => draftFixProposal(ports, { ...request, fix }).catch(refuseIfDisabled)),
  );
  return {
    plans: drafts.flatMap((draft) => ('proposal' in draft ? draft.proposal.plan : [])),
    refusals: drafts.flatMap((draft) => ('refused' in draft ? draft.refused : [])),
  };
}

/** A server without access to Docker cannot plan a fix for a container. */
function refuseIfDisabled(thrown: unknown): DraftResult {
  const { code, message, hint } = toMendgateError(thrown);
  if (code !== 'Forbidden') throw thrown;
  return { refused: `${message}. ${hint}` };
}

async function planContainer(
  ports: FixPorts,
  options: FixDraftOptions,
  action: keyof typeof containerActions,
): Promise<PlanResult> {
  const { fix, incident } = options;
  const guardrails = (await ports.settings.read(incident.tenant, 'guardrails')).value;
  const id = String(fix.params.id);
  const container = /^[\da-f]{64}$/.test(id) ? await ports.docker.inspect(id) : undefined;
  if (container === undefined) return { refused: 'the container was removed or replaced' };
  const { risk, build } = containerActions[action];
  const draft = build(container, guardrails);
  if (draft === undefined || draft.title !== fix.title || !isJsonEqual(draft.params, fix.params))
    return { refused: `the fix no longer applies to ${container.name}, which is ${container.status}` };
  return checkLivePlan(
    ports,
    { plan: buildContainerPlan(options, container, { ...draft, risk }) },
    incident,
    options.now,
  );
}

async function planRunbook(ports: FixPorts, options: FixDraftOptions): Promise<PlanResult> {
  const { incident, remediation, now, fix, issue, probes } = options;
  const call = Service.shape.runbook.safeParse(fix.params).data;
  if (call === undefined) return { refused: 'the fix names no runbook' };
  const variables = { resource: { kind: 'Application', name: fix.service }, causes: [issue.cause.id] };
  const runbook = { name: call.name, reason: issue.cause.title, given: call.params ?? {}, variables };
  const draft = await draftRunbookProposal(ports, { incident, remediation, now, runbook });
  if ('refused' in draft) return draft;
  const { plan } = draft.proposal;
  if (plan.inputs !== undefined)
    return { refused: `set ${plan.inputs.map(({ name }) => name).join(' and ')} under runbook.params in the manifest` };
  const hasOwnChecks = plan.verification.type === 'runbook' && plan.verification.checks.length > 0;
  return {
    plan: {
      ...plan,
      origin: fix.origin,
      evidence: issue.evidence,
      preconditions: [...plan.preconditions, buildProbePrecondition(options)],
      verification: hasOwnChecks ? { ...plan.verification, probes } : { type: 'probe', probes },
    },
  };
}
