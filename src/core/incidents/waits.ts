import type { ApprovalRequestView } from '../../contracts/api/incidents.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { OperationRecord, Remediation } from '../../contracts/remediation/remediation.ts';
import { getPullRequestUrl, isReadPlan } from '../../contracts/remediation/step.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { describeOverdueWait } from '../../views/incidents/news.ts';
import { getWatchDelay } from '../approvals/follow-ups.ts';
import { isOpen } from '../approvals/requests.ts';
import { toRequestFields } from '../approvals/views.ts';
import { getExecutor } from '../execution/executors/registry.ts';
import { loadIncidentOperations } from '../execution/operation-records.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit, readReceipt } from '../platform/store/commit.ts';
import { incidentPartition, indexes, keys, prefixes } from '../platform/store/keys.ts';
import { type Announcement, queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { anyRequest, parseItem, schemas } from '../platform/store/schemas.ts';
import { type SweepShare, visitInTurn } from '../platform/store/visit-in-turn.ts';

/** How long a critical incident may wait for a human before the subscribers of `escalated` are told. */
const maxUnansweredSeconds = 300;
/** A request that opens this soon after a withdrawal replaces the withdrawn one. An investigation fits in this time. */
const maxReplacementSeconds = 900;

/** Something that an incident cannot continue without, and that only a human can do. */
export interface Wait {
  /** A `plan_approval` includes inputs and questions, and a `confirmation` includes checkpoints. */
  kind: ApprovalRequestView['kind'] | 'triage_review' | 'pull_request';
  id: string;
  since: Instant;
  /** What to do, in the imperative. */
  task: string;
  about?: Pick<Announcement, 'approvalRequest' | 'pullRequest'>;
}

/** Loads an incident's approval requests, and derives everything that it waits for from its records. */
export async function loadWaits(store: Store, incident: Incident) {
  const pk = incidentPartition(incident.tenant, incident.id);
  const stored = await loadItems(store, anyRequest, pk, prefixes.approvalRequest);
  const requests = stored.map(({ value }) => value);
  const operations =
    incident.status === 'running' ? await loadIncidentOperations(store, incident.tenant, incident.id) : [];
  const waits: Wait[] = [
    ...listReviews(incident),
    ...requests.filter(isOpen).map(toRequestFields).map(toRequestWait),
    ...operations.flatMap(({ value }) => listPullRequests(value)),
  ];
  return { requests, waits };
}

function listReviews({ review, investigation, openedAt }: Incident): Wait[] {
  if (review === undefined) return [];
  const { number = 1, startedAt: since = openedAt } = investigation ?? {};
  return [{ kind: 'triage_review', id: `review ${number}`, since, task: 'review the triage' }];
}

const toRequestWait = ({ kind, id, code, openedAt, userSteps }: ApprovalRequestView): Wait => ({
  kind,
  id,
  since: openedAt,
  task: `${userSteps ? 'run the steps of' : 'answer'} request ${code}`,
  about: { approvalRequest: id },
});

/** How long a user has to say "I ran it" after the alerts have resolved, if Mendgate cannot see what they ran. */
const reportSeconds = 900;

/**
 * Returns for how many seconds a suggestion stays open after its alerts have resolved. A user's fix may be what resolved
 * them, and closing the incident before Mendgate knows of it would leave the fix without a verdict.
 */
export function getSecondsToNotice({ steps }: Plan, { openedAt }: Remediation, now: Instant): number {
  if (isReadPlan({ steps })) return 0;
  const isVisible = steps.every((step) => getExecutor(step).observe !== undefined);
  return isVisible ? 2 * getWatchDelay(openedAt, now) : reportSeconds;
}

/** A notice stays in the output after its stage has ended, as when a merged pull request waits for a sync. */
function listPullRequests({ id, outcome, output, message, startedAt }: OperationRecord): Wait[] {
  if (outcome !== 'pending' || output.notice === undefined || output.notice !== output.stage) return [];
  const about = { pullRequest: getPullRequestUrl(output) };
  return [{ kind: 'pull_request', id: `${id} ${output.notice}`, since: startedAt, task: message, about }];
}

/**
 * Sends one reminder for each overdue wait of a critical incident, also to the subscribers of `escalated`. The request
 * stays open. The severity is read each time, because a later alert can raise it.
 */
export const reportOverdueWaits = (store: Store, share: SweepShare): Promise<void> =>
  visitInTurn(store, share, indexes.active(share.tenant), async (item) =>
    remindIfOverdue(store, parseItem(schemas.active, item).value.incident, share),
  );

async function remindIfOverdue(store: Store, incident: string, { tenant, now }: SweepShare): Promise<void> {
  const stored = await loadItem(store, schemas.incident, keys.incident(tenant, incident));
  if (stored?.value.triage?.severity !== 'critical') return;
  const { requests, waits } = await loadWaits(store, stored.value);
  for (const { kind, id, since: openedAt, task, about } of waits) {
    const since =
      kind === 'plan_approval' || kind === 'suggestion' ? await findWaitStart(store, requests, openedAt) : openedAt;
    if (secondsBetween(since, now) < maxUnansweredSeconds) continue;
    const message = describeOverdueWait(since, task);
    const news = { type: 'overdue', wait: id, since } as const;
    const content = { at: now, event: 'reminder', alsoFor: 'escalated', audience: 'approvers', news } as const;
    await commit(store, toReminderScope({ tenant, incident, id }), async () => ({
      output: null,
      // Approvers already have an email about it.
      writes: [queueAnnouncement(stored.value, `overdue ${id}`, { ...content, ...about, users: [] })],
      log: [buildSystemEntry('sweep', now, 'approval_reminded', id, { kind, message })],
    }));
  }
}

const toReminderScope = ({ tenant, incident, id }: Pick<AnyRequest, 'tenant' | 'incident' | 'id'>) => ({
  tenant,
  incident,
  receipt: `overdue#${id}`,
});

/**
 * Moves the start of a wait back by the time for which the requests that it replaced were open. After a reminder, users
 * have the full time again.
 */
async function findWaitStart(store: Store, requests: readonly AnyRequest[], openedAt: Instant): Promise<Instant> {
  let since = openedAt;
  let nextOpenedAt = openedAt;
  const earlier = requests.filter((request) => !isOpen(request) && request.openedAt < openedAt);
  for (const request of earlier.sort((a, b) => secondsBetween(a.openedAt, b.openedAt))) {
    const { tenant, incident, remediation, status } = request;
    if (status !== 'superseded' && status !== 'withdrawn') break;
    if ((await readReceipt(store, toReminderScope(request))) !== undefined) break;
    const stored = await loadItem(store, schemas.remediation, keys.remediation(tenant, incident, remediation));
    const pause = Math.max(0, secondsBetween(stored?.value.endedAt ?? nextOpenedAt, nextOpenedAt));
    if (pause > maxReplacementSeconds) break;
    since = addSeconds(since, pause - secondsBetween(request.openedAt, nextOpenedAt));
    nextOpenedAt = request.openedAt;
  }
  return since;
}
