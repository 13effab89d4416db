import * as z from 'zod';
import { defineEvidenceSource } from '../source.ts';
import { createPrometheusSignals } from './signals.ts';

/** Prometheus, or a server with the same query API. */
export const prometheus = defineEvidenceSource({
  description: 'Metrics and service calls from a Prometheus-compatible API. The credential is a bearer token.',
  config: z.strictObject({
    type: z.literal('prometheus'),
    url: z
      .url({ protocol: /^https?$/ })
      .regex(/^[^@]+$/, 'must not contain credentials')
      .describe('Base URL, without /api/v1'),
  }),
  open: ({ url }, { readCredential }) => createPrometheusSignals({ url, token: readCredential }),
});
