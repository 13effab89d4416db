// Usage: node tools/find-skip-reason.ts localstack|node
// Prints why this machine cannot run LocalStack or a Kubernetes node, or nothing if it can. .ci/run then skips the
// stages that need it.
import { findUnsupportedReason as findLocalStackReason } from './localstack/prerequisites.ts';
import { findUnsupportedReason as findNodeReason } from './node/node.ts';

function findSkipReason(server: string | undefined): string | undefined {
  if (server === 'localstack') return findLocalStackReason();
  // A cluster that the developer has named replaces the node.
  if (server === 'node') return process.env.MENDGATE_TEST_CONTEXT ? undefined : findNodeReason();
  throw new Error(`The server ${server} is unknown. Name localstack or node.`);
}

process.stdout.write(findSkipReason(process.argv[2]) ?? '');
