import type { ParsedDelivery } from '../../../contracts/alerts/alert.ts';

/** Converts the payloads of one monitoring system to alerts, without I/O. */
export interface SourceParser {
  /** Accepted media types, in lowercase and without parameters. */
  contentTypes: readonly RegExp[];
  /**
   * @param fallbackId - The delivery ID to use if the payload has none.
   * @throws MendgateError `InvalidInput` if the payload is invalid.
   */
  parse(payload: unknown, fallbackId: string): ParsedDelivery;
}
