import { clusterHandlers } from '../src/core/routes/clusters.ts';
import { diagnosisHandlers } from '../src/core/routes/diagnoses.ts';
import { evidenceTestHandlers } from '../src/core/routes/evidence-sources.ts';
import { proposalHandlers } from '../src/core/routes/proposals.ts';
import { repositoryTestHandlers } from '../src/core/routes/repositories.ts';
import { setupHandlers } from '../src/core/routes/setup.ts';
import { submissionHandlers } from '../src/core/routes/submissions.ts';
import { createRouteHandler } from '../src/runtime/aws/handlers/http.ts';
import { aws } from '../src/runtime/aws/ports/aws-resources.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { evidence } from '../src/runtime/aws/ports/evidence.ts';
import { git } from '../src/runtime/aws/ports/git.ts';
import { parser } from '../src/runtime/aws/ports/parser.ts';
import { renderer } from '../src/runtime/aws/ports/renderer.ts';
import { secrets } from '../src/runtime/aws/ports/secrets.ts';
import { clock, ids, inventory, site } from '../src/runtime/aws/ports/system.ts';

/** Serves the routes that read from a cluster or an evidence source. */
export const handler = createRouteHandler(
  [
    diagnosisHandlers,
    submissionHandlers,
    proposalHandlers,
    clusterHandlers,
    evidenceTestHandlers,
    repositoryTestHandlers,
    setupHandlers,
  ],
  {
    clock,
    ids,
    store,
    inventory,
    clusters,
    settings,
    aws,
    evidence,
    secrets,
    git,
    renderer,
    parser,
    site,
  },
);
