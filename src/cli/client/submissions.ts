import { setTimeout as sleep } from 'node:timers/promises';
import type { SubmissionStatus } from '../../contracts/api/submissions.ts';
import { errorCodes, toMendgateError } from '../../contracts/common/errors.ts';
import type { ApiClient } from './api-client.ts';

const firstPollMs = 250;
const maxPollMs = 5000;

/** How long to wait for plans to end. */
export interface WaitOptions {
  /** 0 reads the status once. */
  seconds: number;
  signal?: AbortSignal;
  onStatus?(status: SubmissionStatus): void;
}

/** Polls until an incident's plans have ended or the time is up. It keeps waiting while the server restarts. */
export async function waitForSubmission(
  client: ApiClient,
  incident: string,
  { seconds, signal, onStatus }: WaitOptions,
): Promise<SubmissionStatus> {
  const params = { incident };
  const deadline = Date.now() + seconds * 1000;
  for (let delay = firstPollMs; ; delay = Math.min(delay * 2, maxPollMs)) {
    try {
      const status = await client.call('get-incident-proposals', { params });
      // A prefix could become ambiguous during the wait.
      params.incident = status.incident;
      onStatus?.(status);
      if (status.done || Date.now() >= deadline) return status;
    } catch (error) {
      if (!errorCodes[toMendgateError(error).code].retryable || Date.now() >= deadline) throw error;
    }
    await sleep(Math.max(0, Math.min(delay, deadline - Date.now())), undefined, { signal });
  }
}
