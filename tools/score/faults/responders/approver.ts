// Plays an on-call engineer who approves or runs whatever Mendgate recommends, through the public API, and merges its pull requests.

import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { ApprovalRequestView, IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { Resource } from '../../../../src/contracts/common/resource.ts';
import type { Finding } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import type { Remediation } from '../../../../src/contracts/remediation/remediation.ts';
import type { SafetyWarning } from '../../../../src/contracts/remediation/safety.ts';
import { isUserStep } from '../../../../src/contracts/remediation/step.ts';
import { isStillMeasured } from '../../../../src/contracts/remediation/verification.ts';
import { listRisks, reviewLabel } from '../../../../src/views/decision/risks.ts';
import { formatEntry } from '../../../../src/views/decision/section.ts';
import { describeStep } from '../../../../src/views/llm/investigation.ts';
import { summarizeSafety } from '../../../../src/views/remediation/safety.ts';
import { readVerificationHistory } from '../../verification.ts';
import { type Case, isChange } from '../case.ts';
import { applyChanges } from '../change.ts';
import { settleMs } from '../disturbances/schedule.ts';
import { listEdits } from '../edits.ts';
import { toFirstScreen } from '../first-screen.ts';
import { isHealthy, selectSamples } from '../health.ts';
import { classifyPlan, formatResource } from '../truth.ts';
import { ingressController } from '../variations/ingress.ts';
import { answerQuestion } from './answers.ts';
import { ignoreConflict, type MendgateServer, pollIntervalMs } from './mendgate-server.ts';
import {
  type Claim,
  createResponse,
  llmTimeLimitMs,
  type OfferedPlan,
  type Outage,
  type Response,
  type ShownCommand,
} from './responder.ts';
import { runUserSteps } from './user-steps.ts';

/** No plan is approved later than this after the first alert. The wait for a disturbance does not count. */
const timeLimitsMs = { rules: 480_000, llm: llmTimeLimitMs };

/** A trial waits until this long after the last approval or disturbance for an open verification to end. */
const verdictLimitMs = 600_000;

/** The evidence is saved this long after the first alert, even without a diagnosis. */
const snapshotLimitMs = 90_000;

/** Returns what Mendgate says about a remediation, if it says that the symptom is over. */
export const readClaim = ({ outcome, recovery = 'fixed' }: Remediation): Claim['says'] | undefined =>
  outcome === 'recovered' ? (recovery === 'unrelated' ? 'ended' : recovery) : undefined;

/** Lists what a plan changes. A plan that still needs a value has no steps. */
export const listChangedResources = ({ steps, target }: Plan): Resource[] =>
  steps.length > 0 ? steps.map(({ ref }) => ref) : [target];

/** These rules show what a plan does, whether it is right or wrong. */
const isListing = ({ rule, needsConfirmation, isReviewed }: SafetyWarning): boolean =>
  isReviewed || (!needsConfirmation && ['setting', 'interruption'].includes(rule));

/** Lists what an approver is warned of, or asked to confirm, because of a plan itself. */
export const listWarnings = (plan: Plan): string[] =>
  listRisks({ plan: { ...plan, warnings: plan.warnings?.filter((warning) => !isListing(warning)) } })
    .filter(({ level, label }) => level === 'error' || level === 'warning' || label === reviewLabel)
    .flatMap(formatEntry);

const describeContent = (plan: Plan): OfferedPlan['content'] => ({
  level: summarizeSafety(plan).level,
  diff: plan.diff,
  edits: listEdits(plan),
  hasCommands: plan.steps.some(({ type, effect }) => type === 'command' && effect !== 'read_only'),
});

function findAnswer(
  { installation, subject: { setup = [], during, faults } }: Outage,
  plan: Plan,
): Record<string, string> | undefined {
  const [input, ...others] = plan.inputs ?? [];
  if (!input || others.length > 0) return undefined;
  // In a written release, the right value of a faulty field is that of a good change.
  const intended = during.filter((change) =>
    faults.some(
      (fault) => isChange(fault) && isDeepStrictEqual([fault.object, fault.path], [change.object, change.path]),
    ),
  );
  const manifests = installation.localize([
    ...applyChanges(installation.application.manifests, [...setup, ...intended]).values(),
  ]);
  const object = formatResource(plan.action.target ?? plan.target);
  const [answer] = faults
    .filter(isChange)
    .flatMap((fault) => answerQuestion(manifests, installation.localize(fault), object, input) ?? []);
  return answer === undefined ? undefined : { [input.name]: answer };
}

/** Returns why the approver does not run a plan, if there is a reason. */
function findRefusal({ installation }: Outage, plan: Plan): 'outside' | 'manual' | undefined {
  if (listChangedResources(plan).some((resource) => !installation.owns(resource))) return 'outside';
  return plan.steps.some((step) => step.type === 'git.change' && isUserStep(step)) ? 'manual' : undefined;
}

/** Whether the approval of a plan must wait, so that a disturbance hits its verification. */
function isHeldBack(outage: Outage, plan: Plan): boolean {
  const { schedule, subject } = outage;
  if (schedule === undefined || plan.inputs !== undefined || findRefusal(outage, plan)) return false;
  return !schedule.requestApproval(subject.id, Date.now());
}

/** Approves a plan, runs it or enters its value. The commands that were shown are added to `commands`. */
async function decide(
  server: MendgateServer,
  outage: Outage,
  request: ApprovalRequestView,
  plan: Plan,
  { typed, commands }: { typed: Set<string>; commands: ShownCommand[] },
): Promise<OfferedPlan['decision']> {
  const { api } = server;
  const params = { approvalRequest: `${request.incident}.${request.id}` };
  const { planHash } = request;
  const refusal = findRefusal(outage, plan);
  if (refusal) return refusal;
  if (request.userSteps) {
    const shown = await runUserSteps(server, request, outage.installation.cluster.kubeconfig);
    commands.push(...shown);
    return shown.length > 0 ? 'approved' : 'manual';
  }
  if (plan.inputs === undefined) {
    await api.call('submit-decision', { params, body: { verdict: 'approved', planHash, confirm: true } });
    return 'approved';
  }
  const inputs = findAnswer(outage, plan);
  // If the question comes back, the answer was refused or did not help.
  const answer = JSON.stringify([plan.target, plan.action.id, inputs]);
  if (inputs === undefined || typed.has(answer)) return 'unanswered';
  typed.add(answer);
  try {
    await api.call('select-alternative', { params, body: { action: plan.action.id, inputs, planHash } });
    return 'typed';
  } catch (error) {
    if (error instanceof MendgateError && error.code === 'InvalidInput') return 'unanswered';
    throw error;
  }
}

const isOffer = ({ kind, status }: ApprovalRequestView): boolean =>
  (kind === 'plan_approval' || kind === 'suggestion') && status === 'pending';

/** Whether a plan that has started waits for a user to run or to undo steps. Its other questions get no answer. */
const isPausedForUser = ({ kind, status, userSteps }: ApprovalRequestView): boolean =>
  kind === 'confirmation' && status === 'pending' && userSteps !== undefined;

const isRead = ({ steps }: Plan): boolean => steps.length > 0 && steps.every(({ effect }) => effect === 'read_only');

/** Lists the plans that wait for approval or are suggested, in the order of their findings. */
export function listPendingPlans({ remediations, approvalRequests, proposals }: IncidentDetails) {
  return remediations.flatMap(({ proposal }) => {
    const plan = proposals.find(({ id }) => id === proposal)?.plan;
    const request = approvalRequests.find((item) => item.proposal === proposal && isOffer(item));
    return plan && request ? [{ plan, request }] : [];
  });
}

/** Whether Mendgate is working on a plan, rather than waiting for a human. */
export function isBusy({ remediations, approvalRequests }: IncidentDetails): boolean {
  // A fix that only waits for a symptom may need the next plan to end it.
  const isNextPlanOffered = approvalRequests.some(isOffer);
  const needsHuman = (id: string) =>
    approvalRequests.some(({ remediation, status }) => remediation === id && status === 'pending');
  const isWorking = ({ id, status, reason }: Remediation) =>
    status !== 'ended' && !needsHuman(id) && !(isNextPlanOffered && reason.startsWith('Not verified'));
  return remediations.some(isWorking);
}

/** Whether Mendgate is still measuring a plan, and so may yet report a recovery. */
export const isMeasuring = ({ verifications = {}, operations, proposals }: IncidentDetails): boolean =>
  Object.entries(verifications)
    // A suggested plan has its baseline measured before anybody runs it, and a read never gets a verdict.
    .filter(([id]) => operations.some(({ proposal }) => proposal === id))
    .filter(([id]) => !proposals.some((proposal) => proposal.id === id && isRead(proposal.plan)))
    .some(([, item]) => isStillMeasured(item) || (item.verdict === 'unverified' && item.recheckUntil !== undefined));

/** Whether Mendgate still expects the plan of this request to work. */
function isUnderWay({ proposal }: ApprovalRequestView, { decidedAt }: OfferedPlan, details: IncidentDetails): boolean {
  const hasAskedSince = details.approvalRequests
    .filter((request) => request.proposal !== proposal || request.userSteps?.direction !== 'forward')
    .some(({ openedAt }) => Date.parse(openedAt) > decidedAt);
  return (
    !hasAskedSince && details.remediations.some((item) => item.proposal === proposal && item.outcome === 'pending')
  );
}

/** Adds new verdicts and claims to the response. `requests` are those of its plans. */
function recordVerdicts(
  { plans, claims }: Response,
  requests: readonly ApprovalRequestView[],
  details: IncidentDetails,
): void {
  for (const [index, plan] of plans.entries()) {
    const request = requests[index];
    if (
      plan.decision === 'approved' &&
      request?.incident === details.incident.id &&
      !isUnderWay(request, plan, details)
    )
      plan.verdictAt ??= Date.now();
  }
  for (const remediation of details.remediations) {
    const says = readClaim(remediation);
    const plan = requests.findLastIndex((request) => request.remediation === remediation.id);
    if (says && !claims.some((claim) => claim.plan === plan && claim.says === says))
      claims.push({ at: Date.now(), says, plan });
  }
}

/** Adds its verdicts and measurements to each plan that ran. `requests` are those of the plans. */
async function recordVerifications(
  { api }: MendgateServer,
  { plans }: Response,
  requests: readonly ApprovalRequestView[],
): Promise<void> {
  for (const [index, { incident, proposal }] of requests.entries()) {
    const plan = plans[index];
    if (plan?.decision !== 'approved') continue;
    const details = await api.call('get-incident', { params: { incident } });
    plan.verification = await readVerificationHistory(api, details, proposal);
  }
}

function recordScreen(response: Response, details: IncidentDetails | undefined): void {
  response.firstScreen = toFirstScreen(details?.incident.diagnosis?.findings[0]);
  response.overview = details?.overview as Json;
}

/** A model's statements are the notes on the lines that it cites. The lines themselves are no conclusion. */
function describeCause(finding: Finding): string {
  const { object, cause, mergedFrom = [finding] } = finding;
  const cited = mergedFrom.find(({ origin }) => origin === 'llm')?.evidence ?? [];
  const statements = cited.flatMap(({ note }) => note ?? []);
  return [`${formatResource(object)}: ${cause.title}`, ...statements].join(' / ');
}

/** Adds what has been concluded so far. A later diagnosis replaces it in the incident. */
function recordConclusions(response: Response, details: readonly IncidentDetails[]): void {
  const causes = details.flatMap(({ incident }) => incident.diagnosis?.findings[0] ?? []).map(describeCause);
  const withheld = details
    .flatMap(({ reasoning }) => reasoning?.investigation?.steps ?? [])
    .filter(({ output }) => output.includes('guard withheld'))
    .map((step) => `${describeStep(step)}: ${step.output}`);
  response.causes = [...new Set([...response.causes, ...causes])];
  response.withheld = [...new Set([...response.withheld, ...withheld])];
}

function listAlertQueries({ alerts, evidence }: IncidentDetails): [object: string, query: Json][] {
  return evidence
    .flatMap(({ alertQueries = [] }) => alertQueries)
    .flatMap((query) => {
      const resource = alerts.find(({ fingerprint }) => fingerprint === query.alert)?.alert.resource;
      return resource ? [[formatResource(resource), query as Json]] : [];
    });
}

/** Lists the namespaces of the controllers that a case shares with others. */
const listSharedNamespaces = ({ delivery, ingressAlert }: Case): string[] => [
  ...(delivery === 'argo-cd' ? ['argocd'] : []),
  ...(ingressAlert ? [ingressController.namespace] : []),
];

/** How the approver works. */
export interface ApproverOptions {
  /** Where the evidence is saved before the first approval. */
  snapshotPath: string;
  /** How long Mendgate may do nothing about an unhealthy application, and so has time to look again. */
  quietMs: number;
}

/** Approves or runs the recommended plans for an outage, one at a time, until Mendgate has had nothing to do for a while. */
export async function approvePlans(
  server: MendgateServer,
  outage: Outage,
  { snapshotPath, quietMs }: ApproverOptions,
): Promise<Response> {
  const { installation, subject, watchMs, schedule } = outage;
  const { namespaces, samples, pipeline, cluster } = installation;
  const commands: ShownCommand[] = [];
  const response: Response = { ...createResponse(), firstScreen: null, commands };
  const requests: ApprovalRequestView[] = [];
  const answered = new Set<string>();
  const typed = new Set<string>();
  const start = Date.now();
  let activeAt = start;
  let approvalDeadline = start + timeLimitsMs[server.usesLlm ? 'llm' : 'rules'];
  let isScreenFinal = false;
  let isVerdictOpen = false;

  function isOver(): boolean {
    const now = Date.now();
    const disturbance = schedule?.disturbances.findLast((item) => item.start <= now);
    const calmSince = Math.max(response.plans.at(-1)?.decidedAt ?? 0, disturbance?.end ?? 0);
    if (isVerdictOpen && now < calmSince + verdictLimitMs) return false;
    // The last two thirds of the watch decide whether the application is healthy, so they must be calm.
    if (disturbance && now < disturbance.end + settleMs + (watchMs * 2) / 3) return false;
    const idleMs = now - Math.max(activeAt, response.claims.at(-1)?.at ?? 0);
    const staysHealthy = isHealthy(selectSamples(samples, now - (watchMs * 2) / 3));
    return idleMs > (staysHealthy || now > approvalDeadline ? watchMs : Math.max(watchMs, quietMs));
  }
  while (!isOver()) {
    const pollStart = Date.now();
    await setTimeout(pollIntervalMs);
    const details = await server.listIncidents(namespaces);
    isVerdictOpen = details.some(isMeasuring);
    const incidents = details.map(({ incident }) => incident);
    response.verdicts = incidents.map(({ status, reason }) => `${status}: ${reason}`);
    const [finding] = incidents.flatMap(({ diagnosis }) => diagnosis?.findings ?? []);
    if (finding) response.finding ??= { object: formatResource(finding.object), cause: finding.cause.id };
    const shown = details.find(({ incident }) => incident.diagnosis && !incident.mergedInto);
    if (shown && !isScreenFinal) {
      recordScreen(response, shown);
      // While the first investigation is open, a model may still add its finding.
      isScreenFinal = shown.incident.status !== 'open' || shown.incident.investigation !== undefined;
    }
    recordConclusions(response, details);
    for (const item of details) recordVerdicts(response, requests, item);
    if (
      !response.alertQueries &&
      (incidents.some(({ diagnosis }) => diagnosis) || Date.now() > start + snapshotLimitMs)
    ) {
      await server.saveSnapshot([...namespaces, ...listSharedNamespaces(subject)], snapshotPath);
      response.alertQueries = Object.fromEntries(details.flatMap(listAlertQueries));
      activeAt = Date.now();
    }
    if (requests.length > 0) await pipeline?.mergePullRequests();
    for (const request of details.flatMap(({ approvalRequests }) => approvalRequests).filter(isPausedForUser)) {
      if (answered.has(request.id)) continue;
      answered.add(request.id);
      commands.push(...((await runUserSteps(server, request, cluster.kubeconfig).catch(ignoreConflict)) ?? []));
      activeAt = Date.now();
    }
    if (Date.now() > approvalDeadline) continue;

    const next = details.flatMap(listPendingPlans).find(({ request }) => !answered.has(request.id));
    const isRunning = details.some(isBusy);
    // Looking again is no activity, or the quiet time would never end. But a slow model may need longer than that.
    const isLooking = incidents.some(
      ({ status, investigation }) => status === 'open' && (server.usesLlm || !investigation),
    );
    if (next || isRunning || isLooking || !response.alertQueries) activeAt = Date.now();
    if (!next || isRunning) continue;
    const { plan, request } = next;
    if (requests.length === 0) {
      recordScreen(
        response,
        details.find(({ incident }) => incident.id === request.incident),
      );
      isScreenFinal = true;
    }
    if (isHeldBack(outage, plan)) {
      approvalDeadline += Date.now() - pollStart;
      continue;
    }
    answered.add(request.id);
    const aim = classifyPlan(subject, plan, installation.listObjects());
    const decidedAt = Date.now();
    const decision = await decide(server, outage, request, plan, { typed, commands }).catch(ignoreConflict);
    if (decision === undefined || isRead(plan)) continue;
    const { title, action, origin, confidence } = plan;
    const objects = [...new Set(listChangedResources(plan).map(formatResource))];
    const offeredAt = Date.parse(request.openedAt);
    requests.push(request);
    const warnings = listWarnings(plan);
    response.plans.push({
      title,
      action: action.id,
      origin,
      confidence,
      objects,
      aim,
      warnings,
      ...(subject.wrong && { content: describeContent(plan) }),
      offeredAt,
      decision,
      decidedAt,
    });
  }
  await recordVerifications(server, response, requests);
  return response;
}
