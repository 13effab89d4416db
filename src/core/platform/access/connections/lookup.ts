import { MendgateError } from '../../../../contracts/common/errors.ts';
import { Name, parseSecret, tenantTag } from '../../../../contracts/connectors/credential.ts';
import { tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import { findConnectionOwner, isInScope } from '../../../../contracts/tenancy/project.ts';
import type { Encryptor } from '../../ports/configuration.ts';
import type { ConnectionLookup, CredentialValues, ExternalSecrets } from '../../ports/connectors.ts';
import type { Store } from '../../ports/storage.ts';
import { commit } from '../../store/commit.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { deleteItem, schemas, upsertItem } from '../../store/schemas.ts';
import { listProjects } from '../tenancy/projects.ts';
import { requireCredential } from './connections.ts';

/** Finds connections and their secrets. Nothing is cached, so a rotation or revocation applies to the next request. */
export function createConnectionLookup(
  store: Store,
  values: CredentialValues,
  external: ExternalSecrets,
): ConnectionLookup {
  return {
    async findConnection(scope, name) {
      if (!Name.safeParse(name).success) return undefined;
      const { tenant } = scope;
      const owner = findConnectionOwner(await listProjects(store, tenant), name);
      // The connection of another project is as unknown as one that does not exist.
      if (owner !== undefined && !isInScope(scope, [owner])) return undefined;
      return (await loadItem(store, schemas.namedConnection, keys.namedConnection(tenant, name)))?.value.spec;
    },
    async readSecret(tenant, name) {
      const { value: credential } = await requireCredential(store, tenant, name);
      if (credential.store === 'mendgate') {
        const value = await values.read(tenant, name);
        if (value !== undefined) return parseSecret(credential, value);
        throw new MendgateError('NotFound', `credential ${name} has no value`, 'Set the credential again.');
      }
      const secret = await external.read(credential.store, credential.path ?? '');
      if (secret?.tags[tenantTag] === tenant) return parseSecret(credential, secret.value);
      // One message for all cases, so that a tenant cannot find out which secrets exist.
      throw new MendgateError(
        'NotFound',
        `credential ${name}: ${credential.store} has no readable secret ${credential.path} tagged ${tenantTag}=${tenant}`,
        "Check the path, the tag (custom metadata in Vault) and Mendgate's access to the store.",
      );
    },
  };
}

/** Keeps credential values in the store, encrypted. A ciphertext is valid only for its tenant and name. */
export function createEncryptedValues(store: Store, encryptor: Encryptor): CredentialValues {
  const getContext = (tenant: string, name: string) => `credential/${tenant}/${name}`;
  const load = (tenant: string, name: string) =>
    loadItem(store, schemas.credentialValue, keys.credentialValue(tenant, name));
  return {
    async read(tenant, name) {
      const stored = await load(tenant, name);
      return stored && encryptor.decrypt(stored.value.ciphertext, getContext(tenant, name));
    },
    async put(tenant, name, value) {
      const ciphertext = await encryptor.encrypt(value, getContext(tenant, name));
      const key = keys.credentialValue(tenant, name);
      await commit(store, { tenant, incident: tenantLogId }, async () => ({
        output: null,
        writes: [upsertItem(schemas.credentialValue, key, await load(tenant, name), { ciphertext })],
      }));
    },
    async remove(tenant, name) {
      await commit(store, { tenant, incident: tenantLogId }, async () => {
        const stored = await load(tenant, name);
        return { output: null, writes: stored ? [deleteItem(stored)] : [] };
      });
    },
  };
}
