import { isReportOf } from '../../../../contracts/changes/commits.ts';
import type { DeployedRelease } from '../../../../contracts/changes/history.ts';
import { addSeconds, type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { parseImage } from '../../../../shared/kubernetes/image.ts';
import { findResourceManager } from '../../../evidence/cluster/resource-manager.ts';
import { findLastGoodRevision, type Revision } from '../../../evidence/cluster/workloads/revisions.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { Cluster } from '../../../platform/ports/cluster.ts';
import {
  ApplicationSpec,
  ApplicationStatus,
  FluxSourceSpec,
  FluxStatus,
  HelmReleaseSpec,
  KustomizationSpec,
  listArgoSources,
  listReferenced,
} from '../objects.ts';

/** Two Git revisions of a workload. All of it comes from the cluster or a pipeline, and is untrusted. */
export interface RevisionPair {
  basis: string;
  from: string | undefined;
  to: string;
  wasHealthy: boolean;
  /** The repository, if the cluster names it. */
  url?: string | undefined;
  /** Otherwise what the repository is probably named after: the image without its tag, or the workload. */
  image?: string | undefined;
  /** The repository, if a report names it: its name, or its host and path. */
  reported?: string | undefined;
  reportedAt?: Instant;
  /** Set if Argo CD or Flux deploys the repository to the workload's namespace. */
  isDeployed?: boolean;
}

/** An older release is unlikely to have caused the incident. */
const recentSeconds = 24 * 3600;

/** The keys for a commit and its repository: those of OCI, OpenShift and Datadog. */
const revisionKeys = ['org.opencontainers.image.revision', 'app.openshift.io/vcs-ref', 'DD_GIT_COMMIT_SHA'];
const sourceKeys = ['org.opencontainers.image.source', 'app.openshift.io/vcs-uri', 'DD_GIT_REPOSITORY_URL'];

/** Whether a revision looks like a commit hash. Without a letter, a short one may be a date or build number. */
export const isCommitHash = (text: string): boolean => /^(?=.*[a-f]|.{40}$)[0-9a-f]{7,64}$/.test(text);

/** Finds the commit in a value such as `sha-1a2b3c4`, `v1.2-3-g1a2b3c4`, `1.0+1a2b3c4` or `main@sha1:1a2b3c4`. */
const toGitRevision = (text: string): string =>
  text
    .split(/[-_+:/@.]g?/)
    .filter(isCommitHash)
    .at(-1) ?? text;

/** Returns the revisions around a recent or unfinished rollout, and when the first one after `before` was created. */
function findRelease({ current, earlier }: WorkloadView, at: Instant) {
  const before = findLastGoodRevision(earlier) ?? earlier[0];
  if (current === undefined || before === undefined) return undefined;
  if (before.availability !== 'now' && (current.createdAt ?? at) < addSeconds(at, -recentSeconds)) return undefined;
  const since = (earlier[earlier.indexOf(before) - 1] ?? current).createdAt;
  return { before, current, since, wasHealthy: before.availability !== 'unknown' };
}

/** Finds the application's revisions in annotations or, without those, in the tags of the images that changed. */
export function findSourceRevisions(cluster: ClusterState, view: WorkloadView): RevisionPair[] {
  const release = findRelease(view, cluster.at);
  if (release === undefined) return [];
  const { before, current, wasHealthy } = release;
  const read = ({ template, replicaSet: name }: Revision, keys: readonly string[]) => {
    // A Deployment copies its annotations to the ReplicaSet of each revision.
    const owner = cluster.get({ kind: 'ReplicaSet', namespace: view.namespace, name });
    const values: Record<string, unknown> = {
      ...(owner.is === 'found' && owner.object.metadata.annotations),
      ...Object.fromEntries(
        template.spec.containers.flatMap(({ env = [] }) => env.map((item) => [item.name, item.value])),
      ),
      ...template.metadata?.labels,
      ...asRecord(template.metadata?.annotations),
    };
    return keys.map((key) => values[key]).find((value) => typeof value === 'string');
  };
  const url = read(current, sourceKeys);
  const images = current.template.spec.containers.flatMap((container) => {
    const next = parseImage(container.image);
    const last = parseImage(before.template.spec.containers.find(({ name }) => name === container.name)?.image);
    if (!next.tag || !last.tag || next.name !== last.name || next.tag === last.tag) return [];
    return { basis: 'image tags', from: toGitRevision(last.tag), to: toGitRevision(next.tag), image: next.name };
  });
  const [from, to] = [read(before, revisionKeys), read(current, revisionKeys)];
  const annotated = from && to && from !== to && { basis: 'annotations', from, to, image: images[0]?.image };
  // The annotation does not say which container is built from the repository.
  return (annotated ? [annotated] : images).map((pair, index) => ({
    ...pair,
    wasHealthy,
    ...(index === 0 && { url }),
  }));
}

/**
 * Finds the revisions that a pipeline has reported, from before the first rollout that may be bad to the latest.
 *
 * @param releases - Newest first.
 */
export function findReportedRevisions(
  releases: readonly DeployedRelease[],
  view: WorkloadView,
  now: Instant,
): RevisionPair[] {
  const [latest] = releases;
  const { since, wasHealthy = false } = findRelease(view, now) ?? {};
  const getDistance = ({ at }: DeployedRelease) => Math.abs(secondsBetween(at, since ?? at));
  const [first] = releases
    .slice(0, -1)
    .filter(({ at }) => isReportOf(at, since))
    .toSorted((a, b) => getDistance(a) - getDistance(b));
  if (latest === undefined || (first === undefined && latest.at < addSeconds(now, -recentSeconds))) return [];
  return [
    {
      basis: 'deployment reports',
      from: releases[releases.indexOf(first ?? latest) + 1]?.revision,
      to: latest.revision,
      wasHealthy: wasHealthy && first !== undefined,
      reported: latest.repository,
      reportedAt: latest.at,
      image: view.name,
    },
  ];
}

/** A revision that was applied, and when. */
type Sync = { url: string; revision: string; at: Instant };
type GitOpsReader = Pick<Cluster, 'findGitOpsObjects'>;

/**
 * Finds the revisions of the manifests in the status of the Argo CD or Flux object that manages a workload.
 *
 * @throws MendgateError if that object cannot be read.
 */
export async function findDeployedRevisions(
  reader: GitOpsReader,
  workload: KubeObject,
  view: WorkloadView,
  at: Instant,
): Promise<RevisionPair[]> {
  const { name: basis = '', definedBy } = findResourceManager(workload) ?? {};
  const owner = definedBy && (await findObject(reader, definedBy));
  if (!owner) return [];
  const { syncs = [], namespace } =
    (definedBy.kind === 'Application' ? readApplication(owner) : await readFluxObject(reader, owner, at)) ?? {};
  const release = findRelease(view, at);
  const sorted = syncs.toSorted((a, b) => Number(a.at > b.at) - Number(a.at < b.at));
  return [...Map.groupBy(sorted, ({ url }) => url)].flatMap(([url, history]) => {
    const to = history.at(-1);
    if (to === undefined || (release === undefined && to.at < addSeconds(at, -recentSeconds))) return [];
    const others = history.filter(({ revision }) => revision !== to.revision);
    const healthy = others.findLast((sync) => sync.at < (release?.since ?? ''));
    const from = healthy ?? others.at(-1);
    const wasHealthy = healthy !== undefined && release?.wasHealthy === true;
    const isDeployed = namespace === view.namespace;
    return from ? { basis, from: from.revision, to: to.revision, wasHealthy, url, isDeployed } : [];
  });
}

async function findObject(...args: Parameters<typeof listReferenced>) {
  const matching = await listReferenced(...args);
  return matching.length === 1 ? matching[0] : undefined;
}

function readApplication(owner: KubeObject) {
  const [spec, status] = [ApplicationSpec.safeParse(owner.spec).data, ApplicationStatus.safeParse(owner.status).data];
  if (spec === undefined || status === undefined) return undefined;
  const { history, operationState } = status;
  // The history has only the syncs that succeeded.
  const entries = [...history, { ...operationState?.syncResult, deployedAt: operationState?.startedAt }];
  const syncs = entries.flatMap(({ revision, revisions, deployedAt, ...sync }) =>
    listArgoSources(sync).flatMap((item, index): Sync[] => {
      const [value, at] = [revisions?.[index] ?? revision, parseInstant(deployedAt)];
      return !item.chart && value && at ? [{ url: item.repoURL, revision: value, at }] : [];
    }),
  );
  return { syncs, namespace: spec.destination.namespace };
}

async function readFluxObject(reader: GitOpsReader, owner: KubeObject, now: Instant) {
  const status = FluxStatus.safeParse(owner.status).data;
  const [kustomization, release] = [
    KustomizationSpec.safeParse(owner.spec).data,
    HelmReleaseSpec.safeParse(owner.spec).data,
  ];
  const ref = kustomization?.sourceRef ?? release?.chart?.spec.sourceRef;
  if (status === undefined || ref?.kind !== 'GitRepository') return undefined;
  const { namespace } = owner.metadata;
  const repository = await findObject(reader, { namespace, ...ref, kind: 'GitRepository' });
  const url = FluxSourceSpec.safeParse(repository?.spec).data?.url;
  if (url === undefined) return undefined;
  const { history, lastAppliedRevision: applied, lastAttemptedRevision: attempted } = status;
  // They differ while a revision fails its health checks. Flux before 2.7 keeps no history of a Kustomization.
  const isFailing = applied !== undefined && applied !== attempted;
  const entries = [
    ...history.map((entry) => [
      entry.metadata?.revision ?? entry.chartVersion,
      entry.firstReconciled ?? entry.lastDeployed,
    ]),
    ...(isFailing
      ? [
          [applied, '2000-01-01T00:00:00Z'],
          [attempted, now],
        ]
      : []),
  ];
  const syncs = entries.flatMap(([value = '', time]): Sync[] => {
    const [revision, at] = [toGitRevision(value), parseInstant(time)];
    return isCommitHash(revision) && at ? [{ url, revision, at }] : [];
  });
  return { syncs, namespace: (kustomization ?? release)?.targetNamespace ?? namespace };
}
