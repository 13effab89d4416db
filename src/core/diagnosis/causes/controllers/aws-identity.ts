import * as z from 'zod';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Recommendation } from '../../../evidence/finding.ts';
import { findRecentLogLines } from '../../../evidence/logs/search.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { named } from '../wording.ts';

/** A session that is named after an EC2 instance uses the role of the node. */
const nodeRole = /assumed-role\/\S{1,100}\/i-[0-9a-f]{8,17}\S{0,2} is not authorized/;
const noCredentials =
  /Unable to locate credentials|NoCredentialProviders|no EC2 IMDS role found|load (?:AWS )?credentials from any/;
const roleRefused =
  /perform:? sts:AssumeRoleWithWebIdentity|No OpenIDConnect provider|Incorrect token audience|InvalidIdentityToken/;
const tokenUnusable =
  /not a valid container metadata service|only loopback hosts are allowed|container metadata.{0,100}ExpiredToken|denied.{0,40}eks\.amazonaws\.com\/serviceaccount|eks\.amazonaws\.com\/serviceaccount\S{1,40} \(?[Pp]ermission denied/;
const agentFailed =
  /169\.254\.170\.23.{0,200}(?:refused|time|deadline|unreachable)|(?:[Tt]imeout|ECONNREFUSED|not connect).{0,100}169\.254\.170\.23|retrieving credentials from container-role/;
const anyError = new RegExp(
  [nodeRole, noCredentials, roleRefused, tokenUnusable, agentFailed].map(({ source }) => source).join('|'),
);
/** A ready pod may have recovered from a single error. */
const minErrorsIfReady = 3;

/** Detects pods that do not obtain their IAM role through IRSA or EKS Pod Identity. */
export const awsIdentityUnavailable = defineCause({
  id: 'pod.aws-identity-unavailable',
  title: 'Pod cannot use the IAM role of its ServiceAccount',
  summary: 'cannot use the IAM role of its ServiceAccount',
  describe: ({ serviceAccount }) => ({ summary: named`cannot use the IAM role of ServiceAccount ${serviceAccount}` }),
  kinds: workloadKinds,
  requiredKinds: ['Pod'],
  facts: {
    problem: z.enum(['role-refused', 'agent-failed', 'ignored-by-sdk', 'not-injected', 'no-role']),
    serviceAccount: z.string(),
  },
  recommendations: ['workload.restart', 'escalate'],
  explains: [
    'pod.permission-denied',
    'workload.dependency-access-denied',
    'workload.authentication-failed',
    'workload.external-dependency-down',
  ],
  followUpQueries(cluster, candidate) {
    const result = getWorkloadView(cluster, candidate);
    const error = result.is === 'found' ? findIdentityError(cluster, result.view) : undefined;
    return error === undefined ? [] : [{ verb: 'get', ...toAccountRef(error.pod) }];
  },
  detect: forWorkload((cluster, view) => {
    const error = findIdentityError(cluster, view);
    if (error === undefined) return { is: 'healthy' };
    const { pod, line, text } = error;
    const ref = toAccountRef(pod);
    const account = cluster.get(ref);
    const role =
      account.is === 'found' ? account.object.metadata.annotations?.['eks.amazonaws.com/role-arn'] : undefined;
    const problem = classify(
      text,
      hasIdentity(pod),
      role !== undefined ||
        [...view.pods, ...view.olderPods].some((other) => hasIdentity(other) && toAccountRef(other).name === ref.name),
    );
    if (problem === undefined) return { is: 'healthy' };
    const evidence = [line];
    if (role) evidence.push({ from: citeObject(ref), message: `names the role ${role}` });
    if (!hasIdentity(pod))
      evidence.push({ from: citeObject(pod), message: `has neither ${injectedVariables.join(' nor ')}` });
    return createFinding({
      view,
      confidence: problem === 'no-role' ? 'likely' : 'confirmed',
      evidence,
      facts: { problem, serviceAccount: ref.name },
      recommendations: recommend(problem, `${ref.namespace}:${ref.name}`, role ?? 'its IAM role'),
      pods: [pod],
      ...(problem === 'agent-failed' && {
        groupKey: problem,
        causedBy: [{ kind: 'DaemonSet', namespace: 'kube-system', name: 'eks-pod-identity-agent' }],
      }),
    });
  }),
});

const toAccountRef = ({ metadata, spec }: Pod) =>
  ({
    kind: 'ServiceAccount',
    namespace: metadata.namespace,
    name: String(spec.serviceAccountName ?? 'default'),
  }) as const;

const injectedVariables = ['AWS_ROLE_ARN', 'AWS_CONTAINER_CREDENTIALS_FULL_URI'];
const hasIdentity = ({ spec }: Pod): boolean =>
  spec.containers.some(({ env }) => env?.some(({ name }) => injectedVariables.includes(name)));

function findIdentityError(cluster: ClusterState, view: WorkloadView) {
  const isUnhealthy = view.problems.length > 0;
  for (const pod of isUnhealthy ? view.problems.map((problem) => problem.pod) : view.pods) {
    let text = '';
    const found = findRecentLogLines(cluster, pod, (entry) => {
      const match = [entry.line, ...entry.texts].find((candidate) => anyError.test(candidate));
      text = match ?? text;
      return match !== undefined;
    });
    if (found && (isUnhealthy || found.count >= minErrorsIfReady)) return { pod, line: found.line, text };
  }
  return undefined;
}

type Problem = 'role-refused' | 'agent-failed' | 'ignored-by-sdk' | 'not-injected' | 'no-role';

function classify(text: string, isInjected: boolean, hasRole: boolean): Problem | undefined {
  if (roleRefused.test(text)) return 'role-refused';
  if (tokenUnusable.test(text)) return 'ignored-by-sdk';
  if (agentFailed.test(text)) return 'agent-failed';
  if (isInjected) return 'ignored-by-sdk';
  if (hasRole) return 'not-injected';
  // Without any sign of EKS, the workload may be meant to use access keys.
  return nodeRole.test(text) ? 'no-role' : undefined;
}

function recommend(problem: Problem, account: string, role: string): Recommendation[] {
  const message = {
    'role-refused': `Make the trust policy of ${role} allow the cluster's OIDC provider, the audience sts.amazonaws.com and the subject system:serviceaccount:${account}`,
    'agent-failed':
      'Check that eks-pod-identity-agent runs on the node, that no proxy handles 169.254.170.23, and that the role trusts pods.eks.amazonaws.com',
    'ignored-by-sdk':
      'Update the AWS SDK, use its default credential chain, and check that the container can read the token file',
    'not-injected': 'If new pods also lack the role, check the pod identity webhook',
    'no-role': `Give ServiceAccount ${account} its own IAM role, then restart the pods. Do not extend the node's role, which other pods can use`,
  }[problem];
  const restart: Recommendation = { id: 'workload.restart', message: `Recreate the pods so that ${role} is injected` };
  return [...(problem === 'not-injected' ? [restart] : []), { id: 'escalate', message }];
}
