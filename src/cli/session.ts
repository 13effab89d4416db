import type { Command } from 'commander';
import { MendgateError } from '../contracts/common/errors.ts';
import { isServerRunning } from '../runtime/local/server-discovery.ts';
import { type ApiClient, createApiClient } from './client/api-client.ts';
import { findLoginToken, readLogins } from './client/logins.ts';
import { buildCommandPrefix, defaultDataDirectory } from './command-prefix.ts';

/** Resolved global options for one CLI invocation. */
export interface Session {
  data: string;
  /** The URL from `--server` or the last login. Undefined for the local server. */
  server: string | undefined;
  format: 'table' | 'json';
  /** Set if `--format` is one of the command's additional formats. */
  documentFormat?: string;
  /** Skip confirmation prompts. */
  yes: boolean;
  /** Whether the target is the local server, whose data directory is accessible. */
  isLocal: boolean;
  /** Prefix for suggested commands that target the same server. */
  commandPrefix: string;
  client: ApiClient;
}

/**
 * Resolves the global options of a command.
 *
 * @throws MendgateError `InvalidInput` for an unsupported output format.
 */
export function createSession(command: Command, documentFormats: readonly string[] = []): Session {
  const options = command.optsWithGlobals<{
    data?: string;
    server?: string;
    token?: string;
    format?: string;
    yes?: boolean;
  }>();
  const format = options.format ?? 'table';
  if (format !== 'table' && format !== 'json' && !documentFormats.includes(format))
    throw new MendgateError(
      'InvalidInput',
      `--format ${format} is not supported`,
      `Use --format ${['table', 'json', ...documentFormats].join(' or --format ')}.`,
    );
  const data = options.data ?? defaultDataDirectory();
  // A server that runs on the data directory takes precedence, so that the commands it suggests reach it.
  const { current } = readLogins(data);
  const server = options.server ?? (current === undefined || isServerRunning(data) ? undefined : current);
  const token = options.token ?? process.env.MENDGATE_TOKEN ?? findLoginToken(data, server);
  return {
    data,
    server,
    format: format === 'json' ? format : 'table',
    ...(documentFormats.includes(format) && { documentFormat: format }),
    yes: options.yes ?? false,
    isLocal: server === undefined,
    commandPrefix: buildCommandPrefix({ data, server: options.server }),
    client: createApiClient({ data, server, token }),
  };
}
