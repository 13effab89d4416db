import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { AnalysisResult, EvidenceGap } from '../diagnosis/diagnosis.ts';
import { Probe } from './manifest.ts';
import { ServiceFix, ServiceResult } from './report.ts';

/** The `facts` of a probe's analysis result: its fixes, best first, and the probes that would verify them. */
export const ProbeFacts = z.strictObject({ fixes: z.array(ServiceFix), probes: z.array(Probe) });

/** What the probes of a manifest showed when an incident was investigated. */
export const ProbeEvidence = z.strictObject({
  services: z.array(ServiceResult),
  issues: z.array(z.strictObject({ analysis: AnalysisResult, affected: z.array(Resource) })),
  gaps: z.array(EvidenceGap),
});
export type ProbeEvidence = z.infer<typeof ProbeEvidence>;
