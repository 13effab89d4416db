import { toMendgateError } from '../../../contracts/common/errors.ts';
import { isAwsResource, Resource } from '../../../contracts/common/resource.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Plan, PlanRunbook, SourcedCall } from '../../../contracts/remediation/plan.ts';
import { getIncidentScope } from '../../../contracts/tenancy/project.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { isResultUnknown } from '../../execution/executors/executor.ts';
import { buildPlan, createEmptyAnalysis } from '../../planning/build-plan.ts';
import { attachDeployers, type SourcePorts } from '../../planning/deployers/attach.ts';
import { checkLivePlan } from '../../planning/live-state.ts';
import { type CompileOptions, compileRunbook } from '../../planning/runbooks/compile.ts';
import { loadActiveVersion } from '../../planning/runbooks/store.ts';
import { createRunbookError } from '../../planning/runbooks/template.ts';
import type { Choice } from '../../planning/select-plan.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { loadCommandGuard } from '../../policy/command-guard/guard.ts';
import { openResource } from '../collect/readers.ts';
import { createProposal, type DraftResult, type ProposalOptions } from './create-proposal.ts';

/** The ports that drafting a runbook's plan uses. */
export type RunbookPorts = SourcePorts & Pick<Ports, 'evidence' | 'connectors'>;

/** The runbook to propose. Its active version is used. */
export interface RunbookDraftOptions extends ProposalOptions {
  chosen?: Choice | undefined;
  runbook: Omit<PlanRunbook, 'version'>;
  givenBy?: CompileOptions['givenBy'];
}

/**
 * Drafts the proposal that runs a runbook. If an approver's values are not accepted, it asks for them again.
 *
 * @throws MendgateError only if a retry may succeed.
 */
export async function draftRunbookProposal(ports: RunbookPorts, options: RunbookDraftOptions): Promise<DraftResult> {
  const { chosen, runbook } = options;
  try {
    const located = { ...options, incident: await addWebhookCluster(ports, options.incident) };
    const plan = await checkWholeRunbook(ports, located, await compile(ports, located));
    const inputs = { hasSuppliedInputs: chosen?.inputs !== undefined, inputError: chosen?.inputError };
    // Connections are real even if the incident is in a simulated cluster.
    return { proposal: await attachDeployers(ports, createProposal(located, { plan, isSimulated: false, ...inputs })) };
  } catch (thrown) {
    const error = toMendgateError(thrown);
    if (isResultUnknown(error)) throw error;
    const message = redactText(error.message);
    if (chosen?.inputs === undefined) return { refused: `runbook ${runbook.name} cannot run: ${message}` };
    return draftRunbookProposal(ports, { ...options, chosen: { ...chosen, inputs: undefined, inputError: message } });
  }
}

/** The runbook for an AWS resource can act in the default cluster of the webhook, for example to scale a queue's consumer. */
async function addWebhookCluster({ store }: RunbookPorts, incident: Incident): Promise<Incident> {
  if (incident.cluster !== undefined || !incident.resource || !isAwsResource(incident.resource)) return incident;
  const webhook = (await loadItem(store, schemas.webhook, keys.webhook(incident.webhook)))?.value;
  return webhook?.tenant === incident.tenant ? { ...incident, cluster: webhook.cluster } : incident;
}

async function compile(ports: RunbookPorts, options: RunbookDraftOptions): Promise<Plan> {
  const { runbook, chosen } = options;
  const { tenant } = options.incident;
  const scope = getIncidentScope(options.incident);
  const active = await loadActiveVersion(ports.store, scope, runbook.name);
  if (active === undefined) throw createRunbookError('it is not active, or not shared with this project');
  return compileRunbook({
    definition: active.definition,
    runbook: { ...runbook, version: active.version },
    inputs: chosen?.inputs ?? {},
    givenBy: options.givenBy,
    resourceGivenBy: isAboutIncident(options) ? undefined : options.givenBy,
    guard: await loadCommandGuard((await ports.settings.read(tenant, 'guard')).value),
    describeConnection: (name) => ports.connectors.describe(scope, name),
    // The plan builder takes the risk from the catalog.
    planAction: (call, target) => planAction(ports, options, { ...call, risk: 'critical' }, target),
  });
}

function isAboutIncident({ incident, runbook }: RunbookDraftOptions): boolean {
  const resource = Resource.safeParse(runbook.variables.resource).data;
  return (
    resource !== undefined &&
    incident.resource !== undefined &&
    toTargetKey(resource) === toTargetKey(incident.resource)
  );
}

/** Steps that are safe one by one can do harm together. */
async function checkWholeRunbook(
  ports: RunbookPorts,
  { incident, now }: RunbookDraftOptions,
  plan: Plan,
): Promise<Plan> {
  const checked = await checkLivePlan(ports, { plan, cluster: incident.cluster }, incident, now);
  if ('refused' in checked) throw createRunbookError(checked.refused);
  return checked.plan;
}

async function planAction(
  ports: RunbookPorts,
  { incident, runbook, now }: RunbookDraftOptions,
  action: SourcedCall,
  target: Resource,
): Promise<Plan> {
  const analysis = createEmptyAnalysis(target, { id: runbook.name, title: runbook.reason });
  const reader = await openResource(ports, { ...incident, resource: target }, { session: incident.id, at: now });
  const cluster = await reader.readLive([{ id: runbook.name, rank: 1, analysis, actions: [action] }]);
  const guardrails = (await ports.settings.read(incident.tenant, 'guardrails')).value;
  const findings = incident.diagnosis?.findings;
  const result = buildPlan({
    analysis,
    action,
    findings,
    cluster,
    guardrails,
    isSimulated: reader.isSimulated,
    chosenBy: 'runbook',
  });
  if ('refused' in result) throw createRunbookError(result.refused);
  return result.plan;
}
