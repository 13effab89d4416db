import type { RequestOptions } from 'node:https';
import { resolve } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { isLocalhost } from '../../contracts/common/hosts.ts';
import { parseYaml } from '../../shared/common/parse-yaml.ts';
import { decodeText } from '../../text/decode.ts';
import type { Connection } from './connection.ts';

type KubeconfigSection = Readonly<Record<string, unknown>>;

/** Fields that refer to a local command or file, each with a hint on how to replace it. */
const externalUserFields: Readonly<Record<string, string>> = {
  exec: 'Credential plugins are not supported in a secret. Use a token, or client-certificate-data and client-key-data.',
  'auth-provider':
    'Auth providers are not supported in a secret. Use a token, or client-certificate-data and client-key-data.',
  tokenFile: 'File references are not supported in a secret. Use an inline token.',
  // Not a kubectl field, but the client library reads this file while loading the kubeconfig.
  'token-file': 'File references are not supported in a secret. Use an inline token.',
  'client-certificate':
    'File references are not supported in a secret. Use client-certificate-data (kubectl config view --flatten).',
  'client-key': 'File references are not supported in a secret. Use client-key-data (kubectl config view --flatten).',
};
const externalClusterFields: Readonly<Record<string, string>> = {
  'certificate-authority':
    'File references are not supported in a secret. Use certificate-authority-data (kubectl config view --flatten).',
};

/** Returns the first user or cluster field that refers to a file or command, if any. */
function findExternalReference(
  user: KubeconfigSection,
  cluster: KubeconfigSection,
): { field: string; hint: string } | undefined {
  for (const [section, fields] of [
    [user, externalUserFields],
    [cluster, externalClusterFields],
  ] as const)
    for (const [field, hint] of Object.entries(fields))
      if (section[field] !== undefined && section[field] !== null) return { field, hint };
  return undefined;
}

// A named import lets the bundler drop two thirds of the client library.

const maxBytes = 4 * 1024 * 1024;
const credentialsTtlMs = 10_000;

const text = z.string();
/** User fields that the client library silently ignores: impersonation and token files. */
const User = z.looseObject({
  as: text.optional(),
  'as-uid': text.optional(),
  'as-groups': z.array(text).optional(),
  'as-user-extra': z.record(text, z.array(text)).optional(),
  tokenFile: text.optional(),
});
type User = z.infer<typeof User>;
const KubeconfigFile = z.looseObject({
  users: z.array(z.looseObject({ name: text, user: User.nullish() })).nullish(),
  clusters: z.array(z.looseObject({ name: text, cluster: z.looseObject({}).nullish() })).nullish(),
});

/** The source of a kubeconfig. File references are resolved against `folder`, and rejected if it is not set. */
export interface KubeconfigSource {
  /** The path or location to show in errors. */
  readonly name: string;
  /** Throws a `MendgateError` if the kubeconfig cannot be read. */
  read(): Promise<Buffer>;
  readonly folder?: string;
}

/**
 * Opens a kubeconfig context. Supports client certificates, tokens, exec plugins and proxies. The kubeconfig is
 * reloaded after a 401 response.
 *
 * @throws MendgateError `InvalidInput` if the kubeconfig is invalid or does not contain the context.
 */
export async function openKubeconfig(source: KubeconfigSource, context: string): Promise<Connection> {
  const { name: path } = source;
  let config = await loadContext(source, context);
  let cached: { at: number; options: Promise<RequestOptions> } | undefined;
  return {
    server: config.server,
    proxyUrl: config.proxyUrl,
    description: `context ${context} of ${path}`,
    async credentials(refresh) {
      if (refresh) config = await loadContext(source, context);
      // Concurrent requests share one plugin run. The library caches a token only after the first run finishes.
      if (refresh || cached === undefined || performance.now() - cached.at > credentialsTtlMs)
        cached = { at: performance.now(), options: config.credentials() };
      try {
        return await cached.options;
      } catch (error) {
        cached = undefined;
        throw kubeconfigError(
          path,
          `no credentials from context ${context}: ${summarizeError(error)}`,
          getCredentialHint(error),
        );
      }
    },
  };
}

async function loadContext(source: KubeconfigSource, context: string) {
  const { name: path, folder } = source;
  const bytes = await source.read();
  if (bytes.length > maxBytes) throw kubeconfigError(path, 'is larger than 4 MB', 'Use a smaller kubeconfig.');
  const kubeConfig = new KubeConfig();
  let rawConfig: z.infer<typeof KubeconfigFile>;
  try {
    rawConfig = KubeconfigFile.parse(parseYaml(decodeText(bytes), { scale: 4 }));
    // Pass the parsed value, so that the library uses exactly what is validated below.
    kubeConfig.loadFromString(JSON.stringify({ ...rawConfig, users: rawConfig.users?.map(withoutTokenFile) }));
    if (folder !== undefined) kubeConfig.makePathsAbsolute(folder);
  } catch (error) {
    throw kubeconfigError(
      path,
      `is not a kubeconfig: ${summarizeError(error)}`,
      'Check it with `kubectl config view`.',
    );
  }
  const names = kubeConfig.contexts.map((entry) => entry.name);
  const selected = kubeConfig.contexts.find((entry) => entry.name === context);
  if (selected === undefined) {
    const hint =
      names.length === 0 ? 'The kubeconfig has no contexts.' : `Available contexts: ${names.slice(0, 20).join(', ')}.`;
    throw kubeconfigError(path, `has no context ${JSON.stringify(context)}`, hint);
  }
  kubeConfig.setCurrentContext(context);
  const cluster = kubeConfig.getCurrentCluster();
  if (cluster === null)
    throw kubeconfigError(
      path,
      `context ${context} refers to undefined cluster ${selected.cluster}`,
      'Add the cluster to the kubeconfig.',
    );
  if (kubeConfig.getCurrentUser() === null)
    throw kubeconfigError(
      path,
      `context ${context} refers to undefined user ${selected.user}`,
      'Add the user to the kubeconfig.',
    );
  const url = URL.parse(cluster.server);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw kubeconfigError(
      path,
      `cluster ${selected.cluster} has no https address`,
      `Correct the server field: ${cluster.server}`,
    );
  const isPlainHttp = url.protocol === 'http:';
  // Plain HTTP would expose the token, so it is allowed only on loopback (kubectl proxy). The library requires
  // `skipTLSVerify` for it, which is set below.
  if (isPlainHttp && !isLocalhost(new URL(cluster.server).hostname))
    throw kubeconfigError(path, `cluster ${selected.cluster} is served over http`, 'Use its https address.');

  const rawUser: User = rawConfig.users?.find((entry) => entry.name === selected.user)?.user ?? {};
  const external = findExternalReference(
    rawUser,
    rawConfig.clusters?.find((entry) => entry.name === selected.cluster)?.cluster ?? {},
  );
  if (folder === undefined && external !== undefined)
    throw kubeconfigError(path, `context ${context} has ${external.field}`, external.hint);
  const tokenFile =
    rawUser.tokenFile === undefined || folder === undefined ? undefined : resolve(folder, rawUser.tokenFile);
  kubeConfig.clusters = kubeConfig.clusters.map((entry) =>
    entry.name === selected.cluster && isPlainHttp ? { ...entry, skipTLSVerify: true } : entry,
  );
  kubeConfig.users = kubeConfig.users.map((entry) =>
    entry.name === selected.user && tokenFile !== undefined
      ? { ...withoutToken(entry), authProvider: createTokenFileProvider(tokenFile) }
      : entry,
  );
  return {
    server: cluster.server,
    proxyUrl: cluster.proxyUrl,
    async credentials(): Promise<RequestOptions> {
      const options: RequestOptions = { headers: {} };
      await kubeConfig.applyToHTTPSOptions(options);
      const { agent, headers, ...tls } = options;
      // The library's agent does not reuse connections, so use it only for proxies.
      const proxyOptions = cluster.proxyUrl ? { agent } : {};
      return { ...tls, ...proxyOptions, headers: { ...headers, ...buildImpersonationHeaders(rawUser) } };
    },
  };
}

/** The library eagerly reads `token-file` for every user. kubectl does not support this field. */
const withoutTokenFile = <T extends { user?: User | null | undefined }>(entry: T): T => {
  const { 'token-file': _, ...user } = entry.user ?? {};
  return { ...entry, user };
};
const withoutToken = <T extends { token?: unknown }>({ token: _, ...rest }: T): Omit<T, 'token'> => rest;
const createTokenFileProvider = (tokenFile: string) => ({ name: 'tokenFile', config: { tokenFile } });

function buildImpersonationHeaders(user: User): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = {};
  if (user['as-uid'] !== undefined) headers['Impersonate-Uid'] = user['as-uid'];
  if (user['as-groups'] !== undefined) headers['Impersonate-Group'] = user['as-groups'];
  for (const [key, values] of Object.entries(user['as-user-extra'] ?? {}))
    headers[`Impersonate-Extra-${encodeURIComponent(key)}`] = values;
  return headers;
}

const kubeconfigError = (path: string, message: string, hint: string): MendgateError =>
  new MendgateError('InvalidInput', `kubeconfig ${path}: ${message}`, hint);
const getCredentialHint = (error: unknown): string =>
  summarizeError(error).includes('ENOENT')
    ? 'The kubeconfig refers to a missing file or credential plugin. Install it, or sign in again.'
    : 'Check that `kubectl --context … get pods` works, or sign in again.';

// Plugin output can be long, and parser errors quote the file, which contains tokens.
function summarizeError(error: unknown): string {
  if (error instanceof z.ZodError) return error.issues.map((issue) => issue.path.join('.')).join(', ');
  if (error instanceof Error && error.name.startsWith('YAML')) return 'not YAML';
  const message = error instanceof Error ? error.message : String(error);
  return (message.trim().split('\n')[0] ?? '').slice(0, 300);
}
