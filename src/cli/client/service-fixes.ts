import { setTimeout } from 'node:timers/promises';
import pLimit from 'p-limit';
import { type ApprovalDetails, hasTeamRemarks } from '../../contracts/api/approvals.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import { listDependencies, type ServiceManifest } from '../../contracts/probes/manifest.ts';
import type { ServiceFix } from '../../contracts/probes/report.ts';
import type { ApprovedAction, ApprovedManifest } from '../../contracts/probes/review.ts';
import { isHealthyAgain, type RemediationOutcome } from '../../contracts/remediation/remediation.ts';
import { getReviewedFields } from '../../shared/remediation/request.ts';
import { sanitizeLine } from '../../text/text.ts';
import { getPlanLabel } from '../../views/incidents/lifecycle.ts';
import { askYesOrNo } from '../confirm.ts';
import { formatPlan } from '../output/plan.ts';
import { printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';

/** One run of `apply`. `remediations` receives the ID of each remediation that it follows. */
export interface ApplyRun {
  session: Session;
  approved: ApprovedManifest;
  hash: string;
  remediations: Set<string>;
}

interface Outcome {
  outcome: RemediationOutcome | 'skipped' | 'error';
  reason: string;
  incident?: string;
}
/** What became of one approved action. */
export type ActionResult = Pick<ServiceFix, 'service' | 'action' | 'title'> & Outcome;

const maxConcurrentFixes = 5;
const pollIntervalMs = 500;
/** Keeps progress lines and other questions out of an open prompt. */
const useTerminal = pLimit(1);

/** Whether the service is healthy again, with or without the fix. */
export const isFixed = ({ outcome }: Outcome): boolean => isHealthyAgain(outcome) || outcome === 'withdrawn';

/** Runs the approved actions. A service waits for the fixes of its dependencies; independent ones run at once. */
export async function applyActions(run: ApplyRun, manifest: ServiceManifest): Promise<ActionResult[]> {
  const services = new Map(manifest.services.map((service) => [service.name, service]));
  const groups = [...Map.groupBy(run.approved.actions, ({ fix }) => fix.service)]
    .map(([name, actions]) => ({ name, actions, dependencies: [...listDependencies(services, name)] }))
    // A service has more dependencies than any of its dependencies, so this is a topological order.
    .sort((a, b) => a.dependencies.length - b.dependencies.length);
  const limit = pLimit(maxConcurrentFixes);
  const running = new Map<string, Promise<ActionResult[]>>();
  for (const { name, actions, dependencies } of groups) {
    const ready = Promise.all(dependencies.map((dependency) => running.get(dependency)));
    running.set(
      name,
      ready.then(() => limit(tryAlternatives, run, actions)),
    );
  }
  return (await Promise.all(running.values())).flat();
}

/** The next fix runs only if the previous one is known to have left nothing behind. */
async function tryAlternatives(run: ApplyRun, actions: readonly ApprovedAction[]): Promise<ActionResult[]> {
  const results: ActionResult[] = [];
  for (const approved of actions) {
    const { service, action, title } = approved.fix;
    const final = results.find(({ outcome }) => !['refused', 'rejected', 'rolled_back'].includes(outcome));
    const outcome: Outcome = final
      ? { outcome: 'skipped', reason: `The result of the previous fix is "${final.outcome}".` }
      : await applyAction(run, approved).catch(toOutcome);
    results.push({ service, action, title, ...outcome });
  }
  return results;
}

function toOutcome(error: unknown): Outcome {
  const { code, message, hint } = toMendgateError(error);
  return { outcome: code === 'Unprocessable' ? 'refused' : 'error', reason: `${message}. ${hint}` };
}

async function applyAction(run: ApplyRun, action: ApprovedAction): Promise<Outcome> {
  const api = run.session.client;
  const request = { ...action, report: run.approved.report, manifestHash: run.hash };
  const body = await api.call('submit-service-fix', { body: request });
  const { incident } = body;
  run.remediations.add(body.remediation);
  for (let shown: string | undefined; ; await setTimeout(pollIntervalMs)) {
    const details = await api.call('get-incident', { params: { incident } });
    const remediation = details.remediations.find(({ id }) => id === body.remediation);
    if (remediation === undefined) throw new Error(`incident ${incident} has no remediation`);
    const { status, outcome, reason } = remediation;
    if (status === 'ended')
      return {
        incident,
        outcome,
        reason: body.opened || shown ? reason : `Not run again. The earlier result: ${reason}`,
      };
    const progress = status === 'waiting' ? reason : getPlanLabel(remediation).name;
    if (progress !== shown) await useTerminal(printStderr, `${action.fix.title}: ${progress}`);
    shown = progress;
    const open = details.approvalRequests.find(
      (item) => item.proposal === remediation.proposal && ['pending', 'info_needed'].includes(item.status),
    );
    const blocker =
      open &&
      (await decide(run, await api.call('get-approval', { params: { approvalRequest: `${incident}.${open.id}` } })));
    if (blocker !== undefined) return { incident, outcome: 'pending', reason: blocker };
  }
}

/** Records the user's decision. Returns why the request stays open, if it does. */
async function decide({ session, hash }: ApplyRun, request: ApprovalDetails): Promise<string | undefined> {
  const needsOthers = `The plan needs ${request.requiredApprovals} approvals. Ask another approver to run \`mendgate approve ${request.code}\` while the server is running.`;
  if (request.userSteps !== undefined)
    return `A user has to run this. To see how, run \`mendgate approvals show ${request.code}\` while the server is running.`;
  if (request.status === 'info_needed') return `An approver has asked: ${request.question}`;
  if (request.blocker !== undefined) return request.blocker;
  if (request.approvals.length > 0) return needsOthers;
  // The review showed a container fix in full, but only the name of a runbook, and no comments or notes.
  const hasComments = hasTeamRemarks(request);
  const isReviewed = request.kind === 'plan_approval' && request.plan.runbook === undefined && !hasComments;
  const verdict = isReviewed ? 'approved' : await useTerminal(ask, request, session);
  if (verdict === undefined) {
    const reason = hasComments
      ? 'The plan has comments or notes and needs your approval.'
      : "The runbook's steps need your approval.";
    return `${request.confirmation?.message ?? reason} To answer, run this command again in a terminal.`;
  }
  const decision = {
    verdict,
    ...getReviewedFields(request),
    reason: `approved manifest ${hash}`,
  };
  const body = await session.client.call('submit-decision', {
    params: { approvalRequest: request.name },
    body: decision,
  });
  return body.status === 'pending' ? needsOthers : undefined;
}

/** Shows the plan, also if `--yes` approves it or nobody can answer. `--yes` skips no checkpoint, comment or note. */
async function ask(request: ApprovalDetails, { yes }: Session): Promise<'approved' | 'rejected' | undefined> {
  const { confirmation } = request;
  printStderr(`\n${formatPlan(request)}`);
  if (yes && request.kind === 'plan_approval' && !hasTeamRemarks(request)) return 'approved';
  if (!process.stdin.isTTY) return undefined;
  printStderr(sanitizeLine(`No means: ${confirmation?.rejected.label ?? 'Reject'}. To decide later, press Ctrl+D.`));
  const answer = await askYesOrNo([sanitizeLine(`${confirmation?.approved.label ?? 'Run these steps'}?`)]);
  if (answer === undefined) return undefined;
  return answer ? 'approved' : 'rejected';
}
