import type { User } from '../../../contracts/auth/user.ts';
import { errorCodes, formatIssues, MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import type { ConnectionTest } from '../../../contracts/connectors/connection.ts';
import { RenderProgram } from '../../../contracts/gitops/rendering.ts';
import {
  type ConnectRepositoryRequest,
  everyProject,
  identifyRepository,
  parseGitUrl,
  type Repository,
  RepositoryId,
  readTokenSecretPrefix,
  repositorySecretPrefix,
  type SourceMapping,
} from '../../../contracts/gitops/repository.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import { describeUses } from '../../../views/gitops/repository.ts';
import { recordSecret, type SecretAuthor } from '../../platform/access/revoked-secrets.ts';
import { assertProjects } from '../../platform/access/tenancy/projects.ts';
import type { GitRepository } from '../../platform/ports/git.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { commit } from '../../platform/store/commit.ts';
import { hashJson } from '../../platform/store/hash.ts';
import { keys, prefixes } from '../../platform/store/keys.ts';
import { listItems, loadItem, requireItem } from '../../platform/store/read.ts';
import { deleteItem, schemas, upsertItem } from '../../platform/store/schemas.ts';
import { assertVersion, type Precondition, toEtag } from '../../platform/store/versions.ts';
import { resolvePath } from './sources/checkout.ts';

const maxTestedMappings = 20;

type AdminPorts = Pick<Ports, 'store' | 'clock' | 'secretWriter' | 'secretHasher' | 'git'>;
type Caller = Pick<User, 'id' | 'tenant' | 'roles' | 'projects'>;
type ReadPorts = Pick<Ports, 'secrets' | 'git'>;

/** A repository has a separate token for each use. */
const secretPrefixes = { 'pull requests': repositorySecretPrefix, reading: readTokenSecretPrefix };
export type RepositoryUse = keyof typeof secretPrefixes;

const listUses = (repository: Repository | undefined): RepositoryUse[] => [
  ...(repository && !repository.isReadOnly ? ['pull requests' as const] : []),
  ...(repository?.reading ? ['reading' as const] : []),
];

/** The name depends on the URL, so a changed record can never lead to the token of another host. */
const getSecretName = ({ tenant, url }: Repository, use: RepositoryUse): string =>
  `${secretPrefixes[use]}${hashJson([tenant, url])}`;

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

/** Loads a repository, or throws `NotFound`. */
export const requireRepository = (store: Store, tenant: string, id: string) =>
  requireItem(store, schemas.repository, keys.repository(tenant, id), `repository ${id}`);

/** Lists the repositories that are connected for pull requests. */
export const listWritableRepositories = async (store: Store, tenant: string): Promise<Repository[]> =>
  (await listRepositories(store, tenant)).filter(({ isReadOnly }) => !isReadOnly);

const notConnected = (url: string, use: RepositoryUse): MendgateError =>
  new MendgateError(
    'NotFound',
    `the repository ${identifyRepository(url)} is not connected for ${use}`,
    'Run `mendgate integrations set repository`.',
  );

/**
 * Opens a repository with its token for one use.
 *
 * @throws MendgateError `NotFound` if it has none.
 */
export async function openForUse(ports: ReadPorts, repository: Repository, use: RepositoryUse): Promise<GitRepository> {
  const [token] = listUses(repository).includes(use) ? await ports.secrets.read(getSecretName(repository, use)) : [];
  if (token === undefined) throw notConnected(repository.url, use);
  return ports.git.open(repository, token);
}

/**
 * Opens the repository that a Git URL refers to, for pull requests. The URL is untrusted and only selects a repository:
 * requests go to the address that an owner configured.
 *
 * @throws MendgateError `NotFound` if it is not connected for them.
 */
export async function openRepository(
  ports: ReadPorts & Pick<Ports, 'store'>,
  tenant: string,
  url: string,
): Promise<{ url: string; git: GitRepository }> {
  const repository = (await listRepositories(ports.store, tenant)).find(
    (item) => identifyRepository(item.url) === identifyRepository(url),
  );
  if (repository === undefined) throw notConnected(url, 'pull requests');
  return { url: repository.url, git: await openForUse(ports, repository, 'pull requests') };
}

/**
 * Checks the tokens of a request, then stores them with the repository. A connected repository keeps what is omitted.
 *
 * @throws MendgateError `Unprocessable` if a token has too little or too much access, or `Conflict` if the ID or URL is in use.
 */
export async function connectRepository(
  ports: AdminPorts,
  caller: Caller,
  id: string,
  request: ConnectRepositoryRequest,
  { precondition, refuseRevoked }: { precondition?: Precondition; refuseRevoked?: boolean } = {},
): Promise<Repository> {
  const { store, clock } = ports;
  const { tenant } = caller;
  const key = keys.repository(tenant, id);
  const url = normalizeRepositoryUrl(request.url);
  assertValidRepository({ ...request, url });
  const identity = { tenant, id, url, provider: request.provider, connectedAt: clock.now() };
  async function loadExpected() {
    const stored = await loadItem(store, schemas.repository, key);
    await assertVersion(store, precondition, { tenant, type: 'repository', name: id, etag: toEtag(stored) });
    return stored;
  }
  await checkIdentity(store, identity);
  await assertProjects(
    store,
    caller,
    request.reading?.projects.filter((project) => project !== everyProject),
  );
  const earlier = (await loadExpected())?.value;
  const wanted = applyRequest(identity, earlier, request);
  const tokens = listUses(wanted).flatMap((use) => {
    const token = getToken(request, use);
    return token ? { use, token } : [];
  });
  const dropped = listUses(earlier).filter((use) => !listUses(wanted).includes(use));
  const changes = [...tokens, ...dropped.map((use) => ({ use }))];
  const buildHistory = () => recordTokens(ports, { by: caller, refuseRevoked }, identity, changes);
  // A refused token must be neither sent nor stored.
  await buildHistory();
  for (const { use, token } of tokens) await checkAccess(await ports.git.open(wanted, token), url, use);
  // The checks can take seconds, and a stale request must not replace a token.
  await loadExpected();
  for (const { use, token } of tokens) await ports.secretWriter.put(getSecretName(wanted, use), token);
  for (const use of dropped) await eraseToken(ports, wanted, use);
  let repository = wanted;
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await loadExpected();
    repository = applyRequest(identity, stored?.value, request);
    const detail = { url, mappings: repository.mappings.length, uses: describeUses(repository) };
    const actor = { kind: 'user', id: caller.id } as const;
    return {
      output: null,
      writes: [upsertItem(schemas.repository, key, stored, repository), ...(await buildHistory())],
      log: [{ at: clock.now(), actor, event: 'repository_connected', subject: id, detail }],
    };
  });
  return repository;
}

type Identity = Pick<Repository, 'tenant' | 'id' | 'url' | 'provider' | 'connectedAt'>;

/** Builds the writes that record the new token of each use, or that it has lost its token. */
async function recordTokens(
  ports: AdminPorts,
  author: SecretAuthor,
  { tenant, id }: Identity,
  changes: readonly { use: RepositoryUse; token?: string }[],
): Promise<Write[]> {
  const key = keys.repository(tenant, id);
  const writes = changes.map(({ use, token }) => recordSecret(ports, author, keys.secretHistory(key, use), token));
  return (await Promise.all(writes)).flat();
}

const getToken = ({ token, reading }: ConnectRepositoryRequest, use: RepositoryUse) =>
  use === 'reading' ? reading?.token : token;

/** @throws MendgateError `InvalidInput` if the repository would have no use, or a use without a token. */
function applyRequest(identity: Identity, stored: Repository | undefined, request: ConnectRepositoryRequest) {
  const { token, reading = stored?.reading, mappings = stored?.mappings ?? [] } = request;
  const isWritable = token === undefined ? listUses(stored).includes('pull requests') : token !== null;
  const repository: Repository = {
    ...identity,
    mappings,
    ...(!isWritable && { isReadOnly: true }),
    ...(reading && { reading: { projects: reading.projects, paths: reading.paths } }),
  };
  const kept = stored?.url === identity.url && stored.provider === identity.provider ? listUses(stored) : [];
  const uses = listUses(repository);
  const lacking = uses.find((use) => !getToken(request, use) && !kept.includes(use));
  if (lacking)
    throw new MendgateError('InvalidInput', `${identity.url} has no token for ${lacking}`, 'Send that token.');
  if (uses.length > 0) return repository;
  throw new MendgateError(
    'InvalidInput',
    `${identity.url} would have no token`,
    'Send a token for pull requests or for reading, or disconnect the repository.',
  );
}

async function eraseToken({ secretWriter }: AdminPorts, repository: Repository, use: RepositoryUse): Promise<void> {
  // A secret keeps its two latest values.
  for (const value of ['disconnecting', 'disconnected']) await secretWriter.put(getSecretName(repository, use), value);
}

/** Returns the URL of a repository as it is stored. */
export const normalizeRepositoryUrl = (url: string): string => `${new URL(url).origin}/${parseGitUrl(url)?.project}`;

/** Throws `InvalidInput` if a mapping leaves the repository, or the URL is that of something inside one. */
export function assertValidRepository({ url, provider, mappings }: ConnectRepositoryRequest): void {
  const outside = mappings?.find((mapping) => resolveMapping(mapping).length === 0);
  if (outside)
    throw new MendgateError(
      'InvalidInput',
      `the mapping of ${outside.cluster}/${outside.namespace} has a path outside the repository`,
      'Give `path` relative to the root of the repository, and `values` relative to `path`.',
    );
  const segments = parseGitUrl(url)?.project.split('/') ?? [];
  if (provider === 'gitlab' ? segments.includes('-') : segments.length !== 2)
    throw new MendgateError(
      'InvalidInput',
      `${url} is not the address of a repository`,
      'Remove the branch and path from the URL.',
    );
}

async function checkIdentity(store: Store, { tenant, id, url }: Identity): Promise<void> {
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

const readTokenHint =
  'For reading, use a token with only read access to Contents on GitHub, the read_api scope on GitLab, or the read:repository scope on Gitea.';

/** Checks that a token can do what its use needs and, if it is for reading, no more. Returns the default branch. */
async function checkAccess(git: GitRepository, url: string, use: RepositoryUse): Promise<string> {
  const refuse = (thrown: unknown): never => {
    const error = toMendgateError(thrown);
    if (errorCodes[error.code].retryable) throw error;
    // The host's 403 or 404 must not look like Mendgate's own.
    throw new MendgateError('Unprocessable', error.message, use === 'reading' ? readTokenHint : error.hint);
  };
  const { isReadOnly, defaultBranch } = await git.describe().catch(refuse);
  if (use === 'reading') {
    // A token may describe a repository whose content it cannot read.
    await git.getHead(defaultBranch).catch(refuse);
    if (await git.canWrite().catch(refuse))
      throw new MendgateError('Unprocessable', `the token for reading can also write to ${url}`, readTokenHint);
  } else if (isReadOnly || !defaultBranch)
    throw new MendgateError(
      'Unprocessable',
      `the token cannot write to ${url}`,
      'Check the provider and the permissions of the token, and that the repository is not archived.',
    );
  return defaultBranch;
}

type TestPorts = ReadPorts & Pick<Ports, 'store' | 'renderer'>;

/** Checks the stored tokens, the first mappings and the opened paths, and says whether edits can be proven. */
export async function testRepository(ports: TestPorts, tenant: string, id: string): Promise<ConnectionTest> {
  const repository = (await requireRepository(ports.store, tenant, id)).value;
  try {
    const results = await Promise.all(
      listUses(repository).map(async (use) => {
        const git = await openForUse(ports, repository, use);
        const branch = await checkAccess(git, repository.url, use);
        const test = use === 'reading' ? testPaths(git, repository, branch) : testEdits(ports, git, repository, branch);
        return { branch, ...(await test) };
      }),
    );
    const failed = results.find(({ ok }) => !ok);
    if (failed) return { ok: false, message: failed.message };
    const connected = `Connected to ${repository.url}, whose default branch is ${results[0]?.branch}.`;
    return { ok: true, message: [connected, ...results.map(({ message }) => message)].join(' ') };
  } catch (error) {
    const { message, hint } = toMendgateError(error);
    return { ok: false, message: `${message}. ${hint}` };
  }
}

async function testPaths(git: GitRepository, { reading }: Repository, branch: string): Promise<ConnectionTest> {
  const paths = reading?.paths ?? [];
  const histories = await Promise.all(paths.map((path) => git.listHistory(branch, path, 1)));
  const missing = paths.find((_, index) => histories[index]?.length === 0);
  return missing === undefined
    ? { ok: true, message: 'Its code can be read.' }
    : { ok: false, message: `The opened path ${missing} does not exist on ${branch}.` };
}

async function testEdits(
  { renderer }: TestPorts,
  git: GitRepository,
  { mappings }: Repository,
  defaultBranch: string,
): Promise<ConnectionTest> {
  const problems = mappings.slice(0, maxTestedMappings).map(async ({ path, branch = defaultBranch }) => {
    const head = await git.getHead(branch);
    const entries = head === undefined ? [] : await git.listDirectory(head, resolvePath('', path));
    return entries.length === 0 && `The mapped directory ${path} does not exist on ${branch}.`;
  });
  const problem = (await Promise.all(problems)).find(Boolean);
  if (problem) return { ok: false, message: problem };
  const installed = await renderer.listPrograms();
  const missing = RenderProgram.options.filter((program) => !installed.includes(program));
  const message =
    missing.length === 0
      ? 'Edits are proven with helm and kustomize.'
      : `Sources that need ${missing.join(' or ')} get no pull request, because the server lacks ${missing.length > 1 ? 'them' : 'it'}.`;
  return { ok: true, message };
}

/** Removes a repository and overwrites its tokens. Open pull requests can no longer be followed. */
export async function disconnectRepository(
  ports: AdminPorts,
  { tenant, id: user }: Caller,
  id: string,
  precondition?: Precondition,
): Promise<Repository> {
  const { store, clock } = ports;
  async function load() {
    const stored = await requireRepository(store, tenant, id);
    await assertVersion(store, precondition, { tenant, type: 'repository', name: id, etag: toEtag(stored) });
    return stored;
  }
  const repository = (await load()).value;
  for (const use of listUses(repository)) await eraseToken(ports, repository, use);
  const changes = listUses(repository).map((use) => ({ use }));
  await commit(store, { tenant, incident: tenantLogId }, async () => ({
    output: null,
    writes: [deleteItem(await load()), ...(await recordTokens(ports, { by: { id: user } }, repository, changes))],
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
