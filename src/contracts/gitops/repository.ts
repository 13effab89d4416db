import * as z from 'zod';
import { isLocalhost } from '../common/hosts.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { ProjectId } from '../tenancy/project.ts';

/** The prefix of the secrets that hold repository tokens. */
export const repositorySecretPrefix = 'repository-';
/** The prefix of those that hold read-only tokens. A function that calls the model can read no others. */
export const readTokenSecretPrefix = `${repositorySecretPrefix}read-`;

function isSafeUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, hostname, username, password, search, hash } = new URL(text);
  return (
    (protocol === 'https:' || (protocol === 'http:' && isLocalhost(hostname))) &&
    username + password + search + hash === ''
  );
}

const HttpsUrl = z.string().max(500).refine(isSafeUrl, 'must be an https URL without credentials or a query');
const Name = z.string().min(1).max(253);
const Path = z.string().min(1).max(500);

/** The name of a connected repository. */
export const RepositoryId = z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'must be lowercase letters, digits and -');

/** Says where the objects of a namespace are defined. It takes precedence over Argo CD and Flux objects. */
export const SourceMapping = z.strictObject({
  cluster: Name,
  namespace: Name,
  /** Limits the mapping to the objects with this name. */
  name: Name.optional(),
  /** Defaults to the repository's default branch. */
  branch: Name.optional(),
  /** A directory with manifests, a kustomization or a chart. */
  path: Path,
  /** Helm values files, relative to `path`. Later files override earlier ones. */
  valueFiles: z.array(Path).max(20).optional(),
});
export type SourceMapping = z.infer<typeof SourceMapping>;

/** Reads a mapping in the form `key=value,key=value`, in which `values` may be repeated. It does not validate it. */
export function parseMapping(text: string): object {
  const pairs = text.split(',').map((pair) => pair.trim().split(/=(.*)/));
  const valueFiles = pairs.filter(([key]) => key === 'values').map(([, file]) => file);
  return { ...Object.fromEntries(pairs.filter(([key]) => key !== 'values')), valueFiles };
}

/** Formats a mapping as `parseMapping` reads it. */
export const formatMapping = ({ valueFiles = [], ...fields }: SourceMapping): string =>
  [...Object.entries(fields), ...valueFiles.map((file) => ['values', file])].map((pair) => pair.join('=')).join(',');

/** The API of a Git host. Forgejo has that of `gitea`. */
export const GitProvider = z.enum(['github', 'gitlab', 'gitea']);
export type GitProvider = z.infer<typeof GitProvider>;

/** Returns the provider that the host name of a URL identifies, if any. */
export function inferProvider(url: string): GitProvider | undefined {
  const host = parseGitUrl(url)?.host ?? '';
  if (host === 'codeberg.org' || host.startsWith('forgejo.')) return 'gitea';
  return GitProvider.options.find((provider) => host.startsWith(`${provider}.`));
}

const RepositorySettings = z.strictObject({
  provider: GitProvider,
  /** The web address, such as `https://github.com/acme/deploy`. It determines the only host that receives the token. */
  url: HttpsUrl.regex(/^\w+:\/\/[^/]+(?:\/[\w.-]+){2,}\/?$/, 'must include the owner and the repository name'),
  mappings: z.array(SourceMapping).max(200).default([]),
});

/** A file or directory, from the root of a repository. It has nothing that a host could resolve to another path. */
export const RepositoryPath = z
  .string()
  .max(500)
  .refine(
    (path) =>
      !/[\p{Cc}\\]|%[\da-f]{2}/iu.test(path) && path.split('/').every((part) => !['', '.', '..'].includes(part)),
    'must be a path from the root of the repository, such as services/cart',
  );

/** Stands for all incidents in a list of projects. */
export const everyProject = '*';

/** Who may read a repository's commits, diffs and files, and which. */
export const ReadingAccess = z.strictObject({
  projects: z
    .array(z.union([ProjectId, z.literal(everyProject)]))
    .max(100)
    .default([])
    .describe('The projects whose incidents may read it. None means incidents without a project, and * means all.'),
  paths: z
    .array(RepositoryPath.refine((path) => !path.includes('*'), 'must be a file or directory, and not a pattern'))
    .max(20)
    .default([])
    .describe('The files and directories that may be read. None means all.'),
});
export type ReadingAccess = z.infer<typeof ReadingAccess>;

const Token = z.string().regex(/^[\x21-\x7e]{8,2000}$/, 'must be 8 to 2000 visible ASCII characters');

/** Connects a repository, or replaces its settings and tokens. A connected repository keeps what is omitted. */
export const ConnectRepositoryRequest = RepositorySettings.extend({
  mappings: RepositorySettings.shape.mappings.unwrap().optional(),
  token: Token.nullable().optional().describe('The token that opens pull requests. null removes it.'),
  reading: ReadingAccess.extend({ token: Token.optional().describe('A token that cannot write.') })
    .nullable()
    .optional()
    .describe('Opens the code to incidents and their model. null closes it.'),
});
export type ConnectRepositoryRequest = z.infer<typeof ConnectRepositoryRequest>;
nameSchema({ ConnectRepositoryRequest }, 'A repository and its access tokens.');

export const Repository = RepositorySettings.extend({
  id: RepositoryId,
  tenant: z.string(),
  connectedAt: Instant,
  /** Set if it has no token for pull requests. */
  isReadOnly: z.literal(true).optional(),
  /** Set if an owner has opened it for reading. */
  reading: ReadingAccess.optional(),
});
export type Repository = z.infer<typeof Repository>;
nameSchema({ Repository }, 'A Git repository in which Mendgate may open pull requests, read code, or both.');

/** Whether the incidents of a project or, for undefined, those without one may read a repository's code. */
export function isOpenTo({ reading }: Repository, project: string | undefined): boolean {
  if (reading === undefined) return false;
  if (reading.projects.includes(everyProject)) return true;
  return project === undefined ? reading.projects.length === 0 : reading.projects.includes(project);
}

/** Where a workload runs, and the project that owns it. */
interface WorkloadLocation {
  cluster: string;
  namespace?: string | undefined;
  project: string | undefined;
}

/** Whether a repository has a mapping for a workload's namespace. */
export const isMappedTo = ({ mappings }: Repository, { cluster, namespace }: WorkloadLocation): boolean =>
  mappings.some((mapping) => mapping.cluster === cluster && mapping.namespace === namespace);

/**
 * Returns the token with which a workload's incidents may list the commits of a repository, if any. Whoever edits a
 * workload or reports a deployment must not be able to read other projects' commits by naming them.
 *
 * @param isDeployed - Whether Argo CD or Flux deploys the workload from it.
 */
export function findCommitAccess(repository: Repository, workload: WorkloadLocation, isDeployed = false) {
  if (isOpenTo(repository, workload.project) && (repository.isReadOnly || !isDeployed)) return 'reading';
  const isOwn = workload.project === undefined || isDeployed || isMappedTo(repository, workload);
  return isOwn && !repository.isReadOnly ? 'pull requests' : undefined;
}

/** Whether a repository has this name, or this result of `identifyRepository`. */
export const isNamedBy = ({ id, url }: Repository, name: string): boolean =>
  [id, identifyRepository(url)].includes(name);

/** All connected repositories. */
export const RepositoryList = z.strictObject({ items: z.array(Repository) });
nameSchema({ RepositoryList }, 'The connected repositories.');

/** Reads the host and project path of an HTTPS, SSH or scp-style Git URL. Credentials and ports are dropped. */
export function parseGitUrl(text: string): { host: string; project: string } | undefined {
  const address = text.includes('://') ? text : `ssh://${text.replace(':', '/')}`;
  if (!URL.canParse(address)) return undefined;
  const { hostname, pathname } = new URL(address);
  const project = pathname.split('/').filter(Boolean).join('/');
  return { host: hostname.toLowerCase(), project: project.replace(/\.git$/, '') };
}

/** Returns the same text for the HTTPS and SSH addresses of a repository. */
export function identifyRepository(url: string): string {
  const parsed = parseGitUrl(url);
  return parsed === undefined ? '(invalid URL)' : `${parsed.host}/${parsed.project.toLowerCase()}`;
}
