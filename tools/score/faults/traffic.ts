import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import type { Checks } from './applications/application.ts';

const timeoutMs = 5000;

/** The upper bounds of the histogram of request durations. */
export const durationBucketsMs = [50, 250, 1000, 2500, 5000, Infinity];

/** Where requests are sent: to the address of the user-facing Service, or to that of the ingress controller. */
export interface Entrance {
  host: string | undefined;
  headers?: { host: string };
}

/** The requests to one installation, counted as a proxy in front of it would. */
export class Traffic {
  /** Cumulative counts for {@link durationBucketsMs}, by status code. A request without a response has the code 0. */
  readonly histograms = new Map<number, number[]>();
  readonly #findEntrance: () => Entrance;

  constructor(findEntrance: () => Entrance) {
    this.#findEntrance = findEntrance;
  }

  /** Each request has its own connection, so that requests spread over the pods and follow changes to the Service. */
  async send(path: string, body?: object, signal = AbortSignal.timeout(timeoutMs)): Promise<string> {
    const [{ host, headers }, start] = [this.#findEntrance(), Date.now()];
    let status = 0;
    try {
      if (host === undefined) throw new Error('the Service does not exist');
      const outgoing = request({ host, headers, path, method: body ? 'POST' : 'GET', agent: false, signal });
      const [response] = (await once(outgoing.end(body && JSON.stringify(body)), 'response')) as [IncomingMessage];
      outgoing.on('error', (error) => response.destroy(error));
      const reply = await text(response);
      status = response.statusCode ?? 0;
      if (status !== 200) throw new Error(`${status} ${reply.slice(0, 200)}`);
      return reply;
    } finally {
      const [counts, duration] = [this.histograms.get(status), Date.now() - start];
      this.histograms.set(
        status,
        durationBucketsMs.map((bound, index) => (counts?.[index] ?? 0) + Number(duration <= bound)),
      );
    }
  }

  /** Runs all checks. Returns the errors by the name of the check. */
  async runChecks(checks: Checks): Promise<Map<string, string>> {
    const errors = new Map<string, string>();
    const signal = AbortSignal.timeout(timeoutMs);
    await Promise.all(
      Object.entries(checks).map(([name, check]) =>
        check((path, body) => this.send(path, body, signal)).catch((error: Error) => errors.set(name, error.message)),
      ),
    );
    return errors;
  }
}
