// Falls back to a live fix of a GitOps-managed object whose source is out of reach.
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { type GitStep, type PlanStep, unwrapGitStep } from '../../../contracts/remediation/step.ts';
import { findResourceManager } from '../../evidence/cluster/resource-manager.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { describeRollback } from '../build-plan.ts';
import { renderDiff } from '../diff.ts';
import { listReferenced } from '../gitops/objects.ts';
import { readField } from '../source-changes.ts';

/**
 * Returns the drafted proposal with direct writes, if it got no pull request and such a write would stay until the next
 * release. If the tool undoes drift by itself, only a commit can fix the object.
 *
 * @param inGit - The proposal after its pull requests have been looked for.
 */
export async function findLiveFix(
  { clusters }: Pick<Ports, 'clusters'>,
  drafted: Proposal,
  inGit: Proposal,
): Promise<Proposal | undefined> {
  const commits = inGit.plan.steps.filter((step) => step.type === 'git.change');
  if (commits.length === 0 || inGit.editQuestion || commits.some(({ pullRequest }) => pullRequest)) return undefined;
  const cluster = await clusters.open(requireCluster(drafted), 'reader', { session: drafted.id });
  for (const step of commits) if (!(await keepsDrift(cluster, step).catch(() => false))) return undefined;
  const { plan } = drafted;
  // The direct write of an object includes the restart that a commit needs as a further step.
  const isRepeated = ({ type, ref, rollBackLast }: PlanStep) =>
    type === 'kubernetes.patch' && rollBackLast && commits.some((step) => toTargetKey(step.ref) === toTargetKey(ref));
  const steps = plan.steps.filter((step) => !isRepeated(step)).map(unwrapGitStep);
  return { ...drafted, plan: { ...plan, steps, diff: renderDiff(steps), rollback: describeRollback(steps) } };
}

async function keepsDrift(cluster: Cluster, { ref, equivalent }: GitStep): Promise<boolean> {
  const object = equivalent.type === 'kubernetes.patch' ? await cluster.get(ref) : undefined;
  const definedBy = object && findResourceManager(object)?.definedBy;
  const [owner, other] = definedBy ? await listReferenced(cluster, definedBy) : [];
  return owner !== undefined && other === undefined && !undoesDrift(owner);
}

/** Source: Argo CD's "Automatic Self-Healing", and Flux's "Drift detection". A Kustomization always undoes drift. */
function undoesDrift({ kind, spec }: KubeObject): boolean {
  if (kind === 'HelmRelease') return readField(spec, ['driftDetection', 'mode']) === 'enabled';
  const automated = readField(spec, ['syncPolicy', 'automated']);
  return (
    kind !== 'Application' ||
    (readField(automated, ['selfHeal']) === true && readField(automated, ['enabled']) !== false)
  );
}
