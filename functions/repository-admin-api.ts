import { repositoryHandlers } from '../src/core/routes/repositories.ts';
import { createRouteHandler } from '../src/runtime/aws/handlers/http.ts';
import { store } from '../src/runtime/aws/ports/dynamodb.ts';
import { git } from '../src/runtime/aws/ports/git.ts';
import { secretHasher, secretWriter } from '../src/runtime/aws/ports/secrets.ts';
import { clock } from '../src/runtime/aws/ports/system.ts';

/** Serves the routes that connect Git repositories and write their tokens. */
export const handler = createRouteHandler([repositoryHandlers], { clock, store, secretWriter, secretHasher, git });
