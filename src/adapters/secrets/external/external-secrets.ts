import * as z from 'zod';
import { formatIssues, MendgateError } from '../../../contracts/common/errors.ts';
import { parseSecretObject } from '../../../contracts/connectors/credential.ts';
import type { ExternalSecret, ExternalSecrets } from '../../../core/platform/ports/connectors.ts';
import { fetchText } from '../../shared/http.ts';

const limits = { maxBytes: 256 * 1024, timeoutMs: 10_000 };
const hint = "Check the store's address and login in the server's variables, such as VAULT_ADDR.";

const optional = z.string().optional();
const VaultConfig = z
  .object({
    VAULT_ADDR: z.url(),
    VAULT_KV_MOUNT: z.string().default('secret'),
    VAULT_NAMESPACE: optional,
    VAULT_TOKEN: optional,
    VAULT_ROLE_ID: optional,
    VAULT_SECRET_ID: optional,
  })
  .refine((config) => config.VAULT_TOKEN || config.VAULT_ROLE_ID, 'set VAULT_TOKEN or VAULT_ROLE_ID');
const AzureConfig = z.object({
  AZURE_KEYVAULT_URL: z.url({ protocol: /^https$/ }),
  AZURE_TENANT_ID: optional,
  AZURE_CLIENT_ID: optional,
  AZURE_CLIENT_SECRET: optional,
});

const Tags = z.record(z.string(), z.string()).catch({});
const VaultLogin = z.object({ auth: z.object({ client_token: z.string() }) });
const VaultSecret = z.object({
  data: z.object({ data: z.looseObject({}), metadata: z.object({ custom_metadata: Tags }) }),
});
const AzureSecret = z.object({ value: z.string(), tags: Tags });

function parseConfig<T>(store: string, schema: z.ZodType<T>, config: unknown): T {
  const parsed = schema.safeParse(config);
  if (parsed.success) return parsed.data;
  throw new MendgateError('Unprocessable', `${store} is not configured (${formatIssues(parsed.error)})`, hint);
}

/** Returns undefined if the secret is missing or access is denied. */
async function request<T>(
  schema: z.ZodType<T>,
  url: string,
  options: { headers: Record<string, string>; body?: string },
): Promise<T | undefined> {
  const { status, text = '' } = await fetchText(fetch, url, { ...limits, ...options });
  if ([400, 403, 404].includes(status)) return undefined;
  const parsed = schema.safeParse(parseSecretObject(text));
  if (status === 200 && parsed.success) return parsed.data;
  throw new MendgateError('Unavailable', `unexpected response from ${new URL(url).host} (HTTP ${status})`, hint);
}

/** Reads from a KV version 2 engine, with a token or an AppRole. */
async function readVault(config: z.infer<typeof VaultConfig>, path: string): Promise<ExternalSecret | undefined> {
  const api = `${config.VAULT_ADDR.replace(/\/$/, '')}/v1`;
  const headers = { ...(config.VAULT_NAMESPACE && { 'x-vault-namespace': config.VAULT_NAMESPACE }) };
  let token = config.VAULT_TOKEN;
  if (config.VAULT_ROLE_ID) {
    const body = JSON.stringify({ role_id: config.VAULT_ROLE_ID, secret_id: config.VAULT_SECRET_ID });
    token = (await request(VaultLogin, `${api}/auth/approle/login`, { headers, body }))?.auth.client_token;
  }
  if (token === undefined) throw new MendgateError('Forbidden', 'Vault refused the AppRole login', hint);
  const url = `${api}/${config.VAULT_KV_MOUNT}/data/${path.replace(/^\/+/, '')}`;
  const secret = await request(VaultSecret, url, { headers: { ...headers, 'x-vault-token': token } });
  return secret && { value: JSON.stringify(secret.data.data), tags: secret.data.metadata.custom_metadata };
}

async function readKeyVault(config: z.infer<typeof AzureConfig>, name: string): Promise<ExternalSecret | undefined> {
  const { AZURE_TENANT_ID: tenantId, AZURE_CLIENT_ID: clientId, AZURE_CLIENT_SECRET: clientSecret } = config;
  const principal = tenantId && clientId && clientSecret ? { tenantId, clientId, clientSecret } : undefined;
  const { origin, hostname } = new URL(config.AZURE_KEYVAULT_URL);
  // The audience is the vault's parent domain, such as vault.azure.net.
  const resource = `https://${hostname.replace(/^[^.]+\./, '')}`;
  const { getAzureToken } = await import('../../shared/azure-token.ts');
  const token = await getAzureToken(resource, principal, AbortSignal.timeout(limits.timeoutMs));
  const url = `${origin}/secrets/${encodeURIComponent(name)}?api-version=7.4`;
  return request(AzureSecret, url, { headers: { authorization: `Bearer ${token}` } });
}

/**
 * Reads from Secrets Manager, Vault and Azure Key Vault.
 *
 * @param loadConfig - Returns the operator's `VAULT_*` and `AZURE_*` settings. Tenants cannot choose a store's address.
 */
export function createExternalSecrets(loadConfig: () => Promise<unknown>): ExternalSecrets {
  return {
    async read(store, path) {
      if (store === 'vault') return readVault(parseConfig(store, VaultConfig, await loadConfig()), path);
      if (store === 'azure-key-vault') return readKeyVault(parseConfig(store, AzureConfig, await loadConfig()), path);
      return (await import('./secrets-manager.ts')).readTaggedSecret(path);
    },
  };
}
