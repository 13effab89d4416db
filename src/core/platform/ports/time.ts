import type { Instant } from '../../../contracts/common/time.ts';

/** The source of the current time. */
export interface Clock {
  now(): Instant;
  /** The host's own time, if `now` can differ from it after a clock step. Another system may agree with either. */
  readHostTime?(): Instant;
}

/** Pauses a request that waits for a workflow. Workflows use Wait states instead. */
export interface Timer {
  sleep(seconds: number): Promise<void>;
}

/**
 * Generates random IDs (ULIDs) for routes. Workflow steps derive their IDs instead, so that retries produce the same
 * ones.
 */
export interface IdGenerator {
  next(): string;
  /** Returns 256 cryptographically random bits as 43 base64url characters. */
  secret(): string;
}
