import type { Probe, ProbeOf } from '../../../contracts/probes/manifest.ts';
import type {
  CertificateObservation,
  ContainerMetrics,
  ContainerState,
  HttpObservation,
  PageObservation,
} from '../../../contracts/probes/observations.ts';
import type { RequestAddress, RequestResult } from '../../../contracts/probes/own-requests.ts';

/** Asks for the right to send requests to a service, one after the other. */
export interface ServiceTurn<T> {
  /** Requests that share any name go to the same service. */
  names: readonly string[];
  /**
   * An `incident`'s requests go before `routine` ones. A step of an approved `fix` goes first, waits only for a request
   * that is open, and is sent anyway after `maxWaitSeconds`.
   */
  purpose: 'fix' | 'incident' | 'routine';
  maxWaitSeconds: number;
  /** When a request is given up. */
  timeoutSeconds: number;
  /** Returns the seconds that each request took, if the turn has several. */
  listDurations?(result: T): number[];
}

/** A port that sends requests to a user's services. */
export interface ServiceSender {
  /**
   * Runs `send` when no other request of Mendgate is open to the service, and the service has rested from a slow one.
   * The bulkheads add this method, so a bare adapter lacks it. Call it through `sendInTurn`.
   *
   * @throws PostponedError if the turn did not come in time. Nothing was sent then.
   */
  takeTurn?<T>(turn: ServiceTurn<T>, send: () => Promise<T>): Promise<T>;
}

/** Sends requests in a service's turn. */
export const sendInTurn = <T>(sender: ServiceSender, turn: ServiceTurn<T>, send: () => Promise<T>): Promise<T> =>
  sender.takeTurn?.(turn, send) ?? send();

/**
 * Observes services without changing them. A `MendgateError` means that the probe could not run. Any other error means
 * that the target failed, and has a Node.js `code` such as `ECONNREFUSED` or `ETIMEDOUT`.
 */
export interface Prober extends ServiceSender {
  /** Loads the libraries for these types of probe. */
  prepare?(types: ReadonlySet<Probe['type']>): Promise<void>;
  readSecret(name: string): Promise<string>;
  request(probe: ProbeOf<'http'>, timeoutSeconds: number): Promise<HttpObservation>;
  /**
   * Sends GETs without credentials, one at a time, and follows no redirect. It sends fewer than `count` if they take more
   * than a few seconds or keep failing. A request that gets no answer is a result, and not an error.
   */
  sendRequests(address: RequestAddress, count: number): Promise<RequestResult[]>;
  connect(probe: ProbeOf<'tcp'>, timeoutSeconds: number): Promise<void>;
  resolve(probe: ProbeOf<'dns'>, timeoutSeconds: number): Promise<string[]>;
  readCertificate(probe: ProbeOf<'tls'>, timeoutSeconds: number): Promise<CertificateObservation>;
  render(probe: ProbeOf<'browser'>, timeoutSeconds: number): Promise<PageObservation>;
  /** The caller must have checked the command with the command guard. */
  runCommand(probe: ProbeOf<'command'>, timeoutSeconds: number): Promise<{ exitCode: number; output: string }>;
  /** All calls on the result share the timeout. */
  openContainers(timeoutSeconds: number): Promise<ContainerReader>;
}

/** Probes the addresses in a cluster's configuration. It can send no request, and refuses loopback addresses. */
export interface AddressProber extends Pick<Prober, 'resolve' | 'connect' | 'readCertificate'> {
  /** Where the probes run, such as `the Mendgate server`. */
  readonly origin: string;
}

/** Read-only access to a container runtime. */
export interface ContainerReader {
  list(): Promise<{ name: string; image: string; status: string }[]>;
  /** Returns the container with this name or ID, or the replicas of a Compose `PROJECT/SERVICE`. */
  inspect(name: string): Promise<ContainerState[]>;
  /** Returns the last 200 lines, with timestamps. */
  logs(id: string): Promise<string>;
  metrics(id: string): Promise<ContainerMetrics>;
}

/** Changes containers by ID. Every call throws `Forbidden` unless an executor endpoint is configured. */
export interface Docker {
  /** Set if every change is refused. */
  readonly isReadOnly?: true;
  inspect(id: string): Promise<ContainerState | undefined>;
  control(id: string, operation: 'start' | 'stop' | 'restart'): Promise<void>;
  setMemoryLimit(id: string, bytes: number): Promise<void>;
}
