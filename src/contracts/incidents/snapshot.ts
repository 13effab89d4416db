import * as z from 'zod';
import { Alert } from '../alerts/alert.ts';
import { AlertQuery } from '../alerts/query.ts';
import { ReleaseRef } from '../changes/suspect.ts';
import { Guardrails } from '../config/settings.ts';
import { ClusterStateRecord } from '../diagnosis/cluster-state.ts';
import { ExhaustedFix } from '../learning/exhausted-fix.ts';

/** The title of an alert, and what a diagnosis reads from it. Parsing drops the other fields. */
const DiagnosedAlert = z.object({
  ...Alert.pick({
    title: true,
    resource: true,
    namespace: true,
    workload: true,
    service: true,
    host: true,
    severity: true,
    startedAt: true,
    alarm: true,
  }).shape,
  query: AlertQuery.optional(),
  isResolved: z.boolean(),
});

/** What an incident's diagnosis used besides its evidence. All of it can change afterwards. */
export const DiagnosisInput = z.strictObject({
  incident: z.string(),
  alerts: z.array(DiagnosedAlert),
  guardrails: Guardrails,
  healthyReleases: z.array(ReleaseRef).max(100),
  exhaustedFixes: z.array(ExhaustedFix).max(100),
});

/** An exported incident. It has everything that is needed to repeat the diagnosis. */
export const IncidentSnapshot = z.strictObject({
  schema: z.literal('mendgate.incident-snapshot/1'),
  ...DiagnosisInput.shape,
  evidence: ClusterStateRecord,
});
export type IncidentSnapshot = z.infer<typeof IncidentSnapshot>;
