import * as z from 'zod';
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { type ClusterIdentity, getIdentityName } from '../../../contracts/deployment/clusters.ts';
import { NamespaceName } from '../../../contracts/tenancy/project.ts';
import type { Cluster } from '../../../core/platform/ports/cluster.ts';
import { parseEvent } from '../middleware.ts';
import type { Check } from './check.ts';

const Request = z.object({ id: z.string().max(64), cluster: z.string().max(100), namespace: NamespaceName });
const name = 'mendgate-self-test';

/** Lists the Deployments of a namespace. Only the dry-run identity goes on to send a patch. */
export const checkCluster =
  (identity: ClusterIdentity): Check<'clusters'> =>
  async ({ clusters }, _tenant, request) => {
    const { id, cluster: clusterId, namespace } = parseEvent(Request, request, 'cluster check');
    const cluster = await clusters.open(clusterId, identity, { session: id });
    const [deployment] = await cluster.list('Deployment', namespace).catch(rethrowWithRemedy);
    if (identity !== 'dryRun') return `the ${getIdentityName(identity)} can read`;
    return dryRunEmptyPatch(cluster, namespace, deployment?.metadata.name);
  };

/** The patch has no operations, so it would change nothing even if it were not a dry run. */
async function dryRunEmptyPatch(cluster: Cluster, namespace: string, deployment: string | undefined): Promise<string> {
  try {
    await cluster.patch({ kind: 'Deployment', namespace, name: deployment ?? name }, [], {
      dryRun: true,
      manager: name,
    });
    return `a dry run on ${namespace}/${deployment ?? name} was accepted`;
  } catch (error) {
    // Authorization comes before the lookup, and admission after it.
    if (toMendgateError(error).code !== 'NotFound') return rethrowWithRemedy(error);
    throw new MendgateError(
      'NotFound',
      `a dry run is authorized, but namespace ${namespace} has no Deployment to try it on`,
      'Select a namespace that has one with --namespace.',
    );
  }
}

function rethrowWithRemedy(error: unknown): never {
  const { code, message } = toMendgateError(error);
  if (code !== 'Forbidden') throw error;
  throw new MendgateError(
    code,
    message,
    'Apply `mendgate clusters manifests --allow workloads`, or select a namespace that allows fixes with --namespace.',
  );
}
