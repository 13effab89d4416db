// The requests that Mendgate sends to a service to see whether a fix has worked.
import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** The user agent of all probes. Readers of logs use it to tell Mendgate's requests from those of users. */
export const probeUserAgent = 'mendgate-probe';

/** Where Mendgate sends its own requests, and what it expects. */
export const RequestAddress = z.strictObject({
  url: z.string().max(2000),
  /** What names it: a probe that verifies the plan, a stored service manifest, or an alert. An alert is untrusted. */
  source: z.enum(['probe', 'manifest', 'alert']),
  /** The name of the plan's target, under which its service may get requests at other addresses. */
  service: z.string().optional(),
  /** The statuses that count as a success besides a redirect. Defaults to 200-299. */
  status: z.array(z.int()).max(20).optional(),
  /** A slower answer is a failure. */
  maxLatencyMs: z.int().optional(),
  /** Accepts a certificate that is untrusted or issued for another name. */
  insecure: z.boolean().optional(),
});
export type RequestAddress = z.infer<typeof RequestAddress>;

/** All that is kept of a request: its status, which is 0 if no answer came, and its duration in milliseconds. */
export const RequestResult = z.tuple([z.int(), z.int()]);
export type RequestResult = z.infer<typeof RequestResult>;

/** The requests that were sent at one time. */
export const RequestBatch = z.strictObject({
  /** The hash of the URL. */
  address: z.string(),
  at: Instant,
  /** The time before `at` that the batch stands for. */
  seconds: z.number(),
  results: z.array(RequestResult),
  /** Why Mendgate could not send them. That says nothing about the service. */
  problem: z.string().optional(),
});
export type RequestBatch = z.infer<typeof RequestBatch>;

/** The recent requests to one target, oldest first. All plans and incidents share them. */
export const SentRequests = z.strictObject({
  sentAt: Instant,
  batches: z.array(RequestBatch),
});
export type SentRequests = z.infer<typeof SentRequests>;

/** A request that has no answer after this long is given up. */
export const requestTimeoutMs = 5000;

/** A message on the probe queue that asks for the requests of a waiting plan. It is dropped after `until`. */
export const RequestJob = z.strictObject({ tenant: z.string(), address: RequestAddress, until: Instant });
export type RequestJob = z.infer<typeof RequestJob>;
