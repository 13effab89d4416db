import {
  connectRepository,
  disconnectRepository,
  listRepositories,
  requireRepository,
  testRepository,
} from '../planning/gitops/repositories.ts';
import { defineHandlers, ok, okWithEtag } from './handler.ts';

/** Handlers for connecting Git repositories. */
export const repositoryHandlers = defineHandlers('repositories', {
  'list-repositories': async ({ store }, { user }) => ok({ items: await listRepositories(store, user.tenant) }),
  'get-repository': async ({ store }, { user, params }) =>
    okWithEtag(await requireRepository(store, user.tenant, params.repository)),
  'connect-repository': async (ports, { user, params, query, body, precondition }) => {
    const refuseRevoked = query.refuseRevoked === 'true';
    await connectRepository(ports, user, params.repository, body, { precondition, refuseRevoked });
    return okWithEtag(await requireRepository(ports.store, user.tenant, params.repository));
  },
  'disconnect-repository': async (ports, { user, params, precondition }) =>
    ok(await disconnectRepository(ports, user, params.repository, precondition)),
});

/** The handler that tests a connected repository. */
export const repositoryTestHandlers = defineHandlers('repository-tests', {
  'test-repository': async (ports, { user, params }) => ok(await testRepository(ports, user.tenant, params.repository)),
});
