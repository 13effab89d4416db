import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Finding } from '../diagnosis/diagnosis.ts';
import { IncidentView } from '../incidents/incident.ts';
import { ApprovalStatus, Remediation } from '../remediation/remediation.ts';
import { ApprovalDetails, ApprovalLinkToken } from './approvals.ts';
import { defineRoutes } from './routes/route.ts';

/** The token from the link in an approval email. */
const OpenLinkRequest = z.strictObject({ link: ApprovalLinkToken });
nameSchema({ OpenLinkRequest }, 'The token from the URL fragment of an approval link.');

const UserRef = z.strictObject({ id: z.string(), name: z.string() });

/**
 * The plan, evidence and status that a valid approval link gives access to without sign-in. Secret values are redacted.
 * A decision must include the request's `name` and `planHash`, and the link if it is still unused.
 */
export const OpenLinkResponse = z.strictObject({
  /** Includes the diff, blast radius, risk, dry run result and rollback. */
  approvalRequest: ApprovalDetails,
  incident: IncidentView.pick({
    id: true,
    title: true,
    status: true,
    reason: true,
    cluster: true,
    namespace: true,
    workload: true,
    openedAt: true,
  }).extend({ severity: z.string().nullable(), category: z.string().nullable() }),
  /** The finding with its evidence and affected workloads. */
  finding: Finding.nullable(),
  /** The recipient. Only this user can decide with the link, and only when signed in. */
  sentTo: UserRef,
  /** The recipient's address, if they can request a sign-in link by email. */
  signInEmail: z.string().optional(),
  /** When the link was used. Later decisions are submitted without it. */
  usedAt: Instant.nullable(),
  /** Whether decisions are still accepted. */
  open: z.boolean(),
  /** The outcome of the request, or null while it is open. */
  ended: z
    .strictObject({
      status: ApprovalStatus,
      /** The users who decided, in chronological order. */
      by: z.array(UserRef),
      at: Instant.nullable(),
      reason: z.string().nullable(),
    })
    .nullable(),
  /** The progress of the remediation. */
  remediation: Remediation.pick({ status: true, outcome: true, recovery: true, reason: true, attempt: true }),
});
export type OpenLinkResponse = z.infer<typeof OpenLinkResponse>;
nameSchema({ OpenLinkResponse }, 'The plan and status of the approval request for an email link.');

/** The route behind the link in an approval email. */
export const linkRoutes = defineRoutes('links', ['clock', 'store', 'secrets', 'settings', 'site'], {
  'open-link': {
    endpoint: 'POST /api/v1/links/open',
    summary: 'Get the approval request for an email link',
    description: 'Read-only. The signed link authorizes the request, so no sign-in is needed.',
    access: 'link',
    body: OpenLinkRequest,
    maxBodyBytes: 4 * 1024,
    response: OpenLinkResponse,
    errors: ['PreconditionFailed'],
  },
});
