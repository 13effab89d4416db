import * as z from 'zod';
import type { Instant } from '../common/time.ts';

/** The state of a container. Its environment and command are never collected. */
export const ContainerState = z.strictObject({
  id: z.string(),
  name: z.string(),
  image: z.string(),
  /** As Docker reports it, such as `running`, `restarting`, `paused` or `exited`. */
  status: z.string(),
  /** Of the last run that ended. 0 if that is not known. */
  exitCode: z.int(),
  /** Whether the kernel killed any process of that run, not necessarily the main one. */
  oomKilled: z.boolean(),
  /** Why the runtime could not start the container. */
  error: z.string(),
  restarts: z.int(),
  startedAt: z.string(),
  health: z.strictObject({ status: z.string(), output: z.string() }).optional(),
  /** 0 means no limit. */
  memoryLimitBytes: z.number(),
});
export type ContainerState = z.infer<typeof ContainerState>;

/** Whether a container can be started. `configured`, `initialized` and `stopped` are Podman's statuses. */
export const isStopped = ({ status }: ContainerState): boolean =>
  ['created', 'exited', 'configured', 'initialized', 'stopped'].includes(status);

/** The resource usage of a running container. 100% CPU is one core. */
export const ContainerMetrics = z.strictObject({
  cpuPercent: z.number(),
  memoryBytes: z.number(),
  receivedBytes: z.number(),
  sentBytes: z.number(),
});
export type ContainerMetrics = z.infer<typeof ContainerMetrics>;

/** The last response of an HTTP probe. */
export interface HttpObservation {
  status: number;
  body: string;
  isTruncated: boolean;
}

/** A server's certificate. `problem` is the OpenSSL error code if it is not trusted. */
export interface CertificateObservation {
  subject: string;
  /** Whether it is for the requested name, whoever issued it. */
  matchesName: boolean;
  expiresAt: Instant;
  problem: string | undefined;
}

/** A page as a browser rendered it. */
export interface PageObservation {
  status: number;
  text: string;
  isBlank: boolean;
  /** The time to load the page, without starting the browser. */
  latencyMs: number;
  dom: string;
  /** PNG. */
  screenshot: Uint8Array;
  /** Console errors and uncaught exceptions. */
  errors: string[];
}
