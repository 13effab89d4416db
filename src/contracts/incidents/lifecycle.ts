// The statuses that an incident passes through.
import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';

/** The stored status of an incident. `getStatusName` returns the one that users see. */
export const IncidentStatus = z.enum([
  'open',
  'waiting',
  'running',
  'recovered',
  'looks_healthy',
  'escalated',
  'closed',
]);
export type IncidentStatus = z.infer<typeof IncidentStatus>;
nameSchema({ IncidentStatus }, 'The lifecycle status of an incident.');

/** The statuses that each status can change to. The tests check every write of an incident against this table. */
export const transitions: Record<IncidentStatus | 'new', readonly IncidentStatus[]> = {
  new: ['open', 'escalated'],
  open: ['waiting', 'running', 'escalated', 'closed'],
  waiting: ['open', 'running', 'recovered', 'looks_healthy', 'escalated', 'closed'],
  running: ['open', 'waiting', 'recovered', 'looks_healthy', 'escalated', 'closed'],
  // Erasing an incident closes it.
  recovered: ['open', 'escalated', 'closed'],
  // Another fix of the incident can still be confirmed.
  looks_healthy: ['open', 'recovered', 'escalated', 'closed'],
  // The rollback of a fix that is not verified runs without another investigation.
  escalated: ['open', 'running', 'recovered', 'looks_healthy', 'closed'],
  // A fix that a user reports is verified without another investigation.
  closed: ['open', 'running', 'escalated'],
};

/** How the API reports each status in `LoopStatus` and `IncidentState`. Without a `step`, the audit log decides it. */
export const statusViews = {
  open: { loop: 'running', step: undefined, success: null, requiresHuman: false },
  waiting: { loop: 'waiting', step: undefined, success: null, requiresHuman: true },
  running: { loop: 'running', step: undefined, success: null, requiresHuman: false },
  recovered: { loop: 'complete', step: 'completed', success: true, requiresHuman: false },
  looks_healthy: { loop: 'complete', step: 'completed', success: true, requiresHuman: false },
  escalated: { loop: 'complete', step: 'error', success: false, requiresHuman: true },
  closed: { loop: 'complete', step: 'completed', success: false, requiresHuman: false },
} as const satisfies Record<IncidentStatus, object>;

/** Whether Mendgate has stopped working on an incident with this status, because it has ended or is escalated. */
export const isSettled = (status: IncidentStatus): boolean => statusViews[status].loop === 'complete';

/** Whether an incident with this status needs no more work. An escalated incident still does. */
export const hasEnded = (status: IncidentStatus): boolean => statusViews[status].step === 'completed';

/** The statuses of an incident that users see and filter by. */
export const StatusName = z.enum([
  'open',
  'waiting',
  'running',
  'recovered',
  'looks_healthy',
  'mitigated',
  'no_action',
  'escalated',
  'closed',
]);
export type StatusName = z.infer<typeof StatusName>;

/** The fields of an incident that decide which status users see. */
export interface StatusFields {
  status: IncidentStatus;
  isMitigated?: true | undefined;
  waitEndsAt?: string | undefined;
  needsNoAction?: true | undefined;
}
