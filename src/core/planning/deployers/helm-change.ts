// Decides how a user makes the live changes of a plan in their Helm release.
import { addSeconds, type Instant, parseInstant } from '../../../contracts/common/time.ts';
import type { SourceChange } from '../../../contracts/gitops/source.ts';
import { toApiObject } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Deployer, Overwrite } from '../../../contracts/remediation/deployer.ts';
import type { HelmChange } from '../../../contracts/remediation/helm.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import type { PlanStep } from '../../../contracts/remediation/step.ts';
import { listFieldManagers } from '../../../shared/kubernetes/field-managers.ts';
import { applyChanges, changesPodTemplate } from '../../actions/patch.ts';
import { findDeployer } from '../../evidence/cluster/deployer.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { maskJson } from '../../platform/common/masking.ts';
import { runTask } from '../../platform/common/parser-task.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import { hasSourceChecksum, isGenerated, isMendgateAnnotation } from '../generated-fields.ts';
import { openRenderSession, type PlanningPorts, requireHead } from '../gitops/plan-pull-requests.ts';
import { findUpgradeTask, type UpgradeHost, type UpgradeSearch } from '../gitops/proof/find-upgrade.ts';
import { memoize } from '../gitops/proof/tree.ts';
import { listWritableRepositories, openRepository } from '../gitops/repositories.ts';
import { isInPodTemplate } from '../managed-objects.ts';
import { diffObjectSource, withField } from '../source-changes.ts';
import { hasSourceEquivalent, readChanges } from './helm-steps.ts';
import { listAuthors, listSourceChanges, releaseSeconds } from './overwrites.ts';

const maxRepositories = 5;

/**
 * Returns a rollback if the plan undoes the latest revision of the release, or else a proven upgrade.
 *
 * @param objects - The live object of each step of the plan.
 * @param seconds - The time for finding an upgrade.
 */
export async function planHelmChange(
  ports: PlanningPorts,
  proposal: Proposal,
  { deployer, steps }: Overwrite,
  { objects, seconds }: { objects: readonly (KubeObject | undefined)[]; seconds: number },
): Promise<Overwrite['helm']> {
  const { plan } = proposal;
  if (deployer.tool !== 'helm' || deployer.release === undefined || deployer.namespace === undefined) return undefined;
  if (!steps.every(({ position }) => hasSourceEquivalent(plan.steps[position]))) return undefined;
  const release = { release: deployer.release, namespace: deployer.namespace };
  const implied = plan.steps.flatMap((step, position) => {
    const live = objects[position];
    return live && isJsonEqual(findDeployer(live), deployer) && followsRelease(step, live) ? position : [];
  });
  const authors = steps.flatMap(({ position }) => {
    const [step, live] = [plan.steps[position], objects[position]];
    return step && live ? listAuthors(live, step, plan) : [];
  });
  const undoesRelease = plan.reverses?.isLatestRelease && authors.every((by) => by === 'helm');
  const unchangedSince = plan.reverses?.at && addSeconds(plan.reverses.at, releaseSeconds);
  if (undoesRelease && unchangedSince && (await isUnchangedSince(ports, proposal, deployer, unchangedSince)))
    return { change: { ...release, unchangedSince }, implied };

  const subjects = steps.flatMap(({ position, fields }) => {
    const [step, live] = [plan.steps[position], objects[position]];
    return live && step?.type === 'kubernetes.patch'
      ? { live: toApiObject(live), planned: readChanges(step, fields) }
      : [];
  });
  const isMasked = subjects.some(({ live, planned }) => planned.some((change) => setsMaskedValue(live, change)));
  if (subjects.length < steps.length || isMasked) return undefined;
  const deployed = subjects.map(({ live }) => readChartLabel(live)).find((chart) => chart !== undefined);
  const upgrade = await findUpgrade(ports, proposal, { ...release, subjects, deployed }, seconds);
  return upgrade && { change: { ...release, upgrade }, implied };
}

/** The kinds in which a later revision of a release would most likely show. */
const releaseKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'ConfigMap', 'Service', 'Ingress'] as const;

/** Whether Helm has changed no object of a release after a time. The history may not know that. */
async function isUnchangedSince(
  { clusters }: PlanningPorts,
  proposal: Proposal,
  deployer: Deployer,
  end: Instant,
): Promise<boolean> {
  const { target } = proposal.plan;
  const cluster = await clusters.open(requireCluster(proposal), 'reader', { session: proposal.id });
  const lists = await Promise.all(releaseKinds.map((kind) => cluster.list(kind, target.namespace))).catch(
    () => undefined,
  );
  const writes = lists
    ?.flat()
    .filter((object) => isJsonEqual(findDeployer(object), deployer))
    .flatMap(listFieldManagers);
  return writes?.every(({ manager, time }) => manager !== 'helm' || (parseInstant(time) ?? end) <= end) ?? false;
}

/** Whether a step only sets what the chart computes, or restarts pods that the release replaces anyway. */
function followsRelease(step: PlanStep, live: KubeObject): boolean {
  if (step.type !== 'kubernetes.patch' || listSourceChanges(live, step).length > 0) return false;
  const changes = diffObjectSource(live, applyChanges(live, step.changes));
  const rollsOut = changes.some(
    (change) => isGenerated(live, change) && isInPodTemplate(change) && !isMendgateAnnotation(change),
  );
  return !changesPodTemplate(step) || hasSourceChecksum(live) || rollsOut;
}

function setsMaskedValue({ kind }: KubeObject, { path, after = null }: SourceChange): boolean {
  const fields = withField({ kind }, path, after);
  return hasPlaceholder(after) || !isJsonEqual(fields, maskJson(fields));
}

/** Source: "Labels and Annotations" in Helm's best practices. A label has `_` in place of the `+` of a version. */
function readChartLabel({ metadata: { labels } }: KubeObject): UpgradeSearch['deployed'] {
  const label = labels?.['helm.sh/chart'] ?? labels?.chart ?? '';
  const [, name, version] = /^([a-z\d][\w.-]*?)-(v?\d+\.\d+\.\d[\w.-]*)$/i.exec(label) ?? [];
  return name && version ? { name, version: version.replace('_', '+') } : undefined;
}

/** Looks in the chart repository that an owner has declared, or else in the connected repositories. It does not throw. */
async function findUpgrade(
  ports: PlanningPorts,
  proposal: Proposal,
  search: Omit<UpgradeSearch, 'repository'>,
  seconds: number,
): Promise<HelmChange['upgrade']> {
  const { tenant } = proposal;
  const { charts = [] } = (await ports.settings.read(tenant, 'declarations')).value;
  const published = charts.find(({ name }) => name === search.deployed?.name)?.repository;
  const isMapped = ({ mappings }: { mappings: { namespace: string }[] }) =>
    Number(mappings.some(({ namespace }) => namespace === search.namespace));
  const connected = (await listWritableRepositories(ports.store, tenant)).toSorted((a, b) => isMapped(b) - isMapped(a));
  const addresses = published ? [published] : connected.slice(0, maxRepositories).map(({ url }) => url);
  for (const repository of addresses) {
    const openGit = memoize(async () => (await openRepository(ports, tenant, repository)).git);
    const find = async () => {
      const cluster = await ports.clusters.open(requireCluster(proposal), 'reader', { session: proposal.id });
      const limits = { seconds: Math.ceil(seconds / addresses.length), repository };
      const { render, download } = openRenderSession(ports, cluster, limits);
      const host: UpgradeHost = {
        render,
        download,
        readArchive: async (commit) => (await openGit()).readArchive(commit),
        readFile: async (...args) => (await openGit()).readFile(...args),
        listHistory: async (...args) => (await openGit()).listHistory(...args),
      };
      const git = published ? undefined : await openGit();
      const commit = git && (await requireHead(git, (await git.describe()).defaultBranch));
      const input = { ...search, repository, ...(commit && { commit }) };
      return (await runTask(ports.parser, tenant, findUpgradeTask, input, { target: repository, host })).upgrade;
    };
    // Without a chart, the live fix is still offered.
    const upgrade = await find().catch(() => undefined);
    if (upgrade) return upgrade;
  }
  return undefined;
}
