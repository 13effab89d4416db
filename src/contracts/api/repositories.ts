import { ConnectionTest } from '../connectors/connection.ts';
import { StoreSecretQuery } from '../connectors/credential.ts';
import { ConnectRepositoryRequest, Repository, RepositoryList } from '../gitops/repository.ts';
import { defineRoutes } from './routes/route.ts';

const ports = ['clock', 'store', 'secretWriter', 'secretHasher', 'git'] as const;

/** Routes for connecting Git repositories. */
export const repositoryRoutes = defineRoutes('repositories', ports, {
  'list-repositories': {
    endpoint: 'GET /api/v1/repositories',
    summary: 'List connected Git repositories',
    access: { role: 'viewer', scope: 'read' },
    response: RepositoryList,
  },
  'get-repository': {
    endpoint: 'GET /api/v1/repositories/:repository',
    summary: 'Get a connected Git repository',
    access: { role: 'viewer', scope: 'read' },
    etag: true,
    response: Repository,
    errors: ['NotFound'],
  },
  'connect-repository': {
    endpoint: 'POST /api/v1/repositories/:repository',
    summary: 'Connect a Git repository for pull requests or for reading, or change its settings',
    description: 'Checks that each token has access, and that the one for reading cannot write. No token is returned.',
    access: { role: 'owner' },
    query: StoreSecretQuery,
    body: ConnectRepositoryRequest,
    idempotency: 'response',
    ifMatch: 'optional',
    etag: true,
    response: Repository,
    errors: ['Unprocessable', 'Conflict'],
  },
  'disconnect-repository': {
    endpoint: 'DELETE /api/v1/repositories/:repository',
    summary: 'Disconnect a Git repository and overwrite its stored tokens',
    access: { role: 'owner' },
    ifMatch: 'optional',
    response: Repository,
    errors: ['NotFound'],
  },
});

/** The route that uses a repository's token. The function that stores tokens cannot read them. */
export const repositoryTestRoutes = defineRoutes('repository-tests', ['store', 'secrets', 'git', 'renderer'], {
  'test-repository': {
    endpoint: 'POST /api/v1/repository-tests/:repository',
    summary: "Check a repository's tokens and mappings, and whether edits can be proven",
    access: { role: 'owner' },
    maxBodyBytes: 0,
    idempotency: 'inherent',
    response: ConnectionTest,
    errors: ['NotFound'],
  },
});
