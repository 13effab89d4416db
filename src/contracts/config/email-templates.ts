import * as z from 'zod';

/** The changes to an incident that users are notified of. */
export const IncidentEmailEvent = z.enum([
  'escalated',
  'no_action',
  'rolled_back',
  'recovered',
  'looks_healthy',
  'closed',
  'auto_approved',
  'policy_overridden',
  'action_required',
  'assigned',
  'review',
  'reminder',
  'approval_escalated',
  'temporary_change',
]);
export type IncidentEmailEvent = z.infer<typeof IncidentEmailEvent>;
