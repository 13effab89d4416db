import type { User } from '../../../src/contracts/auth/user.ts';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { WorkflowSettings } from '../../../src/contracts/config/settings.ts';
import type { AuditEntry } from '../../../src/contracts/incidents/audit-log.ts';
import { formatApprovalName } from '../../../src/core/approvals/requests.ts';
import type { ApiRequest } from '../../../src/core/routes/handler.ts';
import { defaultTenant } from '../../../src/runtime/local/bootstrap.ts';
import type { AnyRequest } from '../../../src/shared/remediation/request.ts';
import type { createSeededRandom } from '../../support/random.ts';

type Random = ReturnType<typeof createSeededRandom>;

const quorum = 2;

/** Approvers who act at random. */
export const team: User[] = ['cyd', 'dan', 'eve'].map((id) => ({
  id,
  name: id,
  tenant: defaultTenant,
  roles: ['approver'],
}));

/** A quorum, a reminder and an escalation level, with timeouts that the team sometimes misses. */
export const teamWorkflow: Partial<WorkflowSettings> = {
  approvals: { low: quorum, medium: quorum, high: quorum, critical: quorum },
  approvalTimeoutSeconds: { low: 180, medium: 180, high: 180, critical: 180 },
  reminderSeconds: [100],
  escalation: [{ users: ['eve'], channels: [], timeoutSeconds: 180 }],
};

/** Picks an API call about the newest request or, at times, an outdated one. It need not be allowed. */
export function pickTeamCall(
  random: Random,
  requests: readonly AnyRequest[],
  now: string,
): [route: string, request: Partial<ApiRequest>] {
  const newest = requests.reduce((a, b) => (a.openedAt > b.openedAt ? a : b));
  const request = random.chance(0.15) ? random.pick(requests) : newest;
  const [route, body] = pickAction(random, request, now);
  return [
    route,
    {
      params: { approvalRequest: formatApprovalName(request) },
      headers: { 'content-type': 'application/json' },
      body: new TextEncoder().encode(JSON.stringify(body)),
      user: random.pick(team),
    },
  ];
}

function pickAction(random: Random, request: AnyRequest, now: string): [route: string, body: object] {
  const { planHash, questionsAndAnswers: seenComments } = request;
  const roll = random.next();
  if (roll < 0.14)
    return ['edit-plan', { planHash, params: { memoryLimit: random.pick(['600Mi', '700Mi', '900Gi']) } }];
  if (roll < 0.24) return ['cancel-execution', {}];
  if (roll < 0.26) return ['submit-decision', { planHash, verdict: 'rejected' }];
  if (roll < 0.4) return ['submit-decision', { planHash, verdict: 'need_more_info', reason: 'why?' }];
  return [
    'submit-decision',
    { planHash, seenComments, verdict: 'approved', ...(random.chance(0.4) && { runAt: addSeconds(now, 90) }) },
  ];
}

/** Works out from the users' own entries how the incident must end, and lists the rules that an execution broke. */
export function checkTeamLog(log: readonly AuditEntry[]) {
  const find = (name: AuditEntry['event']) => log.filter(({ event }) => event === name);
  const proposal = find('plan_created').at(-1)?.subject;
  const decisions = find('decision_made').filter(({ detail }) => detail.proposal === proposal);
  const votes = decisions.filter(({ detail }) => detail.verdict === 'approved');
  const hasQuorum = new Set(votes.map(({ actor }) => actor.id)).size >= quorum;
  const isDeclined =
    find('execution_canceled').length > 0 || decisions.some(({ detail }) => detail.verdict === 'rejected');
  const [start, ...repeats] = find('execution_started');
  const rules = start && {
    'more than once': repeats.length > 0,
    'without a quorum': !hasQuorum || start.subject !== proposal || votes.some(({ seq }) => seq > start.seq),
    'after it was edited': find('plan_edited').some(({ detail }) => detail.proposal === start.subject),
    'after it was declined or had expired': isDeclined || find('approval_expired').length > 0,
    'before its time': votes.some(({ detail }) => typeof detail.runAt === 'string' && start.at < detail.runAt),
  };
  const violations = Object.entries(rules ?? {}).flatMap(([rule, isBroken]) => (isBroken ? `a plan ran ${rule}` : []));
  const levels = find('approval_escalated').map(({ subject }) => subject);
  if (new Set(levels).size < levels.length) violations.push('a request was escalated to one level twice');
  return { violations, status: hasQuorum && !isDeclined ? 'looks_healthy' : 'escalated' } as const;
}
