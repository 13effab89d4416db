import type { User } from '../../../contracts/auth/user.ts';
import { errorCodes, formatIssues, MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import type { ConnectionTest } from '../../../contracts/connectors/connection.ts';
import { RenderProgram } from '../../../contracts/gitops/rendering.ts';
import {
  type ConnectRepositoryRequest,
  parseGitUrl,
  type Repository,
  RepositoryId,
  repositorySecretPrefix,
  type SourceMapping,
} from '../../../contracts/gitops/repository.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import type { GitRepository } from '../../platform/ports/git.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { commit } from '../../platform/store/commit.ts';
import { hashJson } from '../../platform/store/hash.ts';
import { keys, prefixes } from '../../platform/store/keys.ts';
import { listItems, loadItem, requireItem } from '../../platform/store/read.ts';
import { deleteItem, schemas, upsertItem } from '../../platform/store/schemas.ts';
import { resolvePath } from './sources/checkout.ts';

const maxTestedMappings = 20;

type AdminPorts = Pick<Ports, 'store' | 'clock' | 'secretWriter' | 'git'>;
type Caller = Pick<User, 'id' | 'tenant'>;

/** The name depends on the URL, so a changed record can never lead to the token of another host. */
const getSecretName = ({ tenant, url }: Repository): string => `${repositorySecretPrefix}${hashJson([tenant, url])}`;

/** Returns the same text for the HTTPS and SSH addresses of a repository. */
export function identifyRepository(url: string): string {
  const parsed = parseGitUrl(url);
  return parsed === undefined ? '(invalid URL)' : `${parsed.host}/${parsed.project.toLowerCase()}`;
}

/** Returns the directory of a mapping and then its values files, or nothing if one is outside the repository. */
function resolveMapping({ path, valueFiles = [] }: SourceMapping): string[] {
  try {
    const directory = resolvePath('', path);
    return [directory, ...valueFiles.map((file) => resolvePath(directory, file))];
  } catch {
    return [];
  }
}

/** Lists a tenant's connected repositories. */
export async function listRepositories(store: Store, tenant: string): Promise<Repository[]> {
  const items = await listItems(store, schemas.repository, keys.repository(tenant, '*').pk, prefixes.repository);
  return items.map(({ value }) => value);
}

/**
 * Opens the connected repository that a Git URL refers to. The URL is untrusted and only selects a repository: requests
 * go to the address that an owner configured.
 *
 * @throws MendgateError `NotFound` if it is not connected.
 */
export async function openRepository(
  ports: Pick<Ports, 'store' | 'secrets' | 'git'>,
  tenant: string,
  url: string,
): Promise<{ url: string; git: GitRepository }> {
  const repository = (await listRepositories(ports.store, tenant)).find(
    (item) => identifyRepository(item.url) === identifyRepository(url),
  );
  const [token] = repository === undefined ? [] : await ports.secrets.read(getSecretName(repository));
  if (repository === undefined || token === undefined)
    throw new MendgateError(
      'NotFound',
      `the repository ${identifyRepository(url)} is not connected`,
      'Run `mendgate integrations set repository`.',
    );
  return { url: repository.url, git: await ports.git.open(repository, token) };
}

/**
 * Checks a token, then stores it with the repository. A connected repository keeps its token or its mappings if they are omitted.
 *
 * @throws MendgateError `Unprocessable` if the token has no access, or `Conflict` if the ID or URL is in use.
 */
export async function connectRepository(
  ports: AdminPorts,
  { tenant, id: user }: Caller,
  id: string,
  { token, mappings, ...settings }: ConnectRepositoryRequest,
): Promise<Repository> {
  const { store, clock } = ports;
  const url = `${new URL(settings.url).origin}/${parseGitUrl(settings.url)?.project}`;
  const outside = mappings?.find((mapping) => resolveMapping(mapping).length === 0);
  if (outside)
    throw new MendgateError(
      'InvalidInput',
      `the mapping of ${outside.cluster}/${outside.namespace} has a path outside the repository`,
      'Give `path` relative to the root of the repository, and `values` relative to `path`.',
    );
  const repository: Repository = { ...settings, mappings: [], url, id, tenant, connectedAt: clock.now() };
  await checkIdentity(store, repository);
  if (token !== undefined) {
    await checkAccess(await ports.git.open(repository, token), url);
    await ports.secretWriter.put(getSecretName(repository), token);
  }
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const key = keys.repository(tenant, id);
    const stored = await loadItem(store, schemas.repository, key);
    if (token === undefined && (stored?.value.url !== url || stored.value.provider !== settings.provider))
      throw new MendgateError('InvalidInput', `no token is stored for ${url}`, 'Send a token.');
    repository.mappings = mappings ?? stored?.value.mappings ?? [];
    const detail = { url, mappings: repository.mappings.length };
    return {
      output: null,
      writes: [upsertItem(schemas.repository, key, stored, repository)],
      log: [{ at: clock.now(), actor: { kind: 'user', id: user }, event: 'repository_connected', subject: id, detail }],
    };
  });
  return repository;
}

async function checkIdentity(store: Store, { tenant, id, url, provider }: Repository): Promise<void> {
  const segments = parseGitUrl(url)?.project.split('/') ?? [];
  if (provider === 'gitlab' ? segments.includes('-') : segments.length !== 2)
    throw new MendgateError(
      'InvalidInput',
      `${url} is not the address of a repository`,
      'Remove the branch and path from the URL.',
    );
  const { error } = RepositoryId.safeParse(id);
  if (error) throw new MendgateError('InvalidInput', `invalid ID: ${formatIssues(error)}`, 'Use an ID such as deploy.');
  const conflict = (await listRepositories(store, tenant)).find((other) =>
    other.id === id ? other.url !== url : identifyRepository(other.url) === identifyRepository(url),
  );
  if (conflict)
    throw new MendgateError(
      'Conflict',
      `${conflict.url} is already connected as ${conflict.id}`,
      'Disconnect it first.',
    );
}

/** Returns the default branch. */
async function checkAccess(git: GitRepository, url: string): Promise<string> {
  const { isReadOnly, defaultBranch } = await git.describe().catch((thrown) => {
    const error = toMendgateError(thrown);
    // The host's 403 or 404 must not look like Mendgate's own.
    throw errorCodes[error.code].retryable ? error : new MendgateError('Unprocessable', error.message, error.hint);
  });
  if (isReadOnly || !defaultBranch)
    throw new MendgateError(
      'Unprocessable',
      `the token cannot write to ${url}`,
      'Check the provider and the permissions of the token, and that the repository is not archived.',
    );
  return defaultBranch;
}

/** Checks the stored token and the first mappings, and says whether edits can be proven. */
export async function testRepository(
  ports: Pick<Ports, 'store' | 'secrets' | 'git' | 'renderer'>,
  tenant: string,
  id: string,
): Promise<ConnectionTest> {
  const key = keys.repository(tenant, id);
  const { url, mappings } = (await requireItem(ports.store, schemas.repository, key, `repository ${id}`)).value;
  try {
    const { git } = await openRepository(ports, tenant, url);
    const defaultBranch = await checkAccess(git, url);
    const problems = mappings.slice(0, maxTestedMappings).map(async ({ path, branch = defaultBranch }) => {
      const head = await git.getHead(branch);
      const entries = head === undefined ? [] : await git.listDirectory(head, resolvePath('', path));
      return entries.length === 0 && `The mapped directory ${path} does not exist on ${branch}.`;
    });
    const problem = (await Promise.all(problems)).find(Boolean);
    if (problem) return { ok: false, message: problem };
    const installed = await ports.renderer.listPrograms();
    const missing = RenderProgram.options.filter((program) => !installed.includes(program));
    const proof =
      missing.length === 0
        ? 'Edits are proven with helm and kustomize.'
        : `Sources that need ${missing.join(' or ')} get no pull request, because the server lacks ${missing.length > 1 ? 'them' : 'it'}.`;
    return { ok: true, message: `Connected to ${url}, whose default branch is ${defaultBranch}. ${proof}` };
  } catch (error) {
    const { message, hint } = toMendgateError(error);
    return { ok: false, message: `${message}. ${hint}` };
  }
}

/** Removes a repository and overwrites its token. Open pull requests can no longer be followed. */
export async function disconnectRepository(
  { store, clock, secretWriter }: AdminPorts,
  { tenant, id: user }: Caller,
  id: string,
): Promise<Repository> {
  const load = () => requireItem(store, schemas.repository, keys.repository(tenant, id), `repository ${id}`);
  const repository = (await load()).value;
  // A secret keeps its two latest values.
  for (const value of ['disconnecting', 'disconnected']) await secretWriter.put(getSecretName(repository), value);
  await commit(store, { tenant, incident: tenantLogId }, async () => ({
    output: null,
    writes: [deleteItem(await load())],
    log: [
      {
        at: clock.now(),
        actor: { kind: 'user', id: user },
        event: 'repository_disconnected',
        subject: id,
        detail: { url: repository.url },
      },
    ],
  }));
  return repository;
}
