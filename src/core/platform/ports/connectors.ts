import type { ConnectionSpec, ConnectionTest } from '../../../contracts/connectors/connection.ts';
import type { Credential, Secret } from '../../../contracts/connectors/credential.ts';
import type {
  ConnectionInfo,
  ConnectorOptions,
  ConnectorRequest,
  ConnectorResult,
} from '../../../contracts/connectors/request.ts';
import type { AccessScope } from '../../../contracts/tenancy/project.ts';
import type { ServiceSender } from './probes.ts';

/** Sends requests over a tenant's named connections. Credentials never leave this port. */
export interface Connectors extends ServiceSender {
  /**
   * Returns undefined if the connection does not exist. It reads no credential and contacts no target.
   *
   * @throws MendgateError `Forbidden` if it belongs to a project outside the scope.
   */
  describe(scope: AccessScope, connection: string): Promise<ConnectionInfo | undefined>;
  /**
   * Sends one request and never retries it.
   *
   * @throws MendgateError `Unavailable` only if the request was sent and its result is unknown.
   */
  run(
    scope: AccessScope,
    connection: string,
    request: ConnectorRequest,
    options: ConnectorOptions,
  ): Promise<ConnectorResult>;
  /** Connects, signs in and sends a request that changes nothing. */
  test(scope: AccessScope, connection: string): Promise<ConnectionTest>;
}

/** Provides connectors with a tenant's connections and secrets. */
export interface ConnectionLookup {
  /** Returns undefined also if it belongs to a project outside the scope. */
  findConnection(scope: AccessScope, name: string): Promise<ConnectionSpec | undefined>;
  readSecret(tenant: string, credential: string): Promise<Secret>;
}

/** The credential values that Mendgate stores itself, apart from its own secrets. */
export interface CredentialValues {
  read(tenant: string, name: string): Promise<string | undefined>;
  put(tenant: string, name: string, value: string): Promise<void>;
  /** Unknown names are ignored. */
  remove(tenant: string, name: string): Promise<void>;
}

/** A secret in an external store. */
export interface ExternalSecret {
  value: string;
  tags: Record<string, string>;
}

/** Reads external secret stores with Mendgate's own identity. */
export interface ExternalSecrets {
  /** Returns undefined if the secret is missing or access is denied. */
  read(store: Exclude<Credential['store'], 'mendgate'>, path: string): Promise<ExternalSecret | undefined>;
}
