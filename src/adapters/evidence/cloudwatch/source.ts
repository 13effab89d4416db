import { ok } from 'node:assert';
import * as z from 'zod';
import { defineEvidenceSource } from '../source.ts';

/** What AWS records about an EKS cluster. */
export const cloudwatch = defineEvidenceSource({
  description: 'Metrics from Container Insights and changes from CloudTrail. The default for an EKS cluster.',
  config: z.strictObject({ type: z.literal('cloudwatch') }),
  // Neither supports resource-level permissions (Service Authorization Reference, CloudWatch and CloudTrail).
  awsActions: ['cloudwatch:GetMetricData', 'cloudtrail:LookupEvents'],
  async open(_config, { eks }) {
    ok(eks);
    return (await import('./signals.ts')).createCloudWatchSignals(eks);
  },
});
