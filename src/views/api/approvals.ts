import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import type { ApprovalRequestView } from '../../contracts/api/incidents.ts';
import type { Rejection } from '../../contracts/incidents/comments.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import {
  compareOperations,
  type Decision,
  type OperationRecord,
  type Proposal,
} from '../../contracts/remediation/remediation.ts';
import { listUnacknowledged } from '../../contracts/user-steps/request.ts';
import { awaitsDecision, describeSteps } from '../decision/steps.ts';
import { describePolicy } from '../remediation/approval-reasons.ts';

/** What else is known about a request. */
interface RequestRecords {
  rejections?: Rejection[] | undefined;
  /** Pass them only for a reader who may see the output of commands. */
  operations?: readonly OperationRecord[];
  decisions?: readonly Decision[];
  /** The ID of the signed-in user. Without it, no objection counts as acknowledged. */
  viewer?: string | undefined;
}

/** Joins a request with its proposal and incident. It redacts nothing. */
export function toApprovalDetails(
  request: ApprovalRequestView,
  proposal: Proposal,
  { triage, comments }: Pick<Incident, 'triage' | 'comments'>,
  { rejections, operations = [], decisions = [], viewer }: RequestRecords = {},
): ApprovalDetails {
  const {
    cluster,
    plan,
    alternatives = [],
    submission,
    askedBy,
    citations,
    edit,
    inputError,
    dryRun,
    policy,
  } = proposal;
  const unacknowledged = listUnacknowledged(request, viewer);
  const ownOperations = operations.filter((item) => item.proposal === request.proposal);
  return {
    ...request,
    name: `${request.incident}.${request.id}`,
    cluster,
    severity: triage?.severity,
    plan,
    steps: describeSteps({ ...proposal, ...request, unacknowledged, operations: ownOperations }),
    unacknowledged,
    alternatives,
    submittedBy: submission?.by,
    submitterToken: submission?.token,
    askedBy,
    citations,
    edit,
    inputError,
    rejections: awaitsDecision(request) ? rejections : undefined,
    previousOutput: findPreviousOutput(request, ownOperations),
    comments,
    votes: listVotes(request, decisions),
    dryRun: dryRun ?? null,
    policy: policy ? describePolicy(policy) : null,
  };
}

const maxQuestions = 20;

function listVotes({ id, approvals }: ApprovalRequestView, decisions: readonly Decision[]): ApprovalDetails['votes'] {
  const own = decisions.filter((item) => item.approvalRequest === id).sort((a, b) => (a.at < b.at ? -1 : 1));
  const votes = [
    ...approvals.map((user) => own.findLast(({ by, verdict }) => by === user && verdict === 'approved')),
    ...own.filter(({ verdict }) => verdict === 'need_more_info').slice(-maxQuestions),
    own.findLast(({ verdict }) => verdict === 'rejected'),
  ].filter((vote) => vote !== undefined);
  return votes.length > 0 ? votes.map(({ by, at, verdict, reason }) => ({ by, at, verdict, reason })) : undefined;
}

/** Keeps the decision on the same screen. The execution has the whole output. */
const maxOutput = { lines: 20, length: 1600 };

function findPreviousOutput({ confirmation, status }: ApprovalRequestView, all: readonly OperationRecord[]) {
  if (confirmation?.approved.next !== 'execute' || !['pending', 'info_needed'].includes(status)) return undefined;
  const own = all.filter((item) => item.direction === 'forward' && item.output.log);
  const last = own.sort(compareOperations).at(-1);
  if (last === undefined) return undefined;
  const log = String(last.output.log).trimEnd();
  // The body of an HTTP response is often a single line.
  const end = log.split('\n').slice(-maxOutput.lines).join('\n').slice(-maxOutput.length).toWellFormed();
  const note = end.length < log.length ? '… (the execution has the earlier output)\n' : '';
  return { step: last.step + 1, text: note + end };
}
