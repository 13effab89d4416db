import {
  connectRepository,
  disconnectRepository,
  listRepositories,
  testRepository,
} from '../planning/gitops/repositories.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers for connecting Git repositories. */
export const repositoryHandlers = defineHandlers('repositories', {
  'list-repositories': async ({ store }, { user }) => ok({ items: await listRepositories(store, user.tenant) }),
  'connect-repository': async (ports, { user, params, body: input }) => {
    return ok(await connectRepository(ports, user, params.repository, input));
  },
  'disconnect-repository': async (ports, { user, params }) =>
    ok(await disconnectRepository(ports, user, params.repository)),
});

/** The handler that tests a connected repository. */
export const repositoryTestHandlers = defineHandlers('repository-tests', {
  'test-repository': async (ports, { user, params }) => ok(await testRepository(ports, user.tenant, params.repository)),
});
