import * as z from 'zod';
import { formatGrantName } from '../../contracts/deployment/clusters.ts';
import type { CallerInfo } from './connection.ts';
import { parseResponse } from './list.ts';
import { mapApiError } from './response.ts';
import type { Transport } from './transport.ts';

const Names = z.array(z.string()).nullish();
const Review = z.object({
  status: z.object({
    resourceRules: z
      .array(z.object({ verbs: Names, apiGroups: Names, resources: Names, resourceNames: Names }))
      .nullish(),
  }),
});
const maxBytes = 2 * 1024 * 1024;
/** A review needs a namespace. In one that does not exist, only the ClusterRoleBindings apply. */
const absentNamespace = 'mendgate-no-such-namespace';

/**
 * Lists what the caller may list in a namespace, or else in the whole cluster, as `PLURAL.GROUP`. The review stores
 * nothing. It misses what only a webhook authorizer allows, such as the access policies of EKS.
 */
export async function listReadableResources(
  transport: Transport,
  caller: CallerInfo,
  namespace = absentNamespace,
): Promise<string[]> {
  const resource = 'selfsubjectrulesreviews';
  const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectRulesReview', spec: { namespace } };
  const body = { type: 'application/json', text: JSON.stringify(review) };
  const path = `/apis/${review.apiVersion}/${resource}`;
  const response = await transport.write({ method: 'POST', path, body, maxBytes, isRepeatable: true });
  if (response.status >= 300) throw mapApiError(response, { verb: 'create', resource, caller });
  const names = (parseResponse(Review, response, resource).status.resourceRules ?? [])
    .filter(
      ({ verbs, resourceNames }) => verbs?.some((verb) => verb === 'list' || verb === '*') && !resourceNames?.length,
    )
    .flatMap(({ apiGroups, resources }) =>
      (apiGroups ?? []).flatMap((group) => (resources ?? []).map((plural) => formatGrantName({ group, plural }))),
    );
  // A name with a slash is that of a subresource.
  return [...new Set(names)].filter((name) => !name.includes('/'));
}
