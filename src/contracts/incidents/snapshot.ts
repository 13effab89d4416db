import * as z from 'zod';
import { Alert } from '../alerts/alert.ts';
import { AlertQuery } from '../alerts/query.ts';
import { Guardrails } from '../config/settings.ts';
import { ClusterStateRecord } from '../diagnosis/cluster-state.ts';
import { EarlierResults } from '../diagnosis/earlier-results.ts';
import { ExhaustedFix } from '../learning/exhausted-fix.ts';
import { maxVerificationViews, VerificationView } from '../remediation/verification.ts';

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
    condition: true,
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
  ...EarlierResults.shape,
  exhaustedFixes: z.array(ExhaustedFix).max(100),
});

/** An export is untrusted, and the time to assess it grows faster than its size. No stored record is this large. */
const limits = { indicators: 2000, measurements: 200, allMeasurements: 15_000 };

/** Checks the length first, because Zod would otherwise validate every item of a list that is too long. */
const boundedList = <T extends z.ZodType>(item: T, maxLength: number) =>
  z.array(z.any()).max(maxLength).pipe(z.array(item));

const indicator = VerificationView.shape.indicators.element;

/** The measurements of a fix in an export, with the verdict that they got and the title of the plan. */
export const MeasuredFix = VerificationView.extend({
  title: z.string(),
  indicators: boundedList(
    indicator.extend({ measurements: boundedList(indicator.shape.measurements.element, limits.measurements) }),
    limits.indicators,
  ).refine(
    (items) => items.flatMap(({ measurements }) => measurements).length <= limits.allMeasurements,
    `must have at most ${limits.allMeasurements} measurements`,
  ),
});
export type MeasuredFix = z.infer<typeof MeasuredFix>;

/** An exported incident. It has everything that is needed to repeat the diagnosis and the verdicts on its fixes. */
export const IncidentSnapshot = z.strictObject({
  schema: z.literal('mendgate.incident-snapshot/1'),
  ...DiagnosisInput.shape,
  /** Oldest first. Like every key, it sorts before `schema`, by which an export with sorted keys is recognized. */
  measuredFixes: boundedList(MeasuredFix, maxVerificationViews),
  evidence: ClusterStateRecord,
});
export type IncidentSnapshot = z.infer<typeof IncidentSnapshot>;
