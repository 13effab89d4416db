import type { Secret } from '../../contracts/connectors/credential.ts';
import type { ConnectorOptions } from '../../contracts/connectors/request.ts';
import { CredentialMask } from '../../shared/common/credential-mask.ts';
import type { Resolver } from '../shared/outbound.ts';

/** A request was stopped because it exceeded its time or output limit. */
export class LimitError extends Error {}

/** A call took longer than its time limit. */
export class TimeLimitError extends LimitError {}

/** Below the timeout of the Lambda functions. Longer operations are polled. */
const maxWaitSeconds = 95;

/** The state of one request: its limits, its secrets, and whether the target may have received it. */
export class Call {
  readonly options: ConnectorOptions;
  readonly resolve: Resolver;
  readonly mask = new CredentialMask();
  /** Rejects when the call is stopped. */
  readonly stopped: Promise<never>;
  secret: Secret | undefined;
  isSent = false;
  /** Ends work that a target would continue without its connection. The call's result waits for it. */
  cancel: (() => Promise<void>) | undefined;
  private readonly controller = new AbortController();
  private readonly deadline: number;
  private outputBytes = 0;

  constructor(options: ConnectorOptions, resolve: Resolver) {
    this.options = options;
    this.resolve = resolve;
    this.stopped = new Promise((_, reject) => this.onStop(() => reject(this.signal.reason)));
    const seconds = Math.min(options.timeoutSeconds, maxWaitSeconds);
    this.deadline = performance.now() + seconds * 1000;
    const timer = setTimeout(() => {
      this.stop(new TimeLimitError(`timed out after ${seconds} s${this.isSent ? '' : ' while connecting'}`));
    }, seconds * 1000);
    this.onStop(() => clearTimeout(timer));
  }

  get signal(): AbortSignal {
    return this.controller.signal;
  }

  /** At least 1, because servers take 0 to mean no limit. */
  get remainingMs(): number {
    return Math.max(1, Math.ceil(this.deadline - performance.now()));
  }

  /** Returns the secret, or throws if it has another type. */
  requireSecret<T extends Secret['type']>(type: T): Extract<Secret, { type: T }> {
    if (this.secret?.type !== type) throw new Error(`the credential must have type ${type}`);
    return this.secret as Extract<Secret, { type: T }>;
  }

  /** Call it just before sending. It throws if the call was already reported as stopped. */
  markSent(): void {
    this.signal.throwIfAborted();
    this.isSent = true;
  }

  /** Counts output against the limit, and returns whether to keep it. */
  acceptOutput(bytes: number): boolean {
    const { maxOutputBytes } = this.options;
    this.outputBytes += bytes;
    if (this.outputBytes > maxOutputBytes) this.stop(new LimitError(`the output exceeded ${maxOutputBytes} bytes`));
    return !this.signal.aborted;
  }

  /** Registers cleanup for when the call ends, for any reason. */
  onStop(cleanUp: () => void): void {
    if (this.signal.aborted) cleanUp();
    else this.signal.addEventListener('abort', () => void cleanUp(), { once: true });
  }

  stop(reason?: unknown): void {
    this.controller.abort(reason);
  }
}
